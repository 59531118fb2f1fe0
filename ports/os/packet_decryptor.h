/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Decrypts captured packets with the keys from a key file. Not thread-safe. */
#include <stddef.h>

#include "lib/crypto/seal/reader.h"
#include "ports/os/files/key_file.h"

__BEGIN_DECLS

struct sl_packet_decryptor {
    const char *key_file;
    uint64_t read_ns; /* packet timestamp at the last reload of the file */
    struct sl_seal_reader reader;
};

/*
 * Load the keys. `key_file` must outlive the decryptor. Return 0, or -errno with a message in
 * `errbuf`.
 */
int sl_packet_decryptor_init(struct sl_packet_decryptor *decryptor, const char *key_file,
                             char errbuf[SL_KEY_FILE_ERRBUF_SIZE]);
void sl_packet_decryptor_destroy(struct sl_packet_decryptor *decryptor);

/*
 * Decrypt the payload of an Ethernet frame in place and update its UDP checksum. Any input is safe.
 * Return false only for an encrypted packet that none of the keys can open.
 */
bool sl_packet_decrypt(struct sl_packet_decryptor *decryptor, uint8_t *packet, uint32_t bytes,
                       uint64_t time_ns);

__END_DECLS
