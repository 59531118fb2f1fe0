/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The node's place in the network of one of the program's ports. */
#include "dataplane/datapath/runtime.h"
#include "lib/starling/dpdk.h"

struct sl_dpdk_place {
    struct sl_dpdk_options options; /* with this port in the fields of the first */
    struct sl_port port;
    struct sl_net net;
};

/* Checks the options that do not depend on the node's. 0, or -EINVAL and a sentence in `why`. */
int sl_dpdk_place_check(const struct sl_dpdk_options *options, char *why);
/* Fills a place for each plane of the node. Returns like sl_dpdk_place_check(). */
int sl_dpdk_places_read(struct sl_dpdk_place places[SL_PLANES],
                        const struct sl_dpdk_options *options, const struct sl_config *config,
                        char *why);
