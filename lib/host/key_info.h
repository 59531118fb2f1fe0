/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Key info lists the cluster keys that a member has installed, so that an operator can tell when
 * the next step of a rotation is safe. It is a field of the member's ALIVE record
 * (lib/wire/WIRE.md), omitted if the member has only one key.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;

#define SL_RING_KEYS_MAX 4

struct sl_key_info {
    uint32_t count;
    uint32_t fingerprints[SL_RING_KEYS_MAX]; /* the member encrypts with the first key */
};

/* Return the key ID used in frames and shown to users. It is never 0. */
static inline uint16_t sl_key_id(uint32_t fingerprint)
{
    return fingerprint >> 16 != 0 ? (uint16_t)(fingerprint >> 16) : 1;
}

/*
 * Engine command: advertise this node's keys. The argument is a struct sl_key_info. Return 0,
 * -EINVAL, or -EAGAIN if the new ALIVE record cannot be stored yet, in which case the previous keys
 * remain advertised.
 */
int sl_engine_advertise_keys(struct sl_engine *engine, uint64_t now_ns, const void *info,
                             uint32_t bytes);

__END_DECLS
