/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Detection of mismatched failover settings. Each node publishes hashes of its settings in the
 * key-value store, under starling/owners/0 and up. A value is a page of rows of big-endian 32-bit
 * cells: one row for [failover], then one per group or vacancy. The last page is never full. A
 * mismatch raises an alarm but does not affect leases.
 */
#include "dataplane/modules/lease/comparison.h"

#include <endian.h>
#include <stdio.h>
#include <string.h>

#include "lib/gossip/kv/kv.h"

#define KEY          SL_RESERVED_PREFIX "owners/%u"
/*
 * Number of 32-bit values per row of settings. In a group's row, the first is a hash of its name.
 */
#define CELLS        7
/*
 * Rows of settings per key-value item, limited so that an item fits in the smallest allowed frame.
 */
#define PAGE_ROWS    10
#define PAGES        ((1 + SL_GROUPS_MAX) / PAGE_ROWS + 1)
#define NODES_MAX    4 /* mismatch alarms at a time, to leave space for other alarms */
#define ALARM_TTL_NS (2500 * SL_MILLISECOND_NS)

static const char *const FAILOVER_KEYS[CELLS] = {NULL, "voters", "voters_version"};
static const char *const GROUP_KEYS[CELLS] = {
    NULL, "candidates", "require_quorum", "preempt_delay", "address", "address6", "table"};

struct settings {
    uint32_t count;
    uint32_t rows[PAGES * PAGE_ROWS][CELLS];
};

struct comparison {
    const struct sl_owner_mgr *mgr;
    const struct sl_node_access *node;
    struct sl_cluster cluster;
    struct settings own;
    struct sl_group_report reports[SL_GROUPS_MAX];
    const struct sl_group_config *unlike_owner; /* the result of sl_failover_compare_settings() */
    uint32_t seen_count, differing;
    uint64_t seen[SL_FAILOVER_VOTERS_MAX + SL_GROUPS_MAX * SL_GROUP_CANDIDATES_MAX];
};

static uint32_t hash_setting(const struct comparison *c, const void *bytes, size_t count,
                             uint64_t salt)
{
    return htobe32((uint32_t)sl_item_id(&c->cluster, salt, bytes, count));
}

/*
 * Hash this node's failover settings into c->own. List entries are combined with XOR, so that their
 * order is ignored, except where it determines the candidates' priorities.
 */
static void hash_local_settings(struct comparison *c)
{
    const struct sl_options *o = c->mgr->options;
    const struct sl_failover_voters *voters = &c->mgr->voters;
    c->own.count = 1 + o->failover.group_count;
    for (uint32_t i = 0; i < voters->count; i++)
        c->own.rows[0][1] ^= hash_setting(c, voters->names[i], strlen(voters->names[i]), 0);
    c->own.rows[0][2] = htobe32(voters->version);
    for (uint32_t i = 0; i < o->failover.group_count; i++) {
        const struct sl_group_config *g = &o->leases[i];
        uint32_t *row = c->own.rows[1 + i];
        if (sl_group_is_vacant(g))
            continue;
        row[0] = hash_setting(c, g->name, strlen(g->name), 0);
        for (const struct sl_group_candidate *one = g->candidates;
             one < g->candidates + g->candidate_count; one++)
            row[1] ^=
                hash_setting(c, one->name, strlen(one->name),
                             g->retiring >> (one - g->candidates) & 1 ? UINT64_MAX : one->priority);
        row[2] = htobe32(g->quorum);
        row[3] = htobe32((uint32_t)(g->preempt_delay_ns / SL_MILLISECOND_NS));
        row[6] = g->table[0] != '\0' ? hash_setting(c, g->table, strlen(g->table), 0) : 0;
        for (uint32_t n = 0; n < o->groups[i].vips.count; n++) {
            const struct sl_options_vip *vip = &o->groups[i].vips.all[n];
            row[4 + vip->is_v6] ^=
                hash_setting(c, vip->address, sizeof(vip->address), vip->prefix_bits);
        }
    }
}

/*
 * Read a member's published failover settings from the key-value store. Return false if any part is
 * missing.
 */
static bool fetch_settings(const struct comparison *c, uint64_t id, struct settings *out)
{
    memset(out, 0, sizeof(*out));
    for (uint32_t page = 0; page < PAGES && out->count == page * PAGE_ROWS; page++) {
        struct sl_kv_item item;
        char key[SL_KEY_BYTES_MAX];
        snprintf(key, sizeof(key), KEY, page);
        if (c->node->get(c->node->context, id, key, strlen(key), &item) != 0 || item.is_orphan ||
            item.value_bytes > PAGE_ROWS * sizeof(out->rows[0]))
            return false;
        memcpy(out->rows + out->count, item.value, item.value_bytes);
        out->count += item.value_bytes / (uint32_t)sizeof(out->rows[0]);
    }
    return true;
}

static int write_settings_page(struct sl_engine *engine, uint64_t now_ns, const void *write,
                               uint32_t bytes)
{
    (void)bytes;
    return sl_kv_write(engine, now_ns, write);
}

