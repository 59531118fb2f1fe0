/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the parser of port.device. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "ports/packet_io/device/spec.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sl_port_spec spec;
    char errbuf[256] = "", argument[512], device[128];
    char *text = malloc(size + 1);
    SL_ASSERT(text != NULL);
    if (size != 0)
        memcpy(text, data, size);
    text[size] = '\0';
    int error = sl_port_spec_parse(text, &spec, errbuf, sizeof(errbuf));
    SL_ASSERT(error == 0 ? errbuf[0] == '\0' : errbuf[0] != '\0');
    if (error == 0) {
        sl_port_spec_redact(text);
        SL_ASSERT(strcmp(spec.text, text) == 0);
        sl_port_spec_device_name(&spec, device, sizeof(device));
        (void)sl_port_spec_eal_argument(&spec, 32, argument, sizeof(argument));
    }
    free(text);
    return 0;
}
