/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A whole cluster of libstarling's nodes, driven by the bytes. The first two bytes choose the
 * features: sealing, signatures, an authority, planes, fast neighbors. The others lose, delay,
 * repeat and misdeliver frames, restart and stall nodes, and call the library. If the mode has a
 * liar, members also change frames before they seal them, and operators make mistakes.
 *
 * No input may trip an assertion. Without a liar, a group never has two owners, and it has one
 * within a minute of the last fault.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/prng.h"
#include "lib/api/contact.h"
#include "lib/api/macros.h"
#include "lib/api/planes.h"
#include "lib/api/service.h"
#include "lib/api/soft_state.h"
#include "lib/api/tags.h"
#include "lib/base/assert.h"
#include "lib/crypto/sign/credential.h"
#include "lib/embed/embedded.h"
#include "lib/gossip/feed/watch.h"
#include "lib/gossip/items/owned_state.h"
#include "lib/modules/aggregate/aggregate.h"
#include "lib/modules/authority/policy.h"
#include "lib/starling/members.h"
#include "lib/starling/owner.h"
#include "lib/starling/pool.h"
#include "lib/starling/state.h"
#include "tests/fuzz/fuzz.h"

#define NODES        4
#define MEMBERS_MAX  64
#define QUEUE_FRAMES 512
#define KEPT_FRAMES  128
#define MS           1000000ull
#define UNIX_S       1800000000u
#define FAULTS_MS    40000 /* the input is cut off after this time */

enum mode {
    SEALED = 1 << 0,
    SIGNED = 1 << 1,
    PLANES = 1 << 2,
    ADVERSARY = 1 << 3,
    EDGE = 1 << 4,
    NEIGHBORS = 1 << 5,
    AUTHORITY = 1 << 6,
    ZONES = 1 << 7,
    IPV6 = 1 << 8, /* the last node has only IPv6, and the two before it have both families */
};

struct frame {
    uint64_t arrival_ns;
    uint32_t length_bytes, from, to, plane;
    bool is_v6;
    uint8_t bytes[SL_FRAME_BYTES];
};

struct host {
    struct sl_node *node;
    struct sl_pool *pool;
    struct sl_watch watch;
    struct sl_ownership_config ownership;
    uint64_t stalled_until_ns;
    uint64_t clock_percent; /* the speed of the leases' clock */
};

static struct {
    const uint8_t *at, *end;
    uint32_t mode;
    uint64_t now_ns;
    struct sl_prng prng;
    struct host hosts[NODES];
    struct sl_private_key authority;

    uint32_t cuts; /* a bit for each plane, sender and receiver */
    uint32_t loss_sixteenths, copy_sixteenths;
    uint64_t delay_ns;
    uint32_t queued, sent, opened;
    struct frame queue[QUEUE_FRAMES];
    struct frame on_wire[KEPT_FRAMES]; /* the latest frames, as a host without a key records them */
    struct frame plain[KEPT_FRAMES];   /* frames as the liar knows them */
} run;

static const char *const names[NODES] = {"a", "b", "c", "d"};
static const struct sl_owner_group groups[] = {
    {.size_bytes = sizeof(struct sl_owner_group),
     .name = "one",
     .candidate_count = 3,
     .candidates = {{"a", 3}, {"b", 2}, {"d", 1}},
     .address4 = {192, 0, 2, 100}},
    {.name = "back",
     .preempt_delay_ns = 500 * MS,
     .candidate_count = 2,
     .candidates = {{"d", 2}, {"c", 1}},
     .address6 = {0xfd}},
    {.name = "any",
     .quorum = SL_QUORUM_OPTIONAL,
     .candidate_count = 2,
     .candidates = {{"a", 1}, {"b", 1}}},
};

#define KEY(suite, digit) \
    suite " " digit "000000000000000000000000000000000000000000000000000000000000000\n"
static const char *const key_files[] = {
    KEY("AES-128-GCM", "1"),
    KEY("AES-128-GCM", "1") KEY("ChaCha20-Poly1305", "2"),
    KEY("ChaCha20-Poly1305", "2") KEY("AES-128-GCM", "1"),
    KEY("AES-256-GCM", "3") KEY("ChaCha20-Poly1305", "2"),
};

static uint64_t take(size_t bytes)
{
    uint64_t value = 0;
    for (; bytes > 0 && run.at < run.end; bytes--)
        value = value << 8 | *run.at++;
    return value;
}

