/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Derives Prometheus names from the node's metrics (lib/host/metrics.h). By convention, values are
 * in base units, and the unit is a suffix of the name. New metrics need no change here.
 *
 *   probes.started                 ->  starling_probes_started_total
 *   path.rtt_ns                    ->  starling_path_rtt_seconds
 *   drops.count, reason CHECKSUM   ->  starling_drops_total{reason="CHECKSUM"}
 *   classes.tx_bytes, class probe  ->  starling_class_tx_bytes_total{class="probe"}
 */
#include "ports/management/control/reports.h"

__BEGIN_DECLS

#define SL_METRIC_NAME_BYTES 80

struct sl_metric_name {
    char family[SL_METRIC_NAME_BYTES]; /* Prometheus name, without the "_total" suffix */
    const char *unit;                  /* unit suffix of `family`; may be empty */
    double factor;                     /* converts a value to the base unit */
};

struct sl_metric_name sl_metric_name(const struct sl_control_metric *metric);

__END_DECLS
