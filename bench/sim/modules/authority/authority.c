/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/modules/authority/authority.h"

#include <err.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/world/world.h"
#include "lib/base/macros.h"
#include "lib/gossip/items/item.h"
#include "lib/modules/authority/policy.h"

/* ---- queries ---- */

bool sim_is_revoked(const struct sim_world *world, uint32_t member)
{
    const uint64_t *until_ns = world->authority.refused_until_ns;
    return until_ns != NULL && until_ns[member] == SIM_ENDLESS;
}

bool sim_is_recently_revoked(const struct sim_world *world, uint32_t member)
{
    const uint64_t *until_ns = world->authority.refused_until_ns;
    return until_ns != NULL && world->now_ns < until_ns[member];
}

bool sim_was_unrevoked(const struct sim_world *world, uint32_t member)
{
    for (uint32_t i = 0; i < world->authority.count; i++) {
        if (world->authority.policies[i].member == member &&
            !world->authority.policies[i].is_revocation)
            return true;
    }
    return false;
}

static const struct sim_policy *find_policy(const struct sim_world *world, uint64_t id,
                                            uint64_t word)
{
    const struct sim_authority *authority = &world->authority;
    for (uint32_t i = authority->count; i-- > 0;) {
        if (authority->policies[i].id == id && authority->policies[i].word == word)
            return &authority->policies[i];
    }
    return NULL;
}

const struct sl_items_cold *sim_policy_find(const struct sim_world *world, uint64_t id,
                                            uint64_t word)
{
    const struct sim_policy *policy = find_policy(world, id, word);
    return policy == NULL ? NULL : policy->cold;
}

void sim_policy_on_change(struct sim_node *node, uint64_t id, uint64_t before, uint64_t word)
{
    if (find_policy(node->world, id, word) == NULL)
        errx(1, "n%u stores a policy record that was never written", node->number + 1);
    sim_metric_add(node->world, SIM_METRIC_unrevoked, word < before);
}

/* Revoked nodes are excluded because they receive no updates. */
uint32_t sim_count_policy_converged(const struct sim_world *world, uint32_t *total)
{
    uint32_t equal = 0;
    *total = 0;
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        const struct sim_node *node = &world->nodes[i];
        if (node->state == SIM_NODE_DOWN || sim_is_revoked(world, i))
            continue;
        const struct sl_store *store =
            sl_engine_fast_path_state(node->engine)->stores[SL_STORE_POLICIES];
        equal += store->totals.hash == world->authority.hash;
        ++*total;
    }
    return equal;
}

/* ---- the authority's store ---- */

#define POLL_NS (10 * SL_MILLISECOND_NS)
/* Interval between scans for relays, which are the nodes that read the authority's store. */
#define SCAN_NS SL_SECOND_NS

/* Interval between heartbeats from the store. */
#define HEARTBEAT_NS SL_SECOND_NS

/* Delay from a commit until readers see it, which models the store's consensus round. */
#define COMMIT_NS (50 * SL_MILLISECOND_NS)

/* Time for a reader to connect, and its maximum retry delay after an outage. */
#define CONNECT_NS   (200 * SL_MILLISECOND_NS)
#define RECONNECT_NS (2 * SL_SECOND_NS)

const struct sl_authority_keys sim_authority_keys = {.first = "the authority of all scenarios"};

void sim_authority_create(struct sim_world *world)
{
    struct sim_authority *authority = &world->authority;
    authority->next_ns = SIM_NEVER;
    if (!world->scenario->has_policy_store)
        return;
    authority->lost_until_ns =
        sim_check_alloc(calloc(world->scenario->node_count, sizeof(*authority->lost_until_ns)));
    authority->refused_until_ns =
        sim_check_alloc(calloc(world->scenario->node_count, sizeof(*authority->refused_until_ns)));
    authority->next_ns = world->now_ns;
}

void sim_authority_destroy(struct sim_authority *authority)
{
    for (uint32_t i = 0; i < authority->count; i++)
        free(authority->policies[i].cold);
    free(authority->policies);
    free(authority->lost_until_ns);
    free(authority->refused_until_ns);
}

/* ---- committing records ---- */

static uint64_t max_stored_revision(const struct sim_authority *authority)
{
    uint64_t greatest = 0;
    for (uint32_t i = 0; i < authority->count; i++) {
        uint64_t revision = sl_policy_revision(authority->policies[i].word);
        greatest = authority->policies[i].is_stored && revision > greatest ? revision : greatest;
    }
    return greatest;
}

/* Return the newest policy record about a member, or NULL. */
static const struct sim_policy *find_latest_policy(const struct sim_authority *authority,
                                                   uint32_t member)
{
    for (uint32_t i = authority->count; i-- > 0;) {
        if (authority->policies[i].member == member)
            return &authority->policies[i];
    }
    return NULL;
}

