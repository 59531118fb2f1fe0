/* SPDX-License-Identifier: BSD-3-Clause */
/* Timing profiles, derived settings, and validation of struct sl_config. */
#include "lib/host/profile.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/bounds.h"
#include "lib/base/errorf.h"
#include "lib/base/macros.h"
#include "lib/base/version.h"
#include "lib/gossip/node/module.h"
#include "lib/wire/frame.h"

/* Settings that do not depend on the network. */
static void load_common_defaults(struct sl_config *config)
{
    config->max_members = SL_MEMBERS_DEFAULT;
    config->max_rumors = 4096;
    config->max_suspicions = 1024;
    config->frame_bytes = SL_FRAME_BYTES;
    config->max_events = 8192; /* senders stop at half of this limit */
    config->max_policy_records = 4096;
    config->fresh_ns = 5 * SL_SECOND_NS;
    config->stale_ns = 60 * SL_SECOND_NS;
    config->on_stale = SL_STALE_SERVE;
    config->grace_ns = 300 * SL_SECOND_NS;
    config->max_kv_keys = 131072;
    sl_config_derive_kv_quotas(config);
    config->probe_tries = 3;
    config->probe_helpers = 3;
    config->probe_helper_rounds = 1;
    config->suspicion_confirmations = 2; /* memberlist's SuspicionMult (4) minus 2 */
    config->gossip_mode = SL_GOSSIP_PUSH_PULL;
    config->gossip_fanout = 3;
    config->gossip_near_percent = 50;
    config->gossip_idle_interval_ns = 1 * SL_SECOND_NS;
    /*
     * Half of memberlist's value, because members that the push misses (a fraction of e^-sends)
     * pull the rumor.
     */
    config->transmit_multiplier = 2;
    config->join_grace_ns = 60 * SL_SECOND_NS;
    config->seed_bandwidth_limit = 5000000; /* three seeds serve 2,000 joiners in a few seconds */
    config->join_retry_min_ns = 200 * SL_MILLISECOND_NS;
    config->join_retry_max_ns = 10 * SL_SECOND_NS;
    config->dead_retention_ns = 3600 * SL_SECOND_NS;
    config->left_retention_ns = 3600 * SL_SECOND_NS;
    config->dscp = 48; /* CS6, network control (RFC 4594) */
}

/*
 * A probe lasts longer than max_pause plus an RTT, so a tolerated pause does not cause a suspicion
 * that the whole cluster must gossip. In very small clusters a probe ends earlier for lack of
 * helpers.
 */
static void load_lan_profile(struct sl_config *config)
{
    config->probe_period_ns = 200 * SL_MILLISECOND_NS;
    config->probe_try_interval_ns = 100 * SL_MILLISECOND_NS;
    config->probe_helper_wait_ns =
        250 * SL_MILLISECOND_NS; /* a failing probe takes 550 ms in total */
    config->max_pause_ns = 500 * SL_MILLISECOND_NS;
    config->stalled_process_timeout_ns = 3 * SL_SECOND_NS;
    config->dissemination_ns = 300 * SL_MILLISECOND_NS;
    config->gossip_interval_ns = 100 * SL_MILLISECOND_NS;
    config->bandwidth_limit = 100000;
    config->message_bandwidth_limit = 10000000;
    config->state_bandwidth_limit = 10000000;
    config->join_bandwidth_limit = 250000;
    config->reconnect_interval_ns = 5 * SL_SECOND_NS;
    config->repair_delay_ns = 1 * SL_SECOND_NS;
}

static void load_wan_profile(struct sl_config *config)
{
    config->probe_period_ns = 500 * SL_MILLISECOND_NS;
    config->probe_try_interval_ns =
        250 * SL_MILLISECOND_NS; /* twice the RTT of an intercontinental path */
    config->probe_helpers = 5;
    config->probe_helper_rounds = 2;
    config->probe_helper_wait_ns =
        750 * SL_MILLISECOND_NS; /* a failing probe takes 2,250 ms in total */
    config->max_pause_ns = 2 * SL_SECOND_NS;
    config->stalled_process_timeout_ns = 6 * SL_SECOND_NS;
    config->dissemination_ns = 900 * SL_MILLISECOND_NS;
    config->gossip_interval_ns = 200 * SL_MILLISECOND_NS;
    config->bandwidth_limit = 50000;
    config->message_bandwidth_limit = 50000;
    config->join_bandwidth_limit = 250000;
    config->reconnect_interval_ns = 10 * SL_SECOND_NS;
    config->repair_delay_ns = 3 * SL_SECOND_NS;
}

