/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `starling-bench crowd` emulates a large cluster (the "crowd") of up to a million members behind
 * one loopback socket, for a real node to join. One shared view and the real fast path reply on
 * behalf of each member, within its bandwidth limit. There is no loss and each update is sent once,
 * so this measures the node's capacity, not the protocol.
 */
#include <err.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "bench/rate/commands.h"
#include "bench/rate/sealing.h"
#include "lib/fastpath/lane.h"
#include "lib/gossip/log/replica.h"
#include "lib/host/fast.h"
#include "lib/host/profile.h"
#include "ports/os/clocks.h"
#include "ports/os/files/key_file.h"

#define TICK_NS         (10 * SL_MILLISECOND_NS)
#define VISITS_PER_TICK 100
#define DELAYED_MAX     4096 /* capacity of the delay queue */
#define TAG_KEY         "tag/role"

static uint32_t member_count = 130000, zone_count, tag_bytes, rtt_ms, udp_port;
static const char *key_file = SL_KEY_FILE;

struct member {
    /*
     * The member's rate limiters, which are copied into the shared fast-path state for each frame.
     */
    struct sl_meter meter, excess, unvalidated_syncs;
    struct sl_cpu_budget comparisons, unvalidated_comparisons;
    bool has_validated; /* the real node has sent an ACK to this member */
};

struct delayed {
    uint64_t due_ns;
    uint32_t member, bytes;
    uint8_t frame[SL_FRAME_BYTES];
};

struct emulator {
    /* Each member's number equals its slot in the member table. Number 0 is not emulated. */
    struct bench_members members;
    struct member *member_state;
    /* This engine only stores the shared view and the tags. It never runs the protocol. */
    struct sl_engine *engine;
    struct sl_lane lane;
    struct sl_counters counters;
    struct bench_sealing sealing;
    struct bench_senders senders;
    int socket;
    uint64_t now_ns, changed_ns;
    struct sl_prng random;
    struct sl_endpoint node; /* address of the real node; port 0 until it sends */
    uint32_t node_slot;
    struct delayed delayed[DELAYED_MAX];
    uint32_t queued, sent; /* producer and consumer counters of `delayed` */
    /* Members from these indexes upward have crashed, or have been reported dead. */
    uint32_t first_crashed, first_reported;
    /* Work left from the stdin commands: packets to send for `visit`, and members to `restart`. */
    uint32_t visits, restarts;
};

/* ---- emulated members ---- */

static struct sl_endpoint member_address(uint32_t member)
{
    struct sl_endpoint at = bench_member_ipv4_endpoint(member);
    at.ip[12] = IN_LOOPBACKNET;
    at.port = (uint16_t)udp_port;
    return at;
}

/* Store the member's tag, and return the tag summary for its ALIVE record. */
static struct sl_tag_info add_tag(struct emulator *emu, uint32_t member)
{
    struct sl_items *soft = sl_items_get_store(emu->engine, SL_STORE_KV);
    char text[sizeof(TAG_KEY) + SL_TAGS_BYTES_MAX];
    snprintf(text, sizeof(text), TAG_KEY "%0*u", (uint8_t)tag_bytes, member % 10);
    struct sl_state_record tag = {
        .id = sl_item_id(&emu->members.cluster, emu->members.ids[member], TAG_KEY, strlen(TAG_KEY)),
        .word = sl_version_from_us(sl_engine_wall_us(emu->engine)) << SL_ITEM_STATUS_BITS,
        .originator_id = emu->members.ids[member],
        .key_bytes = strlen(TAG_KEY),
        .value_bytes = (uint16_t)tag_bytes,
        .text = text,
        .run = 1};
    tag.hash = sl_log_entry_hash(&emu->members.cluster, &tag);
    tag.digest = (uint32_t)tag.hash;
    struct sl_item_ref position = {member, SL_SLOT_NONE, 0};
    struct sl_log *log = sl_log_open(emu->engine, member);
    log->head.run = tag.run;
    sl_entry_put(emu->engine, log, &position, &tag);
    sl_replica_settle(emu->engine, log);
    return (struct sl_tag_info){sl_items_coarse_timestamp(tag.word),
                                soft->extras[member].digest,
                                1,
                                {(uint32_t)(tag.id >> 32)}};
}

