/* SPDX-License-Identifier: BSD-3-Clause */
/* Timing profiles, derived settings, and validation of struct sl_config. */
#include "lib/api/profile.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/api/macros.h"
#include "lib/base/bounds.h"
#include "lib/base/version.h"
#include "lib/gossip/node/module.h"
#include "lib/wire/frame.h"

#define MS 1000000ull
#define S  SL_SECOND_NS

/* Settings that do not depend on the network. */
static void load_common(struct sl_config *c)
{
    c->max_members = SL_MEMBERS_DEFAULT;
    c->max_rumors = 4096;
    c->max_suspicions = 1024;
    c->frame_bytes = SL_FRAME_BYTES;
    c->max_events = 8192; /* senders stop at half of this limit */
    c->max_policy_records = 4096;
    c->fresh_ns = 5 * S;
    c->stale_ns = 60 * S;
    c->grace_ns = 300 * S;
    c->kv_max_keys = 32768; /* two per member, or many for a few busy members */
    c->kv_max_member_keys = 16384;
    c->kv_max_bytes = 4 << 20;
    c->kv_max_member_bytes = 2 << 20;
    c->probe_tries = 3;
    c->probe_helpers = 3;
    c->probe_helper_rounds = 1;
    c->suspicion_confirmations = 2; /* memberlist's SuspicionMult (4) minus 2 */
    c->gossip_mode = SL_GOSSIP_PUSH_PULL;
    c->gossip_fanout = 3;
    c->gossip_near_percent = 50;
    c->gossip_idle_interval_ns = 1 * S;
    /*
     * Half of memberlist's value, because members that the push misses (a fraction of e^-sends)
     * pull the rumor.
     */
    c->transmit_multiplier = 2;
    c->join_grace_ns = 60 * S;
    c->seed_bandwidth_limit = 5000000; /* three seeds serve 2,000 joiners in a few seconds */
    c->join_retry_min_ns = 200 * MS;
    c->join_retry_max_ns = 10 * S;
    c->dead_retention_ns = 3600 * S;
    c->left_retention_ns = 3600 * S;
}

/*
 * A probe lasts longer than max_pause plus an RTT, so a tolerated pause does not cause a suspicion
 * that the whole cluster must gossip. In very small clusters a probe ends earlier for lack of
 * helpers.
 */
static void load_lan(struct sl_config *c)
{
    c->probe_period_ns = 200 * MS;
    c->probe_try_interval_ns = 100 * MS;
    c->probe_helper_wait_ns = 250 * MS; /* a failing probe takes 550 ms in total */
    c->max_pause_ns = 500 * MS;
    c->dissemination_ns = 300 * MS;
    c->gossip_interval_ns = 100 * MS;
    c->bandwidth_limit = 100000;
    c->message_bandwidth_limit = 200000;
    c->join_bandwidth_limit = 250000;
    c->reconnect_interval_ns = 5 * S;
    c->repair_delay_ns = 1 * S;
}

static void load_wan(struct sl_config *c)
{
    c->probe_period_ns = 500 * MS;
    c->probe_try_interval_ns = 250 * MS; /* twice the RTT of an intercontinental path */
    c->probe_helpers = 5;
    c->probe_helper_rounds = 2;
    c->probe_helper_wait_ns = 750 * MS; /* a failing probe takes 2,250 ms in total */
    c->max_pause_ns = 2 * S;
    c->dissemination_ns = 900 * MS;
    c->gossip_interval_ns = 200 * MS;
    c->bandwidth_limit = 50000;
    c->message_bandwidth_limit = 50000;
    c->join_bandwidth_limit = 250000;
    c->reconnect_interval_ns = 10 * S;
    c->repair_delay_ns = 3 * S;
}

static void load_fast(struct sl_config *c)
{
    c->probe_period_ns = 20 * MS;
    c->probe_try_interval_ns = 10 * MS;
    c->probe_helper_wait_ns = 30 * MS; /* a failing probe takes 60 ms in total */
    c->max_pause_ns = 50 * MS;
    c->dissemination_ns = 60 * MS;
    c->gossip_interval_ns = 10 * MS;
    c->bandwidth_limit = 1000000;
    c->message_bandwidth_limit = 1000000;
    c->join_bandwidth_limit = 1000000;
    c->reconnect_interval_ns = 1 * S;
    c->repair_delay_ns = 500 * MS;
}

