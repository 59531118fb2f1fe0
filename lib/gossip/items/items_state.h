/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Includes for users of the item stores. Use sl_items_get_store() to get a store's state. */
#include "lib/gossip/items/expiry.h"
#include "lib/gossip/items/haves.h"
#include "lib/gossip/items/item.h"
#include "lib/gossip/items/items.h"
#include "lib/gossip/items/merge.h"
#include "lib/gossip/items/originators.h"
#include "lib/gossip/items/publish.h"
#include "lib/gossip/items/quota.h"
#include "lib/gossip/items/rounds.h"
#include "lib/gossip/items/schedule.h"
#include "lib/gossip/items/sweep.h"
#include "lib/gossip/items/wants.h"
#include "lib/gossip/rumor/gossip_state.h"