static void add_member(struct emulator *emu, uint32_t member)
{
    char name[BENCH_NAME_BYTES], zone[16] = "", fields[SL_FIELDS_BYTES_MAX];
    struct sl_identity identity = bench_member_identity(&emu->members, member, name);
    struct sl_view *view = emu->engine->view;
    uint32_t slot;
    if (zone_count > 0)
        identity.zone_bytes = (uint8_t)sprintf(zone, "rack-%u", member % zone_count);
    identity.v4 = member_address(member);
    identity.zone = zone;
    identity.fields = fields;
    SL_ASSERT(sl_view_add(view, emu->members.ids[member], emu->engine->self_word, &identity,
                          &slot) == 0 &&
              slot == member);
    const struct sl_tag_info tag_info =
        tag_bytes > 0 ? add_tag(emu, member) : (struct sl_tag_info){0};
    identity.fields_bytes = sl_fields_write_tag_info(fields, &tag_info);
    identity.fields_bytes +=
        sl_fields_write_setup_info(fields + identity.fields_bytes, &emu->engine->config.setup);
    SL_ASSERT(sl_view_set_identity(view, slot, &identity) == 0);
    sl_view_reclaim(view, SL_STEP_RECLAIM_MAX);
}

static void host_retire(void *context, struct sl_retire_ticket *ticket)
{
    (void)context;
    sl_retire_done(ticket);
}

static void create_members(struct emulator *emu)
{
    struct sl_config config;
    sl_profile_load(&config, "lan");
    strcpy(config.cluster_name, "bench");
    config.v4 = bench_member_identity(&emu->members, 0, config.name).v4;
    config.max_members = member_count + 2;
    config.join_grace_ns = 0;
    sl_config_scale(&config);
    sl_config_fill_setup_info(&config);
    struct sl_arena arena = {.size_bytes = sl_engine_arena_bytes(&config, NULL)};
    arena.base = aligned_alloc(SL_CACHE_LINE, arena.size_bytes);
    emu->member_state = calloc(emu->members.count, sizeof(*emu->member_state));
    if (arena.base == NULL || emu->member_state == NULL)
        err(1, "memory for %u members", member_count);
    memset(arena.base, 0, arena.size_bytes);
    emu->engine = sl_engine_create(&arena, &config, NULL, &(struct sl_host){.retire = host_retire},
                                   (struct sl_hash_key){1, 1}, (uint64_t)time(NULL) - 3600, 1);
    for (uint32_t member = 1; member <= member_count; member++)
        add_member(emu, member);
    sl_view_erase(emu->engine->view, emu->engine->self_slot);
    sl_lane_init(&emu->lane, 0, 1, &emu->counters);
    emu->first_crashed = emu->first_reported = emu->members.count;
}

/* ---- sending ---- */

static void send_from_member(struct emulator *emu, uint32_t member, const uint8_t *frame,
                             uint32_t bytes)
{
    if (emu->queued - emu->sent == DELAYED_MAX)
        return;
    struct delayed *d = &emu->delayed[emu->queued++ % DELAYED_MAX];
    *d = (struct delayed){
        .due_ns = emu->now_ns + rtt_ms * SL_MILLISECOND_NS, .member = member, .bytes = bytes};
    bench_senders_seal_frame(&emu->senders, member, memcpy(d->frame, frame, bytes), bytes);
}

/* Buffer for an IP_PKTINFO control message, which holds the emulated member's address. */
union pktinfo_buffer {
    struct cmsghdr head;
    char buffer[CMSG_SPACE(sizeof(struct in_pktinfo))];
};

