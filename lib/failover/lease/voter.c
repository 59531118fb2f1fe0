/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Voting (README.md). A voter grants each group name and address to one candidate instance at a
 * time. This file also maintains the candidate's voter list and tallies the replies. Engine thread
 * only.
 */
#include "lib/failover/lease/lease_private.h"

/* Maximum instances (runs) of one member that a voter tracks, so that it cannot fill the tables. */
#define INSTANCES_MAX 4

#define NO_VOTE SL_OWNER_VOTES_MAX

static uint16_t encode_holder(const struct sl_granted_votes *table,
                              const struct sl_requester *requester)
{
    return (uint16_t)(1 + (requester - table->requesters));
}

static const struct sl_requester *unexpired_holder(const struct sl_lease *lease,
                                                   const struct sl_vote *vote)
{
    const struct sl_requester *holder =
        vote->holder == 0 ? NULL : &lease->vote_table.requesters[vote->holder - 1];
    return holder != NULL && holder->until_ns > lease->now_ns ? holder : NULL;
}

const struct sl_requester *sl_voter_find_vote_holder(const struct sl_lease *lease, uint32_t vote,
                                                     const struct sl_requester *except)
{
    const struct sl_granted_votes *table = &lease->vote_table;
    const struct sl_vote *own = &table->all[vote];
    const struct sl_vote *end = own->has_overlap ? table->all + table->count : own + 1;
    for (const struct sl_vote *one = own->has_overlap ? table->all : own; one < end; one++) {
        const struct sl_requester *holder = unexpired_holder(lease, one);
        if (holder != NULL && holder != except &&
            sl_group_ids_overlap(&one->group_id, &own->group_id))
            return holder;
    }
    return NULL;
}

/* ---- Vote table ---- */

static void release_votes(struct sl_granted_votes *table, const struct sl_requester *requester)
{
    for (uint32_t i = 0; i < requester->count; i++) {
        struct sl_vote *vote = &table->all[requester->vote_indexes[i]];
        if (vote->holder == encode_holder(table, requester))
            vote->holder = 0;
    }
}

static void unref_vote_entries(struct sl_granted_votes *table, const uint16_t *indexes,
                               uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct sl_vote *vote = &table->all[indexes[i]];
        if (--vote->users == 0)
            table->freed_term = SL_MAX(table->freed_term, vote->term);
    }
}

static void free_requester(struct sl_granted_votes *table, struct sl_requester *requester)
{
    release_votes(table, requester);
    unref_vote_entries(table, requester->vote_indexes, requester->count);
    *requester = (struct sl_requester){.id = 0};
}

/* Free the expired requesters of member `id`, or of all members if it is 0. */
static void free_expired_requesters(struct sl_lease *lease, uint64_t id)
{
    struct sl_granted_votes *table = &lease->vote_table;
    for (struct sl_requester *requester = table->requesters;
         requester < table->requesters + SL_OWNER_REQUESTERS_MAX; requester++) {
        if (requester->id != 0 && (id == 0 || requester->id == id) &&
            requester->until_ns <= lease->now_ns)
            free_requester(table, requester);
    }
}

static struct sl_requester *find_requester(struct sl_granted_votes *table, uint64_t id,
                                           uint64_t instance_id)
{
    for (struct sl_requester *requester = table->requesters;
         requester < table->requesters + SL_OWNER_REQUESTERS_MAX; requester++) {
        if (requester->id == id && requester->instance_id == instance_id)
            return requester;
    }
    return NULL;
}

const struct sl_requester *sl_voter_find_requester(struct sl_lease *lease, uint64_t id,
                                                   const struct sl_ask *ask)
{
    const struct sl_requester *requester = find_requester(&lease->vote_table, id, ask->instance_id);
    return requester != NULL && requester->list_number == ask->list_number ? requester : NULL;
}

