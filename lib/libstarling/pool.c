/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Load-balancing pools (starling/pool.h). One thread rebuilds a Maglev table incrementally and
 * publishes it to readers with RCU.
 *
 * A pool contains the members that are up. While this node may be isolated, the pool is held: it
 * also retains silent members, those that went down without announcing it.
 */
#include <errno.h>
#include <string.h>

#include "lib/base/mix.h"
#include "lib/gossip/node/core.h"
#include "lib/host/certificates.h"
#include "lib/host/contact.h"
#include "lib/host/kv_state.h"
#include "lib/host/managed_pool.h"
#include "lib/host/owner_tag.h"
#include "lib/host/service.h"
#include "lib/host/tags.h"
#include "lib/libstarling/embedded.h"
#include "lib/libstarling/maglev.h"
#include "lib/starling/members.h"
#include "lib/starling/pool.h"
#include "lib/text/names.h"

/*
 * Members' shares of the Maglev table differ by up to one slot. With fewer slots per member than
 * this, their loads differ by more than 25%.
 */
#define MIN_SLOTS_PER_MEMBER 4

struct sl_pool_list {
    uint32_t count;
    struct sl_pool_member *members; /* sorted by ID */
};

/* An immutable snapshot for readers. */
struct sl_pool_view {
    const struct sl_pool_list *list;
    uint32_t slot_count, bucket_mask;
    uint32_t *slots; /* Maglev table of member indexes */
    /* Open-addressing table from IP address to member index + 1. Empty buckets are 0. */
    uint32_t *buckets;
};

struct sl_pool_tables {
    struct sl_pool_view views[2];
    /* Three member lists: the one readers see, the last confirmed one, and the one being built. */
    struct sl_pool_list lists[3];
    struct sl_maglev_permutation *orders;
};

/* How to treat members that have stopped responding. */
enum sl_pool_verdict {
    SL_POOL_REMOVE, /* remove unresponsive members from the pool */
    SL_POOL_OMIT,   /* omit unresponsive members, but restore them if this node is isolated */
    SL_POOL_HOLD,   /* keep unresponsive members, because the fault may be local */
};

struct sl_pool_silence {
    uint32_t count;       /* members of sl_pool.settled that have stopped responding */
    uint32_t up;          /* members that are up and match the pool's filter */
    bool has_self;        /* `up` includes this node */
    uint64_t grown_ns;    /* when `count` last increased */
    bool was_hold_needed; /* should_hold_pool() was true from first_ns to last_ns */
    uint64_t first_ns, last_ns;
    enum sl_pool_verdict verdict;
};

enum sl_pool_stage {
    SL_POOL_IDLE,
    SL_POOL_COLLECT,
    SL_POOL_CLEAR,
    SL_POOL_INDEX,
    SL_POOL_FILL,
};

/* State of an incremental refresh. */
struct sl_pool_work {
    enum sl_pool_stage stage;
    struct sl_pool_list *list;
    uint64_t after_id; /* ID of the last member scanned */
    /* Where the current stage resumes: an index into the member list or table that it processes. */
    uint32_t at;
    uint32_t silent, up;
    uint64_t owner_id, term; /* with the owner tag: the member with the highest term so far */
    bool has_self;
    /* The first scan found no member up, so this second scan also accepts unhealthy members. */
    bool is_fallback;
    bool differs;      /* the contents of `list` differ from the published list */
    bool is_too_small; /* the list overflowed */
    struct sl_maglev maglev;
};

struct sl_pool {
    /*
     * The pool's current snapshot, for readers that the application tracks. It is NULL if the pool
     * is destroyed or belongs to an agent, so the fast path needs only one check.
     */
    const struct sl_pool_view *direct;
    const struct sl_pool_view *now; /* published view, or NULL once destroyed */
    bool is_held; /* unresponsive members are being retained; any thread may read this */
    struct sl_node *node;
    /*
     * Copy of the node's options, so that the pool can free its memory after the node is destroyed.
     */
    struct sl_node_options options;
    struct sl_pool_tables *tables; /* one allocation: the struct, followed by its arrays */
    uint32_t max_members, table_size;
    bool is_managed;      /* an agent refreshes this pool in the background */
    bool is_outgrown;     /* the table has too few slots per member; any thread may read this */
    struct sl_pool *next; /* next pool of the same agent */
    struct sl_retire_ticket ticket; /* RCU grace period of the previously published view */
    bool has_self;                  /* the pool may include this node (the include_self option) */
    bool has_fallback;
    bool was_refreshed;
    uint64_t generation; /* sl_node_view_version() when the last refresh began */
    /*
     * The last confirmed member list. Unresponsive members are restored from it if this node turns
     * out to be isolated.
     */
    const struct sl_pool_list *settled;
    struct sl_pool_silence silence;
    struct sl_pool_work work;
    char zone[SL_ZONE_BYTES_MAX + 1];
    char tag_key[SL_KEY_BYTES_MAX + 1]; /* tag that members must have, or empty for none */
    char tag_value[SL_VALUE_BYTES_MAX + 1];
    bool selects_owner; /* of the group in tag_value */
};