static void send_due_frames(struct emulator *emu)
{
    for (struct delayed *d; emu->sent != emu->queued &&
                            (d = &emu->delayed[emu->sent % DELAYED_MAX])->due_ns <= emu->now_ns;
         emu->sent++) {
        struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(emu->node.port)};
        union pktinfo_buffer own = {
            .head = {CMSG_LEN(sizeof(struct in_pktinfo)), IPPROTO_IP, IP_PKTINFO}};
        struct in_pktinfo info = {0};
        memcpy(&to.sin_addr, emu->node.ip + 12, sizeof(to.sin_addr));
        memcpy(&info.ipi_spec_dst, member_address(d->member).ip + 12, sizeof(info.ipi_spec_dst));
        memcpy(CMSG_DATA(&own.head), &info, sizeof(info));
        sendmsg(emu->socket,
                &(struct msghdr){&to, sizeof(to), &(struct iovec){d->frame, d->bytes}, 1, &own,
                                 sizeof(own), 0},
                0);
    }
}

static bool has_recent_change(const struct emulator *emu)
{
    return emu->now_ns - emu->changed_ns < emu->engine->config.dissemination_ns;
}

/* Write the header of a frame from `member`, and return the offset of its records. */
static uint32_t write_header(const struct emulator *emu, uint8_t *frame, uint32_t member,
                             uint8_t type, uint32_t probe)
{
    const struct sl_header header = {.type = type,
                                     .cluster_id = emu->members.cluster.id,
                                     .sender_id = emu->members.ids[member],
                                     .boot_salt = emu->engine->fast.boot_salt,
                                     .probe = probe,
                                     .unsettled = has_recent_change(emu),
                                     .view_hash = sl_view_summary(emu->engine->view)->view_hash};
    sl_header_write(frame, &header);
    return sl_frame_records_offset(type);
}

static void send_probe(struct emulator *emu, uint32_t member, uint8_t type, uint32_t probe,
                       const struct sl_probe_body *body)
{
    alignas(8) uint8_t frame[SL_FRAME_BYTES];
    const uint32_t bytes = write_header(emu, frame, member, type, probe);
    sl_probe_body_write(frame, body);
    send_from_member(emu, member, frame, bytes);
}

static void ping_node(struct emulator *emu, uint32_t member)
{
    const struct sl_view *view = emu->engine->view;
    const struct sl_probe_body body = {sl_view_slot_id(view, emu->node_slot),
                                       emu->members.ids[member],
                                       sl_view_slot_word(view, emu->node_slot)};
    send_probe(emu, member, SL_FRAME_PING, emu->queued + 1, &body);
}

/* ---- receiving ---- */

/* Merge the real node's own ALIVE records into the view. */
static void merge_alive_records(struct emulator *emu, const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    enum sl_wire_error error;
    for (struct sl_record r; sl_record_next(&cursor, &r, &error);) {
        if (r.type != SL_RECORD_ALIVE || r.id != input->header.sender_id)
            continue;
        if (emu->node_slot == SL_SLOT_NONE)
            sl_view_add(emu->engine->view, r.id, r.word, &r.identity, &emu->node_slot);
        else if (r.word > sl_view_slot_word(emu->engine->view, emu->node_slot))
            sl_view_advance_word(emu->engine->view, emu->node_slot, r.word);
        sl_view_set_identity(emu->engine->view, emu->node_slot, &r.identity);
        sl_view_mark_validated(emu->engine->view, emu->node_slot);
    }
}

