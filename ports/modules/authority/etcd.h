/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Follows the facts in an etcd, as source.h promises. */
#include "ports/modules/authority/intake.h"

struct sl_etcd; /* opaque */

/* `in` must outlive it. 0 or -errno. */
int sl_etcd_open(struct sl_etcd **out, struct sl_loop *loop, struct sl_intake *in);
void sl_etcd_close(struct sl_etcd *etcd);
