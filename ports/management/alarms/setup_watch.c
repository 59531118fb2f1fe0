/* SPDX-License-Identifier: BSD-3-Clause */
/* The config-mismatch alarm. */
#include "ports/management/alarms/setup_watch.h"

#include <string.h>

static const struct {
    const char *key, *impact;
} settings[SL_SETUP_KEYS] = {
    [SL_SETUP_PROFILE] = {"cluster.profile", "healthy members may be declared dead"},
    [SL_SETUP_MAX_PAUSE] = {"protocol.max_pause",
                            "only the shorter of the two pause limits applies"},
    [SL_SETUP_FRAME_BYTES] = {"protocol.max_udp_payload", "large values may not reach all members"},
    [SL_SETUP_PROBE_INTERVAL] = {"protocol.probe_interval",
                                 "a new member may report that probes do not reach it"},
    [SL_SETUP_GOSSIP_INTERVAL] = {"protocol.gossip_interval", "refutations may arrive too late"},
    [SL_SETUP_STALLED_PROCESS_TIMEOUT] = {"protocol.stalled_process_timeout",
                                          "only the shorter of the two stall limits is certain"},
};

bool sl_setup_watch_compare_member(struct sl_setup_watch *watch, const struct sl_setup_info *own,
                                   const struct sl_identity *member)
{
    const struct sl_setup_info info = sl_identity_setup_info(member);
    bool differs = false;
    for (uint32_t key = 0; key < SL_SETUP_KEYS; key++) {
        if (info.digests[key] == 0 || info.digests[key] == own->digests[key])
            continue;
        differs = true;
        if (watch->names[key][0] == '\0')
            memcpy(watch->names[key], member->name, member->name_bytes);
        /* Stop at a profile mismatch, because it explains any mismatch of the other options. */
        if (key == SL_SETUP_PROFILE)
            break;
    }
    return differs;
}

void sl_setup_watch_report(const struct sl_setup_watch *watch, struct sl_alarms *alarms)
{
    for (uint32_t key = 0; key < SL_SETUP_KEYS; key++) {
        if (watch->names[key][0] == '\0')
            sl_alarms_clear(alarms, SL_ALARM_CONFIG_MISMATCH, settings[key].key);
        else
            sl_alarms_raise(alarms, SL_ALARM_CONFIG_MISMATCH, settings[key].key, 0,
                            "set this option to the same value on every node, and restart the "
                            "changed nodes one at a time",
                            "member '%s' and this node differ in %s, so %s", watch->names[key],
                            settings[key].key, settings[key].impact);
    }
}