/* Process a frame with the real fast path, on behalf of the emulated member. */
static void run_fast_path(struct emulator *emu, uint32_t member, uint8_t *frame, uint32_t bytes)
{
    static alignas(SL_CACHE_LINE) uint8_t input[sizeof(struct sl_input) + SL_FRAME_BYTES];
    struct member *m = &emu->member_state[member];
    struct sl_view *view = emu->engine->view;
    struct sl_view_summary own = *sl_view_summary(view);
    struct sl_fast fast = emu->engine->fast;
    struct sl_frame_io io = {
        .bytes = frame, .length_bytes = bytes, .capacity_bytes = SL_FRAME_BYTES, .from = emu->node};
    own.self_word = sl_view_slot_word(view, member);
    own.unsettled = has_recent_change(emu);
    fast.summary = &own;
    fast.self_id = emu->members.ids[member];
    fast.word_max = UINT64_MAX;
    if (member == 1)
        fast.bandwidth_limit = emu->engine->config.seed_bandwidth_limit;
    /*
     * Until the real node has sent this member an ACK, flip a bit of the source address so that the
     * fast path treats the address as unvalidated.
     */
    io.from.ip[15] ^= !m->has_validated;
    emu->lane.meter = m->meter;
    emu->lane.excess = m->excess;
    emu->lane.unvalidated_syncs = m->unvalidated_syncs;
    emu->lane.comparisons = m->comparisons;
    emu->lane.unvalidated_comparisons = m->unvalidated_comparisons;
    sl_sender_quota_bucket(&emu->lane.shares, sl_be64_load(frame + SL_HEADER_SENDER_AT))->bytes = 0;
    if (sl_fast_process_frame(&fast, &emu->lane, emu->now_ns, &io, (void *)input) ==
        SL_VERDICT_REPLY)
        send_from_member(emu, member, frame, io.length_bytes);
    m->meter = emu->lane.meter;
    m->excess = emu->lane.excess;
    m->unvalidated_syncs = emu->lane.unvalidated_syncs;
    m->comparisons = emu->lane.comparisons;
    m->unvalidated_comparisons = emu->lane.unvalidated_comparisons;
    if (io.to_engine)
        merge_alive_records(emu, (void *)input);
}

/*
 * Emulate the member's engine. Reply to a PING_REQ with only a NACK: there is no loss, so the
 * target of an indirect probe must have crashed.
 */
static void handle_frame(struct emulator *emu, uint32_t member, uint8_t *frame, uint32_t bytes)
{
    struct sl_header header;
    struct sl_probe_body body;
    if (sl_header_read(frame, bytes, &header) != SL_WIRE_OK)
        return;
    sl_probe_body_read(frame, &body);
    if (header.type == SL_FRAME_ACK)
        emu->member_state[member].has_validated = true;
    else if (header.type == SL_FRAME_PING_REQ)
        send_probe(emu, member, SL_FRAME_NACK, header.probe, &body);
    else if (header.type == SL_FRAME_STATE_REQUEST && !emu->member_state[member].has_validated &&
             emu->node_slot != SL_SLOT_NONE)
        ping_node(emu, member);
    else
        run_fast_path(emu, member, frame, bytes);
}

/* Handle one packet. Return false if the socket is empty. */
static bool receive_packet(struct emulator *emu)
{
    static alignas(SL_CACHE_LINE) uint8_t frame[SL_FRAME_BYTES];
    struct sockaddr_in from;
    union pktinfo_buffer own;
    struct in_pktinfo info;
    const ssize_t bytes =
        recvmsg(emu->socket,
                &(struct msghdr){&from, sizeof(from), &(struct iovec){frame, sizeof(frame)}, 1,
                                 &own, sizeof(own), 0},
                MSG_DONTWAIT);
    if (bytes < SL_HEADER_BYTES)
        return bytes >= 0;
    memcpy(&info, CMSG_DATA(&own.head), sizeof(info));
    const uint32_t member = bench_member_from_ip((const uint8_t *)&info.ipi_addr);
    if (member == 0 || member >= emu->first_crashed ||
        !bench_senders_open_frame(&emu->senders, frame, (uint32_t)bytes))
        return true;
    /* The shared fast-path state has no keys, so mark the decrypted frame as unencrypted. */
    frame[AT_SUITE] = 0;
    memset(frame + SL_HEADER_KEY_AT, 0, sizeof(uint32_t));
    memset(frame + AT_TAG, 0, SL_AEAD_TAG_BYTES);
    emu->node = sl_endpoint_v4((const uint8_t *)&from.sin_addr, ntohs(from.sin_port));
    handle_frame(emu, member, frame, (uint32_t)bytes);
    return true;
}

