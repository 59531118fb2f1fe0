/* SPDX-License-Identifier: BSD-3-Clause */
/* The file has a header, one record per session, and a checksum. Integers are big-endian. */
#include "ports/modules/bfd/restart_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/bytes.h"
#include "lib/base/hash.h"

#define MAGIC          0x534c4246 /* "SLBF" */
#define FORMAT_VERSION 1
#define CHECKSUM_BYTES 8
#define FILE_BYTES_MAX (1 << 20) /* more than a full session table needs */

/* Field offsets in the header. */
enum {
    MAGIC_AT = 0,
    VERSION_AT = 4,
    UNTIL_AT = 8,
    HEADER_BYTES = 16,
};

/* Field offsets in a record. The peer's other parameters are learned from its next packet. */
enum {
    LOCAL_AT = 0,
    REMOTE_AT = 16,
    INTERFACE_AT = 32,
    DISCRIMINATOR_AT = 36,
    RX_AT = 40,
    AUTH_SENT_AT = 44,
    AUTH_RECEIVED_AT = 48,
    REMOTE_DISCRIMINATOR_AT = 52,
    REMOTE_TX_AT = 56,
    REMOTE_RX_AT = 60,
    REMOTE_MULTIPLIER_AT = 64,
    FLAGS_AT = 65,
    SOURCE_PORT_AT = 66,
    RECORD_BYTES = 68,
};

enum {
    FLAG_MULTIHOP = 0x01,
    FLAG_AUTH_KNOWN = 0x02,
    FLAG_REMOTE_INDEPENDENT = 0x04,
    FLAG_STATIC = 0x08,
};

static uint64_t compute_checksum(const uint8_t *bytes, size_t file_bytes)
{
    static const struct sl_hash_key zero_key;
    return sl_hash(&zero_key, bytes, file_bytes - CHECKSUM_BYTES);
}

static void write_record(uint8_t *out, const struct sl_bfd_saved_session *session)
{
    memcpy(out + LOCAL_AT, session->path.local, sizeof(session->path.local));
    memcpy(out + REMOTE_AT, session->path.remote, sizeof(session->path.remote));
    sl_be32_store(out + INTERFACE_AT, session->path.interface);
    sl_be32_store(out + DISCRIMINATOR_AT, session->discriminator);
    sl_be32_store(out + RX_AT, session->rx_us);
    sl_be32_store(out + AUTH_SENT_AT, session->auth.sent);
    sl_be32_store(out + AUTH_RECEIVED_AT, session->auth.received);
    sl_be32_store(out + REMOTE_DISCRIMINATOR_AT, session->remote.discriminator);
    sl_be32_store(out + REMOTE_TX_AT, session->remote.min_tx_us);
    sl_be32_store(out + REMOTE_RX_AT, session->remote.min_rx_us);
    out[REMOTE_MULTIPLIER_AT] = session->remote.detect_multiplier;
    out[FLAGS_AT] =
        (uint8_t)((session->path.is_multihop ? FLAG_MULTIHOP : 0) |
                  (session->is_static ? FLAG_STATIC : 0) |
                  (session->auth.received_known ? FLAG_AUTH_KNOWN : 0) |
                  (session->remote.control_plane_independent ? FLAG_REMOTE_INDEPENDENT : 0));
    sl_be16_store(out + SOURCE_PORT_AT, session->source_port);
}

/* Return false if the record cannot describe an Up session. */
static bool parse_record(const uint8_t *in, struct sl_bfd_saved_session *session)
{
    memcpy(session->path.local, in + LOCAL_AT, sizeof(session->path.local));
    memcpy(session->path.remote, in + REMOTE_AT, sizeof(session->path.remote));
    session->path.interface = sl_be32_load(in + INTERFACE_AT);
    session->discriminator = sl_be32_load(in + DISCRIMINATOR_AT);
    session->rx_us = sl_be32_load(in + RX_AT);
    session->auth.sent = sl_be32_load(in + AUTH_SENT_AT);
    session->auth.received = sl_be32_load(in + AUTH_RECEIVED_AT);
    session->remote.discriminator = sl_be32_load(in + REMOTE_DISCRIMINATOR_AT);
    session->remote.min_tx_us = sl_be32_load(in + REMOTE_TX_AT);
    session->remote.min_rx_us = sl_be32_load(in + REMOTE_RX_AT);
    session->remote.detect_multiplier = in[REMOTE_MULTIPLIER_AT];
    session->path.is_multihop = (in[FLAGS_AT] & FLAG_MULTIHOP) != 0;
    session->auth.received_known = (in[FLAGS_AT] & FLAG_AUTH_KNOWN) != 0;
    session->remote.control_plane_independent = (in[FLAGS_AT] & FLAG_REMOTE_INDEPENDENT) != 0;
    session->is_static = (in[FLAGS_AT] & FLAG_STATIC) != 0;
    session->source_port = sl_be16_load(in + SOURCE_PORT_AT);
    return session->discriminator != 0 && session->remote.discriminator != 0 &&
           session->remote.detect_multiplier != 0;
}

