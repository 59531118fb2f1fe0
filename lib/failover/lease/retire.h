/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* This node's part in a group, and how it gives that up (README.md, "Changing a group"). */
#include "lib/base/macros.h"

/*
 *            its own file                 enough successors are               they confirm that
 * they retires it                   ready, and it is no owner           have all of its copy
 *  CANDIDATE -------------> RETIRING ------------------------> CONFIRMING ------------------>
 * RETIRED ^                     |  ^                                  | | |                     |
 * +------ one of them does not ------+                             |
 *      +---------------------+---------------------- its file lists it again --------------------+
 *
 * A node that had no part when its file began to list it as retiring goes straight to RETIRED.
 */
enum sl_part {
    SL_PART_NONE, /* its configuration does not name it */
    SL_PART_RETIRED,
    SL_PART_CANDIDATE,
    SL_PART_RETIRING,   /* it keeps copying, and serves as a last resort */
    SL_PART_CONFIRMING, /* it acknowledges no writes */
};

/* Why a listed candidate is not ready to succeed this node. */
enum sl_successor_gap {
    SL_GAP_NONE,
    SL_GAP_SILENT,
    SL_GAP_NO_STANDBY,
    SL_GAP_NO_COPY,
    SL_GAP_IMPAIRED,
    SL_GAP_NOT_ACCEPTED,
};

struct sl_retirement {
    uint32_t last_stale_number; /* of the last ASK before SL_PART_CONFIRMING */
    uint64_t due_ns;            /* when that phase ends, or may begin again */
    enum sl_successor_gap gap;  /* of the first in sl_group_report::awaited; read by any thread */
};

/* CONFIRMING. A verified copy is at most a second behind, and is reported within half a second. */
#define SL_RETIRE_CONFIRM_NS (2 * SL_SECOND_NS)
/* The pause after a failed attempt, in which this node acknowledges writes again. */
#define SL_RETIRE_RETRY_NS   SL_SECOND_NS