bool sl_voter_knows_as_active(const struct sl_engine *e, uint64_t id,
                              const struct sl_group_identity *ids)
{
    const struct sl_granted_votes *table = &e->lease->vote_table;
    bool is_active = false;
    for (const struct sl_requester *requester = table->requesters;
         requester < table->requesters + SL_OWNER_REQUESTERS_MAX; requester++) {
        if (requester->id != id || requester->active_until_ns <= e->lease->now_ns)
            continue;
        for (uint32_t i = 0; i < requester->active_count; i++)
            is_active |=
                sl_identity_overlaps(ids, &table->all[requester->vote_indexes[i]].group_id);
    }
    return is_active;
}

/* Return true if the configured groups and aliases have the name and every address of `id`. */
static bool is_configured(const struct sl_lease *lease, struct sl_group_id id)
{
    const struct sl_requester *configured = &lease->vote_table.requesters[SL_OWNER_REQUESTERS_MAX];
    for (uint32_t i = 0; i < configured->count; i++) {
        const struct sl_group_id *own =
            &lease->vote_table.all[configured->vote_indexes[i]].group_id;
        id.name = id.name == own->name ? 0 : id.name;
        id.v4 = id.v4 == own->v4 ? 0 : id.v4;
        id.v6 = id.v6 == own->v6 ? 0 : id.v6;
    }
    return (id.name | id.v4 | id.v6) == 0;
}

/*
 * The configured entries have every term of their names and addresses. An entry with no others
 * therefore ignores the remaining terms, which any member can raise.
 */
static void add_vote(struct sl_lease *lease, uint32_t index, const struct sl_group_id *id)
{
    struct sl_granted_votes *table = &lease->vote_table;
    struct sl_vote *vote = &table->all[index];
    const bool is_guarded = is_configured(lease, *id);
    *vote = (struct sl_vote){.group_id = *id, .term = is_guarded ? 0 : table->freed_term};
    table->count += index == table->count;
    for (struct sl_vote *other = table->all; other < table->all + table->count; other++) {
        if (other->users == 0 || !sl_group_ids_overlap(&other->group_id, id))
            continue;
        other->has_overlap = vote->has_overlap = true;
        if (!is_guarded || other->is_configured)
            vote->term = SL_MAX(vote->term, other->term);
    }
    vote->prior_term = vote->term;
    vote->users = 1;
}

static uint32_t ref_vote_entry(struct sl_lease *lease, const struct sl_group_id *id)
{
    struct sl_granted_votes *table = &lease->vote_table;
    uint32_t unused = table->count;
    for (uint32_t i = table->count; i-- > 0;) {
        if (table->all[i].users == 0) {
            unused = i;
        } else if (sl_group_ids_equal(&table->all[i].group_id, id)) {
            table->all[i].users++;
            return i;
        }
    }
    if (unused != NO_VOTE)
        add_vote(lease, unused, id);
    return unused;
}

/*
 * Give a requester another list of IDs. It keeps the votes for those that remain, because it may
 * rely on them. Return false if the vote table is full.
 */
static bool set_list(struct sl_lease *lease, struct sl_requester *requester,
                     const struct sl_group_ids *ids)
{
    struct sl_granted_votes *table = &lease->vote_table;
    uint16_t indexes[SL_GROUPS_MAX], holders[SL_GROUPS_MAX];
    for (uint32_t i = 0; i < ids->count; i++) {
        indexes[i] = (uint16_t)ref_vote_entry(lease, &ids->all[i]);
        if (indexes[i] == NO_VOTE) {
            unref_vote_entries(table, indexes, i);
            return false;
        }
        holders[i] = table->all[indexes[i]].holder;
    }
    release_votes(table, requester);
    unref_vote_entries(table, requester->vote_indexes, requester->count);
    for (requester->count = 0; requester->count < ids->count; requester->count++) {
        requester->vote_indexes[requester->count] = indexes[requester->count];
        table->all[indexes[requester->count]].holder = holders[requester->count];
    }
    return true;
}