/* ---- emulated cluster events ---- */

static uint32_t random_live_member(struct emulator *emu)
{
    return 1 + sl_prng_below(&emu->random, emu->first_crashed - 1);
}

/* Apply the next pending crash or restart, and write its record. */
static uint32_t write_update(struct emulator *emu, uint8_t *out, uint32_t capacity_bytes)
{
    struct sl_view *view = emu->engine->view;
    const bool is_death = emu->first_reported > emu->first_crashed;
    const uint32_t member = is_death ? --emu->first_reported : random_live_member(emu);
    const uint64_t held = sl_view_slot_word(view, member), id = emu->members.ids[member];
    const uint64_t word = is_death ? sl_word_with_status(held, SL_DEAD)
                                   : sl_word(sl_word_generation(held) + 1, 0, SL_ALIVE);
    const struct sl_identity identity = sl_cold_identity(sl_view_cold_record(view, member));
    sl_view_advance_word(view, member, word);
    emu->changed_ns = emu->now_ns;
    emu->restarts -= !is_death;
    return is_death ? sl_record_write_accusation(out, capacity_bytes, id, word, emu->members.ids[1])
                    : sl_record_write_alive(out, capacity_bytes, id, word, &identity);
}

static void run_tick(struct emulator *emu)
{
    alignas(8) uint8_t frame[SL_FRAME_BYTES];
    const uint32_t sender = random_live_member(emu);
    uint32_t bytes = SL_HEADER_BYTES;
    if (sl_prng_below(&emu->random, (uint32_t)(emu->engine->config.probe_period_ns / TICK_NS)) == 0)
        ping_node(emu, sender);
    for (uint32_t i = 0; i < VISITS_PER_TICK && emu->visits > 0; i++) {
        const uint32_t member = 1 + --emu->visits % (emu->first_crashed - 1);
        send_from_member(emu, member, frame, write_header(emu, frame, member, SL_FRAME_GOSSIP, 0));
        if (emu->visits == 0)
            puts("visited");
    }
    while (bytes < SL_FRAME_BYTES_MIN &&
           (emu->first_reported > emu->first_crashed || emu->restarts > 0))
        bytes += write_update(emu, frame + bytes, SL_FRAME_BYTES - bytes);
    const uint32_t timestamp_s = (uint32_t)(sl_time_ns(CLOCK_REALTIME) / SL_SECOND_NS);
    if (bytes > write_header(emu, frame, sender, SL_FRAME_GOSSIP, timestamp_s))
        send_from_member(emu, sender, frame, bytes);
}

#define COMMAND_HELP                                                                              \
    "Type `crash N`, `restart N`, or `visit N` for a packet from each of N members. Ctrl-D ends " \
    "the crowd."

/* Read one command from stdin. Return false at end of file. */
static bool read_command(struct emulator *emu)
{
    char line[64];
    uint32_t count;
    if (fgets(line, sizeof(line), stdin) == NULL)
        return false;
    if (sscanf(line, "crash %u", &count) == 1 && count < emu->first_crashed - 1)
        emu->first_crashed -= count;
    else if (sscanf(line, "restart %u", &emu->restarts) != 1 &&
             sscanf(line, "visit %u", &emu->visits) != 1)
        puts(COMMAND_HELP);
    return true;
}

