/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/modules/authority/authority.h"

#include <err.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/world/world.h"
#include "lib/api/macros.h"
#include "lib/gossip/items/item.h"
#include "lib/modules/authority/policy.h"

/* ---- queries ---- */

bool sim_is_revoked(const struct sim_world *w, uint32_t member)
{
    const uint64_t *until_ns = w->authority.refused_until_ns;
    return until_ns != NULL && until_ns[member] == SIM_ENDLESS;
}

bool sim_is_recently_revoked(const struct sim_world *w, uint32_t member)
{
    const uint64_t *until_ns = w->authority.refused_until_ns;
    return until_ns != NULL && w->now_ns < until_ns[member];
}

bool sim_was_unrevoked(const struct sim_world *w, uint32_t member)
{
    for (uint32_t i = 0; i < w->authority.count; i++) {
        if (w->authority.policies[i].member == member && !w->authority.policies[i].is_revocation)
            return true;
    }
    return false;
}

static const struct sim_policy *find_policy(const struct sim_world *w, uint64_t id, uint64_t word)
{
    const struct sim_authority *a = &w->authority;
    for (uint32_t i = a->count; i-- > 0;) {
        if (a->policies[i].id == id && a->policies[i].word == word)
            return &a->policies[i];
    }
    return NULL;
}

const struct sl_items_cold *sim_policy_find(const struct sim_world *w, uint64_t id, uint64_t word)
{
    const struct sim_policy *policy = find_policy(w, id, word);
    return policy == NULL ? NULL : policy->cold;
}

void sim_policy_on_change(struct sim_node *node, uint64_t id, uint64_t before, uint64_t word)
{
    if (find_policy(node->world, id, word) == NULL)
        errx(1, "n%u stores a policy record that was never written", node->number + 1);
    sim_metric_add(node->world, SIM_METRIC_unrevoked, word < before);
}

/* Revoked nodes are excluded because they receive no updates. */
uint32_t sim_count_policy_converged(const struct sim_world *w, uint32_t *total)
{
    uint32_t equal = 0;
    *total = 0;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        const struct sim_node *node = &w->nodes[i];
        if (node->state == SIM_NODE_DOWN || sim_is_revoked(w, i))
            continue;
        const struct sl_store *store =
            sl_engine_fast_path_state(node->engine)->stores[SL_STORE_POLICIES];
        equal += store->totals.hash == w->authority.hash;
        ++*total;
    }
    return equal;
}

/* ---- the store ---- */

#define POLL_NS 10000000ull
/* Interval between scans for relays, which are the nodes that read the authority's store. */
#define SCAN_NS SL_SECOND_NS

/* Interval between heartbeats from the store. */
#define HEARTBEAT_NS SL_SECOND_NS

/* Delay from a commit until readers see it, which models the store's consensus round. */
#define COMMIT_NS 50000000ull

/* Time for a reader to connect, and its maximum retry delay after an outage. */
#define CONNECT_NS   200000000ull
#define RECONNECT_NS 2000000000ull

const struct sl_authority_keys sim_authority_keys = {.first = "the authority of all scenarios"};

void sim_authority_create(struct sim_world *w)
{
    struct sim_authority *a = &w->authority;
    a->next_ns = SIM_NEVER;
    if (!w->scenario->decides_policies)
        return;
    a->lost_until_ns = sim_check_alloc(calloc(w->scenario->node_count, sizeof(*a->lost_until_ns)));
    a->refused_until_ns =
        sim_check_alloc(calloc(w->scenario->node_count, sizeof(*a->refused_until_ns)));
    a->next_ns = w->now_ns;
}

void sim_authority_destroy(struct sim_authority *a)
{
    for (uint32_t i = 0; i < a->count; i++)
        free(a->policies[i].cold);
    free(a->policies);
    free(a->lost_until_ns);
    free(a->refused_until_ns);
}

/* ---- committing records ---- */

static uint64_t max_stored_revision(const struct sim_authority *a)
{
    uint64_t greatest = 0;
    for (uint32_t i = 0; i < a->count; i++) {
        uint64_t revision = sl_policy_revision(a->policies[i].word);
        greatest = a->policies[i].is_stored && revision > greatest ? revision : greatest;
    }
    return greatest;
}

/* Returns one more than the greatest revision in the store and on the operator's node. */
static uint64_t next_revision(const struct sim_world *w, uint32_t member)
{
    uint64_t greatest = max_stored_revision(&w->authority);
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        struct sl_authority_status status;
        if (i == member || w->nodes[i].state != SIM_NODE_UP ||
            !sl_policies_status(w->nodes[i].engine, 0, &status))
            continue;
        return (status.revision > greatest ? status.revision : greatest) + 1;
    }
    return greatest + 1;
}