bool sl_voter_has_space(struct sl_lease *lease)
{
    uint32_t used_count = 0;
    if (lease->vote_table.count + SL_GROUPS_MAX > SL_OWNER_VOTES_MAX)
        free_expired_requesters(lease, 0);
    for (uint32_t i = 0; i < lease->vote_table.count; i++)
        used_count += lease->vote_table.all[i].users != 0;
    return used_count + SL_GROUPS_MAX <= SL_OWNER_VOTES_MAX;
}

void sl_voter_configure(struct sl_lease *lease)
{
    struct sl_granted_votes *table = &lease->vote_table;
    struct sl_requester *configured = &table->requesters[SL_OWNER_REQUESTERS_MAX];
    const bool fits = set_list(lease, configured, &lease->list.ids);
    SL_ASSERT(fits);
    for (uint32_t i = 0; i < table->count; i++)
        table->all[i].is_configured = false;
    for (uint32_t i = 0; i < configured->count; i++)
        table->all[configured->vote_indexes[i]].is_configured = true;
    SL_FOR_EACH_GROUP (group, lease)
        group->vote = configured->vote_indexes[group->position];
}

/* Return NULL if the table is full, or if the member has too many instances. */
static struct sl_requester *add_requester(struct sl_granted_votes *table, uint64_t id,
                                          uint64_t instance_id)
{
    struct sl_requester *requester = find_requester(table, 0, 0);
    uint32_t instances = 0;
    for (uint32_t i = 0; i < SL_OWNER_REQUESTERS_MAX; i++) {
        if (table->requesters[i].id != id)
            continue;
        table->requesters[i].active_until_ns = 0;
        instances++;
    }
    if (requester == NULL || instances >= INSTANCES_MAX)
        return NULL;
    *requester = (struct sl_requester){.id = id, .instance_id = instance_id};
    return requester;
}

/* Register a candidate instance, or its new list. Return NULL if there is no space. */
static struct sl_requester *register_list(struct sl_lease *lease, uint64_t id,
                                          const struct sl_ask *ask)
{
    struct sl_granted_votes *table = &lease->vote_table;
    struct sl_requester *known = find_requester(table, id, ask->instance_id);
    struct sl_requester *requester =
        known != NULL ? known : add_requester(table, id, ask->instance_id);
    if (requester == NULL)
        return NULL;
    if (!set_list(lease, requester, &ask->groups)) {
        if (known == NULL)
            free_requester(table, requester);
        return NULL;
    }
    requester->list_number = ask->list_number;
    requester->active_count = SL_MIN(ask->active_count, requester->count);
    return requester;
}

static bool has_overlapping_groups(const struct sl_group_ids *groups)
{
    for (uint32_t i = 0; i < groups->count; i++) {
        for (uint32_t k = 0; k < i; k++) {
            if (sl_group_ids_overlap(&groups->all[i], &groups->all[k]))
                return true;
        }
    }
    return false;
}

static struct sl_requester *admit_requester(struct sl_lease *lease, uint64_t id,
                                            const struct sl_ask *ask)
{
    /*
     * Reject an ASK whose own groups overlap. No valid configuration produces one, and each overlap
     * costs a scan of the vote table.
     */
    if (has_overlapping_groups(&ask->groups))
        return NULL;
    free_expired_requesters(lease, id);
    struct sl_requester *requester = register_list(lease, id, ask);
    if (requester != NULL)
        return requester;
    free_expired_requesters(lease, 0);
    return register_list(lease, id, ask);
}

/*
 * Worst-case number of vote table scans for each group in a candidate's first vote request: two in
 * each of admit_requester()'s two attempts, one to build the reply, and one to record the term.
 */
#define ADMISSION_SCANS 6

uint32_t sl_voter_max_group_comparisons(struct sl_lease *lease, uint64_t id,
                                        const struct sl_ask *ask)
{
    const struct sl_requester *requester = sl_voter_find_requester(lease, id, ask);
    const uint32_t entries = lease->vote_table.count + lease->list.ids.count;
    if (requester != NULL) {
        uint32_t scans = requester->count;
        for (uint32_t i = 0; i < requester->count; i++)
            scans += lease->vote_table.all[requester->vote_indexes[i]].has_overlap;
        return scans * entries;
    }
    return ADMISSION_SCANS * ask->groups.count * (entries + ask->groups.count);
}

