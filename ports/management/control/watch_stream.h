/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The reply to a `watch` request, which is a subscription in lines of JSON. */
#include "ports/management/control/call.h"

/* Send the next changes of call->watch, and return like a handler. */
int sl_watch_stream_continue(struct sl_call *call);