static void load_fast_profile(struct sl_config *config)
{
    config->probe_period_ns = 20 * SL_MILLISECOND_NS;
    config->probe_try_interval_ns = 10 * SL_MILLISECOND_NS;
    config->probe_helper_wait_ns =
        30 * SL_MILLISECOND_NS; /* a failing probe takes 60 ms in total */
    config->max_pause_ns = 50 * SL_MILLISECOND_NS;
    config->dissemination_ns = 60 * SL_MILLISECOND_NS;
    config->gossip_interval_ns = 10 * SL_MILLISECOND_NS;
    config->bandwidth_limit = 1000000;
    config->message_bandwidth_limit = 10000000;
    config->state_bandwidth_limit = 10000000;
    config->join_bandwidth_limit = 1000000;
    config->reconnect_interval_ns = 1 * SL_SECOND_NS;
    config->repair_delay_ns = 500 * SL_MILLISECOND_NS;
}

/*
 * For links that are billed by volume. An idle node sends and receives about 0.15 GB per month,
 * including IP headers.
 */
static void load_metered_profile(struct sl_config *config)
{
    load_wan_profile(config);
    config->probe_period_ns = 10 * SL_SECOND_NS;
    config->gossip_idle_interval_ns = 30 * SL_SECOND_NS;
    config->message_bandwidth_limit = 10000;
}

static const struct {
    const char *name;
    void (*load)(struct sl_config *);
} profiles[] = {{"lan", load_lan_profile},
                {"wan", load_wan_profile},
                {"fast", load_fast_profile},
                {"metered", load_metered_profile}};

/* Cluster size whose view transfers in about a second at a profile's join_bandwidth_limit. */
#define JOINED_MEMBERS    1024
/* Upper bound on scaled byte values, which keeps them below SL_BANDWIDTH_UNLIMITED. */
#define SCALED_BYTES_MAX  (1u << 30)
#define TABLE_ENTRIES_MAX (1u << 20)

/* Scale up a value tuned for a cluster of `members` in proportion to max_members, up to `max`. */
static void scale_to_cluster_size(const struct sl_config *config, uint32_t *value, uint32_t members,
                                  uint32_t max)
{
    const uint64_t scaled = (uint64_t)*value * config->max_members / members;
    if (scaled > *value)
        *value = (uint32_t)SL_MIN(scaled, max);
}

/* In the largest clusters, the store grows so that every member can still have a few tags. */
#define KEYS_PER_MEMBER 2
/* Default capacity per key: 32 bytes of overhead, and 96 for the key and its value. */
#define BYTES_PER_KEY   128
/* Even a store for few keys accepts the largest values. */
#define KV_BYTES_MIN    (64u << 10)

void sl_config_derive_kv_quotas(struct sl_config *config)
{
    const uint32_t keys = SL_MIN(config->max_kv_keys, SL_KEYS_MAX);
    config->max_kv_member_keys = (keys + 1) / 2;
    config->max_kv_bytes = SL_MAX(keys * BYTES_PER_KEY, KV_BYTES_MIN);
    config->max_kv_member_bytes = config->max_kv_bytes / 2;
}

