/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include "ports/control/call.h"

/* Answers the request `problems`: what is wrong now, and what to do. */
int sl_problems_answer(struct sl_call *call);
