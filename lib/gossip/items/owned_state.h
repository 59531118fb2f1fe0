/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The includes of all files of owned/. Its state is found by sl_owned_of(). No file calls one that
 * comes later in this list: delays, pace, owned, record, item, news, owners, eviction, expiry, put,
 * ring, wants, load, rounds, own, floor, haves, merge, sweep. */
#include "lib/gossip/items/expiry.h"
#include "lib/gossip/items/haves.h"
#include "lib/gossip/items/item.h"
#include "lib/gossip/items/manifest.h"
#include "lib/gossip/items/merge.h"
#include "lib/gossip/items/own.h"
#include "lib/gossip/items/owned.h"
#include "lib/gossip/items/owners.h"
#include "lib/gossip/items/rounds.h"
#include "lib/gossip/rumor/gossip_state.h"