static void sign_policy(const struct sim_world *world, struct sim_policy *entry)
{
    struct sl_credentials authority = {.has_authority = false};
    struct sl_message message;
    memcpy(authority.key, sim_authority_keys.first, sizeof(authority.key));
    sl_signing_input_from_record(&message, &world->directory.cluster, entry->record, entry->bytes);
    sim_sign(&authority, message.text, message.bytes,
             entry->record + entry->bytes - SL_SIGNATURE_BYTES);
}

static void encode_policy(struct sim_world *world, struct sim_policy *entry,
                          struct sl_policy *policy)
{
    const struct sl_cluster *cluster = &world->directory.cluster;
    struct sl_state_record record;
    policy->signer_id = sl_signer_id(sim_authority_keys.first);
    entry->bytes = (uint16_t)sl_policy_write(entry->record, sizeof(entry->record), cluster, policy);
    sign_policy(world, entry);
    if (!sl_state_record_read(entry->record, entry->bytes, &record))
        errx(1, "the authority wrote a malformed policy record");
    entry->cold = sim_check_alloc(malloc(sl_items_cold_bytes_needed(&record)));
    sl_items_init_cold(entry->cold, &record, world->now_ns);
    entry->id = record.id;
    entry->word = record.word;
}

/*
 * Start timing the dissemination of a revocation. Leave revoked nodes out of the statistics,
 * because they receive no policy records.
 */
static void record_revocation(struct sim_world *world, uint32_t member)
{
    struct sim_incident_list *list = &world->watch.incidents[SIM_INCIDENT_REVOCATION];
    for (uint32_t i = 0; i < list->count; i++)
        sim_incident_exclude_observer(&list->all[i], member);
    struct sim_incident incident = {.at_ns = sim_world_elapsed_ns(world),
                                    .node = member,
                                    .earlier = world->nodes[member].revocation};
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (sim_is_revoked(world, i) && i != member)
            sim_incident_exclude_observer(&incident, i);
    }
    world->nodes[member].revocation =
        sim_record_incident(&world->watch, SIM_INCIDENT_REVOCATION, &incident);
}

/*
 * Return a policy record's contribution to the store hash. Nodes include the record's contents only
 * in scenarios with an adversary; see sim_items_callbacks().
 */
static uint64_t hash_policy(const struct sim_world *world, const struct sim_policy *entry)
{
    const struct sl_cluster *cluster = &world->directory.cluster;
    const struct sl_state_record record = sl_items_to_record(entry->cold, entry->word, 0);
    return sl_item_hash(cluster, entry->id, sl_item_version(entry->word)) +
           (world->scenario->has_adversary ? sl_state_content_hash(cluster, &record) : 0);
}

void sim_authority_commit_policy(struct sim_world *world, uint32_t member, bool is_revoked)
{
    struct sim_authority *authority = &world->authority;
    const struct sl_cluster *cluster = &world->directory.cluster;
    const struct sim_policy *before = find_latest_policy(authority, member);
    /* Skip a duplicate, unless the store has lost the original. */
    if (before != NULL && before->is_stored && before->is_revocation == is_revoked)
        return;
    /* Real revisions follow the operator's clock, so a restored store does not repeat one. */
    struct sl_policy policy = {.revision = authority->count + 1,
                               .operation = is_revoked ? SL_POLICY_REVOKE : SL_POLICY_ALLOW};
    char name[SL_NAME_BYTES_MAX + 1];
    sl_policy_set_member_key(&policy, cluster, name, sim_node_name(&world->nodes[member], name));
    if (before != NULL)
        authority->hash -= hash_policy(world, before);
    authority->policies = sim_array_grow(authority->policies, authority->count,
                                         &authority->capacity, sizeof(*authority->policies));
    struct sim_policy *entry = &authority->policies[authority->count++];
    *entry = (struct sim_policy){.at_ns = sim_world_elapsed_ns(world),
                                 .member = member,
                                 .is_revocation = is_revoked,
                                 .is_stored = true};
    encode_policy(world, entry, &policy);
    authority->hash += hash_policy(world, entry);
    authority->refused_until_ns[member] =
        is_revoked ? SIM_ENDLESS : world->now_ns + sim_fault_aftermath_ns(world);
    sim_metric_add(world, SIM_METRIC_policies_committed, 1);
    if (is_revoked)
        record_revocation(world, member);
}

/* ---- faults ---- */

void sim_authority_start_outage(struct sim_world *world, uint32_t node, uint64_t until_ns)
{
    world->authority.lost_until_ns[node] = until_ns;
}