/* ---- Creation and destruction ---- */

static int set_zone_filter(struct sl_pool *pool, const char *zone)
{
    if (strlen(zone) > SL_ZONE_BYTES_MAX)
        return -EINVAL;
    strcpy(pool->zone, zone);
    return sl_name_check("zone", zone, strlen(zone), NULL, 0);
}

static int set_tag_filter(struct sl_pool *pool, const char *tag)
{
    const char *equals = strchr(tag, '=');
    const size_t key_bytes = equals != NULL ? (size_t)(equals - tag) : 0;
    if (key_bytes == 0 || key_bytes > SL_TAG_KEY_BYTES_MAX ||
        strlen(equals + 1) > SL_VALUE_BYTES_MAX)
        return -EINVAL;
    memcpy(pool->tag_key, SL_TAG_PREFIX, SL_TAG_PREFIX_BYTES);
    memcpy(pool->tag_key + SL_TAG_PREFIX_BYTES, tag, key_bytes);
    strcpy(pool->tag_value, equals + 1);
    pool->selects_owner = sl_owner_tag_parse(tag) != NULL;
    return sl_name_check("tag", tag, strlen(tag), NULL, 0);
}

/* Size the address table for two addresses per member at a load factor of at most 50%. */
static uint32_t count_buckets(uint32_t members)
{
    uint32_t count = 2;
    while (count < 4 * members)
        count *= 2;
    return count;
}

static void set_table_outgrown(struct sl_pool *pool, bool is_outgrown)
{
    if (pool->is_outgrown == is_outgrown || sl_node_engine(pool->node) == NULL)
        return;
    __atomic_store_n(&pool->is_outgrown, is_outgrown, __ATOMIC_RELAXED);
    __atomic_fetch_add(&pool->node->outgrown_pools, is_outgrown ? 1 : -1u, __ATOMIC_RELAXED);
}

static void publish_view(struct sl_pool *pool, const struct sl_pool_view *view)
{
    __atomic_store_n(&pool->now, view, __ATOMIC_RELEASE);
    if (!pool->is_managed)
        __atomic_store_n(&pool->direct, view, __ATOMIC_RELEASE);
    set_table_outgrown(pool, view->list->count > pool->table_size / MIN_SLOTS_PER_MEMBER);
}

/*
 * Allocate the tables and prefault the views, so that a refresh does not stall on page faults. The
 * capacity can exceed the node's max_members, because a pool can retain members that were deleted
 * from the member table.
 */
static int alloc_tables(struct sl_pool *pool)
{
    const uint32_t known = pool->node->engine->config.max_members;
    const uint32_t capacity = pool->max_members = SL_MAX(known, SL_MEMBERS_DEFAULT);
    const size_t view_words = pool->table_size + count_buckets(capacity);
    const size_t member_bytes =
        3 * sizeof(struct sl_pool_member) + sizeof(struct sl_maglev_permutation);
    struct sl_pool_tables *t = pool->tables = sl_node_alloc_memory(
        &pool->options, sizeof(*t) + capacity * member_bytes + 2 * view_words * sizeof(uint32_t));
    if (t == NULL)
        return -ENOMEM;
    for (size_t i = 0; i < 3; i++)
        t->lists[i].members = (struct sl_pool_member *)(t + 1) + i * capacity;
    t->orders = (struct sl_maglev_permutation *)(t->lists[2].members + capacity);
    for (size_t i = 0; i < 2; i++) {
        t->views[i].slots = (uint32_t *)(t->orders + capacity) + i * view_words;
        t->views[i].buckets = t->views[i].slots + pool->table_size;
        explicit_bzero(t->views[i].slots, view_words * sizeof(uint32_t));
    }
    pool->settled = t->views[0].list = &t->lists[0];
    publish_view(pool, &t->views[0]);
    return 0;
}

static int parse_options(struct sl_pool *pool, const struct sl_pool_options *options)
{
    struct sl_pool_options o = {0};
    if (options != NULL && !SL_SIZED_LOAD_PADDED(&o, options, 0, include_self))
        return -EINVAL;
    pool->has_self = o.include_self;
    pool->has_fallback = o.fallback;
    pool->table_size = o.table_size != 0 ? o.table_size : SL_POOL_TABLE_SIZE_DEFAULT;
    if (pool->table_size > SL_POOL_TABLE_SIZE_MAX || !sl_maglev_is_valid_size(pool->table_size))
        return -EINVAL;
    if (o.zone != NULL && set_zone_filter(pool, o.zone) != 0)
        return -EINVAL;
    return o.tag != NULL ? set_tag_filter(pool, o.tag) : 0;
}

