/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Raises the alarms about the tables of failover groups. Monitor thread only. */
#include "ports/management/alarms/monitor.h"

void sl_table_watch_poll(struct sl_monitor *m);