static uint32_t number_of(const struct host *h)
{
    return (uint32_t)(h - run.hosts);
}

static uint64_t id_of(uint64_t number)
{
    const struct sl_cluster cluster = sl_cluster_from_name("fuzz");
    return sl_member_id(&cluster, names[number % NODES], 1);
}

static struct sl_endpoint address_of(uint32_t number, uint32_t plane, bool is_v6)
{
    const uint8_t v4[4] = {10, 0, (uint8_t)plane, (uint8_t)(number + 1)};
    const uint8_t v6[16] = {0xfd, [14] = (uint8_t)plane, [15] = (uint8_t)(number + 1)};
    struct sl_endpoint at =
        is_v6 ? sl_endpoint_v6(v6, SL_UDP_PORT) : sl_endpoint_v4(v4, SL_UDP_PORT);
    at.plane = (uint16_t)plane;
    return at;
}

/* ---- the network ---- */

/* Each type of frame, and of first record, has places of its own, so that rare ones stay. */
static void keep_plain(const struct frame *f)
{
    const uint8_t type = f->bytes[SL_HEADER_TYPE_AT];
    const uint32_t first = sl_frame_records_at(type);
    const uint32_t record = f->length_bytes > first ? f->bytes[first] : 0;
    run.plain[(type * 37u + record * 2 + run.opened++ % 2) % KEPT_FRAMES] = *f;
}

static bool happens(uint32_t sixteenths)
{
    return sl_prng_below(&run.prng, 16) < sixteenths;
}

static void on_send(void *context, const void *bytes, size_t length_bytes,
                    const struct sl_endpoint *to)
{
    struct frame f = {.length_bytes = (uint32_t)length_bytes,
                      .from = number_of(context),
                      .to = to->ip[15] - 1u,
                      .plane = to->plane,
                      .is_v6 = !sl_endpoint_is_v4(to)};
    SL_ASSERT(length_bytes <= sizeof(f.bytes));
    memcpy(f.bytes, bytes, length_bytes);
    if ((run.mode & SEALED) == 0)
        keep_plain(&f);
    if (f.to >= NODES)
        return;
    run.on_wire[run.sent++ % KEPT_FRAMES] = f;
    if (run.cuts >> (f.plane * NODES * NODES + f.from * NODES + f.to) & 1)
        return;
    for (int copies = 1 + happens(run.copy_sixteenths); copies > 0; copies--) {
        f.arrival_ns = run.now_ns + MS / 10 + run.delay_ns * sl_prng_below(&run.prng, 16) / 16;
        if (run.queued < QUEUE_FRAMES && !happens(run.loss_sixteenths))
            run.queue[run.queued++] = f;
    }
}

static void on_spare(void *context, const void *bytes, size_t length_bytes,
                     const struct sl_endpoint *to, unsigned spare)
{
    SL_ASSERT(spare < 2);
    on_send(context, bytes, length_bytes, to);
}

static uint64_t sum_of(const uint64_t counts[SL_CLASS_COUNT])
{
    uint64_t sum = 0;
    for (int i = 0; i < SL_CLASS_COUNT; i++)
        sum += counts[i];
    return sum;
}

/* A frame that is opened and not answered stays in its buffer as plain text, for the liar. */
static void deliver(struct frame f)
{
    struct sl_node *node = run.hosts[f.to].node;
    const struct sl_counters *counters = &node->own->counters;
    const uint64_t accepted = sum_of(counters->rx_frames), answered = sum_of(counters->tx_frames);
    const struct sl_endpoint from = address_of(f.from, f.plane, f.is_v6);
    uint8_t *room = malloc(sizeof(f.bytes)); /* so that AddressSanitizer sees both of its ends */
    SL_ASSERT(room != NULL);
    memcpy(room, f.bytes, f.length_bytes);
    sl_node_receive(node, run.now_ns, room, f.length_bytes, sizeof(f.bytes), &from);
    memcpy(f.bytes, room, f.length_bytes);
    free(room);
    if (sum_of(counters->rx_frames) > accepted && sum_of(counters->tx_frames) == answered)
        keep_plain(&f);
}

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Delivers frames and polls nodes. Returns when the next of these is due. */
static uint64_t take_turn(void)
{
    uint64_t next_ns = UINT64_MAX;
    for (uint32_t i = 0; i < run.queued;) {
        const struct frame *f = &run.queue[i];
        if (f->arrival_ns > run.now_ns || run.hosts[f->to].stalled_until_ns > run.now_ns) {
            i++;
            continue;
        }
        const struct frame arrived = *f;
        run.queue[i] = run.queue[--run.queued];
        deliver(arrived);
    }
    for (struct host *h = run.hosts; h < run.hosts + NODES; h++) {
        const bool is_stalled = h->stalled_until_ns > run.now_ns;
        if (!is_stalled && sl_node_deadline(h->node) <= run.now_ns)
            sl_node_poll(h->node, run.now_ns);
        next_ns = least(next_ns, is_stalled ? h->stalled_until_ns : sl_node_deadline(h->node));
    }
    for (const struct frame *f = run.queue; f < run.queue + run.queued; f++)
        next_ns = f->arrival_ns > run.now_ns ? least(next_ns, f->arrival_ns) : next_ns;
    return next_ns;
}

