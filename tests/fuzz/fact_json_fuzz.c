/* SPDX-License-Identifier: BSD-3-Clause */
/* Any text as a fact of an authority's store; aborts if what was accepted is not written as the
 * same again. */
#include <string.h>

#include "lib/base/assert.h"
#include "ports/modules/authority/fact_file.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sl_fact fact, again;
    char why[SL_FACT_WHY];
    json_t *json = json_loadb((const char *)data, size, 0, NULL);
    int error = sl_fact_from_json(json, &fact, why, sizeof(why));
    json_decref(json);
    if (error != 0)
        return 0;
    SL_ASSERT(fact.key[fact.key_bytes] == '\0' && fact.value_bytes <= sizeof(fact.value));
    json = sl_fact_to_json(&fact);
    SL_ASSERT(json != NULL);
    SL_ASSERT(sl_fact_from_json(json, &again, why, sizeof(why)) == 0);
    SL_ASSERT(memcmp(&fact, &again, sizeof(fact)) == 0);
    json_decref(json);
    return 0;
}
