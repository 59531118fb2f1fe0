/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Authenticated encryption with associated data (AEAD, RFC 5116) of frames: one interface to the
 * libraries that do it. intel-ipsec-mb is the quickest on x86, nettle works everywhere. A library
 * is used only if it passes a test against known vectors at start. The choice does not depend on
 * peers.
 *
 * Threads: one calls sl_aead_init() and sl_aead_close(); between these any number may seal and
 * open.
 */
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

__BEGIN_DECLS

#define SL_AEAD_KEY_BYTES_MAX 32
#define SL_AEAD_NONCE_BYTES   12
#define SL_AEAD_TAG_BYTES     16

/* The size of a struct sl_aead_key with any library. */
#define SL_AEAD_PREPARED_BYTES_MAX 4608

/* These numbers are on the wire. All members of a cluster use the same suite. */
enum sl_suite {
    SL_SUITE_NONE,
    SL_SUITE_AES_128_GCM,
    SL_SUITE_AES_256_GCM,
    SL_SUITE_CHACHA20_POLY1305,
    SL_SUITE_COUNT
};

/* A key that is prepared for use. Its size depends on library and CPU, its alignment is 64 bytes.
 * It is as secret as the key. */
struct sl_aead_key;

/* One text to be sealed or opened in place. */
struct sl_aead_text {
    const struct sl_aead_key *key;
    const uint8_t *nonce; /* SL_AEAD_NONCE_BYTES; never twice for texts of one key */
    const uint8_t *head;  /* authenticated, and left readable */
    uint8_t *text;
    uint8_t *tag; /* SL_AEAD_TAG_BYTES */
    uint32_t head_bytes, text_bytes;
    bool is_good; /* set by opening. If false, the text is garbage */
};

struct sl_aead;

/* What a library does for one suite. */
struct sl_aead_library {
    const char *name;
    uint32_t struct_bytes; /* size of its type for a prepared key */
    bool has_spare_room;   /* it never touches what key_set leaves unwritten at the type's end */
    /* false: it does not work on this machine. */
    bool (*init)(struct sl_aead *aead);
    void (*key_set)(const struct sl_aead *aead, struct sl_aead_key *key, const uint8_t *raw);
    void (*seal_n)(const struct sl_aead *aead, struct sl_aead_text *texts, uint32_t count);
    void (*open_n)(const struct sl_aead *aead, struct sl_aead_text *texts, uint32_t count);
};

struct sl_aead {
    const struct sl_aead_library *library;
    enum sl_suite suite;
    void *manager; /* the library's state, in the caller's memory; NULL: it needs none */
    uint32_t manager_bytes;
    uint32_t prepared_bytes; /* size of a struct sl_aead_key on this CPU; whole cache lines */
};

/* Returns a name such as "AES-128-GCM". */
const char *sl_suite_name(enum sl_suite suite);

/* Bytes of a suite's key before it is prepared. */
uint32_t sl_suite_key_bytes(enum sl_suite suite);

/* Bytes, aligned to 64, that sl_aead_init() needs. */
uint32_t sl_aead_memory_bytes(void);

/* Chooses the first library that passes its test. memory stays in use until sl_aead_close(). 0;
 * -EINVAL: no such suite; -EOPNOTSUPP: no library can do it on this machine. */
int sl_aead_init(struct sl_aead *aead, enum sl_suite suite, void *memory);
void sl_aead_close(struct sl_aead *aead);

/* Do threads that use AES-GCM at the same time slow each other with this machine's library? */
bool sl_aead_threads_contend(void);

/* The name of the library that was chosen. */
static inline const char *sl_aead_name(const struct sl_aead *aead)
{
    return aead->library->name;
}

static inline void sl_aead_key_set(const struct sl_aead *aead, struct sl_aead_key *key,
                                   const uint8_t *raw)
{
    aead->library->key_set(aead, key, raw);
}

static inline void sl_aead_seal_n(const struct sl_aead *aead, struct sl_aead_text *texts,
                                  uint32_t count)
{
    aead->library->seal_n(aead, texts, count);
}

static inline void sl_aead_open_n(const struct sl_aead *aead, struct sl_aead_text *texts,
                                  uint32_t count)
{
    aead->library->open_n(aead, texts, count);
}

/* Compares tags in a time that does not depend on them. */
static inline bool sl_tags_are_equal(const uint8_t a[SL_AEAD_TAG_BYTES],
                                     const uint8_t b[SL_AEAD_TAG_BYTES])
{
    uint64_t x[2], y[2];
    memcpy(x, a, sizeof(x));
    memcpy(y, b, sizeof(y));
    return ((x[0] ^ y[0]) | (x[1] ^ y[1])) == 0;
}

/* ---- key derivation: HKDF with SHA-256 (RFC 5869); pure, any thread ---- */

#define SL_SECRET_BYTES 32

/* HKDF-Extract: makes a uniform secret from one that is not, such as a result of X25519. A random
 * secret does not need it (section 3.3). `salt` is text. */
void sl_extract(const char *salt, const uint8_t shared[SL_SECRET_BYTES],
                uint8_t secret[SL_SECRET_BYTES]);

/* HKDF-Expand. out_bytes: at most 255 * 32. About 0.4 us. */
void sl_derive(const uint8_t secret[SL_SECRET_BYTES], const void *info, uint32_t info_bytes,
               uint8_t *out, uint32_t out_bytes);

__END_DECLS
