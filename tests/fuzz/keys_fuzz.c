/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the key file parser. */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/crypto/seal/key_ring.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sl_key_ring ring = {0};
    char errbuf[512] = "";
    int error = sl_key_ring_parse((const char *)data, size, &ring, errbuf, sizeof(errbuf));
    SL_ASSERT(ring.count <= SL_RING_KEYS_MAX);
    /* The error must be one line, and not empty. */
    SL_ASSERT(error == 0 ? ring.count > 0 : errbuf[0] != '\0' && strchr(errbuf, '\n') == NULL);
    for (uint32_t i = 0; i < ring.count; i++)
        SL_ASSERT(sl_key_ring_find(&ring, ring.keys[i].id) == &ring.keys[i]);
    return 0;
}
