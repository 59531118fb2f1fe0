/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/control/state.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/hash.h"
#include "lib/wire/identity.h"

_Static_assert(SL_CONTROL_PAGE_ITEMS *(sizeof(struct sl_node_change) +
                                       sizeof(struct sl_control_response)) <=
                   SL_CONTROL_OUTPUT_BYTES,
               "a page must fit the output");

static bool find_member(const struct sl_node_access *node, uint64_t id,
                        struct sl_member_info *member)
{
    return node->members(node->context, id - 1, member, 1) == 1 && member->id == id;
}

/* The id of the member with this name; 0 if there is no name. */
static int find_owner(const struct sl_node_access *node, const char *name, uint64_t *id)
{
    struct sl_node_info info;
    struct sl_member_info member;
    *id = 0;
    if (name[0] == '\0')
        return 0;
    int error = node->info(node->context, &info);
    if (error)
        return error;
    struct sl_cluster cluster = sl_cluster_from_name(info.cluster);
    *id = sl_member_id(&cluster, name, strlen(name));
    return find_member(node, *id, &member) ? 0 : -ENXIO;
}

/* Both strings must end within their arrays, and the key must be valid. */
static int check_key(const struct sl_control_state_key *key, bool is_whole)
{
    size_t bytes = strnlen(key->key, sizeof(key->key));
    if (strnlen(key->owner, sizeof(key->owner)) == sizeof(key->owner) || bytes == sizeof(key->key))
        return -EBADMSG;
    return (!is_whole && bytes == 0) || sl_name_is_valid(key->key, bytes) ? 0 : -EILSEQ;
}

static int make_query(const struct sl_node_access *node, const struct sl_control_state_key *key,
                      struct sl_soft_query *query)
{
    int error = check_key(key, false);
    if (error)
        return error;
    memset(query, 0, sizeof(*query));
    query->prefix_bytes = (uint8_t)strlen(key->key);
    memcpy(query->prefix, key->key, query->prefix_bytes);
    return find_owner(node, key->owner, &query->owner_id);
}

/* last: caches the previous owner, because consecutive items often have the same owner. */
static void name_owner(const struct sl_node_access *node, struct sl_soft_item *item,
                       struct sl_member_info *last)
{
    if (last->id != item->owner_id && !find_member(node, item->owner_id, last))
        *last = (struct sl_member_info){.id = item->owner_id};
    memcpy(item->owner_name, last->name, sizeof(item->owner_name));
}

void sl_control_answer_get(struct sl_control_session *s, const struct sl_node_access *node,
                           uint32_t id, const void *payload)
{
    struct sl_control_state_key key;
    struct sl_soft_item item = {0};
    struct sl_member_info owner = {0};
    uint64_t owner_id = 0;
    memcpy(&key, payload, sizeof(key));
    int error = check_key(&key, true);
    if (error == 0)
        error = find_owner(node, key.owner, &owner_id);
    if (error == 0)
        error = node->get(node->context, owner_id, key.key, &item);
    if (error) {
        sl_control_session_respond(s, id, error);
        return;
    }
    name_owner(node, &item, &owner);
    sl_control_session_put(s, id, 0, &item, sizeof(item));
}

/* Sends up to `most` items, as "present" changes to a watch, and moves the query behind them.
 * Returns how many, or -errno. */
static int put_page(struct sl_control_session *s, const struct sl_node_access *node, uint32_t id,
                    struct sl_soft_query *query, uint32_t most)
{
    struct sl_soft_item items[SL_CONTROL_PAGE_ITEMS] = {0};
    struct sl_member_info owner = {0};
    bool is_watch = s->watch.changes != NULL;
    int count = node->state(node->context, query, items, most);
    for (int i = 0; i < count; i++) {
        name_owner(node, &items[i], &owner);
        const struct sl_node_change change = {
            .time_ns = items[i].version * 1000, .type = SL_NODE_CHANGE_PRESENT, .item = items[i]};
        if (is_watch)
            sl_control_session_put(s, id, SL_CONTROL_MORE, &change, sizeof(change));
        else
            sl_control_session_put(s, id, SL_CONTROL_MORE, &items[i], sizeof(items[i]));
    }
    if (count > 0)
        query->after_id = items[count - 1].id;
    return count;
}