static void run_for(uint64_t duration_ns)
{
    const uint64_t end_ns = run.now_ns + duration_ns;
    while (run.now_ns < end_ns) {
        const uint64_t next_ns = least(take_turn(), end_ns);
        run.now_ns = next_ns > run.now_ns + MS / 4 ? next_ns : run.now_ns + MS / 4;
    }
}

/* ---- the nodes ---- */

static void on_failure(void *context, const char *why)
{
    fprintf(stderr, "node %s: %s\n", names[number_of(context)], why);
    abort();
}

static void draw_bytes(void *context, void *bytes, size_t count)
{
    (void)context;
    for (size_t i = 0; i < count; i++)
        ((uint8_t *)bytes)[i] = (uint8_t)sl_prng_next(&run.prng);
}

static uint64_t read_clock(void *context)
{
    return run.now_ns / 100 * ((const struct host *)context)->clock_percent;
}

static uint32_t owners_of(uint32_t group)
{
    uint32_t count = 0;
    for (struct host *h = run.hosts; h < run.hosts + NODES; h++)
        count += sl_owner_may_serve(sl_owner_deadline(h->node, group), read_clock(h));
    return count;
}

static void on_deadline(void *context, uint32_t group, uint64_t until_ns)
{
    (void)context;
    (void)until_ns;
    SL_ASSERT((run.mode & ADVERSARY) || groups[group].quorum == SL_QUORUM_OPTIONAL ||
              owners_of(group) <= 1);
}

struct credentials {
    char node_key[SL_CREDENTIAL_BYTES], authority[SL_CREDENTIAL_BYTES];
    char certificate[SL_CREDENTIAL_BYTES];
};

static void give_credentials(struct sl_node_options *o, uint32_t number, struct credentials *texts)
{
    const struct sl_credential own = {.kind = SL_CREDENTIAL_NODE_KEY, .seed = {(uint8_t)number, 1}};
    struct sl_credential authority = {.kind = SL_CREDENTIAL_AUTHORITY};
    struct sl_credential certificate = {
        .kind = SL_CREDENTIAL_CERTIFICATE,
        .cluster = "fuzz",
        .certificate = {.from_s = 1, .until_s = UINT32_MAX},
    };
    struct sl_private_key key;
    sl_ed25519_key(&key, own.seed);
    memcpy(authority.key, sl_ed25519_public(&run.authority), sizeof(authority.key));
    memcpy(certificate.key, sl_ed25519_public(&key), sizeof(certificate.key));
    strcpy(certificate.name, o->name);
    strcpy(certificate.zone, o->zone);
    sl_credential_sign(&certificate, &run.authority);
    sl_credential_print(&own, texts->node_key, SL_CREDENTIAL_BYTES);
    sl_credential_print(&authority, texts->authority, SL_CREDENTIAL_BYTES);
    sl_credential_print(&certificate, texts->certificate, SL_CREDENTIAL_BYTES);
    o->node_key = run.mode & SIGNED ? texts->node_key : NULL;
    o->authority_key = run.mode & AUTHORITY ? texts->authority : NULL;
    o->certificate = o->node_key != NULL && o->authority_key != NULL ? texts->certificate : NULL;
}

