/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the key and certificate parser, and checks that accepted input round-trips. */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/crypto/sign/credential.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sl_credential read, again;
    char errbuf[SL_CREDENTIAL_ERRBUF_SIZE] = "", text[SL_CREDENTIAL_BYTES];
    int error = sl_credential_parse((const char *)data, size, &read, errbuf, sizeof(errbuf));
    SL_ASSERT(error == 0 ? errbuf[0] == '\0' : errbuf[0] != '\0' && strchr(errbuf, '\n') == NULL);
    if (error != 0)
        return 0;
    (void)sl_credential_is_signed(&read);
    size_t bytes = sl_credential_print(&read, text, sizeof(text));
    SL_ASSERT(bytes != 0);
    SL_ASSERT(sl_credential_parse(text, bytes, &again, errbuf, sizeof(errbuf)) == 0);
    memset(read.earlier_key, 0, sizeof(read.earlier_key)); /* it is not printed */
    SL_ASSERT(memcmp(&read, &again, sizeof(read)) == 0);
    return 0;
}