/*
 * For links that are billed by volume. An idle node sends and receives about 0.15 GB per month,
 * including IP headers.
 */
static void load_metered(struct sl_config *c)
{
    load_wan(c);
    c->probe_period_ns = 10 * S;
    c->gossip_idle_interval_ns = 30 * S;
    c->message_bandwidth_limit = 10000;
}

/* Cluster size whose view transfers in about a second at a profile's join_bandwidth_limit. */
#define JOINED_MEMBERS    1024
/* Upper bound on scaled byte values, which keeps them below SL_BANDWIDTH_UNLIMITED. */
#define SCALED_BYTES_MAX  (1u << 30)
#define TABLE_ENTRIES_MAX (1u << 20)

/* Scale up a value tuned for a cluster of `members` in proportion to max_members, up to `max`. */
static void scale_to_cluster_size(const struct sl_config *c, uint32_t *value, uint32_t members,
                                  uint32_t max)
{
    const uint64_t scaled = (uint64_t)*value * c->max_members / members;
    if (scaled > *value)
        *value = scaled < max ? (uint32_t)scaled : max;
}

/* Idle traffic is independent of cluster size, but joins and mass failures grow linearly. */
void sl_config_scale(struct sl_config *c)
{
    scale_to_cluster_size(c, &c->max_rumors, SL_MEMBERS_DEFAULT, TABLE_ENTRIES_MAX);
    scale_to_cluster_size(c, &c->max_suspicions, SL_MEMBERS_DEFAULT, TABLE_ENTRIES_MAX);
    scale_to_cluster_size(c, &c->kv_max_keys, SL_MEMBERS_DEFAULT, SL_KEYS_MAX);
    scale_to_cluster_size(c, &c->kv_max_bytes, SL_MEMBERS_DEFAULT, SCALED_BYTES_MAX);
    scale_to_cluster_size(c, &c->bandwidth_limit, SL_MEMBERS_DEFAULT, SCALED_BYTES_MAX);
    scale_to_cluster_size(c, &c->seed_bandwidth_limit, SL_MEMBERS_DEFAULT, SCALED_BYTES_MAX);
    scale_to_cluster_size(c, &c->join_bandwidth_limit, JOINED_MEMBERS, SCALED_BYTES_MAX);
}

void sl_config_derive(struct sl_config *c)
{
    /*
     * A healthy member may pause for max_pause, and must then learn of the suspicion and refute it.
     * The final probe reaches it directly, so one dissemination time covers both.
     */
    c->suspicion_min_ns = c->max_pause_ns + c->dissemination_ns;
    /* A single accuser may itself be faulty, so it waits longer for confirmations. */
    c->suspicion_max_ns = 2 * c->suspicion_min_ns;
    /* Tolerate a five-minute partition, plus the time to resolve earlier suspicions. */
    c->zone_timeout_ns = 300 * S + c->suspicion_max_ns + c->dissemination_ns;
}

int sl_profile_load(struct sl_config *c, const char *profile)
{
    static const struct {
        const char *name;
        void (*load)(struct sl_config *);
    } profiles[] = {
        {"lan", load_lan}, {"wan", load_wan}, {"fast", load_fast}, {"metered", load_metered}};

    for (size_t i = 0; i < SL_COUNT_OF(profiles); i++) {
        if (strcmp(profile, profiles[i].name) != 0)
            continue;
        memset(c, 0, sizeof(*c));
        c->profile_number = (uint8_t)(i + 1);
        load_common(c);
        profiles[i].load(c);
        sl_config_derive(c);
        return 0;
    }
    return -EINVAL;
}

/* Reduce a value to a nonzero byte. The prime modulus makes round values unlikely to collide. */
static uint8_t digest_to_byte(uint64_t value)
{
    return (uint8_t)(1 + value % 251);
}

