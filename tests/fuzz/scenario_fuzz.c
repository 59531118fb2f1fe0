/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the simulator's scenario parser. */
#include <stdlib.h>
#include <string.h>

#include "bench/sim/language/scenario.h"
#include "lib/base/assert.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char errbuf[SIM_ERRBUF_SIZE] = "";
    struct sim_scenario *scenario = malloc(sizeof(*scenario));
    char *text = malloc(size + 1);
    SL_ASSERT(text != NULL && scenario != NULL);
    if (size != 0)
        memcpy(text, data, size);
    text[size] = '\0';
    int error = sim_scenario_parse(scenario, "fuzz.scenario", text, errbuf, sizeof(errbuf));
    SL_ASSERT(error == 0 || errbuf[0] != '\0');
    free(text);
    free(scenario);
    return 0;
}