/* ---- Replying to an ASK ---- */

/*
 * Report in the GRANT that member `id` holds the vote for the group at `position`. If the holder
 * list is full, merge the member into its last entry.
 */
static void add_holder_to_grant(struct sl_grant *grant, uint32_t position, uint64_t id,
                                uint64_t left_ns)
{
    const uint16_t left_ms = (uint16_t)((left_ns + SL_MILLISECOND_NS - 1) / SL_MILLISECOND_NS);
    struct sl_holder *h = grant->holders, *end = h + grant->holder_count;
    while (h < end && (h->id != id || h->left_ms != left_ms))
        h++;
    if (h == grant->holders + SL_HOLDERS_MAX) {
        h--;
        h->id = 0;
        h->left_ms = (uint16_t)SL_MIN(h->left_ms, left_ms);
    } else if (h == end) {
        *h = (struct sl_holder){.id = id, .left_ms = left_ms};
        grant->holder_count++;
    }
    sl_group_bits_add(&h->groups, position);
}

void sl_voter_merge_holders(struct sl_grant *grant)
{
    struct sl_holder *sum = &grant->holders[0];
    while (grant->holder_count > 1) {
        const struct sl_holder *last = &grant->holders[--grant->holder_count];
        sum->id = 0;
        sum->left_ms = (uint16_t)SL_MIN(sum->left_ms, last->left_ms);
        for (size_t i = 0; i < sizeof(sum->groups.bytes); i++)
            sum->groups.bytes[i] |= last->groups.bytes[i];
    }
}

/* Return true if the member is a candidate for every configured group that overlaps this one. */
static bool is_allowed_candidate(const struct sl_lease *lease, uint32_t vote, uint64_t id)
{
    SL_FOR_EACH_GROUP (group, lease) {
        if (sl_identity_overlaps(&group->ids, &lease->vote_table.all[vote].group_id) &&
            sl_group_candidate_index(group, id) == SL_LEASE_NO_CANDIDATE)
            return false;
    }
    return true;
}

static void raise_term(struct sl_vote *vote, uint64_t instance_id, uint64_t term)
{
    if (vote->instance_id != instance_id)
        vote->prior_term = vote->term;
    vote->instance_id = instance_id;
    vote->term = SL_MAX(vote->term, term);
}

/* Record a term for a granted vote and those that overlap it. Return the highest of other
 * instances. */
static uint64_t record_term(struct sl_granted_votes *table, struct sl_vote *vote,
                            uint64_t instance_id, uint64_t term)
{
    const struct sl_vote *end = vote->has_overlap ? table->all + table->count : vote + 1;
    for (struct sl_vote *one = vote->has_overlap ? table->all : vote; one < end; one++) {
        if (one->users != 0 && sl_group_ids_overlap(&one->group_id, &vote->group_id))
            raise_term(one, instance_id, term);
    }
    return vote->prior_term;
}

static void grant_votes(struct sl_engine *e, struct sl_requester *requester,
                        const struct sl_ask *ask, struct sl_grant *grant)
{
    struct sl_lease *lease = e->lease;
    const uint64_t term = sl_term_if_plausible(e, ask->term);
    const uint64_t duration_ns = ask->lease_duration_ms * SL_MILLISECOND_NS;
    /*
     * Release the requester's old votes first. They share one expiry time, so extending it would
     * otherwise revive votes that have expired.
     */
    release_votes(&lease->vote_table, requester);
    for (uint32_t position = 0; position < requester->count; position++) {
        const uint32_t index = requester->vote_indexes[position];
        const struct sl_requester *contender = sl_voter_find_vote_holder(lease, index, requester);
        const bool is_allowed = is_allowed_candidate(lease, index, requester->id);
        if (contender != NULL)
            add_holder_to_grant(grant, position, contender->id,
                                contender->until_ns - lease->now_ns);
        if (!is_allowed) {
            add_holder_to_grant(grant, position, 0, duration_ns);
        } else if (contender == NULL && sl_group_bits_test(&ask->wanted, position)) {
            struct sl_vote *vote = &lease->vote_table.all[index];
            const uint64_t prior_term =
                record_term(&lease->vote_table, vote, ask->instance_id, term);
            vote->holder = encode_holder(&lease->vote_table, requester);
            grant->prior_term = SL_MAX(grant->prior_term, prior_term);
            sl_group_bits_add(&grant->granted, position);
        }
    }
    /*
     * Extend the votes unless this ASK is a duplicate, because the candidate measures its lease
     * from when it sent the original.
     */
    if (requester->until_ns <= lease->now_ns || ask->number != requester->number)
        requester->until_ns = SL_MAX(requester->until_ns, lease->now_ns + duration_ns);
    requester->number = ask->number;
    requester->needs_vote = ask->needs_vote;
}