void sl_config_fill_setup_info(struct sl_config *c)
{
    uint8_t *version = c->setup.version;
    (void)sscanf(sl_build_version, "%hhu.%hhu.%hhu", &version[0], &version[1], &version[2]);
    c->setup.digests[SL_SETUP_PROFILE] = c->profile_number;
    c->setup.digests[SL_SETUP_MAX_PAUSE] = digest_to_byte(c->max_pause_ns);
    c->setup.digests[SL_SETUP_FRAME_BYTES] = digest_to_byte(c->frame_bytes);
}

#define COUNT SL_BOUND_COUNT
#define TIME  SL_BOUND_TIME

/* Minimum memory per key, enough for a key with a short value. */
#define MIN_BYTES_PER_KEY 64

static int check_sizes(const struct sl_config *c, char *errbuf, size_t errbuf_size)
{
    const uint64_t kv_max_bytes = (uint64_t)c->kv_max_keys * MIN_BYTES_PER_KEY;
    const uint64_t kv_max_member_bytes =
        c->kv_max_keys != 0 ? (uint64_t)c->kv_max_member_keys * MIN_BYTES_PER_KEY : 0;
    const struct sl_bound bounds[] = {
        {"max_members", c->max_members, 2, SL_MEMBERS_MAX, COUNT, NULL},
        {"table_load_percent", c->table_load_percent, 0, 95, COUNT, NULL},
        {"member_record_bytes", c->member_record_bytes, 0, 1024, COUNT, NULL},
        {"max_rumors", c->max_rumors, 16, TABLE_ENTRIES_MAX, COUNT, NULL},
        {"max_suspicions", c->max_suspicions, 4, TABLE_ENTRIES_MAX, COUNT, NULL},
        {"max_udp_payload", c->frame_bytes, SL_FRAME_BYTES_MIN, SL_FRAME_BYTES_MAX, COUNT, NULL},
        {"max_events", c->max_events, 0, SL_KEYS_MAX, COUNT, NULL},
        {"max_policy_records", c->max_policy_records, 1, SL_POLICIES_MAX, COUNT, NULL},
        {"kv_max_keys", c->kv_max_keys, 0, SL_KEYS_MAX, COUNT, NULL},
        {"kv_max_member_keys", c->kv_max_member_keys, 0, SL_KEYS_MAX, COUNT, NULL},
        {"kv_max_bytes", c->kv_max_bytes, kv_max_bytes, UINT32_MAX, COUNT,
         "at least 64 bytes for each of kv_max_keys; raise it, or lower kv_max_keys"},
        {"kv_max_member_bytes", c->kv_max_member_bytes, kv_max_member_bytes, UINT32_MAX, COUNT,
         "at least 64 bytes for each of kv_max_member_keys; raise it, or lower kv_max_member_keys"},
        {"probe_tries", c->probe_tries, 1, SL_TRIES_MAX, COUNT, NULL},
        {"probe_helpers", c->probe_helpers, 0, SL_HELPERS_MAX, COUNT, NULL},
        {"probe_helper_rounds", c->probe_helper_rounds, 1, 8, COUNT, NULL},
        {"suspicion_confirmations", c->suspicion_confirmations, 0, SL_ACCUSERS_MAX - 1, COUNT,
         NULL},
        {"gossip_fanout", c->gossip_fanout, 1, SL_FANOUT_MAX, COUNT, NULL},
        {"gossip_near_percent", c->gossip_near_percent, 0, 90, COUNT, NULL},
        {"gossip_mode", c->gossip_mode, SL_GOSSIP_PUSH, SL_GOSSIP_PUSH_PULL, COUNT, NULL},
        {"transmit_multiplier", c->transmit_multiplier, 1, 64, COUNT, NULL},
        {"bandwidth_limit", c->bandwidth_limit, 4 * SL_FRAME_BYTES_MIN, SL_BANDWIDTH_UNLIMITED,
         COUNT, NULL},
        {"join_bandwidth_limit", c->join_bandwidth_limit, 4 * SL_FRAME_BYTES_MIN, 1u << 31, COUNT,
         NULL},
        {"message_bandwidth_limit", c->message_bandwidth_limit, SL_FRAME_BYTES_MIN,
         SL_BANDWIDTH_UNLIMITED, COUNT, NULL},
        {"seed_bandwidth_limit", c->seed_bandwidth_limit, 4 * SL_FRAME_BYTES_MIN, 1u << 31, COUNT,
         NULL},
    };
    if (c->table_load_percent > 0 && c->table_load_percent < SL_LOAD_PERCENT_MIN) {
        snprintf(errbuf, errbuf_size, "table_load_percent is %" PRIu32 ", must be 0 or at least %d",
                 c->table_load_percent, SL_LOAD_PERCENT_MIN);
        return -EINVAL;
    }
    return sl_bounds_check(bounds, SL_COUNT_OF(bounds), errbuf, errbuf_size);
}