void sim_authority_roll_back_store(struct sim_world *world, uint64_t back_ns)
{
    struct sim_authority *authority = &world->authority;
    uint64_t now_ns = sim_world_elapsed_ns(world);
    for (uint32_t i = 0; i < authority->count; i++) {
        if (authority->policies[i].at_ns + back_ns > now_ns)
            authority->policies[i].is_stored = false;
    }
    for (uint32_t i = 0; i < authority->reader_count; i++)
        authority->readers[i].seen = 0; /* after a rollback, readers reread all records */
}

/* ---- relays: nodes that read the authority's store ---- */

static bool is_running_relay(const struct sim_world *world, uint32_t node)
{
    return world->nodes[node].state == SIM_NODE_UP &&
           sl_policies_is_relay(world->nodes[node].engine);
}

/* Update the list of nodes that read the authority's store to match the running relay nodes. */
static void update_store_readers(struct sim_world *world)
{
    struct sim_authority *authority = &world->authority;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < authority->reader_count; i++) {
        const struct sim_reader *reader = &authority->readers[i];
        if (is_running_relay(world, reader->node) &&
            world->nodes[reader->node].start_count == reader->start_count)
            authority->readers[kept++] = *reader;
    }
    authority->reader_count = kept;
    for (uint32_t node = 0, next = 0; node < world->scenario->node_count; node++) {
        while (next < kept && authority->readers[next].node < node)
            next++;
        bool is_known = next < kept && authority->readers[next].node == node;
        if (!is_known && is_running_relay(world, node) && authority->reader_count < SIM_READERS_MAX)
            authority->readers[authority->reader_count++] =
                (struct sim_reader){.node = node,
                                    .start_count = world->nodes[node].start_count,
                                    .ready_ns = world->now_ns + CONNECT_NS +
                                                sl_hash_mix(node, world->now_ns) % HEARTBEAT_NS};
    }
    if (authority->reader_count > world->metrics.values[SIM_METRIC_policies_readers])
        world->metrics.values[SIM_METRIC_policies_readers] = authority->reader_count;
}

static int compare_readers(const void *x, const void *y)
{
    const struct sim_reader *a = x, *b = y;
    return a->node < b->node ? -1 : a->node > b->node;
}

static void read_policies(struct sim_world *world, struct sim_reader *reader, sim_step_fn step)
{
    const struct sim_authority *authority = &world->authority;
    struct sim_node *node = &world->nodes[reader->node];
    for (; reader->seen < authority->count &&
           authority->policies[reader->seen].at_ns + COMMIT_NS <= sim_world_elapsed_ns(world);
         reader->seen++) {
        const struct sim_policy *entry = &authority->policies[reader->seen];
        if (!entry->is_stored)
            continue;
        uint64_t record[sizeof(entry->record) / 8 + 1]; /* command arguments must be aligned */
        memcpy(record, entry->record, entry->bytes);
        if (sl_policies_put(node->engine, sim_node_now_ns(node), record, entry->bytes) != 0)
            sim_metric_add(world, SIM_METRIC_policies_refused, 1);
        step(node, NULL);
    }
}

static void deliver_heartbeat(struct sim_world *world, struct sim_reader *reader, sim_step_fn step)
{
    reader->heartbeat_ns = world->now_ns + HEARTBEAT_NS;
    struct sim_node *node = &world->nodes[reader->node];
    const struct sl_authority_heartbeat heartbeat = {max_stored_revision(&world->authority), true};
    (void)sl_policies_handle_heartbeat(node->engine, sim_node_now_ns(node), &heartbeat,
                                       sizeof(heartbeat));
    step(node, NULL);
}

void sim_authority_run(struct sim_world *world, sim_step_fn step)
{
    struct sim_authority *authority = &world->authority;
    bool is_scan_due = world->now_ns >= authority->next_scan_ns;
    authority->next_ns = world->now_ns + POLL_NS;
    if (is_scan_due) {
        authority->next_scan_ns = world->now_ns + SCAN_NS;
        update_store_readers(world);
        qsort(authority->readers, authority->reader_count, sizeof(*authority->readers),
              compare_readers);
    }
    for (uint32_t i = 0; i < authority->reader_count; i++) {
        struct sim_reader *reader = &authority->readers[i];
        uint64_t lost_until_ns = authority->lost_until_ns[reader->node];
        if (world->now_ns < lost_until_ns) {
            reader->ready_ns =
                lost_until_ns + sl_hash_mix(reader->node, lost_until_ns) % RECONNECT_NS;
            reader->seen = 0;
        }
        if (world->now_ns < reader->ready_ns || world->nodes[reader->node].state != SIM_NODE_UP)
            continue;
        read_policies(world, reader, step);
        if (world->now_ns >= reader->heartbeat_ns)
            deliver_heartbeat(world, reader, step);
    }
}