/* Idle traffic is independent of cluster size, but joins and mass failures grow linearly. */
void sl_config_scale(struct sl_config *config)
{
    scale_to_cluster_size(config, &config->max_rumors, SL_MEMBERS_DEFAULT, TABLE_ENTRIES_MAX);
    scale_to_cluster_size(config, &config->max_suspicions, SL_MEMBERS_DEFAULT, TABLE_ENTRIES_MAX);
    const uint64_t keys = SL_MIN((uint64_t)KEYS_PER_MEMBER * config->max_members, SL_KEYS_MAX);
    if (keys > config->max_kv_keys) {
        config->max_kv_keys = (uint32_t)keys;
        sl_config_derive_kv_quotas(config);
    }
    scale_to_cluster_size(config, &config->bandwidth_limit, SL_MEMBERS_DEFAULT, SCALED_BYTES_MAX);
    scale_to_cluster_size(config, &config->seed_bandwidth_limit, SL_MEMBERS_DEFAULT,
                          SCALED_BYTES_MAX);
    scale_to_cluster_size(config, &config->join_bandwidth_limit, JOINED_MEMBERS, SCALED_BYTES_MAX);
}

/*
 * If gossip is slower than in the profile, keep the times that wait for it at the same number of
 * rounds. Faster gossip does not shorten them, because they also allow for the RTT and for the
 * bandwidth limit.
 */
static void allow_for_slow_gossip(struct sl_config *config)
{
    struct sl_config profile = {0};
    profiles[config->profile_number - 1].load(&profile);
    if (config->gossip_interval_ns <= profile.gossip_interval_ns)
        return;
    const uint64_t percent = 100 * config->gossip_interval_ns / profile.gossip_interval_ns;
    config->dissemination_ns =
        SL_MAX(config->dissemination_ns, profile.dissemination_ns * percent / 100);
    config->repair_delay_ns =
        SL_MAX(config->repair_delay_ns, profile.repair_delay_ns * percent / 100);
}

void sl_config_derive(struct sl_config *config)
{
    allow_for_slow_gossip(config);
    /*
     * A healthy member may pause for max_pause, and must then learn of the suspicion and refute it.
     * The final probe reaches it directly, so one dissemination time covers both.
     */
    config->suspicion_min_ns = config->max_pause_ns + config->dissemination_ns;
    /* A single accuser may itself be faulty, so it waits longer for confirmations. */
    config->suspicion_max_ns = 2 * config->suspicion_min_ns;
    /* Tolerate a five-minute partition, plus the time to resolve earlier suspicions. */
    config->zone_timeout_ns =
        300 * SL_SECOND_NS + config->suspicion_max_ns + config->dissemination_ns;
}

int sl_profile_load(struct sl_config *config, const char *profile)
{
    for (size_t i = 0; i < SL_COUNT_OF(profiles); i++) {
        if (strcmp(profile, profiles[i].name) != 0)
            continue;
        memset(config, 0, sizeof(*config));
        config->profile_number = (uint8_t)(i + 1);
        load_common_defaults(config);
        profiles[i].load(config);
        sl_config_derive(config);
        return 0;
    }
    return -EINVAL;
}

/* Hash a setting to a nonzero byte. The prime modulus makes round values unlikely to collide. */
static uint8_t digest_to_byte(uint64_t value)
{
    return (uint8_t)(1 + value % 251);
}

void sl_config_fill_setup_info(struct sl_config *config)
{
    uint8_t *version = config->setup.version;
    (void)sscanf(sl_build_version, "%hhu.%hhu.%hhu", &version[0], &version[1], &version[2]);
    config->setup.digests[SL_SETUP_PROFILE] = config->profile_number;
    config->setup.digests[SL_SETUP_MAX_PAUSE] = digest_to_byte(config->max_pause_ns);
    config->setup.digests[SL_SETUP_FRAME_BYTES] = digest_to_byte(config->frame_bytes);
    config->setup.digests[SL_SETUP_PROBE_INTERVAL] = digest_to_byte(config->probe_period_ns);
    config->setup.digests[SL_SETUP_GOSSIP_INTERVAL] = digest_to_byte(config->gossip_interval_ns);
    config->setup.digests[SL_SETUP_STALLED_PROCESS_TIMEOUT] =
        digest_to_byte(config->stalled_process_timeout_ns);
}

#define COUNT SL_BOUND_COUNT
#define TIME  SL_BOUND_TIME

/* Minimum memory per key, enough for a key with a short value. */
#define MIN_BYTES_PER_KEY 64

