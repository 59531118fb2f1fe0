/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/pcapng.h"

#include <string.h>

/* Types of blocks and options, by the sections of the draft. */
enum {
    SECTION_HEADER = 0x0a0d0d0a, /* 4.1 */
    INTERFACE = 1,               /* 4.2 */
    PACKET = 6,                  /* 4.3 */
    SECTION_PROGRAM = 4,
    INTERFACE_NAME = 2,
    INTERFACE_DESCRIPTION = 3,
    INTERFACE_TIME_UNIT = 9,
    PACKET_FLAGS = 2,
    PACKET_LOST = 4,
    PACKET_QUEUE = 6,
};

/* A block under construction. Its numbers are in the machine's byte order. */
struct block {
    uint32_t bytes;
    uint8_t data[SL_PACKET_BYTES_MAX + 1024];
};

static void put(struct block *b, const void *data, size_t bytes)
{
    memcpy(b->data + b->bytes, data, bytes);
    b->bytes += (uint32_t)bytes;
    while (b->bytes % 4 != 0)
        b->data[b->bytes++] = 0;
}

static void put_number(struct block *b, uint32_t number)
{
    put(b, &number, sizeof(number));
}

static void put_option(struct block *b, uint16_t type, const void *value, size_t bytes)
{
    const uint16_t head[] = {type, (uint16_t)bytes};
    put(b, head, sizeof(head));
    put(b, value, bytes);
}

static void begin(struct block *b, uint32_t type)
{
    b->bytes = 0;
    put_number(b, type);
    put_number(b, 0); /* its length, once that is known */
}

static bool end(struct block *b, FILE *out)
{
    put_number(b, 0); /* the end of the options */
    put_number(b, b->bytes + 4);
    memcpy(b->data + 4, &b->bytes, sizeof(b->bytes));
    return fwrite(b->data, b->bytes, 1, out) == 1;
}

bool sl_pcapng_begin(FILE *out, const char *port, const char *node)
{
    static const char program[] = "starling " SL_VERSION;
    static const uint8_t nanoseconds = 9;
    static const uint16_t version[] = {1, 0}, ethernet[] = {1, 0};
    struct block b;
    begin(&b, SECTION_HEADER);
    put_number(&b, 0x1a2b3c4d); /* shows the byte order */
    put(&b, version, sizeof(version));
    put_number(&b, UINT32_MAX); /* the section's length is not known */
    put_number(&b, UINT32_MAX);
    put_option(&b, SECTION_PROGRAM, program, sizeof(program) - 1);
    if (!end(&b, out))
        return false;
    begin(&b, INTERFACE);
    put(&b, ethernet, sizeof(ethernet));
    put_number(&b, 0); /* packets are whole */
    put_option(&b, INTERFACE_NAME, port, strlen(port));
    put_option(&b, INTERFACE_DESCRIPTION, node, strlen(node));
    put_option(&b, INTERFACE_TIME_UNIT, &nanoseconds, sizeof(nanoseconds));
    return end(&b, out);
}

bool sl_pcapng_add(FILE *out, const struct sl_node_packet *packet)
{
    const uint32_t direction = packet->is_sent ? 2 : 1, queue = packet->worker;
    const uint64_t lost = packet->lost;
    struct block b;
    begin(&b, PACKET);
    put_number(&b, 0); /* the first interface */
    put_number(&b, (uint32_t)(packet->time_ns >> 32));
    put_number(&b, (uint32_t)packet->time_ns);
    put_number(&b, packet->bytes);
    put_number(&b, packet->whole_bytes);
    put(&b, packet->data, packet->bytes);
    put_option(&b, PACKET_FLAGS, &direction, sizeof(direction));
    if (lost > 0)
        put_option(&b, PACKET_LOST, &lost, sizeof(lost));
    put_option(&b, PACKET_QUEUE, &queue, sizeof(queue));
    return end(&b, out);
}
