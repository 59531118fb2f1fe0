/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Opens the sealed frames in captured packets, with the keys of a file. One thread. */
#include <stddef.h>

#include "lib/crypto/seal/reader.h"
#include "ports/os/key_file.h"

__BEGIN_DECLS

struct sl_packet_broker {
    const char *key_file;
    uint64_t read_ns; /* when the file was read last, by the packets' time */
    struct sl_seal_reader reader;
};

/* 0, or -errno and one line in `errbuf` that says what is wrong and what to do. key_file must
 * outlive the opener. */
int sl_packet_broker_begin(struct sl_packet_broker *broker, const char *key_file,
                           char errbuf[SL_KEY_FILE_WHY]);
void sl_packet_broker_end(struct sl_packet_broker *broker);

/* Opens the frame in a packet, which begins with its Ethernet header, and sets its UDP checksum.
 * Any bytes are allowed. false: the frame stays sealed, because no key of the file opens it. */
bool sl_packet_open(struct sl_packet_broker *broker, uint8_t *packet, uint32_t bytes,
                    uint64_t time_ns);

__END_DECLS
