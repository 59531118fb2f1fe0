/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/key_ring.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include "lib/base/bytes.h"
#include "lib/base/errorf.h"
#include "lib/base/hex.h"
#include "lib/base/secret_memory.h"
#include "lib/text/lines.h"

struct sl_cluster_key sl_cluster_key_from_secret(enum sl_suite suite,
                                                 const uint8_t secret[SL_SECRET_BYTES])
{
    static const char label[] = "starling 1 group";
    uint8_t info[sizeof(label)], out[20];
    struct sl_cluster_key key = {.suite = (uint8_t)suite};
    memcpy(info, label, sizeof(label) - 1);
    info[sizeof(label) - 1] = (uint8_t)suite;
    memcpy(key.secret, secret, sizeof(key.secret));
    sl_hkdf_expand(secret, info, sizeof(info), out, sizeof(out));
    key.check[0] = sl_be64_load(out);
    key.check[1] = sl_be64_load(out + 8) | 1;
    key.fingerprint = sl_be32_load(out + 16);
    key.id = sl_key_id(key.fingerprint);
    return key;
}

static bool keys_equal(const struct sl_cluster_key *a, const struct sl_cluster_key *b)
{
    uint8_t differs = a->suite ^ b->suite;
    for (uint32_t i = 0; i < SL_SECRET_BYTES; i++)
        differs |= a->secret[i] ^ b->secret[i];
    sl_secret_scrub();
    return differs == 0;
}

bool sl_key_ring_equal(const struct sl_key_ring *a, const struct sl_key_ring *b)
{
    bool is_equal = a->count == b->count;
    for (uint32_t i = 0; i < a->count && is_equal; i++)
        is_equal = keys_equal(&a->keys[i], &b->keys[i]);
    return is_equal;
}

void sl_key_ring_prepare_successor(struct sl_key_ring *next, const struct sl_key_ring *ring,
                                   uint64_t now_ns)
{
    const struct sl_cluster_key *kept = sl_key_ring_find(next, ring->keys[0].id);
    next->number = ring->number + 1;
    next->skipped_ns = kept != NULL && keys_equal(kept, &ring->keys[0]) ? ring->skipped_ns : now_ns;
}

struct sl_key_info sl_key_ring_fingerprints(const struct sl_key_ring *ring)
{
    struct sl_key_info info = {.count = ring->count};
    for (uint32_t i = 0; i < ring->count; i++)
        info.fingerprints[i] = ring->keys[i].fingerprint;
    return info;
}

int sl_key_ring_install(struct sl_key_ring *ring, const struct sl_cluster_key *key)
{
    const struct sl_cluster_key *existing = sl_key_ring_find(ring, key->id);
    if (existing != NULL)
        return keys_equal(existing, key) ? -EALREADY : -EEXIST;
    if (ring->count == SL_RING_KEYS_MAX)
        return -ENOSPC;
    ring->keys[ring->count++] = *key;
    ring->number++;
    return 0;
}

int sl_key_ring_set_primary(struct sl_key_ring *ring, uint16_t id)
{
    const struct sl_cluster_key *key = sl_key_ring_find(ring, id);
    if (key == NULL)
        return -ENOENT;
    if (key == &ring->keys[0])
        return -EALREADY;
    struct sl_cluster_key moved = *key;
    memmove(&ring->keys[1], &ring->keys[0], (size_t)(key - ring->keys) * sizeof(moved));
    ring->keys[0] = moved;
    explicit_bzero(&moved, sizeof(moved));
    ring->number++;
    return 0;
}

int sl_key_ring_retire(struct sl_key_ring *ring, uint16_t id)
{
    const struct sl_cluster_key *key = sl_key_ring_find(ring, id);
    if (key == NULL)
        return -ENOENT;
    if (key == &ring->keys[0])
        return -EBUSY;
    const size_t index = (size_t)(key - ring->keys);
    ring->count--;
    memmove(&ring->keys[index], key + 1, (ring->count - index) * sizeof(*key));
    explicit_bzero(&ring->keys[ring->count], sizeof(*key));
    ring->number++;
    return 0;
}

/* ---- Key file parsing ---- */

static enum sl_suite parse_suite(const char *text, size_t bytes)
{
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++) {
        const char *name = sl_suite_name((enum sl_suite)suite);
        if (strlen(name) == bytes && strncasecmp(name, text, bytes) == 0)
            return (enum sl_suite)suite;
    }
    return SL_SUITE_NONE;
}

/* Return an error message, or NULL on success. Not inlined, so that its stack can be scrubbed. */
static __attribute__((noinline)) const char *parse_line(const char *line, size_t bytes,
                                                        struct sl_key_ring *ring)
{
    uint8_t secret[SL_SECRET_BYTES];
    size_t suite_bytes = 0;
    while (suite_bytes < bytes && line[suite_bytes] != ' ' && line[suite_bytes] != '\t')
        suite_bytes++;
    enum sl_suite suite = parse_suite(line, suite_bytes);
    if (suite == SL_SUITE_NONE)
        return "unknown cipher suite: expected AES-128-GCM, AES-256-GCM or ChaCha20-Poly1305";
    const char *digits = line + suite_bytes;
    while (digits < line + bytes && (*digits == ' ' || *digits == '\t'))
        digits++;
    if (!sl_hex_decode(digits, (size_t)(line + bytes - digits), secret, sizeof(secret))) {
        explicit_bzero(secret, sizeof(secret));
        return "expected exactly 64 hexadecimal digits after the cipher suite name";
    }
    struct sl_cluster_key key = sl_cluster_key_from_secret(suite, secret);
    int error = sl_key_ring_install(ring, &key);
    explicit_bzero(&key, sizeof(key));
    explicit_bzero(secret, sizeof(secret));
    if (error == -EALREADY)
        return "an earlier line has the same key; remove one of them";
    if (error == -EEXIST)
        return "an earlier key has the same ID; generate a new key";
    return error == -ENOSPC ? "too many keys (the maximum is 4); remove one" : NULL;
}

int sl_key_ring_parse(const char *text, size_t bytes, struct sl_key_ring *ring, char *errbuf,
                      size_t errbuf_size)
{
    struct sl_lines line;
    if (sl_lines_open(&line, text, bytes, errbuf, errbuf_size) != 0)
        return -EBADMSG;
    while (sl_lines_next_entry(&line)) {
        const char *error = parse_line(line.text, line.bytes, ring);
        sl_secret_scrub();
        if (error != NULL)
            return sl_lines_reject(&line, error, errbuf, errbuf_size);
    }
    if (ring->count == 0)
        return sl_errorf(EBADMSG, errbuf, errbuf_size,
                         "no keys found; restore the file or copy it from another member");
    return 0;
}