/*
 * Fill in a GRANT that grants no votes. The requester's existing votes remain until they expire,
 * because it may still rely on them.
 */
static void withhold_votes(const struct sl_requester *requester, struct sl_grant *grant,
                           uint64_t retry_ns)
{
    for (uint32_t position = 0; position < requester->count; position++)
        add_holder_to_grant(grant, position, 0, retry_ns);
}

static bool requests_any_group(const struct sl_ask *ask)
{
    static const struct sl_group_bits none;
    return memcmp(&ask->wanted, &none, sizeof(none)) != 0;
}

/*
 * Return true if the vote request (ASK) uses the vote table's voter list, or a newer version. Each
 * ASK that uses the table's list keeps that list in effect for two lease durations. Once that time
 * has passed, the table adopts this node's current voter list.
 */
static bool accept_voter_list(struct sl_lease *lease, const struct sl_ask *ask)
{
    struct sl_granted_votes *table = &lease->vote_table;
    if (lease->now_ns >= table->in_use_ns) {
        table->version = lease->version;
        table->voters_hash = lease->voters_hash;
    }
    if (ask->version != table->version || ask->voters_hash != table->voters_hash)
        return ask->version > table->version;
    table->in_use_ns =
        SL_MAX(table->in_use_ns, lease->now_ns + 2 * ask->lease_duration_ms * SL_MILLISECOND_NS);
    return true;
}

/* Time to read the frames that were queued during a local stall. */
#define BACKLOG_NS (5 * SL_MILLISECOND_NS)

/*
 * Return true if the ASK may have been queued for longer than its lease. Its sender could not use
 * the vote, which would only block or displace the next owner.
 */
static bool may_have_expired(const struct sl_engine *e, const struct sl_ask *ask)
{
    return e->stall_duration_ns > ask->lease_duration_ms * SL_MILLISECOND_NS &&
           e->now_ns - e->resumed_ns < BACKLOG_NS;
}

/*
 * Ignore a reordered ASK, which could release a newer vote. Reply to a duplicate of the newest,
 * because it may have arrived on the only plane with a working return path.
 */
static bool is_outdated(const struct sl_lease *lease, const struct sl_requester *requester,
                        const struct sl_ask *ask)
{
    return requester->until_ns > lease->now_ns &&
           sl_lease_is_number_newer(requester->number, ask->number);
}

