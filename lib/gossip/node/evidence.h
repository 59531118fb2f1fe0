/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Requirements for accepting other nodes' reports about a member. They are derived from the
 * credentials and the signing mode, so other code does not need to inspect either.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/host/credentials.h"
#include "lib/host/limits.h"

/* Accusers required to accept a DEAD record. This tolerates three compromised members. */
#define SL_ACCUSERS_NEEDED 4

struct sl_evidence {
    bool keeps_signatures;   /* this node creates, verifies, and forwards signatures */
    bool is_signed;          /* signing is enforced for member records and items */
    bool is_certified;       /* signing keys must be certified by the authority */
    bool requires_two_zones; /* accusers must span two zones, if two are reachable */
    uint8_t accusers_needed; /* distinct accusers required for DEAD, or 0 for no minimum */
    uint8_t accusers_kept;   /* maximum accusers stored per suspicion */
};

/* `credentials` is NULL if signing is off. Permissive mode also accepts unsigned records. */
static inline void sl_evidence_configure(struct sl_evidence *rules,
                                         const struct sl_credentials *credentials,
                                         bool is_permissive)
{
    rules->keeps_signatures = credentials != NULL;
    rules->is_signed = rules->keeps_signatures && !is_permissive;
    rules->is_certified = rules->keeps_signatures && credentials->has_authority;
    rules->requires_two_zones = rules->is_signed;
    rules->accusers_needed = rules->is_signed ? SL_ACCUSERS_NEEDED : 0;
    rules->accusers_kept = rules->keeps_signatures ? SL_ACCUSERS_NEEDED : SL_ACCUSERS_MAX;
}
