/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include "ports/management/control/call.h"

/* Handle the `problems` request, which lists current problems and their remedies. */
int sl_problems_handle_request(struct sl_call *call);