static int check_times(const struct sl_config *c, char *errbuf, size_t errbuf_size)
{
    const uint64_t day = 86400 * S;
    const uint64_t max_partition_ns = c->zone_timeout_ns + c->suspicion_max_ns;
    static const char retention_hint[] = "at least zone_timeout plus suspicion_max, so that dead "
                                         "and left members are retained through a partition";
    const struct sl_bound bounds[] = {
        {"probe_period", c->probe_period_ns, 1 * MS, day, TIME, NULL},
        {"probe_try_interval", c->probe_try_interval_ns, MS / 10, day, TIME, NULL},
        {"probe_helper_wait", c->probe_helper_wait_ns, MS / 10, day, TIME, NULL},
        /* Times derived from max_pause must stay within a day. */
        {"max_pause", c->max_pause_ns, 0, day / 4, TIME, NULL},
        {"dissemination", c->dissemination_ns, 1 * MS, day, TIME, NULL},
        {"suspicion_min", c->suspicion_min_ns, 1 * MS, day, TIME, NULL},
        {"suspicion_max", c->suspicion_max_ns, c->suspicion_min_ns, day, TIME,
         "at least suspicion_min"},
        {"zone_timeout", c->zone_timeout_ns, 1 * S, day, TIME, NULL},
        {"gossip_interval", c->gossip_interval_ns, 1 * MS, day, TIME, NULL},
        {"gossip_idle_interval", c->gossip_idle_interval_ns, c->gossip_interval_ns, day, TIME,
         "at least gossip_interval"},
        {"degraded_after", c->fresh_ns, 1 * S, day, TIME, NULL},
        {"stale_after", c->stale_ns, c->fresh_ns, day, TIME, "at least degraded_after"},
        {"grace_period", c->grace_ns, c->stale_ns, 365 * day, TIME, "at least stale_after"},
        {"join_grace", c->join_grace_ns, 0, day, TIME, NULL},
        {"join_retry_min", c->join_retry_min_ns, 1 * MS, day, TIME, NULL},
        {"join_retry_max", c->join_retry_max_ns, c->join_retry_min_ns, day, TIME, NULL},
        /* Retention must outlast a partition, or its other side could resurrect a reaped member. */
        {"dead_retention", c->dead_retention_ns, max_partition_ns, 365 * day, TIME, retention_hint},
        {"left_retention", c->left_retention_ns, max_partition_ns, 365 * day, TIME, retention_hint},
        {"reconnect_interval", c->reconnect_interval_ns, 10 * MS, day, TIME, NULL},
        {"repair_delay", c->repair_delay_ns, c->dissemination_ns, day, TIME,
         "at least dissemination"},
    };
    return sl_bounds_check(bounds, SL_COUNT_OF(bounds), errbuf, errbuf_size);
}

int sl_config_check(const struct sl_config *c, char *errbuf, size_t errbuf_size)
{
    if (c->cluster_name[0] == '\0') {
        snprintf(errbuf, errbuf_size, "the cluster name is missing");
        return -EINVAL;
    }
    if (c->name[0] == '\0') {
        snprintf(errbuf, errbuf_size, "the node name is missing");
        return -EINVAL;
    }
    if (!sl_endpoint_is_set(&c->v4) && !sl_endpoint_is_set(&c->v6)) {
        snprintf(errbuf, errbuf_size, "the node has no address");
        return -EINVAL;
    }
    int error = check_sizes(c, errbuf, errbuf_size);
    if (error == 0)
        error = check_times(c, errbuf, errbuf_size);
    SL_MODULES_WITH (sl_modules, check, m)
        error = error != 0 ? error : m->check(c, errbuf, errbuf_size);
    return error;
}