static void run_event_loop(struct emulator *emu)
{
    for (uint64_t tick_ns = 0;;) {
        struct pollfd fds[] = {{.fd = emu->socket, .events = POLLIN}, {.fd = 0, .events = POLLIN}};
        poll(fds, SL_COUNT_OF(fds), emu->sent != emu->queued ? 1 : TICK_NS / SL_MILLISECOND_NS);
        emu->now_ns = sl_time_ns(CLOCK_MONOTONIC);
        for (uint32_t i = 0; i < 32 && receive_packet(emu);)
            i++;
        if (fds[1].revents != 0 && !read_command(emu))
            return;
        if (emu->now_ns >= tick_ns && emu->node_slot != SL_SLOT_NONE) {
            tick_ns = emu->now_ns + TICK_NS;
            run_tick(emu);
        }
        send_due_frames(emu);
    }
}

static int open_socket(void)
{
    struct sockaddr_in any = {.sin_family = AF_INET, .sin_port = htons((uint16_t)udp_port)};
    const int fd = socket(AF_INET, SOCK_DGRAM, 0), yes = 1, buffer_bytes = 4 << 20;
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &buffer_bytes, sizeof(buffer_bytes));
    setsockopt(fd, IPPROTO_IP, IP_PKTINFO, &yes, sizeof(yes));
    if (setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, "lo", sizeof("lo")) != 0 ||
        bind(fd, (struct sockaddr *)&any, sizeof(any)) != 0 ||
        getsockname(fd, (struct sockaddr *)&any, &(socklen_t){sizeof(any)}) != 0)
        err(1, "UDP port %u (--udp-port)", udp_port);
    udp_port = ntohs(any.sin_port);
    return fd;
}

static int run_cluster_emulator(char **argv)
{
    static struct emulator emu = {.random = {1}, .node_slot = SL_SLOT_NONE};
    struct sl_key_ring ring;
    char errbuf[SL_KEY_FILE_ERRBUF_SIZE];
    (void)argv;
    if (sl_key_file_load(key_file, NULL, &ring, errbuf) != 0)
        errx(1, "%s", errbuf);
    if (bench_members_create(&emu.members, "bench", member_count + 1, false) != 0 ||
        bench_sealing_create(&emu.sealing, &ring.keys[0]) != 0 ||
        bench_senders_create(&emu.senders, &emu.sealing, emu.members.count,
                             (uint64_t)time(NULL) << SL_KEY_FRAMES_BITS) != 0)
        return 1;
    emu.senders.gap = 1;
    emu.socket = open_socket();
    create_members(&emu);
    /* Disable stdin buffering, because poll() cannot see input that stdio has already read. */
    setvbuf(stdin, NULL, _IONBF, 0);
    setvbuf(stdout, NULL, _IOLBF, 0);
    printf("%u members are waiting for a node with these flags:\n--cluster.name=bench "
           "--port.address=127.0.0.1/8 --join.seeds=127.1.0.1:%u\n" COMMAND_HELP "\n",
           member_count, udp_port);
    run_event_loop(&emu);
    return 0;
}

static const struct bench_option options[] = {
    {"members", BENCH_OPTION_NUMBER, &member_count, 10, BENCH_MEMBERS_MAX, NULL,
     "size of the crowd; default 130000"},
    {"keys", BENCH_OPTION_TEXT, &key_file, 0, 0, NULL, "the node's key file; default " SL_KEY_FILE},
    {"zones", BENCH_OPTION_NUMBER, &zone_count, 0, BENCH_MEMBERS_MAX, NULL,
     "number of racks to divide the members among"},
    {"tag-bytes", BENCH_OPTION_NUMBER, &tag_bytes, 0, 128, NULL,
     "length of each member's tag value"},
    {"rtt", BENCH_OPTION_DURATION, &rtt_ms, 0, 300, NULL, "delay of each packet to the node"},
    {"udp-port", BENCH_OPTION_NUMBER, &udp_port, 0, UINT16_MAX, NULL,
     "UDP port of the members; default: any free port"},
    {0},
};

const struct bench_command bench_crowd = {
    "crowd", "emulates a large cluster on the loopback interface, for a real node to join", options,
    run_cluster_emulator};
