/* SPDX-License-Identifier: BSD-3-Clause */
/* Decryption of captured packets. */
#include "ports/os/packet_decryptor.h"

#include <errno.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/udp.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/bytes.h"
#include "lib/base/cksum.h"
#include "lib/base/errorf.h"
#include "lib/base/macros.h"

/* Minimum interval between key file reloads, which a failed decryption triggers. */
#define RELOAD_INTERVAL_NS SL_SECOND_NS

#define MACS_BYTES 12
#define TYPE_VLAN  0x8100
#define TYPE_IPV4  0x0800
#define TYPE_IPV6  0x86dd

/* A UDP datagram in a packet. */
struct datagram {
    const uint8_t *addresses; /* source address followed by destination address */
    uint32_t address_bytes;
    uint8_t *udp;
    uint32_t bytes; /* length including the UDP header */
};

/* Returns false if the packet has no complete UDP datagram. */
static bool find_datagram(uint8_t *packet, uint32_t bytes, struct datagram *out)
{
    const uint8_t *end = packet + bytes;
    uint32_t at = MACS_BYTES;
    if (bytes < at + 6 + sizeof(struct ip6_hdr))
        return false;
    if (sl_be16_load(packet + at) == TYPE_VLAN)
        at += 4;
    uint16_t type = sl_be16_load(packet + at);
    uint8_t *ip = packet + at + 2, protocol = 0;
    if (type == TYPE_IPV4) {
        protocol = ip[offsetof(struct iphdr, protocol)];
        *out = (struct datagram){ip + offsetof(struct iphdr, saddr), 8, ip + (ip[0] & 15) * 4, 0};
    } else if (type == TYPE_IPV6) {
        protocol = ip[offsetof(struct ip6_hdr, ip6_nxt)];
        *out = (struct datagram){ip + offsetof(struct ip6_hdr, ip6_src), 32,
                                 ip + sizeof(struct ip6_hdr), 0};
    }
    if (protocol != IPPROTO_UDP || out->udp + sizeof(struct udphdr) > end)
        return false;
    out->bytes = sl_be16_load(out->udp + offsetof(struct udphdr, len));
    return out->bytes >= sizeof(struct udphdr) && out->udp + out->bytes <= end;
}

/* Recompute the UDP checksum (RFC 768; for IPv6, RFC 8200, 8.1). */
static void set_checksum(const struct datagram *d)
{
    uint8_t *checksum = d->udp + offsetof(struct udphdr, check), rest[4] = {0, IPPROTO_UDP};
    memset(checksum, 0, 2);
    sl_be16_store(rest + 2, (uint16_t)d->bytes);
    uint16_t sum =
        (uint16_t)~sl_cksum_fold(sl_cksum_raw(d->addresses, d->address_bytes) +
                                 sl_cksum_raw(rest, sizeof(rest)) + sl_cksum_raw(d->udp, d->bytes));
    sum = sum == 0 ? UINT16_MAX : sum;
    memcpy(checksum, &sum, sizeof(sum));
}

static void reload_keys(struct sl_packet_decryptor *decryptor, uint64_t now_ns)
{
    struct sl_key_ring ring;
    char errbuf[SL_KEY_FILE_ERRBUF_SIZE];
    decryptor->read_ns = now_ns;
    if (sl_key_file_load(decryptor->key_file, NULL, &ring, errbuf) == 0)
        decryptor->reader.ring = ring;
    explicit_bzero(&ring, sizeof(ring));
}

bool sl_packet_decrypt(struct sl_packet_decryptor *decryptor, uint8_t *packet, uint32_t bytes,
                       uint64_t time_ns)
{
    struct datagram d;
    if (!find_datagram(packet, bytes, &d))
        return true;
    uint8_t *frame = d.udp + sizeof(struct udphdr);
    uint32_t frame_bytes = d.bytes - (uint32_t)sizeof(struct udphdr);
    if (!sl_seal_reader_is_sealed(frame, frame_bytes))
        return true;
    bool is_open = sl_seal_reader_open(&decryptor->reader, frame, frame_bytes);
    if (!is_open && time_ns >= decryptor->read_ns + RELOAD_INTERVAL_NS) {
        reload_keys(decryptor, time_ns);
        is_open = sl_seal_reader_open(&decryptor->reader, frame, frame_bytes);
    }
    if (is_open)
        set_checksum(&d);
    return is_open;
}

int sl_packet_decryptor_init(struct sl_packet_decryptor *decryptor, const char *key_file,
                             char errbuf[SL_KEY_FILE_ERRBUF_SIZE])
{
    const uint32_t bytes = (sl_seal_reader_bytes() + 63) / 64 * 64;
    void *memory = aligned_alloc(64, bytes);
    if (memory == NULL)
        return sl_errorf(ENOMEM, errbuf, SL_KEY_FILE_ERRBUF_SIZE,
                         "out of memory while loading the cluster keys");
    *decryptor = (struct sl_packet_decryptor){.key_file = key_file};
    sl_seal_reader_init(&decryptor->reader, memory);
    int error = sl_key_file_load(key_file, NULL, &decryptor->reader.ring, errbuf);
    if (error != 0)
        sl_packet_decryptor_destroy(decryptor);
    return error;
}

void sl_packet_decryptor_destroy(struct sl_packet_decryptor *decryptor)
{
    void *memory = decryptor->reader.memory;
    sl_seal_reader_close(&decryptor->reader);
    free(memory);
}
