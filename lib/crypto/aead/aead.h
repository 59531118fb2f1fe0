/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Authenticated encryption with associated data (AEAD, RFC 5116), with two backends:
 * intel-ipsec-mb, which is the fastest on x86, and nettle, which is portable. A backend must pass a
 * known-answer test at startup. Peers may use different backends.
 *
 * Any number of threads may seal and open between sl_aead_init() and sl_aead_close().
 */
#include <stdint.h>
#include <string.h>

__BEGIN_DECLS

#define SL_AEAD_KEY_BYTES_MAX 32
#define SL_AEAD_NONCE_BYTES   12
#define SL_AEAD_TAG_BYTES     16

/* Maximum size of a struct sl_aead_key over all backends. */
#define SL_AEAD_PREPARED_BYTES_MAX 4608

/* Cipher suites. The values are part of the wire format. Each cluster key has one suite. */
enum sl_suite {
    SL_SUITE_NONE,
    SL_SUITE_AES_128_GCM,
    SL_SUITE_AES_256_GCM,
    SL_SUITE_CHACHA20_POLY1305,
    SL_SUITE_COUNT
};

/*
 * An expanded key, aligned to 64 bytes. Its size depends on the backend and the CPU. It must be
 * protected like the raw key.
 */
struct sl_aead_key;

/* One in-place encryption or decryption operation. */
struct sl_aead_op {
    const struct sl_aead_key *key;
    const uint8_t *nonce; /* SL_AEAD_NONCE_BYTES; must never be reused with the same key */
    const uint8_t *aad;   /* authenticated but not encrypted */
    uint8_t *text;
    uint8_t *tag; /* SL_AEAD_TAG_BYTES */
    uint32_t aad_bytes, text_bytes;
    bool is_authentic; /* set by decryption; if false, `text` must be discarded */
};

struct sl_aead;

/* One backend's implementation of one cipher suite. */
struct sl_aead_backend {
    const char *name;
    uint32_t struct_bytes; /* size of the backend's expanded key struct */
    bool can_trim_key; /* the backend is expected to use only the key bytes that key_set writes */
    /* Returns false if the backend is not usable on this host. */
    bool (*init)(struct sl_aead *aead);
    void (*key_set)(const struct sl_aead *aead, struct sl_aead_key *key, const uint8_t *raw);
    void (*seal_burst)(const struct sl_aead *aead, struct sl_aead_op *texts, uint32_t count);
    void (*open_burst)(const struct sl_aead *aead, struct sl_aead_op *texts, uint32_t count);
};

struct sl_aead {
    const struct sl_aead_backend *library;
    enum sl_suite suite;
    void *manager; /* backend state in caller-provided memory; may be NULL */
    uint32_t manager_bytes;
    uint32_t prepared_bytes; /* expanded key size on this CPU, rounded up to cache lines */
};

/* Returns a name such as "AES-128-GCM". */
const char *sl_suite_name(enum sl_suite suite);

/* Return the length of a suite's raw key. */
uint32_t sl_suite_key_bytes(enum sl_suite suite);

/* Return the size of the 64-byte-aligned memory that sl_aead_init() needs. */
uint32_t sl_aead_memory_bytes(void);

/*
 * Select the first backend that passes its self-test. `memory` must remain valid until
 * sl_aead_close(). Returns 0, -EINVAL for an unknown suite, or -EOPNOTSUPP if no backend works on
 * this host.
 */
int sl_aead_init(struct sl_aead *aead, enum sl_suite suite, void *memory);
void sl_aead_close(struct sl_aead *aead);

/* Return whether concurrent AES-GCM calls contend for a cache line in the installed library. */
bool sl_aead_has_thread_contention(void);

/* Return the name of the selected backend. */
static inline const char *sl_aead_name(const struct sl_aead *aead)
{
    return aead->library->name;
}

static inline void sl_aead_key_set(const struct sl_aead *aead, struct sl_aead_key *key,
                                   const uint8_t *raw)
{
    aead->library->key_set(aead, key, raw);
}

static inline void sl_aead_seal_burst(const struct sl_aead *aead, struct sl_aead_op *ops,
                                      uint32_t count)
{
    aead->library->seal_burst(aead, ops, count);
}

static inline void sl_aead_open_burst(const struct sl_aead *aead, struct sl_aead_op *ops,
                                      uint32_t count)
{
    aead->library->open_burst(aead, ops, count);
}

/* Compare two authentication tags in constant time. */
static inline bool sl_aead_tags_equal(const uint8_t a[SL_AEAD_TAG_BYTES],
                                      const uint8_t b[SL_AEAD_TAG_BYTES])
{
    uint64_t x[2], y[2];
    memcpy(x, a, sizeof(x));
    memcpy(y, b, sizeof(y));
    return ((x[0] ^ y[0]) | (x[1] ^ y[1])) == 0;
}

/* ---- Key derivation: HKDF with SHA-256 (RFC 5869). Thread-safe. ---- */

#define SL_SECRET_BYTES 32

/*
 * HKDF-Extract: derive a uniform secret from nonuniform input, such as an X25519 result. Random
 * keys can skip this step (section 3.3). `salt` is a NUL-terminated string.
 */
void sl_hkdf_extract(const char *salt, const uint8_t shared[SL_SECRET_BYTES],
                     uint8_t secret[SL_SECRET_BYTES]);

/* HKDF-Expand. `out_bytes` must not exceed 255 * 32. Deriving one key takes about 0.4 us. */
void sl_hkdf_expand(const uint8_t secret[SL_SECRET_BYTES], const void *info, uint32_t info_bytes,
                    uint8_t *out, uint32_t out_bytes);

__END_DECLS
