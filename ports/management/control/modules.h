/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The modules in ports/modules/. The module NAME defines sl_NAME_requests (call.h) and
 * sl_NAME_commands (ports/programs/cli/commands.h). */
#define SL_PORT_MODULES(X) X(aggregate) X(authority) X(bfd) X(fastprobe) X(lease)