bool sl_voter_handle_vote_request(struct sl_engine *e, uint64_t id, const struct sl_ask *ask,
                                  struct sl_grant *grant)
{
    struct sl_lease *lease = e->lease;
    struct sl_granted_votes *table = &lease->vote_table;
    /*
     * Do not vote until this node's name is known to be unique, or two nodes could act as the same
     * voter.
     */
    if (sl_join_awaits_name(e->join_state))
        return false;
    const bool is_accepted = accept_voter_list(lease, ask);
    *grant = (struct sl_grant){
        .instance_id = ask->instance_id, .number = ask->number, .version = table->version};
    grant->flags |= is_accepted ? 0 : SL_GRANT_OTHER_LIST;
    grant->flags |= ask->voters_hash == lease->voters_hash ? SL_GRANT_SAME_LIST : 0;
    grant->flags |= sl_drain_is_voter_away(e) ? SL_GRANT_AWAY : 0;
    struct sl_requester *requester = find_requester(table, id, ask->instance_id);
    const bool has_list = requester != NULL && requester->list_number == ask->list_number;
    if (requester != NULL && is_outdated(lease, requester, ask))
        return false;
    if (!has_list && !sl_ask_has_list(ask)) {
        grant->flags |= SL_GRANT_SEND_GROUPS;
        return true;
    }
    if (!has_list && (requester = admit_requester(lease, id, ask)) == NULL) {
        sl_engine_count_drop(e, SL_DROP_LEASE_REJECTED);
        return false;
    }
    /* A standby sends an ASK about once per lease. */
    requester->active_until_ns = lease->now_ns + 2 * ask->lease_duration_ms * SL_MILLISECOND_NS;
    sl_contenders_write_roles(e, requester, grant);
    if (!is_accepted)
        return true;
    if (lease->now_ns < table->ready_ns)
        withhold_votes(requester, grant, table->ready_ns - lease->now_ns);
    else if (requests_any_group(ask) && sl_engine_id_is_cert_expired(e, id))
        withhold_votes(requester, grant, ask->lease_duration_ms * SL_MILLISECOND_NS);
    else if (requests_any_group(ask) && id != e->self_id && may_have_expired(e, ask))
        withhold_votes(requester, grant, BACKLOG_NS);
    else
        grant_votes(e, requester, ask, grant);
    SL_STAT(e, group_vote_replies);
    return true;
}

/* ---- a candidate's list of voters ---- */

/* Minimum delay between successive candidates' attempts. Longer RTTs increase it. */
#define STEP_NS_MIN (5 * SL_MILLISECOND_NS)

struct sl_voter *sl_voters_find(struct sl_lease *lease, uint64_t id)
{
    for (uint32_t i = 0; i < lease->voter_count; i++) {
        if (lease->voters[i].id == id)
            return &lease->voters[i];
    }
    return NULL;
}

bool sl_lease_is_peer(struct sl_lease *lease, uint64_t id)
{
    bool is_peer = sl_voters_find(lease, id) != NULL;
    for (uint32_t i = 0; !is_peer && i < lease->config->group_count; i++)
        is_peer = sl_group_candidate_index(&lease->groups[i], id) != SL_LEASE_NO_CANDIDATE;
    return is_peer;
}

uint64_t sl_voters_id_at(const struct sl_engine *e, const struct sl_failover_voters *list,
                         uint32_t i)
{
    return sl_member_id(&e->cluster, list->names[i], strlen(list->names[i]));
}

static bool is_listed(const struct sl_engine *e, const struct sl_failover_voters *list, uint64_t id)
{
    bool is_found = false;
    for (uint32_t i = 0; i < list->count; i++)
        is_found |= sl_voters_id_at(e, list, i) == id;
    return is_found;
}

/* Install a voter list. Votes from voters that remain stay valid, so an owner keeps serving. */
void sl_voters_set(struct sl_engine *e, const struct sl_failover_voters *list)
{
    struct sl_lease *lease = e->lease;
    for (uint32_t i = lease->voter_count; i-- > 0;) {
        if (!is_listed(e, list, lease->voters[i].id) && i != --lease->voter_count)
            lease->voters[i] = lease->voters[lease->voter_count];
    }
    lease->voters_hash = 0;
    for (uint32_t i = 0; i < list->count; i++) {
        const uint64_t id = sl_voters_id_at(e, list, i);
        struct sl_voter *found = sl_voters_find(lease, id);
        if (found == NULL)
            *(found = &lease->voters[lease->voter_count++]) =
                (struct sl_voter){.id = id, .as_contender.id = id};
        const struct sl_voter voter = *found;
        *found = lease->voters[i];
        lease->voters[i] = voter;
        lease->voters[i].has_list_ns = 0;
        lease->voters_hash += id;
    }
    lease->current.voters = *list;
    lease->version = (uint16_t)list->version;
    for (uint32_t i = 0; i < lease->contender_count; i++)
        lease->contenders[i].same_list_ns = 0;
    lease->list_ns = lease->now_ns;
    lease->is_voter = sl_voters_find(lease, e->self_id) != NULL;
    lease->must_send_ask = true;
    sl_lease_publish_voters(lease);
}