int sl_pool_create(struct sl_node *node, const struct sl_pool_options *options,
                   struct sl_pool **out)
{
    if (out == NULL)
        return -EINVAL;
    *out = NULL;
    if (sl_node_engine(node) == NULL)
        return -EBADF;
    struct sl_pool *pool = sl_handle_create(sizeof(*pool));
    if (pool == NULL)
        return -ENOMEM;
    pool->node = node;
    pool->options = node->options;
    pool->is_managed = node->adopt_pool != NULL;
    int rc = parse_options(pool, options);
    if (rc == 0)
        rc = alloc_tables(pool);
    if (rc != 0) {
        sl_handle_destroy(pool, sizeof(*pool));
        return rc;
    }
    if (pool->is_managed)
        node->adopt_pool(node->options.context, pool);
    *out = pool;
    return 0;
}

/* Return the published view, or NULL if the pool is NULL or destroyed. */
static const struct sl_pool_view *get_published_view(const struct sl_pool *pool)
{
    return pool != NULL ? __atomic_load_n(&pool->now, __ATOMIC_ACQUIRE) : NULL;
}

void sl_pool_link_to_node(struct sl_pool *pool)
{
    pool->next = pool->node->pools;
    pool->node->pools = pool;
}

struct sl_pool *sl_pool_next(const struct sl_pool *pool)
{
    return pool->next;
}

static void unlink_pool(struct sl_pool *pool)
{
    SL_NODE_LOCK(pool->node);
    struct sl_pool **link = &pool->node->pools;
    while (*link != pool)
        link = &(*link)->next;
    *link = pool->next;
    __atomic_store_n(&pool->now, NULL, __ATOMIC_RELAXED);
}

int sl_pool_destroy(struct sl_pool *pool)
{
    if (get_published_view(pool) == NULL)
        return pool == NULL ? 0 : -EBADF;
    if (pool->is_managed)
        unlink_pool(pool);
    /* For an agent, this also waits for reads in progress, and -EBUSY is then impossible. */
    if (pool->node->settle != NULL && (pool->is_managed || sl_retire_is_pending(&pool->ticket)))
        pool->node->settle(pool->node);
    if (sl_retire_is_pending(&pool->ticket))
        return -EBUSY;
    set_table_outgrown(pool, false);
    sl_node_free_memory(&pool->options, pool->tables);
    sl_handle_destroy(pool, sizeof(*pool));
    return 0;
}

/* ---- Restoring a saved pool ---- */

/*
 * Use some saved members as join targets. Start at an offset derived from this node's ID, so that
 * nodes with identical pools contact different members.
 */
static int add_join_targets(struct sl_node *node, const struct sl_pool_member *members,
                            unsigned count)
{
    struct sl_endpoint former[SL_FORMER_PEERS_MAX];
    const bool has_v4 = sl_endpoint_is_set(&node->options.v4);
    const bool has_v6 = sl_endpoint_is_set(&node->options.v6);
    uint32_t found = 0;
    for (unsigned i = 0; i < count && found < SL_FORMER_PEERS_MAX; i++) {
        const struct sl_pool_member *m =
            &members[(sl_engine_self_id(node->engine) % count + i) % count];
        if (m->id == sl_engine_self_id(node->engine))
            continue;
        if (has_v4 && sl_endpoint_is_set(&m->v4))
            former[found++] = m->v4;
        else if (has_v6 && sl_endpoint_is_set(&m->v6))
            former[found++] = m->v6;
    }
    if (found == 0)
        return 0;
    return sl_node_run_command(node, 0, sl_engine_add_former_peers, former,
                               found * (uint32_t)sizeof(*former));
}

int sl_pool_restore(struct sl_pool *pool, const struct sl_pool_member *members, unsigned count)
{
    if (get_published_view(pool) == NULL || sl_node_engine(pool->node) == NULL)
        return -EBADF;
    if (count > pool->max_members || (count > 0 && SL_SIZE_OF(members, is_self) == 0))
        return -EINVAL;
    if (pool->is_managed || pool->was_refreshed)
        return -EALREADY;
    if (count == 0)
        return 0;
    /* Copy into an unused list, so that a failure leaves previously restored members intact. */
    struct sl_pool_list *list = &pool->tables->lists[1];
    if (list == pool->settled)
        list++;
    for (unsigned i = 0; i < count; i++) {
        if (!SL_SIZED_LOAD_PADDED(&list->members[i], members, i, is_self))
            return -EINVAL;
        if (i > 0 && list->members[i].id <= list->members[i - 1].id)
            return -EINVAL;
    }
    const int rc = add_join_targets(pool->node, list->members, count);
    if (rc != 0)
        return rc;
    list->count = count;
    pool->settled = list;
    return 0;
}

