/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/inspection_bfd.h"

struct sl_node_bfd sl_inspection_describe_bfd_session(const struct sl_bfd_config *config,
                                                      const struct sl_bfd_report *report,
                                                      uint64_t now_ns)
{
    const struct sl_bfd_status *s = &report->status;
    return (struct sl_node_bfd){
        .remote = sl_bfd_remote_endpoint(&config->path),
        .discriminator = config->discriminator,
        .remote_discriminator = s->remote.discriminator,
        .state = s->state,
        .diagnostic = s->diagnostic,
        .remote_diagnostic = s->remote.diagnostic,
        .multiplier = config->detect_multiplier,
        .remote_multiplier = s->remote.detect_multiplier,
        .min_tx_us = config->min_tx_us,
        .min_rx_us = config->min_rx_us,
        .echo_us = s->echo_us,
        .remote_min_tx_us = s->remote.min_tx_us,
        .remote_min_rx_us = s->remote.min_rx_us,
        .state_ns =
            report->since_ns != 0 && now_ns > report->since_ns ? now_ns - report->since_ns : 0,
        .ups = report->ups,
        .downs = report->downs,
        .received = s->received.packets,
        .sent = s->sent.packets,
    };
}