/*
 * Write the changed parts of this node's failover settings to the key-value store. Failed writes
 * are retried on the next call.
 */
static void publish_settings(const struct comparison *c)
{
    for (uint32_t first = 0; first <= c->own.count; first += PAGE_ROWS) {
        const uint32_t rows = SL_MIN(c->own.count - first, (uint32_t)PAGE_ROWS);
        struct sl_kv_write write = {.value_bytes = (uint16_t)(rows * sizeof(c->own.rows[0]))};
        const struct sl_command command = {
            .run = write_settings_page, .arguments = &write, .bytes = sizeof(write)};
        struct sl_kv_item old;
        write.key_bytes = (uint8_t)sprintf(write.bytes, KEY, first / PAGE_ROWS);
        if (c->node->get(c->node->context, 0, write.bytes, write.key_bytes, &old) == 0 &&
            old.value_bytes == write.value_bytes &&
            memcmp(old.value, c->own.rows + first, old.value_bytes) == 0)
            continue;
        memcpy(write.bytes + write.key_bytes, c->own.rows + first, write.value_bytes);
        (void)c->node->submit(c->node->context, &command);
    }
}

/* Append an option to the alarm text. `group` is NULL for [failover]. */
static void append_option_name(struct sl_alarm *alarm, const char *group, const char *key)
{
    const size_t used = strlen(alarm->text);
    snprintf(alarm->text + used, sizeof(alarm->text) - used, "%s[%s%s] %s", used > 0 ? ", " : "",
             group != NULL ? "group " : "failover", group != NULL ? group : "", key);
}

static void append_differing_options(struct sl_alarm *alarm, const char *group, const uint32_t *a,
                                     const uint32_t *b)
{
    const char *const *keys = group != NULL ? GROUP_KEYS : FAILOVER_KEYS;
    for (uint32_t i = 0; i < CELLS; i++) {
        if (keys[i] != NULL && a[i] != b[i])
            append_option_name(alarm, group, keys[i]);
    }
}

static const uint32_t *find_group_row(const struct settings *settings, uint32_t key)
{
    for (uint32_t i = 1; i < settings->count; i++) {
        if (settings->rows[i][0] == key)
            return settings->rows[i];
    }
    return NULL;
}

static bool have_same_addresses(const uint32_t *a, const uint32_t *b)
{
    return a[4] == b[4] && a[5] == b[5];
}

/* A missing [group NAME] section is a mismatch only if the member is a candidate for that group. */
static void compare_with_member(struct comparison *c, const char *name)
{
    const uint64_t id = sl_member_id(&c->cluster, name, strlen(name));
    struct sl_alarm alarm = {.text = ""};
    struct settings other;
    for (uint32_t i = 0; i < c->seen_count; i++) {
        if (c->seen[i] == id)
            return;
    }
    c->seen[c->seen_count++] = id;
    if (strcmp(name, c->mgr->options->config.name) == 0 || !fetch_settings(c, id, &other))
        return;
    append_differing_options(&alarm, NULL, c->own.rows[0], other.rows[0]);
    for (uint32_t i = 1; i < c->own.count; i++) {
        const struct sl_group_config *g = &c->mgr->options->leases[i - 1];
        const uint32_t *row = find_group_row(&other, c->own.rows[i][0]);
        if (row != NULL)
            append_differing_options(&alarm, g->name, c->own.rows[i], row);
        else if (sl_vip_group_has_candidate(g, name))
            append_option_name(&alarm, g->name, "(missing on that member)");
        if (row != NULL && c->reports[i - 1].owner_id == id &&
            sl_vip_proc_is_candidate(c->mgr->options, i - 1) &&
            !have_same_addresses(c->own.rows[i], row))
            c->unlike_owner = g;
    }
    if (alarm.text[0] != '\0' && c->differing++ < NODES_MAX)
        sl_alarms_raise(
            c->mgr->alarms, SL_ALARM_FAILOVER_MISMATCH, name, ALARM_TTL_NS,
            "use the same settings on every node, then run `starling reload`; see starlingd(8)",
            "member '%s' differs from this node in %s", name, alarm.text);
}

const struct sl_group_config *sl_failover_compare_settings(const struct sl_owner_mgr *mgr,
                                                           const struct sl_node_access *node)
{
    const struct sl_options *o = mgr->options;
    if (o->config.failover == NULL || o->config.max_kv_keys == 0)
        return NULL;
    struct comparison c = {
        .mgr = mgr, .node = node, .cluster = sl_cluster_from_name(o->config.cluster_name)};
    sl_ownership_list(mgr->runtime->loop.engine, c.reports);
    hash_local_settings(&c);
    publish_settings(&c);
    for (uint32_t i = 0; i < mgr->voters.count; i++)
        compare_with_member(&c, mgr->voters.names[i]);
    for (uint32_t group = 0; group < o->failover.group_count; group++) {
        for (uint32_t i = 0; i < o->leases[group].candidate_count; i++)
            compare_with_member(&c, o->leases[group].candidates[i].name);
    }
    return c.unlike_owner;
}
