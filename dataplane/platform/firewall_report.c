/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/firewall_report.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

/* The reader writes nothing if no rule drops the frames. */
static void become_reader(const struct sl_options *o, int answer)
{
    const struct sl_firewall_ports ports = {o->udp_port, o->udp_port + o->workers, o->v4.set,
                                            o->v6.set};
    struct sl_firewall_drop drop = {.what = ""};
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    _exit(sl_firewall_drops(sl_firewall_read(), &ports, &drop) &&
          write(answer, &drop, sizeof(drop)) != (ssize_t)sizeof(drop));
}

void sl_firewall_report_start(struct sl_firewall_report *r, const struct sl_options *o)
{
    int ends[2];
    *r = (struct sl_firewall_report){.answer = -1};
    if (o->port.kind != SL_PORT_UDP || geteuid() != 0 || pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0)
        return;
    pid_t reader = fork();
    if (reader == 0)
        become_reader(o, ends[1]);
    close(ends[1]);
    if (reader < 0)
        close(ends[0]);
    else
        *r = (struct sl_firewall_report){.reader = reader, .answer = ends[0]};
}

static void take_answer(struct sl_firewall_report *r)
{
    if (r->reader == 0 || waitpid(r->reader, NULL, WNOHANG) == 0)
        return;
    if (read(r->answer, &r->drop, sizeof(r->drop)) != (ssize_t)sizeof(r->drop))
        r->drop.what[0] = '\0';
    close(r->answer);
    r->reader = 0;
}

void sl_firewall_report_poll(struct sl_firewall_report *r, struct sl_reporter *reporter)
{
    struct sl_alarms *alarms = &reporter->alarms;
    /* A node whose members have all died was reached before, so the rule is not the cause. */
    bool has_met_nobody = reporter->knows_nobody && !reporter->alone;
    take_answer(r);
    if (r->drop.what[0] != '\0' && (has_met_nobody || sl_alarms_has(alarms, SL_ALARM_UNREACHED)))
        sl_alarms_raise(alarms, SL_ALARM_FIREWALL, "", 0, r->drop.advice,
                        "when this node started, nftables dropped other members' frames to %s",
                        r->drop.what);
    else
        sl_alarms_clear(alarms, SL_ALARM_FIREWALL, "");
}