/* The file is useless after a reboot, so it is not synced to disk. */
int sl_bfd_restart_file_write(int fd, const struct sl_bfd_restart_state *state)
{
    const size_t size = HEADER_BYTES + (size_t)state->count * RECORD_BYTES + CHECKSUM_BYTES;
    uint8_t *bytes = malloc(size);
    if (bytes == NULL)
        return -ENOMEM;
    sl_be32_store(bytes + MAGIC_AT, MAGIC);
    sl_be32_store(bytes + VERSION_AT, FORMAT_VERSION);
    sl_be64_store(bytes + UNTIL_AT, state->until_ns);
    for (size_t i = 0; i < state->count; i++)
        write_record(bytes + HEADER_BYTES + i * RECORD_BYTES, &state->sessions[i]);
    sl_be64_store(bytes + size - CHECKSUM_BYTES, compute_checksum(bytes, size));
    const ssize_t written = pwrite(fd, bytes, size, 0);
    int error = written < 0 || ftruncate(fd, written) != 0 ? -errno : 0;
    if (error == 0 && (size_t)written != size)
        error = -ENOSPC;
    free(bytes);
    return error;
}

static int parse_file(const uint8_t *bytes, size_t size, uint64_t now_ns,
                      struct sl_bfd_restart_state *out)
{
    const size_t record_bytes = size - HEADER_BYTES - CHECKSUM_BYTES;
    struct sl_bfd_restart_state state = {.until_ns = sl_be64_load(bytes + UNTIL_AT),
                                         .count = (uint32_t)(record_bytes / RECORD_BYTES)};
    if (sl_be32_load(bytes + MAGIC_AT) != MAGIC)
        return -EBADMSG;
    if (sl_be32_load(bytes + VERSION_AT) != FORMAT_VERSION)
        return -EPROTONOSUPPORT;
    if (record_bytes % RECORD_BYTES != 0 ||
        sl_be64_load(bytes + size - CHECKSUM_BYTES) != compute_checksum(bytes, size))
        return -EBADMSG;
    /* A deadline that is too far ahead comes from an earlier boot. */
    if (state.until_ns <= now_ns || state.until_ns - now_ns > 1000ull * SL_BFD_RESTART_US)
        return -ETIME;
    state.sessions = calloc(state.count, sizeof(state.sessions[0]));
    if (state.sessions == NULL && state.count > 0)
        return -ENOMEM;
    for (size_t i = 0; i < state.count; i++) {
        if (!parse_record(bytes + HEADER_BYTES + i * RECORD_BYTES, &state.sessions[i])) {
            free(state.sessions);
            return -EBADMSG;
        }
    }
    *out = state;
    return 0;
}

int sl_bfd_restart_file_read(int fd, uint64_t now_ns, struct sl_bfd_restart_state *out)
{
    struct stat file;
    if (fstat(fd, &file) != 0)
        return -errno;
    if (file.st_size < HEADER_BYTES + CHECKSUM_BYTES || file.st_size > FILE_BYTES_MAX)
        return -EBADMSG;
    const size_t size = (size_t)file.st_size;
    uint8_t *bytes = malloc(size);
    if (bytes == NULL)
        return -ENOMEM;
    const int error =
        pread(fd, bytes, size, 0) == file.st_size ? parse_file(bytes, size, now_ns, out) : -EIO;
    free(bytes);
    return error;
}