static int check_sizes(const struct sl_config *config, char *errbuf, size_t errbuf_size)
{
    const uint64_t max_kv_bytes = (uint64_t)config->max_kv_keys * MIN_BYTES_PER_KEY;
    const uint64_t max_kv_member_bytes =
        config->max_kv_keys != 0 ? (uint64_t)config->max_kv_member_keys * MIN_BYTES_PER_KEY : 0;
    const struct sl_bound bounds[] = {
        {"max_members", config->max_members, 2, SL_MEMBERS_MAX, COUNT, NULL},
        {"table_load_percent", config->table_load_percent, 0, 95, COUNT, NULL},
        {"member_record_bytes", config->member_record_bytes, 0, 1024, COUNT, NULL},
        {"max_rumors", config->max_rumors, 16, TABLE_ENTRIES_MAX, COUNT, NULL},
        {"max_suspicions", config->max_suspicions, 4, TABLE_ENTRIES_MAX, COUNT, NULL},
        {"max_udp_payload", config->frame_bytes, SL_FRAME_BYTES_MIN, SL_FRAME_BYTES_MAX, COUNT,
         NULL},
        {"dscp", config->dscp, 0, 63, COUNT, NULL},
        {"max_events", config->max_events, 0, SL_KEYS_MAX, COUNT, NULL},
        {"max_policy_records", config->max_policy_records, 1, SL_POLICIES_MAX, COUNT, NULL},
        {"max_kv_keys", config->max_kv_keys, 0, SL_KEYS_MAX, COUNT, NULL},
        {"max_kv_member_keys", config->max_kv_member_keys, 0, SL_KEYS_MAX, COUNT, NULL},
        {"max_kv_bytes", config->max_kv_bytes, max_kv_bytes, UINT32_MAX, COUNT,
         "at least 64 bytes for each of max_kv_keys; raise it, or lower max_kv_keys"},
        {"max_kv_member_bytes", config->max_kv_member_bytes, max_kv_member_bytes, UINT32_MAX, COUNT,
         "at least 64 bytes for each of max_kv_member_keys; raise it, or lower max_kv_member_keys"},
        {"probe_tries", config->probe_tries, 1, SL_TRIES_MAX, COUNT, NULL},
        {"probe_helpers", config->probe_helpers, 0, SL_HELPERS_MAX, COUNT, NULL},
        {"probe_helper_rounds", config->probe_helper_rounds, 1, 8, COUNT, NULL},
        {"suspicion_confirmations", config->suspicion_confirmations, 0, SL_ACCUSERS_MAX - 1, COUNT,
         NULL},
        {"gossip_fanout", config->gossip_fanout, 1, SL_FANOUT_MAX, COUNT, NULL},
        {"gossip_near_percent", config->gossip_near_percent, 0, 90, COUNT, NULL},
        {"gossip_mode", config->gossip_mode, SL_GOSSIP_PUSH, SL_GOSSIP_PUSH_PULL, COUNT, NULL},
        {"transmit_multiplier", config->transmit_multiplier, 1, 64, COUNT, NULL},
        {"bandwidth_limit", config->bandwidth_limit, 4 * SL_FRAME_BYTES_MIN, SL_BANDWIDTH_UNLIMITED,
         COUNT, NULL},
        {"join_bandwidth_limit", config->join_bandwidth_limit, 4 * SL_FRAME_BYTES_MIN, 1u << 31,
         COUNT, NULL},
        {"message_bandwidth_limit", config->message_bandwidth_limit, SL_FRAME_BYTES_MIN,
         SL_BANDWIDTH_UNLIMITED, COUNT, NULL},
        {"state_bandwidth_limit", config->state_bandwidth_limit,
         config->state_bandwidth_limit != 0 ? SL_STATE_BANDWIDTH_LIMIT_MIN : 0,
         SL_BANDWIDTH_UNLIMITED, COUNT, "or `shared`, to count toward bandwidth_limit"},
        {"seed_bandwidth_limit", config->seed_bandwidth_limit, 4 * SL_FRAME_BYTES_MIN, 1u << 31,
         COUNT, NULL},
    };
    if (config->table_load_percent > 0 && config->table_load_percent < SL_LOAD_PERCENT_MIN)
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "table_load_percent is %" PRIu32 ", must be 0 or at least %d",
                         config->table_load_percent, SL_LOAD_PERCENT_MIN);
    return sl_bounds_check(bounds, SL_COUNT_OF(bounds), errbuf, errbuf_size);
}