void sl_control_answer_state(struct sl_control_session *s, const struct sl_node_access *node,
                             uint32_t id, const void *payload)
{
    struct sl_control_state state;
    struct sl_soft_query query;
    struct sl_control_page next = {0};
    memcpy(&state, payload, sizeof(state));
    uint32_t most = state.page.most;
    if (most == 0 || most > SL_CONTROL_PAGE_ITEMS)
        most = SL_CONTROL_PAGE_ITEMS;
    int count = make_query(node, &state.key, &query);
    query.after_id = state.page.after;
    if (count == 0)
        count = put_page(s, node, id, &query, most);
    if (count < 0) {
        sl_control_session_respond(s, id, count);
        return;
    }
    if (count == (int)most)
        next = (struct sl_control_page){.after = query.after_id, .most = most};
    sl_control_session_put(s, id, 0, &next, sizeof(next));
}

/* Watches first and lists then, so that no change is missed between the two. */
static int begin_watch(struct sl_control_session *s, const struct sl_node_access *node)
{
    sl_control_watch_end(s, node);
    s->watch.query.after_id = 0;
    s->watch.is_listing = true;
    return node->watch(node->context, &s->watch.query, &s->watch.changes);
}

void sl_control_answer_watch(struct sl_control_session *s, const struct sl_node_access *node,
                             uint32_t id, const void *payload)
{
    struct sl_control_state_key key;
    memcpy(&key, payload, sizeof(key));
    int error = make_query(node, &key, &s->watch.query);
    if (error == 0)
        error = begin_watch(s, node);
    if (error) {
        sl_control_session_respond(s, id, error);
        return;
    }
    s->streaming = true;
    s->stream_id = id;
    sl_control_watch_pump(s, node);
}

static int put_present(struct sl_control_session *s, const struct sl_node_access *node)
{
    int count = put_page(s, node, s->stream_id, &s->watch.query, SL_CONTROL_PAGE_ITEMS);
    s->watch.is_listing = count == (int)SL_CONTROL_PAGE_ITEMS;
    return count < 0 ? count : 1;
}

/* Returns 1; 0: there is none now; or -errno. */
static int put_change(struct sl_control_session *s, const struct sl_node_access *node)
{
    struct sl_node_change change = {0};
    struct sl_member_info owner = {0};
    int found = node->watched(node->context, s->watch.changes, &change);
    if (found <= 0)
        return found;
    bool has_lost = change.lost > 0;
    if (has_lost) /* all present keys follow */
        change = (struct sl_node_change){.lost = change.lost, .time_ns = change.time_ns};
    else
        name_owner(node, &change.item, &owner);
    sl_control_session_put(s, s->stream_id, SL_CONTROL_MORE, &change, sizeof(change));
    int error = has_lost ? begin_watch(s, node) : 0;
    return error ? error : 1;
}

void sl_control_watch_pump(struct sl_control_session *s, const struct sl_node_access *node)
{
    int moved = 1;
    while (moved > 0 && s->end == SL_CONTROL_OPEN &&
           s->output.end - s->output.at < SL_CONTROL_OUTPUT_BYTES)
        moved = s->watch.is_listing ? put_present(s, node) : put_change(s, node);
    if (moved < 0) {
        sl_control_watch_end(s, node);
        s->streaming = false;
        sl_control_session_respond(s, s->stream_id, moved);
    }
}

void sl_control_watch_end(struct sl_control_session *s, const struct sl_node_access *node)
{
    if (s->watch.changes != NULL)
        node->unwatch(node->context, s->watch.changes);
    s->watch.changes = NULL;
}
