/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the policy record decoder, and checks that accepted input round-trips. */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/modules/authority/policy.h"
#include "tests/fuzz/fuzz.h"

/* Offsets of record fields that are computed by the encoder or are not signed. */
#define AT_ORIGINATOR 20
#define AT_HOPS       28

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct sl_cluster cluster = {{1, 2}, 3};
    uint8_t again[SL_STATE_BYTES_MAX];
    struct sl_policy policy;
    if (size > UINT16_MAX || !sl_policy_read(data, (uint32_t)size, &policy))
        return 0;
    SL_ASSERT(policy.key[policy.key_bytes] == '\0' && strlen(policy.key) == policy.key_bytes);
    SL_ASSERT((policy.operation == SL_POLICY_SET) == (sl_policy_member_id(&policy, &cluster) == 0));
    SL_ASSERT(sl_policy_write(again, sizeof(again), &cluster, &policy) == size);
    SL_ASSERT(memcmp(again + SL_RECORD_AT_WORD, data + SL_RECORD_AT_WORD,
                     AT_ORIGINATOR - SL_RECORD_AT_WORD) == 0);
    size_t text = size - AT_HOPS - 1 - SL_STATE_TAIL_BYTES;
    SL_ASSERT(memcmp(again + AT_HOPS + 1, data + AT_HOPS + 1, text) == 0);
    return 0;
}
