/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the JSON form of policy records, and checks that accepted input round-trips. */
#include <string.h>

#include "lib/base/assert.h"
#include "ports/modules/authority/policy_file.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sl_policy policy, again;
    char errbuf[SL_POLICY_ERRBUF_SIZE];
    json_t *json = json_loadb((const char *)data, size, 0, NULL);
    int error = sl_policy_from_json(json, &policy, errbuf, sizeof(errbuf));
    json_decref(json);
    if (error != 0)
        return 0;
    SL_ASSERT(policy.key[policy.key_bytes] == '\0' && policy.value_bytes <= sizeof(policy.value));
    json = sl_policy_to_json(&policy);
    SL_ASSERT(json != NULL);
    SL_ASSERT(sl_policy_from_json(json, &again, errbuf, sizeof(errbuf)) == 0);
    SL_ASSERT(memcmp(&policy, &again, sizeof(policy)) == 0);
    json_decref(json);
    return 0;
}
