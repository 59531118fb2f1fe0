/* SPDX-License-Identifier: BSD-3-Clause */
/* Adds the control request `later`, which returns counters. Replaces
 * ports/management/control/call.c. */
#include "ports/management/control/call.h"
#include "tests/compat/later/later.h"

static int report_counters(struct sl_call *call)
{
    const json_int_t notes = (json_int_t)__atomic_load_n(&later_state.notes, __ATOMIC_RELAXED);
    const json_int_t echoes = (json_int_t)__atomic_load_n(&later_state.echoes, __ATOMIC_RELAXED);
    return sl_call_set_result(call, json_pack("{s:I, s:I}", "notes", notes, "echoes", echoes));
}

static const struct sl_request later_requests[] = {{.name = "later", .run = report_counters},
                                                   {.name = NULL}};

/* Extend the list of request tables. */
#define sl_state_requests sl_state_requests, later_requests
#include "ports/management/control/call.c"
