/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes a table of two BFD sessions, one of them authenticated. The input is a sequence of: delay
 * in ms (2 bytes), TTL, length, and `length` bytes.
 */
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/bytes.h"
#include "lib/base/macros.h"
#include "lib/modules/bfd/sessions.h"
#include "tests/fuzz/fuzz.h"

#define SESSIONS   2
#define HEAD_BYTES 4

/* Low TTL values select the packet kind. 0 and 1 are control packets with a valid TTL. */
enum { KIND_ECHO = 2, KIND_ECHO_BACK = 4, KIND_END = 6 };

static uint8_t buffer_bytes[SL_BFD_PACKET_BYTES_MAX];
static bool is_lent;
static uint8_t echo_bytes[SL_BFD_PACKET_BYTES_MAX]; /* the table's latest echo packet */
static uint32_t echo_length_bytes;
static struct sl_bfd_echo_head echo_head;

static bool alloc_buffer(void *context, struct sl_buffer *buffer)
{
    (void)context;
    SL_ASSERT(!is_lent);
    is_lent = true;
    *buffer = (struct sl_buffer){.bytes = buffer_bytes, .capacity_bytes = sizeof(buffer_bytes)};
    return true;
}

static void on_send(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                    const struct sl_bfd_path *path, uint16_t source_port)
{
    struct sl_bfd_packet packet;
    (void)context;
    (void)path;
    SL_ASSERT(is_lent && buffer->bytes == buffer_bytes && source_port >= 49152);
    SL_ASSERT(sl_bfd_packet_read(buffer_bytes, length_bytes, &packet) == SL_BFD_ACCEPTED);
    is_lent = false;
}

static void on_send_echo(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                         const uint8_t remote[16], const struct sl_bfd_echo_head *head)
{
    (void)context;
    SL_ASSERT(is_lent && buffer->bytes == buffer_bytes && length_bytes <= sizeof(buffer_bytes));
    SL_ASSERT(remote[15] >= 1 && remote[15] <= SESSIONS && head->ttl >= SL_BFD_TTL_DIRECT - 1);
    memcpy(echo_bytes, buffer_bytes, length_bytes);
    echo_length_bytes = length_bytes;
    echo_head = *head;
    is_lent = false;
}

static void on_change(void *context, const struct sl_bfd_status *status)
{
    (void)context;
    SL_ASSERT(status->state <= SL_BFD_UP);
    SL_ASSERT(status->state < SL_BFD_INIT || status->remote.discriminator != 0);
}

static struct sl_bfd_config make_config(uint8_t number)
{
    struct sl_bfd_config config = {
        .discriminator = number, .min_tx_us = 50000, .min_rx_us = 50000, .detect_multiplier = 3};
    config.path.remote[15] = number;
    config.min_ttl = SL_BFD_TTL_DIRECT;
    config.echo_tx_us = config.min_echo_rx_us = 20000;
    config.auth.type = number == 2 ? SL_BFD_AUTH_METICULOUS_SHA1 : SL_BFD_AUTH_NONE;
    return config;
}

/* An accepted packet must encode to the same bytes. */
static void check_packet(const uint8_t *bytes, uint32_t length_bytes)
{
    struct sl_bfd_packet packet;
    uint8_t again[SL_BFD_PACKET_BYTES];
    if (sl_bfd_packet_read(bytes, length_bytes, &packet) != SL_BFD_ACCEPTED)
        return;
    sl_bfd_packet_write(again, &packet);
    SL_ASSERT(memcmp(again, bytes, sizeof(again)) == 0);
}

/* Delivers a neighbor's echo packet, or the table's own latest as a router returns it. */
static void receive_echo(struct sl_bfd_sessions *table, uint8_t kind, const uint8_t *bytes,
                         uint32_t length_bytes, uint64_t now_ns)
{
    const struct sl_bfd_path path = {.remote[15] = (uint8_t)(1 + kind % SESSIONS)};
    const struct sl_endpoint at = sl_endpoint_v6(path.remote, SL_BFD_PORT_ECHO);
    struct sl_bfd_echo_head head = {.from = at, .to = at, .ttl = SL_BFD_TTL_DIRECT};
    uint8_t own[SL_BFD_PACKET_BYTES_MAX];
    if (kind >= KIND_ECHO_BACK) {
        memcpy(own, echo_bytes, sizeof(own));
        bytes = own;
        length_bytes = echo_length_bytes;
        head = echo_head;
        head.ttl = SL_BFD_TTL_DIRECT - 1;
    }
    SL_ASSERT(sl_bfd_receive_echo(table, bytes, length_bytes, &head, now_ns) < SL_BFD_DROP_COUNT);
}

static void replay_input(struct sl_bfd_sessions *table, const uint8_t *at, const uint8_t *end)
{
    uint64_t now_ns = SL_SECOND_NS;
    while (end - at >= HEAD_BYTES) {
        uint64_t until_ns = now_ns + sl_be16_load(at) * 1000000ull;
        uint32_t length_bytes = at[3];
        uint8_t ttl = at[2] < 2 ? SL_BFD_TTL_DIRECT : at[2];
        struct sl_bfd_path path = {.is_multihop = false};
        path.remote[15] = (uint8_t)(1 + at[2] % SESSIONS);
        at += HEAD_BYTES;
        if (length_bytes > end - at)
            length_bytes = (uint32_t)(end - at);
        for (uint64_t due_ns; (due_ns = sl_bfd_deadline_ns(table)) <= until_ns;) {
            now_ns = due_ns > now_ns ? due_ns : now_ns;
            sl_bfd_run_timers(table, now_ns);
        }
        now_ns = until_ns;
        check_packet(at, length_bytes);
        if (ttl >= KIND_ECHO && ttl < KIND_END)
            receive_echo(table, ttl, at, length_bytes, now_ns);
        else
            SL_ASSERT(sl_bfd_receive(table, at, length_bytes, &path, ttl, now_ns) <
                      SL_BFD_DROP_COUNT);
        at += length_bytes;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static uint8_t memory[16384] __attribute__((aligned(SL_CACHE_LINE)));
    static const struct sl_bfd_host host = {.alloc_buffer = alloc_buffer,
                                            .send = on_send,
                                            .send_echo = on_send_echo,
                                            .changed = on_change};
    struct sl_arena arena = {.base = memory, .size_bytes = sizeof(memory)};
    memset(memory, 0, sizeof(memory));
    echo_length_bytes = 0;
    struct sl_bfd_sessions *table =
        sl_bfd_sessions_create(&arena, SESSIONS, &host, (struct sl_hash_key){1, 0});
    SL_ASSERT(table != NULL);
    for (uint8_t i = 1; i <= SESSIONS; i++) {
        struct sl_bfd_config config = make_config(i);
        SL_ASSERT(sl_bfd_add_or_update_session(table, &config, SL_SECOND_NS) == 0);
    }
    if (size != 0)
        replay_input(table, data, data + size);
    return 0;
}