/* Return the newest policy record about a member, or NULL. */
static const struct sim_policy *find_latest_policy(const struct sim_authority *a, uint32_t member)
{
    for (uint32_t i = a->count; i-- > 0;) {
        if (a->policies[i].member == member)
            return &a->policies[i];
    }
    return NULL;
}

static void sign_policy(const struct sim_world *w, struct sim_policy *f)
{
    struct sl_credentials authority = {.has_authority = false};
    struct sl_message message;
    memcpy(authority.key, sim_authority_keys.first, sizeof(authority.key));
    sl_signing_input_from_record(&message, &w->directory.cluster, f->record, f->bytes);
    sim_sign(&authority, message.text, message.bytes, f->record + f->bytes - SL_SIGNATURE_BYTES);
}

static void encode_policy(struct sim_world *w, struct sim_policy *f, struct sl_policy *policy)
{
    const struct sl_cluster *cluster = &w->directory.cluster;
    struct sl_state_record r;
    policy->signer_id = sl_signer_id(sim_authority_keys.first);
    f->bytes = (uint16_t)sl_policy_write(f->record, sizeof(f->record), cluster, policy);
    sign_policy(w, f);
    if (!sl_state_record_read(f->record, f->bytes, &r))
        errx(1, "the authority wrote a malformed policy record");
    f->cold = sim_check_alloc(malloc(sl_items_cold_bytes_needed(&r)));
    sl_items_init_cold(f->cold, &r, w->now_ns);
    f->id = r.id;
    f->word = r.word;
}

/*
 * Start timing the dissemination of a revocation. Leave revoked nodes out of the statistics,
 * because they receive no policy records.
 */
static void record_revocation(struct sim_world *w, uint32_t member)
{
    struct sim_incident_list *list = &w->watch.incidents[SIM_INCIDENT_REVOCATION];
    for (uint32_t i = 0; i < list->count; i++)
        sim_incident_exclude_viewer(&list->all[i], member);
    struct sim_incident incident = {
        .at_ns = sim_world_elapsed_ns(w), .node = member, .earlier = w->nodes[member].revocation};
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (sim_is_revoked(w, i) && i != member)
            sim_incident_exclude_viewer(&incident, i);
    }
    w->nodes[member].revocation =
        sim_record_incident(&w->watch, SIM_INCIDENT_REVOCATION, &incident);
}

/*
 * Return a policy record's contribution to the store hash. Nodes include the record's contents only
 * in scenarios with an adversary; see sim_items_callbacks().
 */
static uint64_t hash_policy(const struct sim_world *w, const struct sim_policy *f)
{
    const struct sl_cluster *cluster = &w->directory.cluster;
    const struct sl_state_record record = sl_items_to_record(f->cold, f->word, 0);
    return sl_item_hash(cluster, f->id, sl_item_version(f->word)) +
           (w->scenario->has_adversary ? sl_state_content_hash(cluster, &record) : 0);
}

void sim_authority_commit(struct sim_world *w, uint32_t member, bool is_revoked)
{
    struct sim_authority *a = &w->authority;
    const struct sl_cluster *cluster = &w->directory.cluster;
    const struct sim_policy *before = find_latest_policy(a, member);
    /* Skip a duplicate, unless the store has lost the original. */
    if (before != NULL && before->is_stored && before->is_revocation == is_revoked)
        return;
    struct sl_policy policy = {.revision = next_revision(w, member),
                               .operation = is_revoked ? SL_POLICY_REVOKE : SL_POLICY_ALLOW};
    char name[SL_NAME_BYTES_MAX + 1];
    sl_policy_set_member_key(&policy, cluster, name, sim_node_name(&w->nodes[member], name));
    if (before != NULL)
        a->hash -= hash_policy(w, before);
    a->policies = sim_array_grow(a->policies, a->count, &a->capacity, sizeof(*a->policies));
    struct sim_policy *f = &a->policies[a->count++];
    *f = (struct sim_policy){.at_ns = sim_world_elapsed_ns(w),
                             .member = member,
                             .is_revocation = is_revoked,
                             .is_stored = true};
    encode_policy(w, f, &policy);
    a->hash += hash_policy(w, f);
    a->refused_until_ns[member] = is_revoked ? SIM_ENDLESS : w->now_ns + sim_fault_aftermath_ns(w);
    sim_metric_add(w, SIM_METRIC_policies_committed, 1);
    if (is_revoked)
        record_revocation(w, member);
}

/* ---- faults ---- */

void sim_authority_start_outage(struct sim_world *w, uint32_t node, uint64_t until_ns)
{
    w->authority.lost_until_ns[node] = until_ns;
}