static struct sl_node_options options_of(struct host *h)
{
    const uint32_t number = number_of(h);
    const struct sl_endpoint none = {.port = 0};
    const bool is_mixed = (run.mode & IPV6) != 0;
    return (struct sl_node_options){
        .size_bytes = sizeof(struct sl_node_options),
        .cluster = "fuzz",
        .name = names[number],
        .zone = run.mode & ZONES && number >= NODES / 2 ? "far" : "default",
        .v4 = is_mixed && number == NODES - 1 ? none : address_of(number, 0, false),
        .v6 = is_mixed && number > 0 ? address_of(number, 0, true) : none,
        .second = run.mode & PLANES ? address_of(number, 1, false) : none,
        .profile = run.mode & EDGE ? "fast" : "lan",
        .keys = run.mode & SEALED ? key_files[0] : NULL,
        .is_insecure = 1,
        .max_members = MEMBERS_MAX,
        .unix_time_ns = UNIX_S * 1000ull * MS + run.now_ns,
        .random = draw_bytes,
        .context = h,
        .send = on_send,
        .send_ecmp = on_spare,
        .failed = on_failure,
        .fast_probe_tag = run.mode & NEIGHBORS ? "k0=v" : NULL,
        .fast_probe_interval_ns = 50 * MS,
        .ownership = &h->ownership,
    };
}

static void stop(struct host *h)
{
    SL_ASSERT(sl_pool_destroy(h->pool) == 0 && sl_node_destroy(h->node) == 0);
    free(h->watch.ring);
    h->pool = NULL;
    h->node = NULL;
    h->watch.ring = NULL;
}

/* mistake: 0, or how the node differs from the others: its clock, its name, or its signing. */
static void start(struct host *h, uint64_t mistake)
{
    struct sl_node_options o = options_of(h);
    struct credentials texts;
    char why[SL_ERRBUF_SIZE];
    const struct sl_endpoint seeds[] = {address_of(0, 0, false), address_of(1, 0, false),
                                        address_of(1, 0, true)};
    h->ownership = (struct sl_ownership_config){.size_bytes = sizeof(h->ownership),
                                                .lease_duration_ns = 300 * MS,
                                                .voters = {1, 3, {"a", "b", "c"}},
                                                .groups = groups,
                                                .group_count = SL_COUNT_OF(groups),
                                                .context = h,
                                                .read_clock = read_clock,
                                                .set_deadline = on_deadline};
    o.unix_time_ns -= mistake % 32 * 8000 * MS;
    o.name = mistake & 32 ? names[0] : o.name;
    if (run.mode & (SIGNED | AUTHORITY))
        give_credentials(&o, number_of(h), &texts);
    o.unsigned_for_ns = mistake & 64 && o.node_key != NULL ? 5000 * MS : 0;
    if (mistake & 128 && o.unsigned_for_ns == 0)
        o.node_key = o.certificate = NULL;
    stop(h);
    if (sl_node_create(&o, run.now_ns, &h->node, why) != 0)
        on_failure(h, why);
    const unsigned seed_count = h == run.hosts ? 0 : run.mode & IPV6 ? 3 : 2;
    SL_ASSERT(sl_node_join(h->node, run.now_ns, seeds, seed_count) == 0);
}

/* ---- the liar ---- */

static void append_record(struct frame *f, uint8_t *record, uint32_t bytes)
{
    if (f->length_bytes + bytes > sizeof(f->bytes))
        return;
    while (bytes-- > 0)
        f->bytes[f->length_bytes++] = (uint8_t)take(1);
    sl_be16_store(record + 2, (uint16_t)(f->bytes + f->length_bytes - record));
}

static void append_records_of(struct frame *f, const struct frame *other)
{
    const uint32_t first = sl_frame_records_at(other->bytes[SL_HEADER_TYPE_AT]);
    if (other->length_bytes <= first ||
        f->length_bytes + other->length_bytes - first > sizeof(f->bytes))
        return;
    memcpy(f->bytes + f->length_bytes, other->bytes + first, other->length_bytes - first);
    f->length_bytes += other->length_bytes - first;
}

/* Made-up members of one zone, at addresses where nobody answers. */
static void append_members(struct frame *f, uint32_t first, uint32_t count)
{
    const struct sl_cluster cluster = sl_cluster_from_name("fuzz");
    for (uint32_t number = first; number < first + count; number++) {
        char name[16];
        const struct sl_identity identity = {
            .v4 = address_of(NODES + number % 128, 0, false),
            .name = name,
            .name_bytes = (uint8_t)snprintf(name, sizeof(name), "x%u", number),
            .zone = "far",
            .zone_bytes = first % 2 * 3,
        };
        f->length_bytes += sl_record_write_alive(
            f->bytes + f->length_bytes, (uint32_t)sizeof(f->bytes) - f->length_bytes,
            sl_member_id(&cluster, name, identity.name_bytes),
            sl_word(UNIX_S + run.now_ns / 1000 / MS, 0, SL_ALIVE), &identity);
    }
}

