/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/macros.h"
#include "lib/base/plane_table.h"
#include "lib/gossip/sync/sync_state.h"

static const struct sl_endpoint *local_endpoint(const struct sl_endpoint *advertised,
                                                const struct sl_endpoint *bound)
{
    return sl_endpoint_is_set(bound) ? bound : advertised;
}

/* Choose a contact's plane by longest prefix match, unless the host has assigned it to plane b. */
static bool is_on_plane_b(const struct sl_config *c, const struct sl_endpoint *at)
{
    const struct sl_endpoint *a = sl_endpoint_is_v4(at) ? local_endpoint(&c->v4, &c->bound_v4)
                                                        : local_endpoint(&c->v6, &c->bound_v6);
    const struct sl_endpoint *b = local_endpoint(&c->second, &c->bound_second);
    if (at->plane != 0)
        return true;
    if (!sl_endpoint_is_set(a))
        return sl_endpoint_is_v4(b) == sl_endpoint_is_v4(at);
    return sl_plane_lookup_between(a, b, at->ip) == SL_PLANE_SET_B;
}

/* Search from index `first`. If an address is both a seed and a saved member, the seed is first. */
static const struct sl_contact *find_contact(const struct sl_contacts *contacts, uint32_t first,
                                             const struct sl_endpoint *at)
{
    for (uint32_t i = first; i < contacts->count; i++) {
        if (sl_ip_and_port_equal(&contacts->all[i].endpoint, at))
            return &contacts->all[i];
    }
    return NULL;
}

static void append_contact(struct sl_engine *e, struct sl_contact contact)
{
    contact.endpoint.plane = e->planes != NULL && is_on_plane_b(&e->config, &contact.endpoint);
    e->sync->contacts.all[e->sync->contacts.count++] = contact;
}

void sl_contacts_set_seeds(struct sl_engine *e, const struct sl_endpoint *seeds, uint32_t count)
{
    struct sl_contacts *contacts = &e->sync->contacts;
    const struct sl_contacts before = *contacts;
    contacts->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_contact *known = find_contact(&before, 0, &seeds[i]);
        const uint64_t id = known != NULL ? known->id : 0;
        if (!sl_self_has_endpoint(e, &seeds[i]))
            append_contact(e, (struct sl_contact){.endpoint = seeds[i], .id = id, .is_seed = true});
    }
    contacts->seed_count = contacts->count;
    contacts->are_seeds_unresolved = false;
    contacts->seeds_set_ns = e->now_ns;
    for (uint32_t i = before.seed_count; i < before.count; i++)
        contacts->all[contacts->count++] = before.all[i];
    e->is_seed = contacts->seed_count < count;
    sl_budget_publish(e);
}

void sl_contacts_shuffle_seeds(struct sl_contacts *contacts, struct sl_random *random)
{
    for (uint32_t i = 1; i < contacts->seed_count; i++) {
        struct sl_contact *other = &contacts->all[sl_random_below(random, i + 1)];
        const struct sl_contact seed = contacts->all[i];
        contacts->all[i] = *other;
        *other = seed;
    }
}

void sl_contacts_add_saved(struct sl_engine *e, const struct sl_endpoint *address)
{
    const struct sl_contacts *contacts = &e->sync->contacts;
    if (sl_self_has_endpoint(e, address) || find_contact(contacts, contacts->seed_count, address))
        return;
    if (sl_contacts_count_saved(contacts) < SL_FORMER_PEERS_MAX)
        append_contact(e, (struct sl_contact){.endpoint = *address});
}

static bool member_has_endpoint(const struct sl_engine *e, const struct sl_endpoint *at,
                                uint32_t slot)
{
    const struct sl_endpoint first = sl_engine_member_plane_endpoint(e, slot, 0);
    /* Check plane b even on a single-plane node, whose seed list may include such addresses. */
    const struct sl_endpoint second = sl_cold_second_endpoint(sl_view_cold_record(e->view, slot));
    return sl_ip_and_port_equal(at, &first) || sl_ip_and_port_equal(at, &second);
}

