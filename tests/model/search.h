/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Two ways to explore the model. Each prints its verdict, and the steps to any violation. */
#include "tests/model/model.h"

/* With more, two different states could have the same fingerprint by more than chance. */
enum { SEARCHED_CANDIDATES_MAX = 3 };

/* Visit every state within the options' limits, breadth first. */
enum violation search_all(void);

/* Take random steps from the initial state, once for each seed from 1 to `count`. */
enum violation search_walks(unsigned count);