static void edit(struct frame *f)
{
    const uint64_t how = take(1) % 10;
    const uint32_t place = (uint32_t)take(2) % f->length_bytes, value = (uint32_t)take(1);
    if (how == 0)
        f->bytes[place] = (uint8_t)value;
    else if (how == 1)
        f->bytes[place] = (uint8_t)(f->bytes[place] + value % 5 - 2);
    else if (how == 2)
        f->bytes[place] ^= (uint8_t)(1u << value % 8);
    else if (how == 3 && place + 8 <= f->length_bytes)
        sl_be64_store(f->bytes + place, value < 200 ? id_of(value) : value < 230 ? ~0ull : take(8));
    else if (how == 4)
        f->length_bytes = place < SL_HEADER_BYTES ? SL_HEADER_BYTES : place;
    else if (how == 5)
        append_records_of(f, &run.plain[value % KEPT_FRAMES]);
    else if (how == 6) /* a new record */
        append_record(f, f->bytes + f->length_bytes, 4 + value);
    else if (how == 7) /* a gossip frame's first record grows */
        append_record(f, f->bytes + SL_HEADER_BYTES, 4 + value);
    else if (how == 8)
        append_members(f, place, value % 32);
    else /* requests are overwritten by their answers, so the liar knows few of them */
        f->bytes[SL_HEADER_TYPE_AT] = (uint8_t)(1 + value % (SL_FRAME_TYPE_END - 1));
}

static void forgery(uint32_t to, uint64_t which)
{
    struct frame f = run.plain[which % KEPT_FRAMES];
    const uint64_t how = take(1);
    if (f.length_bytes == 0 || f.from == to)
        return;
    for (uint64_t edits = how % 8; edits > 0; edits--)
        edit(&f);
    struct sl_node *adversary = run.hosts[f.from].node;
    f.to = to;
    f.plane = run.mode & PLANES && how & 8;
    if (run.mode & SEALED)
        sl_seal_close_for(&adversary->sealing->seal, f.bytes, f.length_bytes,
                          how & 48 ? id_of(to) : 0);
    deliver(f);
}

/* ---- what programs and operators do ---- */

static const char value[SL_VALUE_BYTES_MAX + 100] = "v";

static const char *key_of(uint64_t how)
{
    static const char *const keys[] = {"k0", "k1", "tag/k0", "tag/k1"};
    return keys[how % SL_COUNT_OF(keys)];
}

static void set_value(struct host *h, uint64_t how)
{
    const size_t bytes = how & 64 ? take(2) % sizeof(value) : 1;
    sl_node_set(h->node, run.now_ns, key_of(how), value, bytes, how & 32 ? take(1) * 20 * MS : 0);
}

static void set_number(struct host *h, uint64_t how)
{
    if (how & 64)
        sl_node_unset(h->node, run.now_ns, key_of(how));
    else
        sl_node_set_number(h->node, run.now_ns, key_of(how), (int64_t)take(how / 4 % 9), 0);
}

static void change_many_keys(struct host *h, uint64_t how)
{
    for (unsigned i = 0; i < how; i++) {
        char key[16];
        snprintf(key, sizeof(key), "m%u", i);
        if (how & 1)
            sl_node_unset(h->node, run.now_ns, key);
        else
            sl_node_set(h->node, run.now_ns, key, value, how, 0);
    }
}

static void ignore_change(struct sl_engine *e, struct sl_owned *o,
                          const struct sl_owned_change *change)
{
    (void)e;
    (void)o;
    (void)change;
}

/* A command by which a liar writes an event or a key, past the checks of the true commands. The
 * item may have any length and time to live that the wire allows. The liar does not read it itself.
 */