static bool has_voted_recently(const struct sl_lease *lease, const struct sl_voter *voter)
{
    return voter->ask_sent_ns != 0 && lease->now_ns - voter->grant_rx_ns <= 2 * lease->duration_ns;
}

/*
 * Return true if the GRANT's sender withholds its vote, because it has just started or does not
 * list this candidate. It shows this with holder ID 0. Skip the last possible entry, where ID 0 can
 * stand for the holders that did not fit.
 */
static bool withholds_vote(const struct sl_grant *grant, uint32_t group)
{
    for (uint32_t h = 0; h < grant->holder_count && h < SL_HOLDERS_MAX - 1; h++) {
        if (grant->holders[h].id == 0 && sl_group_bits_test(&grant->holders[h].groups, group))
            return true;
    }
    return false;
}

/* Return true if the GRANT's sender would vote under the next version of the list. */
static bool would_vote_under_next_list(const struct sl_lease *lease, const struct sl_grant *grant,
                                       bool is_newcomer)
{
    /*
     * A voter that rejects the list in the ASK still counts if it already has a later version.
     * Existing voters were asked with the current version, and a new voter with the next.
     */
    if (grant->flags & SL_GRANT_OTHER_LIST)
        return grant->version > lease->version + is_newcomer;
    if (grant->version < lease->version ||
        (lease->is_candidate && (grant->flags & SL_GRANT_SEND_GROUPS)))
        return false;
    for (uint32_t i = 0; i < lease->config->group_count; i++) {
        if (lease->groups[i].self != SL_LEASE_NO_CANDIDATE && withholds_vote(grant, i))
            return false;
    }
    return true;
}

void sl_proposal_handle_grant(struct sl_lease *lease, uint64_t id, const struct sl_grant *grant)
{
    struct sl_proposal *p = &lease->proposal;
    if (lease->now_ns >= p->expires_ns ||
        !sl_lease_is_number_newer(grant->number, p->last_stale_number))
        return;
    for (uint32_t i = 0; i < p->count; i++) {
        if (p->ids[i] == id && would_vote_under_next_list(lease, grant, id == lease->newcomer.id))
            p->replied |= 1u << i;
    }
}

/* ---- Tallying votes ---- */

static bool is_responsive(const struct sl_lease *lease, const struct sl_voter *voter)
{
    return voter->ask_sent_ns != 0 &&
           voter->ask_sent_ns + lease->duration_ns / 2 >= sl_lease_last_vote_request_ns(lease);
}

void sl_voters_update_reachability(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    uint64_t rtts_ns[SL_FAILOVER_VOTERS_MAX] = {0};
    uint32_t replies = 0, reachable_count = 0;
    SL_FOR_EACH_VOTER (voter, lease) {
        replies += is_responsive(lease, voter);
        if (has_voted_recently(lease, voter))
            sl_insert_sorted(rtts_ns, reachable_count++, voter->round_trip_ns);
    }
    const uint64_t longest_ns = reachable_count > 0 ? rtts_ns[reachable_count - 1] : 0;
    lease->quorum_rtt_ns = rtts_ns[sl_lease_majority(lease) - 1];
    lease->step_ns = SL_MIN(SL_MAX(longest_ns / 2 * 3, STEP_NS_MIN), lease->duration_ns / 4);
    if (replies >= sl_lease_majority(lease))
        lease->quorum_lost_ns = 0;
    else if (lease->quorum_lost_ns == 0)
        lease->quorum_lost_ns = lease->now_ns;
    __atomic_store_n(&e->stats.group_voters_reachable, reachable_count, __ATOMIC_RELAXED);
}

/*
 * The votes that a voter offered before it stopped are gone. Either gossip or an ASK of its next
 * run tells that first.
 */