/* ---- readers ---- */

static const struct sl_node *get_pool_node(const struct sl_pool *pool)
{
    return pool != NULL ? pool->node : NULL;
}

bool sl_pool_is_held(const struct sl_pool *pool)
{
    SL_NODE_READ(get_pool_node(pool));
    return get_published_view(pool) != NULL &&
           (__atomic_load_n(&pool->is_held, __ATOMIC_RELAXED) ||
            sl_guard_is_tripped(&pool->node->guard) || sl_node_engine(pool->node) == NULL);
}

bool sl_pool_is_outgrown(const struct sl_pool *pool)
{
    return pool != NULL && __atomic_load_n(&pool->is_outgrown, __ATOMIC_RELAXED);
}

static const struct sl_pool_view *get_direct_view(const struct sl_pool *pool)
{
    return pool != NULL ? __atomic_load_n(&pool->direct, __ATOMIC_ACQUIRE) : NULL;
}

/*
 * Return the published view, or NULL if the pool is destroyed or its agent has stopped. The caller
 * is inside SL_NODE_READ().
 */
static const struct sl_pool_view *get_readable_view(const struct sl_pool *pool)
{
    const struct sl_pool_view *view = get_published_view(pool);
    if (view == NULL || __atomic_load_n(&pool->node->are_pools_closed, __ATOMIC_RELAXED))
        return NULL;
    return view;
}

/* Return the hash bucket at which linear probing for an IP address starts. */
static uint32_t address_to_bucket(const struct sl_pool_view *view,
                                  const struct sl_endpoint *address)
{
    uint64_t words[2];
    memcpy(words, address->ip, sizeof(words));
    return (uint32_t)sl_hash_mix(words[0], words[1]) & view->bucket_mask;
}

static bool matches_ip(const struct sl_endpoint *own, const struct sl_endpoint *address)
{
    return sl_endpoint_is_set(own) && sl_ip_equal(own, address);
}

static inline const struct sl_pool_member *find_by_address(const struct sl_pool_view *view,
                                                           const struct sl_endpoint *address)
{
    if (view == NULL || address == NULL)
        return NULL;
    for (uint32_t at = address_to_bucket(view, address); view->buckets[at] != 0;
         at = (at + 1) & view->bucket_mask) {
        const struct sl_pool_member *member = &view->list->members[view->buckets[at] - 1];
        if (matches_ip(&member->v4, address) || matches_ip(&member->v6, address))
            return member;
    }
    return NULL;
}

bool sl_pool_find(const struct sl_pool *pool, const struct sl_endpoint *address,
                  struct sl_pool_member *out)
{
    SL_NODE_READ(get_pool_node(pool));
    const struct sl_pool_member *member = find_by_address(get_readable_view(pool), address);
    const size_t size = SL_SIZE_OF(out, is_self);
    if (member == NULL || size == 0)
        return false;
    sl_sized_store(out, size, 0, member);
    return true;
}

static inline const struct sl_pool_member *pick_by_hash(const struct sl_pool_view *view,
                                                        uint64_t hash)
{
    const uint64_t mixed = sl_hash_mix(hash, 0);
    if (view == NULL || view->list->count == 0)
        return NULL;
    return &view->list->members[view->slots[(uint32_t)(((mixed >> 32) * view->slot_count) >> 32)]];
}

/*
 * A member's rendezvous hashing score. sl_pool_pick() stores these temporarily in the caller's
 * output array.
 */
struct __attribute__((may_alias)) rank {
    uint64_t score;
    const struct sl_pool_member *member;
};

/*
 * Choose the second and later results of sl_pool_pick() by rendezvous hashing, which takes the
 * highest-scoring members. A score does not depend on the other members (Thaler, Ravishankar,
 * "Using Name-Based Mappings to Increase Hit Rates", 1998).
 */
static unsigned rank_members(const struct sl_pool_list *list, uint64_t hash, struct rank *ranks,
                             unsigned count)
{
    const struct sl_pool_member *first = ranks[0].member, *end = list->members + list->count;
    struct rank *last = ranks, *const limit = ranks + count - 1;
    uint64_t min_score = 0;
    for (const struct sl_pool_member *member = list->members; member < end; member++) {
        const uint64_t score = sl_hash_mix(member->id, hash);
        if (score < min_score || member == first)
            continue;
        struct rank *at = last < limit ? ++last : last;
        for (; score > at[-1].score; at--)
            *at = at[-1];
        *at = (struct rank){score, member};
        if (last == limit)
            min_score = last->score;
    }
    return (unsigned)(last - ranks) + 1;
}