static int write_unchecked(struct sl_engine *e, uint64_t now_ns, const void *key, uint32_t how)
{
    struct sl_owned *o = sl_owned_of(e, key == NULL ? SL_STORE_EVENTS : SL_STORE_SOFT);
    char text[SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX] = {[12] = 1, 'e'};
    if (o == NULL)
        return 0;
    e->now_ns = now_ns;
    struct sl_state_record r = {.word = sl_own_version(e, o) << SL_ITEM_STATUS_BITS,
                                .owner_id = e->self_id,
                                .left_ms = how % 5 == 4 ? (uint32_t)take(4) : 300000,
                                .key_bytes = key == NULL ? 12 : (uint8_t)strlen(key),
                                .value_bytes = (uint16_t)(how % 3 == 2 ? 11 : how * 4),
                                .has_ttl = how % 7 != 6,
                                .text = text};
    if (key == NULL)
        sl_be32_store((uint8_t *)text + 8, (uint32_t)sl_item_version(r.word));
    else
        snprintf(text, sizeof(text), "%smaintenance", (const char *)key);
    r.id = sl_item_id(&e->cluster, e->self_id, text, r.key_bytes);
    const sl_owned_changed_fn changed = o->config.changed;
    o->config.changed = ignore_change;
    (void)sl_own_write(e, o, &r);
    o->config.changed = changed;
    return 0;
}

static void announce(struct host *h, uint64_t how)
{
    static const char *const keys[] = {"starling/service", "starling/want/k0", "tag/k0", "\xff"};
    sl_node_send_event(h->node, run.now_ns, "e", value, how * 3);
    struct sl_member to = {.size_bytes = sizeof(to)};
    if (sl_node_members(h->node, how << 56, &to, 1) == 1)
        sl_node_send(h->node, run.now_ns, to.id, value, how * 3, 0);
    if (run.mode & ADVERSARY) {
        sl_node_run(h->node, run.now_ns, write_unchecked, NULL, (uint32_t)how);
        sl_node_run(h->node, run.now_ns, write_unchecked, keys[how % SL_COUNT_OF(keys)],
                    (uint32_t)how);
    }
}

static void replace_tags(struct host *h, uint64_t how)
{
    static const char tags[] = "k0=v\nrole=cache\nk1=\n";
    sl_node_run(h->node, run.now_ns, sl_tags_replace, tags, (uint32_t)(how % sizeof(tags)));
}

static void drain(struct host *h, uint64_t how)
{
    const struct sl_service_command command = {.for_ns = (1 + how / 4) * 100 * MS,
                                               .service = (uint32_t)how % 4};
    sl_node_run(h->node, run.now_ns, sl_service_announce, &command, sizeof(command));
}

static void aggregate(struct host *h, uint64_t how)
{
    struct sl_aggregate result;
    const char *key = key_of(how);
    sl_node_run(h->node, run.now_ns, how & 4 ? sl_aggregate_ask : sl_aggregate_ask_as_reader, key,
                (uint32_t)strlen(key));
    sl_aggregate_read(h->node->engine, key, strlen(key), how & 8 ? "far" : NULL, &result);
}

static void hand_over(struct host *h, uint64_t how)
{
    sl_owner_hand_over(h->node, run.now_ns, (uint32_t)how % 4, names[how / 4 % NODES]);
}

static void set_blocker(struct host *h, uint64_t how)
{
    sl_owner_set_blocker(h->node, run.now_ns, (uint32_t)how % 4, SL_OWNER_NO_CARRIER, how & 4);
}

static int note_stall(struct sl_engine *engine, uint64_t now_ns, const void *argument,
                      uint32_t bytes)
{
    const uint64_t how = *(const uint64_t *)argument;
    (void)bytes;
    sl_engine_note_stall(engine, now_ns, (enum sl_stall)(how / 4 % 4), how * MS);
    return 0;
}

static void note_alarm(struct host *h, uint64_t how)
{
    if (how % 4 == 0)
        sl_owner_report_snapshot(h->node, run.now_ns);
    else if (how % 4 == 1)
        sl_node_set_link(h->node, run.now_ns, how / 4 % 2, how & 8);
    else
        sl_node_run(h->node, run.now_ns, note_stall, &how, sizeof(how));
}

static int remove_named(struct sl_engine *engine, uint64_t now_ns, const void *name, uint32_t bytes)
{
    return sl_engine_remove(engine, now_ns, name, bytes);
}

static void remove_member(struct host *h, uint64_t how)
{
    sl_node_run(h->node, run.now_ns, remove_named, names[how % NODES], 1);
}