void sl_voters_handle_member_change(struct sl_engine *e, uint64_t id)
{
    struct sl_voter *voter = sl_voters_find(e->lease, id);
    if (voter == NULL || voter->as_contender.stopping_word == 0 ||
        sl_contender_is_stopping(e, &voter->as_contender))
        return;
    voter->ask_sent_ns = 0;
    voter->as_contender.stopping_word = 0;
}

void sl_voters_handle_vote_request(struct sl_engine *e, uint64_t id, const struct sl_ask *ask)
{
    struct sl_voter *voter = sl_voters_find(e->lease, id);
    if (voter == NULL)
        return;
    if (voter->as_contender.stopping_word != 0 && ask->intent == SL_INTENT_STAY)
        voter->ask_sent_ns = 0;
    sl_contender_record_intent(e, &voter->as_contender, ask->intent);
}

/* A voter that refuses a candidate gives the lease duration instead of the rest of its wait. */
static bool is_starting(const struct sl_lease *lease, const struct sl_voter *voter,
                        const struct sl_holder *nobody)
{
    return voter->grant.flags & SL_GRANT_AWAY && !voter->refuses_list &&
           nobody->left_ms * SL_MILLISECOND_NS != lease->duration_ns;
}

struct sl_votes sl_voters_tally(const struct sl_engine *e, uint32_t group)
{
    const struct sl_lease *lease = e->lease;
    struct sl_votes votes = {.free_ns = SL_LEASE_NEVER};
    uint64_t ends_ns[SL_FAILOVER_VOTERS_MAX], ids[SL_FAILOVER_VOTERS_MAX];
    uint64_t valid_ns[SL_FAILOVER_VOTERS_MAX] = {0};
    SL_FOR_EACH_VOTER (voter, lease) {
        const uint32_t index = (uint32_t)(voter - lease->voters);
        sl_insert_sorted(valid_ns, index, voter->valid_ns[group]);
        votes.own += voter->valid_ns[group] > lease->now_ns;
        if (sl_contender_has_departed(e, &voter->as_contender) ||
            (voter->ask_sent_ns < lease->groups[group].listed_ns && !voter->refuses_list))
            continue;
        const bool declines = voter->refuses_list || withholds_vote(&voter->grant, group);
        votes.willing |= (uint32_t)(!declines && has_voted_recently(lease, voter)) << index;
        if (declines && lease->now_ns - voter->last_reply_ns <= 2 * lease->duration_ns)
            votes.is_refused |= voter->refuses_list || !(voter->grant.flags & SL_GRANT_AWAY);
        if (!is_responsive(lease, voter))
            continue;
        const struct sl_holder *h =
            voter->holders[group] == 0 ? NULL : &voter->grant.holders[voter->holders[group] - 1];
        const uint64_t end_ns = h == NULL ? 0 : voter->grant_rx_ns + h->left_ms * SL_MILLISECOND_NS;
        const uint64_t id = h == NULL || h->id == e->self_id ? 0 : h->id;
        sl_insert_sorted(ends_ns, votes.replies, end_ns);
        ids[votes.replies++] = id;
        votes.free += h == NULL;
        votes.starting += h != NULL && h->id == 0 && is_starting(lease, voter, h);
        if (id != 0 && sl_group_candidate_index(&lease->groups[group], id) == SL_LEASE_NO_CANDIDATE)
            votes.outsider_id = id;
        uint32_t equal = 0;
        for (uint32_t i = 0; id != 0 && i < votes.replies; i++)
            equal += ids[i] == id;
        if (equal <= votes.contender_votes)
            continue;
        votes.contender_ns = id == votes.contender_id ? SL_MAX(votes.contender_ns, end_ns) : end_ns;
        votes.contender_id = id;
        votes.contender_votes = equal;
    }
    if (votes.replies >= sl_lease_majority(lease))
        votes.free_ns = ends_ns[sl_lease_majority(lease) - 1];
    votes.own_ns = valid_ns[lease->voter_count - sl_lease_majority(lease)];
    return votes;
}