void sim_authority_restore(struct sim_world *w, uint64_t back_ns)
{
    struct sim_authority *a = &w->authority;
    uint64_t now_ns = sim_world_elapsed_ns(w);
    for (uint32_t i = 0; i < a->count; i++) {
        if (a->policies[i].at_ns + back_ns > now_ns)
            a->policies[i].is_stored = false;
    }
    for (uint32_t i = 0; i < a->reader_count; i++)
        a->readers[i].seen = 0; /* the store's revisions went back, so readers start again */
}

/* ---- readers ---- */

static bool is_running_relay(const struct sim_world *w, uint32_t node)
{
    return w->nodes[node].state == SIM_NODE_UP && sl_policies_is_relay(w->nodes[node].engine);
}

/* Drops readers that are no longer relays, and adds nodes that have become relays. */
static void find_readers(struct sim_world *w)
{
    struct sim_authority *a = &w->authority;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < a->reader_count; i++) {
        const struct sim_reader *r = &a->readers[i];
        if (is_running_relay(w, r->node) && w->nodes[r->node].start_count == r->start_count)
            a->readers[kept++] = *r;
    }
    a->reader_count = kept;
    for (uint32_t node = 0, next = 0; node < w->scenario->node_count; node++) {
        while (next < kept && a->readers[next].node < node)
            next++;
        bool is_known = next < kept && a->readers[next].node == node;
        if (!is_known && is_running_relay(w, node) && a->reader_count < SIM_READERS_MAX)
            a->readers[a->reader_count++] = (struct sim_reader){
                .node = node,
                .start_count = w->nodes[node].start_count,
                .ready_ns = w->now_ns + CONNECT_NS + sl_hash_mix(node, w->now_ns) % HEARTBEAT_NS};
    }
    if (a->reader_count > w->metrics.values[SIM_METRIC_policies_readers])
        w->metrics.values[SIM_METRIC_policies_readers] = a->reader_count;
}

static int compare_readers(const void *x, const void *y)
{
    const struct sim_reader *a = x, *b = y;
    return a->node < b->node ? -1 : a->node > b->node;
}

static void read_policies(struct sim_world *w, struct sim_reader *r, sim_step_fn step)
{
    const struct sim_authority *a = &w->authority;
    struct sim_node *node = &w->nodes[r->node];
    for (; r->seen < a->count && a->policies[r->seen].at_ns + COMMIT_NS <= sim_world_elapsed_ns(w);
         r->seen++) {
        const struct sim_policy *f = &a->policies[r->seen];
        if (!f->is_stored)
            continue;
        uint64_t record[sizeof(f->record) / 8 + 1]; /* command arguments must be aligned */
        memcpy(record, f->record, f->bytes);
        if (sl_policies_put(node->engine, sim_node_now_ns(node), record, f->bytes) != 0)
            sim_metric_add(w, SIM_METRIC_policies_refused, 1);
        step(node, NULL);
    }
}

static void deliver_heartbeat(struct sim_world *w, struct sim_reader *r, sim_step_fn step)
{
    r->heartbeat_ns = w->now_ns + HEARTBEAT_NS;
    struct sim_node *node = &w->nodes[r->node];
    const struct sl_authority_heartbeat heartbeat = {max_stored_revision(&w->authority), true};
    (void)sl_policies_handle_heartbeat(node->engine, sim_node_now_ns(node), &heartbeat,
                                       sizeof(heartbeat));
    step(node, NULL);
}

void sim_authority_run(struct sim_world *w, sim_step_fn step)
{
    struct sim_authority *a = &w->authority;
    bool is_scan_due = w->now_ns >= a->next_scan_ns;
    a->next_ns = w->now_ns + POLL_NS;
    if (is_scan_due) {
        a->next_scan_ns = w->now_ns + SCAN_NS;
        find_readers(w);
        qsort(a->readers, a->reader_count, sizeof(*a->readers), compare_readers);
    }
    for (uint32_t i = 0; i < a->reader_count; i++) {
        struct sim_reader *r = &a->readers[i];
        uint64_t lost_until_ns = a->lost_until_ns[r->node];
        if (w->now_ns < lost_until_ns) {
            r->ready_ns = lost_until_ns + sl_hash_mix(r->node, lost_until_ns) % RECONNECT_NS;
            r->seen = 0;
        }
        if (w->now_ns < r->ready_ns || w->nodes[r->node].state != SIM_NODE_UP)
            continue;
        read_policies(w, r, step);
        if (w->now_ns >= r->heartbeat_ns)
            deliver_heartbeat(w, r, step);
    }
}