/* Not inlined, so that the direct path of sl_pool_pick() needs no stack frame. */
static __attribute__((noinline)) int pick_members(const struct sl_pool *pool, uint64_t hash,
                                                  struct sl_pool_member *out, unsigned count)
{
    SL_NODE_READ(get_pool_node(pool));
    const struct sl_pool_view *view = get_readable_view(pool);
    const struct sl_pool_member *first = pick_by_hash(view, hash);
    const size_t size = count > 0 ? SL_SIZE_OF(out, is_self) : 0;
    if (get_published_view(pool) == NULL)
        return -EBADF;
    if (count > 0 && size == 0)
        return -EINVAL;
    if (first == NULL || count == 0)
        return 0;
    struct rank *ranks = (struct rank *)out;
    ranks[0] = (struct rank){UINT64_MAX, first};
    const unsigned found = count > 1 ? rank_members(view->list, hash, ranks, count) : 1;
    /*
     * Convert the ranks to members in place. A member is larger than a rank, so iterate backward to
     * avoid overwriting ranks that have not been read yet.
     */
    for (unsigned i = found; i-- > 0;)
        sl_sized_store(out, size, i, ranks[i].member);
    return (int)found;
}

int sl_pool_pick(const struct sl_pool *pool, uint64_t hash, struct sl_pool_member *out,
                 unsigned count)
{
    const struct sl_pool_member *first = pick_by_hash(get_direct_view(pool), hash);
    if (first == NULL || count != 1 || out == NULL || out->size_bytes != sizeof(*out))
        return pick_members(pool, hash, out, count);
    sl_sized_store(out, sizeof(*out), 0, first);
    return 1;
}