static int check_times(const struct sl_config *config, char *errbuf, size_t errbuf_size)
{
    const uint64_t day = 86400 * SL_SECOND_NS;
    const uint64_t max_partition_ns = config->zone_timeout_ns + config->suspicion_max_ns;
    static const char retention_hint[] = "at least zone_timeout plus suspicion_max, so that dead "
                                         "and left members are retained through a partition";
    const struct sl_bound bounds[] = {
        {"probe_interval", config->probe_period_ns, 1 * SL_MILLISECOND_NS, day, TIME, NULL},
        {"probe_try_interval", config->probe_try_interval_ns, SL_MILLISECOND_NS / 10, day, TIME,
         NULL},
        {"probe_helper_wait", config->probe_helper_wait_ns, SL_MILLISECOND_NS / 10, day, TIME,
         NULL},
        /* Times derived from max_pause must stay within a day. */
        {"max_pause", config->max_pause_ns, 0, day / 4, TIME, NULL},
        {"stalled_process_timeout", config->stalled_process_timeout_ns, 0, 60 * SL_SECOND_NS, TIME,
         NULL},
        {"dissemination", config->dissemination_ns, 1 * SL_MILLISECOND_NS, day, TIME, NULL},
        {"suspicion_min", config->suspicion_min_ns, 1 * SL_MILLISECOND_NS, day, TIME, NULL},
        {"suspicion_max", config->suspicion_max_ns, config->suspicion_min_ns, day, TIME,
         "at least suspicion_min"},
        {"zone_timeout", config->zone_timeout_ns, 1 * SL_SECOND_NS, day, TIME, NULL},
        {"gossip_interval", config->gossip_interval_ns, 1 * SL_MILLISECOND_NS, day, TIME, NULL},
        {"gossip_idle_interval", config->gossip_idle_interval_ns, config->gossip_interval_ns, day,
         TIME, "at least gossip_interval"},
        {"stale_after", config->stale_ns, config->fresh_ns, day, TIME, NULL},
        {"grace_period", config->grace_ns, config->stale_ns, 365 * day, TIME,
         "at least stale_after"},
        {"join_grace", config->join_grace_ns, 0, day, TIME, NULL},
        {"join_retry_min", config->join_retry_min_ns, 1 * SL_MILLISECOND_NS, day, TIME, NULL},
        {"join_retry_max", config->join_retry_max_ns, config->join_retry_min_ns, day, TIME, NULL},
        /* Retention must outlast a partition, or its other side could resurrect a reaped member. */
        {"dead_retention", config->dead_retention_ns, max_partition_ns, 365 * day, TIME,
         retention_hint},
        {"left_retention", config->left_retention_ns, max_partition_ns, 365 * day, TIME,
         retention_hint},
        {"reconnect_interval", config->reconnect_interval_ns, 10 * SL_MILLISECOND_NS, day, TIME,
         NULL},
        {"repair_delay", config->repair_delay_ns, config->dissemination_ns, day, TIME,
         "at least dissemination"},
    };
    return sl_bounds_check(bounds, SL_COUNT_OF(bounds), errbuf, errbuf_size);
}

int sl_config_check(const struct sl_config *config, char *errbuf, size_t errbuf_size)
{
    if (config->cluster_name[0] == '\0')
        return sl_errorf(EINVAL, errbuf, errbuf_size, "the cluster name is missing");
    if (config->name[0] == '\0')
        return sl_errorf(EINVAL, errbuf, errbuf_size, "the node name is missing");
    if (!sl_endpoint_is_set(&config->v4) && !sl_endpoint_is_set(&config->v6))
        return sl_errorf(EINVAL, errbuf, errbuf_size, "the node has no address");
    int error = check_sizes(config, errbuf, errbuf_size);
    if (error == 0)
        error = check_times(config, errbuf, errbuf_size);
    SL_MODULES_WITH (sl_modules, check, m)
        error = error != 0 ? error : m->check(config, errbuf, errbuf_size);
    return error;
}
