/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes a cluster of libstarling nodes. The first two bytes select the features (enum mode). The
 * rest drop, delay, duplicate and misdeliver frames, restart and stall nodes, and call the library.
 * In ADVERSARY mode, members also alter frames before sealing them, and operators make mistakes.
 *
 * No input may trip an assertion. Without an adversary, a group that requires a quorum never has
 * two owners, and every group has one within a minute of the last fault.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/prng.h"
#include "lib/base/assert.h"
#include "lib/base/macros.h"
#include "lib/crypto/sign/credential.h"
#include "lib/gossip/log/writer.h"
#include "lib/host/contact.h"
#include "lib/host/kv_state.h"
#include "lib/host/planes.h"
#include "lib/host/service.h"
#include "lib/host/tags.h"
#include "lib/libstarling/embedded.h"
#include "lib/modules/aggregate/aggregate.h"
#include "lib/modules/authority/policy.h"
#include "lib/starling/group.h"
#include "lib/starling/members.h"
#include "lib/starling/pool.h"
#include "lib/starling/state.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/log_invariants.h"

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
    FAST_PROFILE = 1 << 4,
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
    struct sl_subscription *subscription;
    struct sl_failover_config failover;
    uint64_t stalled_until_ns;
    uint64_t clock_percent; /* lease clock rate */
};

static struct {
    const uint8_t *at, *end;
    uint32_t mode;
    uint64_t now_ns;
    struct sl_prng prng;
    struct host hosts[NODES];
    struct sl_private_key authority;

    uint32_t blocked_paths; /* a bit for each plane, sender and receiver */
    uint32_t loss_sixteenths, copy_sixteenths;
    uint64_t delay_ns;
    uint32_t queued, sent, opened;
    struct frame queue[QUEUE_FRAMES];
    struct frame on_wire[KEPT_FRAMES]; /* recent frames, as seen by an eavesdropper */
    struct frame plain[KEPT_FRAMES];   /* plaintext known to the adversary */
} run;