static uint32_t count_members_through(const struct sl_pool_list *list, uint64_t id)
{
    uint32_t low = 0, high = list->count;
    while (low < high) {
        const uint32_t middle = (low + high) / 2;
        if (list->members[middle].id <= id)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

int sl_pool_members(const struct sl_pool *pool, uint64_t after_id, struct sl_pool_member *out,
                    unsigned capacity)
{
    SL_NODE_READ(get_pool_node(pool));
    struct sl_listing listing;
    const struct sl_pool_view *view = get_readable_view(pool);
    if (get_published_view(pool) == NULL)
        return -EBADF;
    if (!SL_LISTING_BEGIN(&listing, out, capacity, is_self))
        return -EINVAL;
    if (view == NULL)
        return 0;
    uint32_t at = count_members_through(view->list, after_id);
    if (out == NULL)
        return (int)(view->list->count - at);
    while (at < view->list->count && !sl_listing_is_full(&listing))
        sl_listing_add(&listing, &view->list->members[at++]);
    return (int)listing.count;
}

/* ---- Handling of unresponsive members ---- */

/* Members scanned per call of sl_pool_refresh_step(). Each may cost several cache misses. */
#define STEP_MEMBERS 16

/*
 * Return true if unresponsive members should stay in the pool, because this node is joining or may
 * be isolated. Overdue replies also suggest isolation, because the engine does not report it if
 * only outbound frames are lost.
 *
 * An isolated node that is in its own pool drops them and serves the traffic itself, because it may
 * be the last survivor.
 */
static bool should_hold_pool(const struct sl_pool_silence *silence,
                             const struct sl_contact_times *contact, uint64_t now_ns)
{
    const bool is_reply_overdue = now_ns >= contact->last_reply_ns + contact->reply_timeout_ns;
    const bool may_be_isolated = contact->is_isolated || is_reply_overdue ||
                                 (silence->up == 0 && contact->last_reply_ns <= silence->grown_ns);
    return contact->is_joining || (may_be_isolated && !silence->has_self);
}

/*
 * Return true if unresponsive members should stay in the pool because a partition has just healed.
 * Members return gradually, so wait as long as the partition lasted, up to recovery_ns.
 */
static bool is_recovering_from_partition(const struct sl_pool_silence *silence,
                                         const struct sl_contact_times *contact, uint64_t now_ns)
{
    const uint64_t lasted_ns = silence->last_ns - silence->first_ns;
    return silence->was_hold_needed &&
           now_ns < silence->last_ns + SL_MIN(lasted_ns, contact->recovery_ns);
}

/* Decide whether unresponsive members stay in the pool. There must be at least one of them. */
static enum sl_pool_verdict evaluate_unresponsive_members(struct sl_pool_silence *silence,
                                                          const struct sl_engine *engine,
                                                          uint64_t now_ns)
{
    const struct sl_contact_times contact = sl_engine_peer_contact_times(engine);
    if (contact.are_others_down)
        return SL_POOL_REMOVE;
    if (should_hold_pool(silence, &contact, now_ns)) {
        if (!silence->was_hold_needed)
            silence->first_ns = SL_MIN(contact.last_reply_ns, now_ns);
        silence->was_hold_needed = true;
        silence->last_ns = now_ns;
        return SL_POOL_HOLD;
    }
    if (is_recovering_from_partition(silence, &contact, now_ns))
        return SL_POOL_HOLD;
    silence->was_hold_needed = false;
    return contact.last_reply_ns > silence->grown_ns ? SL_POOL_REMOVE : SL_POOL_OMIT;
}

/* ---- collecting one member ---- */

static bool has_tag(const struct sl_pool *pool, uint64_t id)
{
    struct sl_kv_item tag;
    if (pool->tag_key[0] == 0)
        return true;
    if (pool->selects_owner)
        return id == pool->work.owner_id;
    return sl_member_get_tag(pool->node->engine, id, pool->tag_key, sl_node_now_ns(pool->node),
                             &tag) &&
           tag.value_bytes == strlen(pool->tag_value) &&
           memcmp(tag.value, pool->tag_value, tag.value_bytes) == 0;
}

static bool has_failed_tag(const struct sl_pool *pool, uint64_t id)
{
    if (pool->tag_key[0] == 0)
        return false;
    const struct sl_failed_tags failed = sl_service_get_failed_tags(pool->node->engine, id);
    return sl_failed_tags_contain(&failed, pool->tag_key + SL_TAG_PREFIX_BYTES);
}

/* Exclude this node until it has joined, or it would assign all traffic to itself. */
static bool should_include_self(const struct sl_pool *pool)
{
    return pool->has_self &&
           __atomic_load_n(&pool->node->engine->stats.phase, __ATOMIC_RELAXED) != SL_PHASE_JOINING;
}

static bool should_include_member(const struct sl_pool *pool, const struct sl_member *member)
{
    const bool is_eligible =
        pool->work.is_fallback
            ? member->is_up || sl_engine_member_is_unhealthy(pool->node->engine, member->id)
            : member->is_up && !has_failed_tag(pool, member->id);
    return is_eligible && (!member->is_self || should_include_self(pool)) &&
           (pool->zone[0] == 0 || strcmp(pool->zone, member->zone) == 0) &&
           has_tag(pool, member->id);
}

/* Return true if the member is down only because it does not respond. */
static bool is_member_unresponsive(const struct sl_pool *pool, const struct sl_engine *engine,
                                   const struct sl_member *member)
{
    const enum sl_service service = sl_service_get_state(engine, member->id);
    const bool is_lost_fallback = pool->work.is_fallback && service == SL_SERVICE_UNHEALTHY &&
                                  !sl_engine_member_is_unhealthy(engine, member->id);
    return !member->is_up && !member->is_revoked && member->status != SL_MEMBER_LEFT &&
           (service == SL_SERVICE_SERVING || is_lost_fallback) &&
           !sl_engine_reports_unreachable(engine, member->id) &&
           !sl_engine_is_cert_expired(engine,
                                      sl_view_find(sl_engine_view(engine), member->id, NULL));
}

static void append_member(struct sl_pool *pool, struct sl_pool_member member)
{
    struct sl_pool_work *work = &pool->work;
    const struct sl_pool_list *now = pool->now->list;
    if (work->list->count == pool->max_members) {
        work->is_too_small = true;
        return;
    }
    /* Clear the size, because an application built with older headers copies a shorter struct. */
    member.size_bytes = 0;
    member.index = work->list->count++;
    work->list->members[member.index] = member;
    work->differs |= member.index >= now->count ||
                     memcmp(&now->members[member.index], &member, sizeof(member)) != 0;
}

static void record_unresponsive_member(struct sl_pool *pool, const struct sl_pool_member *member)
{
    pool->work.silent++;
    if (pool->silence.verdict == SL_POOL_HOLD && pool->work.owner_id == 0)
        append_member(pool, *member);
}

/*
 * Start the list again at each member with a higher term, instead of scanning all members at once.
 */
static void track_owner(struct sl_pool *pool, const struct sl_engine *engine, uint64_t id)
{
    struct sl_pool_work *work = &pool->work;
    const uint64_t term =
        sl_owner_tag_read_term(engine, id, pool->tag_value, sl_node_now_ns(pool->node));
    if (term <= work->term)
        return;
    work->owner_id = id;
    work->term = term;
    work->list->count = work->up = 0;
    work->has_self = work->differs = false;
}

static void scan_member(struct sl_pool *pool, const struct sl_engine *engine,
                        const struct sl_member *m)
{
    struct sl_pool_work *work = &pool->work;
    const struct sl_pool_member *settled = NULL;
    if (work->at < pool->settled->count && pool->settled->members[work->at].id == m->id)
        settled = &pool->settled->members[work->at++];
    work->after_id = m->id;
    if (pool->selects_owner)
        track_owner(pool, engine, m->id);
    if (should_include_member(pool, m)) {
        append_member(pool, (struct sl_pool_member){
                                .id = m->id, .v4 = m->v4, .v6 = m->v6, .is_self = m->is_self});
        work->up++;
        work->has_self |= m->is_self;
    } else if (settled != NULL && is_member_unresponsive(pool, engine, m)) {
        record_unresponsive_member(pool, settled);
    }
}

/* ---- collecting all members ---- */

/*
 * Treat entries of pool->settled with IDs below `id` as unresponsive, because the scan did not find
 * them in the node's member table. Return false if the budget runs out first.
 */
static bool scan_missing_members(struct sl_pool *pool, uint64_t id, uint32_t *budget)
{
    const struct sl_pool_list *settled = pool->settled;
    for (uint32_t *at = &pool->work.at; *at < settled->count && settled->members[*at].id < id;) {
        if (*budget == 0)
            return false;
        (*budget)--;
        record_unresponsive_member(pool, &settled->members[(*at)++]);
    }
    return true;
}

/* Scan the next batch of members into the new list. Return true when the scan is complete. */
static bool scan_batch(struct sl_pool *pool, const struct sl_engine *engine)
{
    struct sl_member members[STEP_MEMBERS];
    members[0].size_bytes = sizeof(members[0]);
    uint32_t budget = 4 * STEP_MEMBERS;
    const int found = sl_node_members(pool->node, pool->work.after_id, members, STEP_MEMBERS);
    for (int i = 0; i < found; i++) {
        if (!scan_missing_members(pool, members[i].id, &budget))
            return false;
        scan_member(pool, engine, &members[i]);
    }
    return found < STEP_MEMBERS && scan_missing_members(pool, UINT64_MAX, &budget);
}

/* ---- Incremental rebuild, in steps short enough for a packet loop ---- */

/* Work limits that keep each call of sl_pool_refresh_step() to about 10 us. */
/* Maglev slots, and address buckets, cleared per call. */
#define STEP_CLEARED     16384u
/* Members added to the address table per call. */
#define STEP_INDEXED     128u
/* Maglev slots examined per call while filling the table. */
#define STEP_SLOT_PROBES 6000

static struct sl_pool_view *get_unpublished_view(const struct sl_pool *pool)
{
    return &pool->tables->views[pool->now == &pool->tables->views[0]];
}

static int start_refresh(struct sl_pool *pool)
{
    struct sl_pool_list *list = pool->tables->lists;
    if (sl_retire_is_pending(&pool->ticket))
        return -EAGAIN;
    while (list == pool->now->list || list == pool->settled)
        list++;
    list->count = 0;
    pool->work = (struct sl_pool_work){.stage = SL_POOL_COLLECT, .list = list};
    pool->generation = sl_node_view_version(pool->node);
    pool->was_refreshed = true;
    return -EINPROGRESS;
}

/*
 * End a refresh and return its result. Unless unresponsive members were provisionally left out, the
 * published list becomes pool->settled, the baseline for the next refresh. This preserves joins and
 * leaves that occur while unresponsive members are retained.
 */
static int finish_refresh(struct sl_pool *pool)
{
    const struct sl_pool_work *work = &pool->work;
    if (pool->silence.verdict != SL_POOL_OMIT)
        pool->settled = pool->now->list;
    if (pool->silence.verdict == SL_POOL_REMOVE)
        pool->silence = (struct sl_pool_silence){.verdict = SL_POOL_REMOVE};
    __atomic_store_n(&pool->is_held, pool->silence.verdict == SL_POOL_HOLD, __ATOMIC_RELAXED);
    pool->work.stage = SL_POOL_IDLE;
    return work->is_too_small ? -E2BIG : work->differs;
}

/*
 * Continue building the pool's new member list. The scan keeps or omits unresponsive members as
 * last decided, so restart it if that decision changes to or from SL_POOL_HOLD.
 */
static int collect_members(struct sl_pool *pool, const struct sl_engine *engine)
{
    struct sl_pool_work *work = &pool->work;
    struct sl_pool_silence *silence = &pool->silence;
    const bool was_held = silence->verdict == SL_POOL_HOLD;
    if (!scan_batch(pool, engine))
        return -EINPROGRESS;
    if (work->up == 0 && pool->has_fallback && !work->is_fallback) {
        work->list->count = 0;
        *work = (struct sl_pool_work){
            .stage = SL_POOL_COLLECT, .list = work->list, .is_fallback = true};
        return -EINPROGRESS;
    }
    const uint64_t now_ns = work->silent > 0 ? sl_node_now_ns(pool->node) : 0;
    if (work->silent > silence->count)
        silence->grown_ns = now_ns;
    silence->count = work->silent;
    silence->up = work->up;
    silence->has_self = work->has_self;
    silence->verdict = silence->count > 0 ? evaluate_unresponsive_members(silence, engine, now_ns)
                                          : SL_POOL_REMOVE;
    if (silence->count > 0 && was_held != (silence->verdict == SL_POOL_HOLD))
        return start_refresh(pool);
    work->differs |= work->list->count != pool->now->list->count;
    if (!work->differs)
        return finish_refresh(pool);
    struct sl_pool_view *view = get_unpublished_view(pool);
    view->list = work->list;
    view->slot_count = pool->table_size;
    view->bucket_mask = count_buckets(work->list->count) - 1;
    work->stage = SL_POOL_CLEAR;
    work->at = 0;
    return -EINPROGRESS;
}

static void clear_table_chunk(uint32_t *table, uint32_t count, uint32_t from, int byte)
{
    if (from < count)
        memset(table + from, byte, SL_MIN(count - from, STEP_CLEARED) * sizeof(*table));
}

static void clear_tables(struct sl_pool_work *work, struct sl_pool_view *view)
{
    clear_table_chunk(view->slots, view->slot_count, work->at, SL_MAGLEV_FREE & 0xff);
    clear_table_chunk(view->buckets, view->bucket_mask + 1, work->at, 0);
    work->at += STEP_CLEARED;
    if (work->at < view->slot_count || work->at <= view->bucket_mask)
        return;
    work->stage = SL_POOL_INDEX;
    work->at = 0;
}

static void add_address(struct sl_pool_view *view, const struct sl_endpoint *address,
                        uint32_t number)
{
    if (!sl_endpoint_is_set(address))
        return;
    uint32_t at = address_to_bucket(view, address);
    while (view->buckets[at] != 0)
        at = (at + 1) & view->bucket_mask;
    view->buckets[at] = number + 1;
}

static void index_members(struct sl_pool *pool, struct sl_pool_view *view)
{
    struct sl_pool_work *work = &pool->work;
    for (uint32_t i = 0; i < STEP_INDEXED && work->at < work->list->count; i++, work->at++) {
        const struct sl_pool_member *member = &work->list->members[work->at];
        add_address(view, &member->v4, work->at);
        add_address(view, &member->v6, work->at);
        pool->tables->orders[work->at] = sl_maglev_make_permutation(member->id, view->slot_count);
    }
    if (work->at == work->list->count)
        work->stage = SL_POOL_FILL;
}

static int fill_and_publish_table(struct sl_pool *pool, struct sl_pool_view *view)
{
    struct sl_pool_work *work = &pool->work;
    if (work->list->count > 0 &&
        !sl_maglev_fill(&work->maglev, view->slots, view->slot_count, pool->tables->orders,
                        work->list->count, STEP_SLOT_PROBES))
        return -EINPROGRESS;
    publish_view(pool, view);
    pool->ticket.pending = 1;
    sl_node_retire(pool->node, &pool->ticket);
    return finish_refresh(pool);
}

/*
 * Return true if the pool may be out of date. Whether to keep unresponsive members depends on time
 * and replies, so it can change even if the membership does not.
 */
static bool needs_refresh(struct sl_pool *pool, const struct sl_engine *engine)
{
    struct sl_pool_silence *silence = &pool->silence;
    return !pool->was_refreshed || pool->generation != sl_node_view_version(pool->node) ||
           (silence->count > 0 &&
            evaluate_unresponsive_members(silence, engine, sl_node_now_ns(pool->node)) !=
                silence->verdict);
}

int sl_pool_refresh_step(struct sl_pool *pool)
{
    const struct sl_engine *engine = sl_node_engine(get_pool_node(pool));
    if (engine == NULL)
        return -EBADF;
    if (sl_guard_is_tripped(&pool->node->guard))
        return -ENOTRECOVERABLE;
    switch (pool->work.stage) {
    case SL_POOL_IDLE:
        if (!needs_refresh(pool, engine))
            return pool->work.is_too_small ? -E2BIG : 0;
        return start_refresh(pool) == -EAGAIN ? -EAGAIN : collect_members(pool, engine);
    case SL_POOL_COLLECT:
        return collect_members(pool, engine);
    case SL_POOL_CLEAR:
        clear_tables(&pool->work, get_unpublished_view(pool));
        return -EINPROGRESS;
    case SL_POOL_INDEX:
        index_members(pool, get_unpublished_view(pool));
        return -EINPROGRESS;
    default:
        return fill_and_publish_table(pool, get_unpublished_view(pool));
    }
}

int sl_pool_refresh(struct sl_pool *pool)
{
    return pool != NULL && pool->is_managed ? 0 : sl_pool_refresh_step(pool);
}