static void read_members(struct host *h, uint64_t how)
{
    struct sl_member members[MEMBERS_MAX] = {{.size_bytes = sizeof(members[0])}};
    struct sl_owner_report reports[SL_COUNT_OF(groups)] = {{.size_bytes = sizeof(reports[0])}};
    struct sl_counter counters[16] = {{.size_bytes = sizeof(counters[0])}};
    struct sl_fastprobe_figures neighbors[SL_FASTPROBE_MAX];
    sl_node_members(h->node, 0, members, MEMBERS_MAX);
    sl_node_member(h->node, id_of(how), members);
    sl_node_counters(h->node, counters, SL_COUNT_OF(counters));
    sl_owner_list(h->node, reports, SL_COUNT_OF(reports));
    sl_fastprobe_list(h->node->engine, neighbors);
    sl_engine_contact(h->node->engine);
    sl_engine_path(h->node->engine, id_of(how), how / 4 % 2);
    struct sl_node_event event = {.size_bytes = sizeof(event)};
    while (sl_node_next_event(h->node, &event) == 0)
        continue;
}

static void read_state(struct host *h, uint64_t how)
{
    char bytes[SL_TAGS_BYTES_MAX + 1];
    int64_t number;
    struct sl_node_change change;
    sl_node_get(h->node, id_of(how / 4), key_of(how), bytes, sizeof(bytes));
    sl_node_get_number(h->node, id_of(how / 4), key_of(how), &number);
    sl_tags_read(sl_engine_soft(h->node->engine), id_of(how / 4), run.now_ns, bytes);
    if (h->watch.ring == NULL) {
        void *ring = calloc(1, sl_broadcast_bytes(SL_WATCH_BITS));
        h->watch = (struct sl_watch){.ring = sl_broadcast_init(ring, SL_WATCH_BITS, NULL)};
        SL_ASSERT(sl_watch_open(sl_engine_watches(h->node->engine), &h->watch));
    }
    while (sl_watch_next(&h->watch, &change))
        continue;
}

static void use_pool(struct host *h, uint64_t how)
{
    struct sl_pool_member picked[NODES] = {{.size_bytes = sizeof(picked[0])}};
    const struct sl_pool_options options = {.size_bytes = sizeof(options),
                                            .zone = how & 4 ? "far" : NULL,
                                            .tag = how & 8 ? "k0=v" : NULL,
                                            .include_self = how & 16};
    const struct sl_endpoint address = address_of((uint32_t)how % NODES, 0, false);
    if (h->pool == NULL)
        SL_ASSERT(sl_pool_create(h->node, &options, &h->pool) == 0);
    for (uint64_t steps = 2 * how; steps > 0 && sl_pool_refresh(h->pool) < 0; steps--)
        continue;
    sl_pool_pick_many(h->pool, how, picked, NODES);
    sl_pool_find(h->pool, &address);
}

/* Without a liar nobody is revoked, because a group could then lose all its candidates. */
static void put_policy(struct host *h, uint64_t how)
{
    const struct sl_cluster *cluster = &h->node->cluster;
    struct sl_policy policy = {.revision = 1 + take(1), .key_bytes = 5, .key = "set/k"};
    const struct sl_authority_heartbeat heartbeat = {policy.revision, true};
    struct sl_authority_status status;
    uint8_t record[SL_STATE_BYTES_MAX];
    uint64_t after = 0;
    policy.operation = run.mode & ADVERSARY ? (uint8_t)(how % SL_POLICY_OPERATIONS) : SL_POLICY_SET;
    policy.value_bytes = (uint16_t)how;
    policy.until_s = how & 64 ? (uint32_t)(UNIX_S + run.now_ns / 1000 / MS + 2) : 0;
    if (policy.operation != SL_POLICY_SET)
        sl_policy_name_member(&policy, cluster, names[how / 4 % NODES], 1);
    if (!sl_policy_sign(&policy, cluster, &run.authority))
        return;
    sl_node_run(h->node, run.now_ns, sl_policies_put, record,
                sl_policy_write(record, sizeof(record), cluster, &policy));
    sl_node_run(h->node, run.now_ns, sl_policies_heartbeat, &heartbeat, sizeof(heartbeat));
    sl_policies_status(h->node->engine, run.now_ns, &status);
    sl_policies_list(h->node->engine, &after, &policy, 1);
}

