/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/options/renamed.h"

#include <string.h>

static const struct sl_rename sections[] = {
    {"", "neighbours", "fast_probe"},
    {"", "owners", "failover"},
    {"", "owner", "vip NAME"},
    {NULL, NULL, NULL},
};

static const struct sl_rename options[] = {
    {"port", "spec", "device"},
    {"port.b", "spec", "device"},
    {"port", "spare_ports", "ecmp_ports"},
    {"security", "mode", "encryption"},
    {"security", "keys", "key_file"},
    {"security", "signed_claims", "signing"},
    {"security", "change_for", "permissive_for"},
    {"security", "node_key", "node_key_file"},
    {"security", "authority", "authority_key_file"},
    {"security", "certificate", "cert_file"},
    {"eal", "huge", "hugepages"},
    {"eal", "memory_mb", "memory"},
    {"protocol", "frame_bytes", "max_udp_payload"},
    {"protocol", "byte_cap", "bandwidth_limit"},
    {"protocol", "byte_cap_joining", "join_bandwidth_limit"},
    {"protocol", "zone_patience", "zone_timeout"},
    {"protocol", "max_keys", "kv_max_keys"},
    {"protocol", "max_member_keys", "kv_max_member_keys"},
    {"protocol", "state_bytes", "kv_max_bytes"},
    {"protocol", "member_state_bytes", "kv_max_member_bytes"},
    {"protocol", "max_facts", "max_policy_records"},
    {"fast_probe", "own_zone", "same_zone"},
    {"failover", "witnesses", "voters"},
    {"failover", "witnesses_version", "voters_version"},
    {"failover", "promise", "lease_duration"},
    {"vip", "prefer", "require_quorum"},
    {"vip", "take_back", "preempt_delay"},
    {"vip", "assign", "manage_address"},
    {"vip", "file", "state_file"},
    {"vip", "gateway", "track_ip"},
    {"vip", "gateway6", "track_ip6"},
    {"authority", "ca", "ca_file"},
    {"authority", "certificate", "client_cert_file"},
    {"authority", "key", "client_key_file"},
    {"authority", "saved", "cache_file"},
    {"authority", "stale", "stale_after"},
    {"authority", "grace", "grace_period"},
    {"bfd", "bfdd", "frr_socket"},
    {"bfd", "by_gossip", "gossip_peers"},
    {NULL, NULL, NULL},
};

static const struct sl_rename values[] = {
    {"profile", "edge", "fast"},         {"encryption", "sealed", "on"},
    {"signing", "change", "permissive"}, {"events", "users", "user"},
    {"events", "traffic", "up-set"},     {"require_quorum", "one", "yes"},
    {"require_quorum", "any", "no"},     {"on_stale", "stop", "drain"},
    {"on_revoked", "stop", "exit"},      {NULL, NULL, NULL},
};

static const struct sl_rename *find_rename(const struct sl_rename *table, const char *scope,
                                           const char *name, size_t length)
{
    for (const struct sl_rename *r = table; r->old_name != NULL; r++) {
        if ((scope == NULL || strcmp(r->scope, scope) == 0) && strlen(r->old_name) == length &&
            memcmp(r->old_name, name, length) == 0)
            return r;
    }
    return NULL;
}

const char *sl_renamed_section(const char *section)
{
    const struct sl_rename *r = find_rename(sections, NULL, section, strcspn(section, " \t"));
    return r != NULL ? r->new_name : NULL;
}

const struct sl_rename *sl_renamed_option(const char *section, const char *name)
{
    return find_rename(options, section, name, strlen(name));
}

const char *sl_renamed_value(const char *option, const char *value)
{
    const struct sl_rename *r = find_rename(values, option, value, strlen(value));
    return r != NULL ? r->new_name : NULL;
}
