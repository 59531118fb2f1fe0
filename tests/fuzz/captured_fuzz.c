/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the decryption of captured packets. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/host/limits.h"
#include "ports/os/packet_decryptor.h"
#include "tests/fuzz/fuzz.h"

/* The size of an Ethernet header with a VLAN, IPv6 and UDP. */
#define HEADERS_BYTES 66

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct sl_packet_decryptor decryptor = {.key_file = "/dev/null"};
    uint8_t packet[HEADERS_BYTES + SL_FRAME_BYTES_MAX];
    if (decryptor.reader.memory == NULL) { /* the key of the vector in WIRE.md */
        uint8_t secret[SL_SECRET_BYTES];
        for (uint8_t i = 0; i < sizeof(secret); i++)
            secret[i] = i;
        const struct sl_cluster_key key = sl_cluster_key_from_secret(SL_SUITE_AES_128_GCM, secret);
        void *memory = aligned_alloc(64, (sl_seal_reader_bytes() + 63) / 64 * 64);
        SL_ASSERT(memory != NULL);
        sl_seal_reader_init(&decryptor.reader, memory);
        SL_ASSERT(sl_key_ring_install(&decryptor.reader.ring, &key) == 0);
    }
    if (size > sizeof(packet))
        return 0;
    memcpy(packet, data, size);
    if (!sl_packet_decrypt(&decryptor, packet, (uint32_t)size, 0))
        SL_ASSERT(memcmp(packet, data, size) == 0);
    return 0;
}
