/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The etcd backend of the policy source (source.h). */
#include "ports/modules/authority/intake.h"

struct sl_etcd; /* opaque */

/* Start following the store. `in` must outlive the backend. Return 0 or -errno. */
int sl_etcd_open(struct sl_etcd **out, struct sl_loop *loop, struct sl_intake *in);
void sl_etcd_close(struct sl_etcd *etcd);
