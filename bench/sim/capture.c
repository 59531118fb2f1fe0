/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/capture.h"

#include <err.h>
#include <netinet/in.h>
#include <string.h>

#include "bench/sim/world.h"
#include "lib/base/bytes.h"

#define PCAP_MAGIC_NS 0xa1b23c4du
#define PCAP_RAW_IP   101
#define HEADERS_BYTES 28 /* IPv4 and UDP headers */

struct pcap_header {
    uint32_t magic;
    uint16_t major, minor;
    uint32_t zone, accuracy, length_most, link;
};

struct pcap_packet {
    uint32_t s, ns, kept_bytes, bytes;
};

static void write_packet(struct sim_capture *c, uint64_t at_ns, const struct sl_endpoint *from,
                         const struct sl_endpoint *to, const uint8_t *bytes, uint32_t length_bytes)
{
    const uint32_t all = HEADERS_BYTES + length_bytes;
    struct pcap_packet packet = {(uint32_t)(at_ns / 1000000000u), (uint32_t)(at_ns % 1000000000u),
                                 all, all};
    uint8_t headers[HEADERS_BYTES] = {0x45, [8] = 64, [9] = IPPROTO_UDP};
    sl_be16_store(headers + 2, (uint16_t)all);
    memcpy(headers + 12, from->ip + 12, 4);
    memcpy(headers + 16, to->ip + 12, 4);
    sl_be16_store(headers + 20, from->port);
    sl_be16_store(headers + 22, to->port);
    sl_be16_store(headers + 24, (uint16_t)(length_bytes + 8));
    fwrite(&packet, sizeof(packet), 1, c->file);
    fwrite(headers, sizeof(headers), 1, c->file);
    fwrite(bytes, length_bytes, 1, c->file);
}

void sim_capture_begin(struct sim_capture *c, const char *path, struct sim_world *w, uint32_t node)
{
    struct pcap_header header = {PCAP_MAGIC_NS, 2, 4, 0, 0, UINT16_MAX, PCAP_RAW_IP};
    *c = (struct sim_capture){fopen(path, "we"), node};
    if (c->file == NULL)
        err(2, "--capture %s", path);
    fwrite(&header, sizeof(header), 1, c->file);
    w->capture = c;
}

void sim_capture_end(struct sim_capture *c, const char *path)
{
    bool failed = ferror(c->file) != 0;
    if (fclose(c->file) != 0 || failed)
        errx(1, "--capture %s: the file is incomplete", path);
}

void sim_capture_frame(struct sim_capture *c, const struct sim_world *w, uint32_t to,
                       const struct sl_endpoint *from, const uint8_t *bytes, uint32_t length_bytes)
{
    const struct sl_endpoint self = sim_world_endpoint(w, to);
    if (to == c->node && w->nodes[to].life == 1)
        write_packet(c, sim_world_ns(w), from, &self, bytes, length_bytes);
}
