/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The rules of evidence: what shows that something is true of a member, if this node has not found
 * it out by its own probe. Set when the engine is created, so that no other code looks for
 * credentials. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/credentials.h"
#include "lib/api/limits.h"

/* Accusers that a death needs: three members that were taken over are too few. */
#define SL_ACCUSERS_NEEDED 4

struct sl_evidence {
    bool keeps_signatures; /* this node signs, checks others' signatures and passes them on */
    bool is_signed;    /* claims, state and accusations count only with their author's signature */
    bool is_certified; /* an authority has certified all members that sign, so none is invented */
    bool is_of_two_zones;    /* a death needs accusers of two zones, if two are in reach */
    uint8_t accusers_needed; /* distinct accusers that a death needs; 0: one is enough */
    uint8_t accusers_kept;   /* per suspicion */
};

/* credentials: NULL if members do not sign. takes_unsigned: while the cluster changes to signed
 * claims, unsigned ones count, too. */
static inline void sl_evidence_set(struct sl_evidence *rules,
                                   const struct sl_credentials *credentials, bool takes_unsigned)
{
    rules->keeps_signatures = credentials != NULL;
    rules->is_signed = rules->keeps_signatures && !takes_unsigned;
    rules->is_certified = rules->keeps_signatures && credentials->has_authority;
    rules->is_of_two_zones = rules->is_signed;
    rules->accusers_needed = rules->is_signed ? SL_ACCUSERS_NEEDED : 0;
    rules->accusers_kept = rules->keeps_signatures ? SL_ACCUSERS_NEEDED : SL_ACCUSERS_MAX;
}