/* What may rightly leave a group without an owner, or with two. */
static void make_mistake(struct host *h, uint64_t how)
{
    const struct sl_owner_voters next = {2, 4, {"a", "b", "c", "d"}};
    if ((run.mode & ADVERSARY) == 0)
        return;
    if (how % 4 == 0)
        sl_node_set_keys(h->node, key_files[how / 4 % SL_COUNT_OF(key_files)], NULL);
    else if (how % 4 == 1)
        sl_node_set_unix_time(h->node, run.now_ns, UNIX_S * 1000ull * MS + (take(4) << how / 8));
    else if (how % 4 == 2)
        sl_owner_set_voters(h->node, run.now_ns, &next);
    else
        sl_node_leave(h->node, run.now_ns);
}

static void (*const calls[])(struct host *h, uint64_t how) = {
    set_value,  set_number, change_many_keys, announce,     replace_tags,  drain,
    aggregate,  hand_over,  set_blocker,      note_alarm,   remove_member, read_members,
    read_state, use_pool,   put_policy,       make_mistake,
};

/* ---- a run ---- */

static void act(void)
{
    const uint64_t what = take(1), how = take(1), action = what % 16;
    const uint32_t number = what / 16 % NODES;
    struct host *h = &run.hosts[number];
    if (action <= 1) {
        run_for(how * (action == 0 ? MS / 2 : 16 * MS));
    } else if (action == 2) {
        run.cuts = (uint32_t)take(4);
    } else if (action == 3) {
        run.loss_sixteenths = (uint32_t)how % 8;
        run.copy_sixteenths = (uint32_t)how / 32;
        run.delay_ns = take(1) * (how & 8 ? 4 * MS : MS / 8);
    } else if (action == 4) {
        h->stalled_until_ns = run.now_ns + how * (what & 128 ? 64 : 4) * MS;
    } else if (action == 5) {
        start(h, run.mode & ADVERSARY ? how : 0);
    } else if (action == 6) { /* a host without the key repeats a frame, to any node */
        struct frame f = run.on_wire[how % KEPT_FRAMES];
        f.to = number;
        if (f.length_bytes != 0 && f.from != number)
            deliver(f);
    } else if (action <= 11 || (run.mode & ADVERSARY) == 0) {
        calls[take(1) % SL_COUNT_OF(calls)](h, how);
    } else {
        forgery(number, how);
    }
}

static void heal(void)
{
    run.cuts = run.loss_sixteenths = run.copy_sixteenths = 0;
    run.delay_ns = 0;
    for (struct host *h = run.hosts; h < run.hosts + NODES; h++) {
        sl_owner_set_blocker(h->node, run.now_ns, SL_OWNER_ALL_GROUPS, SL_OWNER_NO_CARRIER, false);
        for (uint32_t plane = 0; plane < SL_PLANES; plane++)
            sl_node_set_link(h->node, run.now_ns, plane, true);
    }
    run_for(500 * MS);
    for (int waits = 0;
         (run.mode & ADVERSARY) == 0 && owners_of(0) * owners_of(1) * owners_of(2) != 1; waits++) {
        SL_ASSERT(waits < 600);
        run_for(100 * MS);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    /* Times of 16 and 32 bits wrap during the run. */
    static const uint64_t wraps_ms[] = {8000, 65536000, 1ull << 31, 1ull << 32};
    static const uint64_t clock_percents[] = {100, 90, 110, 100};
    const uint8_t authority_seed[SL_PRIVATE_KEY_BYTES] = {99};
    memset(&run, 0, sizeof(run));
    run.at = data;
    run.end = data + size;
    run.mode = (uint32_t)take(2);
    run.mode |= run.mode & SIGNED ? SEALED : 0;
    run.prng.state = take(1);
    run.now_ns = (wraps_ms[run.mode >> 14] - 7000) * MS;
    const uint64_t end_ns = run.now_ns + FAULTS_MS * MS, clocks = run.prng.state;
    SL_ASSERT(sl_ed25519_start());
    sl_ed25519_key(&run.authority, authority_seed);
    for (struct host *h = run.hosts; h < run.hosts + NODES; h++) {
        h->clock_percent = clock_percents[clocks >> 2 * number_of(h) & 3];
        start(h, 0);
    }
    run_for(4800 * MS); /* witnesses are silent at first */
    while (run.at < run.end && run.now_ns < end_ns)
        act();
    heal();
    for (struct host *h = run.hosts; h < run.hosts + NODES; h++)
        stop(h);
    return 0;
}
