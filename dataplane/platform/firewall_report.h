/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Names the nftables rule that drops the node's frames, as an alarm. The sandboxed node may not
 * read the rules. So a child process reads them once at the start, and the node does not wait for
 * it. Control thread.
 */
#include <sys/types.h>

#include "dataplane/config/options.h"
#include "dataplane/monitor/reporter.h"
#include "dataplane/platform/firewall.h"

struct sl_firewall_report {
    pid_t reader;                 /* 0: it has ended, or there was none */
    int answer;                   /* a pipe from the reader */
    struct sl_firewall_drop drop; /* empty: no rule is known */
};

/* Call it before the process has threads or secrets. */
void sl_firewall_report_start(struct sl_firewall_report *report, const struct sl_options *options);

/* Once a second: raises the alarm while other members do not reach the node. */
void sl_firewall_report_poll(struct sl_firewall_report *report, struct sl_reporter *reporter);