static const char *const names[NODES] = {"a", "b", "c", "d"};
static const struct sl_group_config groups[] = {
    {.size_bytes = sizeof(struct sl_group_config),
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

static uint64_t consume(size_t bytes)
{
    uint64_t value = 0;
    for (; bytes > 0 && run.at < run.end; bytes--)
        value = value << 8 | *run.at++;
    return value;
}

static uint32_t host_index(const struct host *h)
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

/* Slots are chosen by frame type and first record type, so that rare frames are not evicted. */
static void save_plaintext(const struct frame *f)
{
    const uint8_t type = f->bytes[SL_HEADER_TYPE_AT];
    const uint32_t first = sl_frame_records_offset(type);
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
                      .from = host_index(context),
                      .to = to->ip[15] - 1u,
                      .plane = to->plane,
                      .is_v6 = !sl_endpoint_is_v4(to)};
    SL_ASSERT(length_bytes <= sizeof(f.bytes));
    memcpy(f.bytes, bytes, length_bytes);
    if ((run.mode & SEALED) == 0)
        save_plaintext(&f);
    if (f.to >= NODES)
        return;
    run.on_wire[run.sent++ % KEPT_FRAMES] = f;
    if (run.blocked_paths >> (f.plane * NODES * NODES + f.from * NODES + f.to) & 1)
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

/* An accepted frame that gets no reply stays decrypted in its buffer. Save it for the adversary. */
static void deliver(struct frame f)
{
    struct sl_node *node = run.hosts[f.to].node;
    const struct sl_counters *counters = &node->own->counters;
    const uint64_t accepted = sum_of(counters->rx_frames),
                   sent_before = sum_of(counters->tx_frames);
    const struct sl_endpoint from = address_of(f.from, f.plane, f.is_v6);
    uint8_t *buffer = malloc(sizeof(f.bytes)); /* so that AddressSanitizer sees both of its ends */
    SL_ASSERT(buffer != NULL);
    memcpy(buffer, f.bytes, f.length_bytes);
    sl_node_receive(node, run.now_ns, buffer, f.length_bytes, sizeof(f.bytes), &from);
    memcpy(f.bytes, buffer, f.length_bytes);
    free(buffer);
    if (sum_of(counters->rx_frames) > accepted && sum_of(counters->tx_frames) == sent_before)
        save_plaintext(&f);
}

static uint64_t min_u64(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Delivers frames and polls nodes. Returns when the next of these is due. */
static uint64_t run_iteration(void)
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
        next_ns = min_u64(next_ns, is_stalled ? h->stalled_until_ns : sl_node_deadline(h->node));
    }
    for (const struct frame *f = run.queue; f < run.queue + run.queued; f++)
        next_ns = f->arrival_ns > run.now_ns ? min_u64(next_ns, f->arrival_ns) : next_ns;
    return next_ns;
}

static void run_for(uint64_t duration_ns)
{
    const uint64_t end_ns = run.now_ns + duration_ns;
    while (run.now_ns < end_ns) {
        const uint64_t next_ns = min_u64(run_iteration(), end_ns);
        run.now_ns = next_ns > run.now_ns + MS / 4 ? next_ns : run.now_ns + MS / 4;
    }
}

/* ---- the nodes ---- */

static void on_failure(void *context, const char *errbuf)
{
    fprintf(stderr, "node %s: %s\n", names[host_index(context)], errbuf);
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

static uint32_t count_owners(uint32_t group)
{
    uint32_t count = 0;
    for (struct host *h = run.hosts; h < run.hosts + NODES; h++)
        count += sl_group_may_serve(sl_group_deadline(h->node, group), read_clock(h));
    return count;
}

static void on_deadline(void *context, uint32_t group, uint64_t until_ns)
{
    (void)context;
    (void)until_ns;
    SL_ASSERT((run.mode & ADVERSARY) || groups[group].quorum == SL_QUORUM_OPTIONAL ||
              count_owners(group) <= 1);
}

struct credentials {
    char node_key[SL_CREDENTIAL_BYTES], authority[SL_CREDENTIAL_BYTES];
    char certificate[SL_CREDENTIAL_BYTES];
};

static void set_credentials(struct sl_node_options *o, uint32_t number, struct credentials *texts)
{
    const struct sl_credential own = {.kind = SL_CREDENTIAL_NODE_KEY, .seed = {(uint8_t)number, 1}};
    struct sl_credential authority = {.kind = SL_CREDENTIAL_AUTHORITY};
    struct sl_credential certificate = {
        .kind = SL_CREDENTIAL_CERTIFICATE,
        .cluster = "fuzz",
        .certificate = {.from_s = 1, .until_s = UINT32_MAX},
    };
    struct sl_private_key key;
    sl_ed25519_key_from_seed(&key, own.seed);
    memcpy(authority.key, sl_ed25519_public_key(&run.authority), sizeof(authority.key));
    memcpy(certificate.key, sl_ed25519_public_key(&key), sizeof(certificate.key));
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

static struct sl_node_options make_options(struct host *h)
{
    const uint32_t number = host_index(h);
    const struct sl_endpoint none = {.port = 0};
    const bool is_mixed = (run.mode & IPV6) != 0;
    static const char *const small_store[] = {"max_members=64", "max_kv_keys=16384", NULL};
    static_assert(MEMBERS_MAX == 64, "the setting must match");
    return (struct sl_node_options){
        .size_bytes = sizeof(struct sl_node_options),
        .cluster = "fuzz",
        .name = names[number],
        .zone = run.mode & ZONES && number >= NODES / 2 ? "far" : "default",
        .v4 = is_mixed && number == NODES - 1 ? none : address_of(number, 0, false),
        .v6 = is_mixed && number > 0 ? address_of(number, 0, true) : none,
        .second = run.mode & PLANES ? address_of(number, 1, false) : none,
        .profile = run.mode & FAST_PROFILE ? "fast" : "lan",
        .keys = run.mode & SEALED ? key_files[0] : NULL,
        .is_insecure = 1,
        .settings = small_store,
        .unix_time_ns = UNIX_S * 1000ull * MS + run.now_ns,
        .random = draw_bytes,
        .context = h,
        .send = on_send,
        .send_ecmp = on_spare,
        .failed = on_failure,
        .neighbor_tag = run.mode & NEIGHBORS ? "k0=v" : NULL,
        .neighbor_interval_ns = 50 * MS,
        .failover = &h->failover,
    };
}

static void stop(struct host *h)
{
    if (h->node != NULL)
        check_logs(h->node->engine);
    SL_ASSERT(sl_pool_destroy(h->pool) == 0 && sl_node_destroy(h->node) == 0);
    sl_subscription_destroy(h->subscription);
    h->pool = NULL;
    h->node = NULL;
    h->subscription = NULL;
}

/* The bits of `mistake` misconfigure the node's clock, name or signing. */
static void start(struct host *h, uint64_t mistake)
{
    struct sl_node_options o = make_options(h);
    struct credentials texts;
    char errbuf[SL_ERRBUF_SIZE];
    const struct sl_endpoint seeds[] = {address_of(0, 0, false), address_of(1, 0, false),
                                        address_of(1, 0, true)};
    h->failover = (struct sl_failover_config){.size_bytes = sizeof(h->failover),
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
        set_credentials(&o, host_index(h), &texts);
    o.unsigned_for_ns = mistake & 64 && o.node_key != NULL ? 5000 * MS : 0;
    if (mistake & 128 && o.unsigned_for_ns == 0)
        o.node_key = o.certificate = NULL;
    stop(h);
    if (sl_node_create(&o, run.now_ns, &h->node, errbuf) != 0)
        on_failure(h, errbuf);
    const unsigned seed_count = h == run.hosts ? 0 : run.mode & IPV6 ? 3 : 2;
    SL_ASSERT(sl_node_join(h->node, run.now_ns, seeds, seed_count) == 0);
}

/* ---- the adversary ---- */

static void append_record(struct frame *f, uint8_t *record, uint32_t bytes)
{
    if (f->length_bytes + bytes > sizeof(f->bytes))
        return;
    while (bytes-- > 0)
        f->bytes[f->length_bytes++] = (uint8_t)consume(1);
    sl_be16_store(record + 2, (uint16_t)(f->bytes + f->length_bytes - record));
}

static void append_records_of(struct frame *f, const struct frame *other)
{
    const uint32_t first = sl_frame_records_offset(other->bytes[SL_HEADER_TYPE_AT]);
    if (other->length_bytes <= first ||
        f->length_bytes + other->length_bytes - first > sizeof(f->bytes))
        return;
    memcpy(f->bytes + f->length_bytes, other->bytes + first, other->length_bytes - first);
    f->length_bytes += other->length_bytes - first;
}

/* Appends fake members of one zone, with unreachable addresses. */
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

static void mutate_frame(struct frame *f)
{
    const uint64_t choice = consume(1) % 10;
    const uint32_t offset = (uint32_t)consume(2) % f->length_bytes, value = (uint32_t)consume(1);
    if (choice == 0)
        f->bytes[offset] = (uint8_t)value;
    else if (choice == 1)
        f->bytes[offset] = (uint8_t)(f->bytes[offset] + value % 5 - 2);
    else if (choice == 2)
        f->bytes[offset] ^= (uint8_t)(1u << value % 8);
    else if (choice == 3 && offset + 8 <= f->length_bytes)
        sl_be64_store(f->bytes + offset, value < 200   ? id_of(value)
                                         : value < 230 ? ~0ull
                                                       : consume(8));
    else if (choice == 4)
        f->length_bytes = offset < SL_HEADER_BYTES ? SL_HEADER_BYTES : offset;
    else if (choice == 5)
        append_records_of(f, &run.plain[value % KEPT_FRAMES]);
    else if (choice == 6) /* a new record */
        append_record(f, f->bytes + f->length_bytes, 4 + value);
    else if (choice == 7) /* a gossip frame's first record grows */
        append_record(f, f->bytes + SL_HEADER_BYTES, 4 + value);
    else if (choice == 8)
        append_members(f, offset, value % 32);
    else /* replies overwrite requests, so few requests are saved */
        f->bytes[SL_HEADER_TYPE_AT] = (uint8_t)(1 + value % (SL_FRAME_TYPE_END - 1));
}

static void send_forgery(uint32_t to, uint64_t which)
{
    struct frame f = run.plain[which % KEPT_FRAMES];
    const uint64_t choice = consume(1);
    if (f.length_bytes == 0 || f.from == to)
        return;
    for (uint64_t edits = choice % 8; edits > 0; edits--)
        mutate_frame(&f);
    struct sl_node *adversary = run.hosts[f.from].node;
    f.to = to;
    f.plane = run.mode & PLANES && choice & 8;
    if (run.mode & SEALED)
        sl_seal_encrypt(&adversary->sealing->seal, f.bytes, f.length_bytes,
                        choice & 48 ? id_of(to) : 0, 0);
    deliver(f);
}

/* ---- what programs and operators do ---- */

static const char value[SL_VALUE_BYTES_MAX + 100] = "v";

static const char *key_of(uint64_t choice)
{
    static const char *const keys[] = {"k0", "k1", "tag/k0", "tag/k1"};
    return keys[choice % SL_COUNT_OF(keys)];
}

static void set_value(struct host *h, uint64_t choice)
{
    const size_t bytes = choice & 64 ? consume(2) % sizeof(value) : 1;
    sl_node_set(h->node, run.now_ns, key_of(choice), strlen(key_of(choice)), value, bytes,
                choice & 32 ? consume(1) * 20 * MS : 0);
}

static void delete_value(struct host *h, uint64_t choice)
{
    sl_node_delete(h->node, run.now_ns, key_of(choice), strlen(key_of(choice)));
}

static void change_many_keys(struct host *h, uint64_t choice)
{
    for (unsigned i = 0; i < choice; i++) {
        char key[16];
        snprintf(key, sizeof(key), "m%u", i);
        if (choice & 1)
            sl_node_delete(h->node, run.now_ns, key, strlen(key));
        else
            sl_node_set(h->node, run.now_ns, key, strlen(key), value, choice, 0);
    }
}

static void ignore_change(struct sl_engine *e, struct sl_items *o,
                          const struct sl_items_change *change)
{
    (void)e;
    (void)o;
    (void)change;
}

/*
 * Engine command that writes an event or a key without validation, with any length and TTL that the
 * wire format allows. The adversary's own change callback is bypassed.
 */
static int write_unchecked(struct sl_engine *e, uint64_t now_ns, const void *key, uint32_t choice)
{
    struct sl_items *o = sl_items_get_store(e, key == NULL ? SL_STORE_EVENTS : SL_STORE_KV);
    char text[SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX] = {[12] = 1, 'e'};
    if (o == NULL)
        return 0;
    e->now_ns = now_ns;
    struct sl_state_record r = {
        .word = key == NULL ? sl_items_next_version(e, o) << SL_ITEM_STATUS_BITS : 0,
        .originator_id = e->self_id,
        .left_ms = choice % 5 == 4 ? (uint32_t)consume(4) : 300000,
        .key_bytes = key == NULL ? 12 : (uint8_t)strlen(key),
        .value_bytes = (uint16_t)(choice % 3 == 2 ? 11 : choice * 4),
        .has_ttl = choice % 7 != 6,
        .text = text};
    if (key == NULL)
        sl_be32_store((uint8_t *)text + 8, (uint32_t)sl_item_version(r.word));
    else
        snprintf(text, sizeof(text), "%smaintenance", (const char *)key);
    r.id = sl_item_id(&e->cluster, e->self_id, text, r.key_bytes);
    const sl_items_changed_fn changed = o->config.changed;
    o->config.changed = ignore_change;
    (void)(key == NULL ? sl_items_set_local(e, o, &r) : sl_writer_append(e, &r));
    o->config.changed = changed;
    return 0;
}

static void announce(struct host *h, uint64_t choice)
{
    static const char *const keys[] = {"starling/service", "starling/k0", "tag/k0", "\xff"};
    sl_node_send_event(h->node, run.now_ns, "e", value, choice * 3);
    struct sl_member to = {.size_bytes = sizeof(to)};
    if (sl_node_members(h->node, choice << 56, &to, 1) == 1)
        sl_node_send(h->node, run.now_ns, to.id, value, choice * 3, 0);
    if (run.mode & ADVERSARY) {
        sl_node_run_command(h->node, run.now_ns, write_unchecked, NULL, (uint32_t)choice);
        sl_node_run_command(h->node, run.now_ns, write_unchecked, keys[choice % SL_COUNT_OF(keys)],
                            (uint32_t)choice);
    }
}

static void replace_tags(struct host *h, uint64_t choice)
{
    static const char tags[] = "k0=v\nrole=cache\nk1=\n";
    sl_node_run_command(h->node, run.now_ns, sl_tags_replace, tags,
                        (uint32_t)(choice % sizeof(tags)));
}

static void drain(struct host *h, uint64_t choice)
{
    const struct sl_service_command command = {.for_ns = (1 + choice / 4) * 100 * MS,
                                               .service = (uint32_t)choice % 4};
    sl_node_run_command(h->node, run.now_ns, sl_service_announce, &command, sizeof(command));
}

static void aggregate(struct host *h, uint64_t choice)
{
    struct sl_aggregate *scan =
        calloc(1, sizeof(*scan) + SL_AGGREGATE_PAGE_MEMBERS * sizeof(scan->values[0]));
    scan->key_bytes = (uint8_t)strlen(key_of(choice));
    memcpy(scan->key, key_of(choice), scan->key_bytes);
    strcpy(scan->zone, choice & 8 ? "far" : "");
    if (sl_engine_kv_store(h->node->engine) != NULL)
        SL_ASSERT(!sl_aggregate_scan_page(h->node->engine, run.now_ns, scan));
    free(scan);
}

static void hand_over(struct host *h, uint64_t choice)
{
    sl_group_move(h->node, run.now_ns, (uint32_t)choice % 4, names[choice / 4 % NODES]);
}

static void set_blocker(struct host *h, uint64_t choice)
{
    sl_group_set_blocker(h->node, run.now_ns, (uint32_t)choice % 4, SL_GROUP_BLOCKER_NO_CARRIER,
                         choice & 4);
}

static int inject_stall(struct sl_engine *engine, uint64_t now_ns, const void *argument,
                        uint32_t bytes)
{
    const uint64_t choice = *(const uint64_t *)argument;
    (void)bytes;
    sl_engine_report_stall(engine, now_ns, (enum sl_stall)(choice / 4 % 4), choice * MS);
    return 0;
}

static void inject_fault(struct host *h, uint64_t choice)
{
    if (choice % 4 == 0)
        sl_failover_report_snapshot(h->node, run.now_ns);
    else if (choice % 4 == 1)
        sl_node_set_link(h->node, run.now_ns, choice / 4 % 2, choice & 8);
    else
        sl_node_run_command(h->node, run.now_ns, inject_stall, &choice, sizeof(choice));
}

static int remove_named(struct sl_engine *engine, uint64_t now_ns, const void *name, uint32_t bytes)
{
    return sl_engine_remove_member(engine, now_ns, name, bytes);
}

static void remove_member(struct host *h, uint64_t choice)
{
    sl_node_run_command(h->node, run.now_ns, remove_named, names[choice % NODES], 1);
}

static void read_members(struct host *h, uint64_t choice)
{
    struct sl_member members[MEMBERS_MAX] = {{.size_bytes = sizeof(members[0])}};
    struct sl_group_report reports[SL_COUNT_OF(groups)] = {{.size_bytes = sizeof(reports[0])}};
    struct sl_counter counters[16] = {{.size_bytes = sizeof(counters[0])}};
    struct sl_fastprobe_stats neighbors[SL_FASTPROBE_MAX];
    sl_node_members(h->node, 0, members, MEMBERS_MAX);
    sl_node_member(h->node, id_of(choice), members);
    sl_node_counters(h->node, counters, SL_COUNT_OF(counters));
    sl_group_list(h->node, reports, SL_COUNT_OF(reports));
    sl_fastprobe_list(h->node->engine, neighbors);
    sl_engine_peer_contact_times(h->node->engine);
    sl_engine_member_path_state(h->node->engine, id_of(choice), choice / 4 % 2);
    struct sl_node_event event = {.size_bytes = sizeof(event)};
    while (sl_node_next_event(h->node, &event) == 0)
        continue;
}

static void read_state(struct host *h, uint64_t choice)
{
    char bytes[SL_TAGS_BYTES_MAX + 1];
    struct sl_change changes[32];
    const struct sl_subscription_options all = {.size_bytes = sizeof(all), .queue_bytes = 4096};
    sl_node_get(h->node, id_of(choice / 4), key_of(choice), strlen(key_of(choice)), bytes,
                sizeof(bytes));
    sl_member_read_tags(h->node->engine, id_of(choice / 4), run.now_ns, bytes);
    if (h->subscription == NULL)
        SL_ASSERT(sl_subscription_create(h->node, &all, &h->subscription) == 0);
    while (sl_subscription_read_burst(h->subscription, changes, SL_COUNT_OF(changes)) > 0)
        continue;
}

static void use_pool(struct host *h, uint64_t choice)
{
    struct sl_pool_member picked[NODES] = {{.size_bytes = sizeof(picked[0])}};
    const struct sl_pool_options options = {.size_bytes = sizeof(options),
                                            .zone = choice & 4 ? "far" : NULL,
                                            .tag = choice & 8 ? "k0=v" : NULL,
                                            .include_self = choice & 16};
    const struct sl_endpoint address = address_of((uint32_t)choice % NODES, 0, false);
    if (h->pool == NULL)
        SL_ASSERT(sl_pool_create(h->node, &options, &h->pool) == 0);
    for (uint64_t steps = 2 * choice; steps > 0 && sl_pool_refresh(h->pool) < 0; steps--)
        continue;
    sl_pool_pick(h->pool, choice, picked, NODES);
    sl_pool_find(h->pool, &address, picked);
}

/* Revokes members only in ADVERSARY mode, because a group could lose all its candidates. */
static void put_policy(struct host *h, uint64_t choice)
{
    const struct sl_cluster *cluster = &h->node->cluster;
    struct sl_policy policy = {.revision = 1 + consume(1), .key_bytes = 5, .key = "set/k"};
    const struct sl_authority_heartbeat heartbeat = {policy.revision, true};
    struct sl_authority_status status;
    uint8_t record[SL_STATE_BYTES_MAX];
    uint64_t after = 0;
    policy.operation =
        run.mode & ADVERSARY ? (uint8_t)(choice % SL_POLICY_OPERATIONS) : SL_POLICY_SET;
    policy.value_bytes = (uint16_t)choice;
    policy.until_s = choice & 64 ? (uint32_t)(UNIX_S + run.now_ns / 1000 / MS + 2) : 0;
    if (policy.operation != SL_POLICY_SET)
        sl_policy_set_member_key(&policy, cluster, names[choice / 4 % NODES], 1);
    if (!sl_policy_sign(&policy, cluster, &run.authority))
        return;
    sl_node_run_command(h->node, run.now_ns, sl_policies_put, record,
                        sl_policy_write(record, sizeof(record), cluster, &policy));
    sl_node_run_command(h->node, run.now_ns, sl_policies_handle_heartbeat, &heartbeat,
                        sizeof(heartbeat));
    sl_policies_status(h->node->engine, run.now_ns, &status);
    sl_policies_list(h->node->engine, &after, &policy, 1);
}

/* Operator errors that can legitimately leave a group with no owner or with two. */
static void make_mistake(struct host *h, uint64_t choice)
{
    const struct sl_failover_voters next = {2, 4, {"a", "b", "c", "d"}};
    if ((run.mode & ADVERSARY) == 0)
        return;
    if (choice % 4 == 0)
        sl_node_set_cluster_keys(h->node, key_files[choice / 4 % SL_COUNT_OF(key_files)], NULL);
    else if (choice % 4 == 1)
        sl_node_set_unix_time(h->node, run.now_ns,
                              UNIX_S * 1000ull * MS + (consume(4) << choice / 8));
    else if (choice % 4 == 2)
        sl_failover_set_voters(h->node, run.now_ns, &next);
    else
        sl_node_leave(h->node, run.now_ns);
}

static void (*const calls[])(struct host *h, uint64_t choice) = {
    set_value,  delete_value, change_many_keys, announce,     replace_tags,  drain,
    aggregate,  hand_over,    set_blocker,      inject_fault, remove_member, read_members,
    read_state, use_pool,     put_policy,       make_mistake,
};

/* ---- a run ---- */

static void run_action(void)
{
    const uint64_t what = consume(1), choice = consume(1), action = what % 16;
    const uint32_t number = what / 16 % NODES;
    struct host *h = &run.hosts[number];
    if (action <= 1) {
        run_for(choice * (action == 0 ? MS / 2 : 16 * MS));
    } else if (action == 2) {
        run.blocked_paths = (uint32_t)consume(4);
    } else if (action == 3) {
        run.loss_sixteenths = (uint32_t)choice % 8;
        run.copy_sixteenths = (uint32_t)choice / 32;
        run.delay_ns = consume(1) * (choice & 8 ? 4 * MS : MS / 8);
    } else if (action == 4) {
        h->stalled_until_ns = run.now_ns + choice * (what & 128 ? 64 : 4) * MS;
    } else if (action == 5) {
        start(h, run.mode & ADVERSARY ? choice : 0);
    } else if (action == 6) { /* an attacker without the key replays a frame to any node */
        struct frame f = run.on_wire[choice % KEPT_FRAMES];
        f.to = number;
        if (f.length_bytes != 0 && f.from != number)
            deliver(f);
    } else if (action <= 11 || (run.mode & ADVERSARY) == 0) {
        calls[consume(1) % SL_COUNT_OF(calls)](h, choice);
    } else {
        send_forgery(number, choice);
    }
}

static void heal(void)
{
    run.blocked_paths = run.loss_sixteenths = run.copy_sixteenths = 0;
    run.delay_ns = 0;
    for (struct host *h = run.hosts; h < run.hosts + NODES; h++) {
        sl_group_set_blocker(h->node, run.now_ns, SL_GROUP_ALL, SL_GROUP_BLOCKER_NO_CARRIER, false);
        for (uint32_t plane = 0; plane < SL_PLANES; plane++)
            sl_node_set_link(h->node, run.now_ns, plane, true);
    }
    run_for(500 * MS);
    for (int waits = 0;
         (run.mode & ADVERSARY) == 0 && count_owners(0) * count_owners(1) * count_owners(2) != 1;
         waits++) {
        SL_ASSERT(waits < 600);
        run_for(100 * MS);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    /* Make 16-bit and 32-bit timestamps wrap around during the run. */
    static const uint64_t wraps_ms[] = {8000, 65536000, 1ull << 31, 1ull << 32};
    static const uint64_t clock_percents[] = {100, 90, 110, 100};
    const uint8_t authority_seed[SL_PRIVATE_KEY_BYTES] = {99};
    memset(&run, 0, sizeof(run));
    run.at = data;
    run.end = data + size;
    run.mode = (uint32_t)consume(2);
    run.mode |= run.mode & SIGNED ? SEALED : 0;
    run.prng.state = consume(1);
    run.now_ns = (wraps_ms[run.mode >> 14] - 7000) * MS;
    const uint64_t end_ns = run.now_ns + FAULTS_MS * MS, clocks = run.prng.state;
    SL_ASSERT(sl_ed25519_init());
    sl_ed25519_key_from_seed(&run.authority, authority_seed);
    for (struct host *h = run.hosts; h < run.hosts + NODES; h++) {
        h->clock_percent = clock_percents[clocks >> 2 * host_index(h) & 3];
        start(h, 0);
    }
    run_for(4800 * MS); /* voters do not vote right after startup */
    while (run.at < run.end && run.now_ns < end_ns)
        run_action();
    heal();
    for (struct host *h = run.hosts; h < run.hosts + NODES; h++)
        stop(h);
    return 0;
}