void sl_contacts_match_member(struct sl_engine *e, uint32_t slot)
{
    struct sl_contacts *contacts = &e->sync->contacts;
    /* This runs for every update, so after the join only replies identify saved members. */
    const uint32_t count = e->phase < SL_PHASE_MEMBER ? contacts->count : contacts->seed_count;
    for (uint32_t i = 0; i < count; i++) {
        if (contacts->all[i].id == 0 && member_has_endpoint(e, &contacts->all[i].endpoint, slot))
            contacts->all[i].id = sl_view_slot_id(e->view, slot);
    }
}

bool sl_contacts_record_reply(struct sl_engine *e, const struct sl_input *input)
{
    const bool is_in_view = sl_view_word(e->view, input->header.sender_id) != 0;
    bool is_wanted = false;
    for (uint32_t i = 0; i < e->sync->contacts.count; i++) {
        struct sl_contact *contact = &e->sync->contacts.all[i];
        if (!sl_ip_and_port_equal(&contact->endpoint, &input->from))
            continue;
        /* An ID ends the retries of a saved member, so wait until it is in the view. */
        if (contact->is_seed || is_in_view)
            contact->id = input->header.sender_id;
        is_wanted |= contact->is_seed || !is_in_view;
    }
    return is_wanted;
}

void sl_contacts_send_query(struct sl_engine *e, const struct sl_endpoint *to, uint64_t id,
                            uint32_t number, uint32_t pad_to_bytes)
{
    const struct sl_contact *contact = find_contact(&e->sync->contacts, 0, to);
    uint32_t flags = 0;
    if (contact != NULL) /* a saved member that has since left must not be pulled back in */
        flags = contact->is_seed ? SL_SYNC_TO_SEED : SL_SYNC_SKIP_STANDALONE;
    const struct sl_sync_body body = {
        .first_id = id,
        .last_id = id,
        .live_count = sl_view_summary(e->view)->live_count,
        .max_reply_bytes = sl_pmtu_min_bytes(e) | flags,
    };
    struct sl_buffer buffer;
    const uint32_t length = sl_request_alloc(e, &buffer, number, &body, false);
    if (length != 0)
        (void)sl_request_send(e, &buffer, length, pad_to_bytes, to);
}

/* ---- the retry schedule ---- */

/* With this many batches, a joiner sweeps even a long list in about a second. */
#define BATCHES_PER_SWEEP 4
#define BATCH_SIZE_MIN    3

void sl_contacts_mark_all_due(struct sl_contacts *contacts)
{
    for (uint32_t i = 0; i < contacts->count; i++)
        contacts->all[i].is_due = true;
}

bool sl_contacts_are_due(const struct sl_contacts *contacts)
{
    for (uint32_t i = 0; i < contacts->count; i++) {
        if (contacts->all[i].is_due)
            return true;
    }
    return false;
}

uint32_t sl_contacts_dequeue(struct sl_contacts *contacts, bool is_one_by_one,
                             const struct sl_contact *batch[SL_CONTACTS_MAX])
{
    const uint32_t limit =
        is_one_by_one ? 1 : SL_MAX(contacts->count / BATCHES_PER_SWEEP, BATCH_SIZE_MIN);
    uint32_t count = 0, taken[2][2] = {0};
    for (uint32_t i = 0; i < contacts->count; i++) {
        struct sl_contact *contact = &contacts->all[i];
        if (contact->is_due && taken[contact->is_seed][contact->endpoint.plane]++ < limit) {
            contact->is_due = false;
            batch[count++] = contact;
        }
    }
    return count;
}

uint64_t sl_contacts_back_off(struct sl_contacts *contacts, uint64_t max_ns)
{
    const uint64_t wait_ns = SL_MIN(contacts->wait_ns, max_ns);
    contacts->wait_ns = 2 * wait_ns;
    return wait_ns;
}
