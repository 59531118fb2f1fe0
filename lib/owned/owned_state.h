/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The includes of all files of owned/. Its state is found by sl_owned_of(). No file calls one that
 * comes later in this list: delays, pace, owned, record, item, news, owners, eviction, expiry, put,
 * ring, questions, load, rounds, own, floor, notes, merge, sweep. */
#include "lib/owned/eviction.h"
#include "lib/owned/expiry.h"
#include "lib/owned/floor.h"
#include "lib/owned/item.h"
#include "lib/owned/load.h"
#include "lib/owned/merge.h"
#include "lib/owned/news.h"
#include "lib/owned/notes.h"
#include "lib/owned/own.h"
#include "lib/owned/owned.h"
#include "lib/owned/owners.h"
#include "lib/owned/put.h"
#include "lib/owned/record.h"
#include "lib/owned/rounds.h"
#include "lib/owned/sweep.h"
#include "lib/spread/spread_state.h"
