/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Applies the options that an application sets by name. */
#include "lib/host/engine.h"
#include "lib/starling/node.h"

/** Apply the settings to a freshly loaded profile. Return 0, or -EINVAL with a message. */
int sl_node_apply_settings(const struct sl_node_options *options, struct sl_config *config,
                           char errbuf[SL_ERRBUF_SIZE]);

/** Engine command without arguments: drain a node that has not joined yet. */
int sl_node_start_drained(struct sl_engine *engine, uint64_t now_ns, const void *none,
                          uint32_t bytes);
