/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/self_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ports/dns/seed.h"
#include "ports/os/endpoint_text.h"

#define LINE_BYTES 128

static void read_service(struct sl_self_kept *kept, const char *line)
{
    char name[16];
    uint64_t for_s = 0, until_s = 0;
    int fields = sscanf(line, "service %15s %" SCNu64 " %" SCNu64, name, &for_s, &until_s);
    for (uint32_t s = 0; s < SL_SERVICE_COUNT && (fields == 1 || fields == 3); s++) {
        bool needs_end = s == SL_SERVICE_MAINTENANCE;
        if (strcmp(name, sl_service_name((enum sl_service)s)) != 0 || (needs_end && for_s == 0))
            continue;
        kept->service = s;
        kept->for_s = for_s;
        kept->until_s = until_s;
    }
}

static void read_member(struct sl_self_kept *kept, const char *line)
{
    char text[LINE_BYTES], why[256];
    struct sl_seed seed;
    if (sscanf(line, "member %127s", text) != 1 ||
        sl_seed_parse(text, 0, &seed, why, sizeof(why)) != 0 || !seed.numeric)
        return;
    if (kept->member_count == SL_FORMER_MAX) {
        memmove(kept->members, kept->members + 1, (SL_FORMER_MAX - 1) * sizeof(kept->members[0]));
        kept->member_count--;
    }
    kept->members[kept->member_count++] = seed.endpoint;
}

struct sl_self_kept sl_self_text_read(const char *text, size_t bytes)
{
    struct sl_self_kept kept = {.service = SL_SERVICE_SERVING};
    const char *end;
    for (const char *at = text; (end = memchr(at, '\n', bytes - (size_t)(at - text))) != NULL;
         at = end + 1) {
        char line[LINE_BYTES];
        if (snprintf(line, sizeof(line), "%.*s", (int)(end - at), at) >= (int)sizeof(line))
            continue;
        read_service(&kept, line);
        read_member(&kept, line);
    }
    return kept;
}

size_t sl_self_text_write(const struct sl_self_kept *kept, char out[SL_SELF_TEXT_BYTES])
{
    int used = snprintf(out, SL_SELF_TEXT_BYTES, "service %s",
                        sl_service_name((enum sl_service)kept->service));
    if (kept->for_s != 0)
        used += snprintf(out + used, SL_SELF_TEXT_BYTES - (size_t)used, " %" PRIu64 " %" PRIu64,
                         kept->for_s, kept->until_s);
    out[used++] = '\n';
    for (uint32_t i = 0; i < kept->member_count; i++)
        used += snprintf(out + used, SL_SELF_TEXT_BYTES - (size_t)used, "member %s\n",
                         sl_endpoint_text(&kept->members[i]).text);
    return (size_t)used;
}

struct sl_service_command sl_self_text_service(const struct sl_self_kept *kept, uint64_t now_s)
{
    uint64_t left_s = kept->until_s > now_s ? kept->until_s - now_s : 0;
    if (left_s > kept->for_s)
        left_s = kept->for_s;
    if (left_s > SL_MAINTENANCE_NS_MAX / 1000000000u)
        left_s = SL_MAINTENANCE_NS_MAX / 1000000000u;
    if (kept->for_s != 0 && left_s == 0)
        return (struct sl_service_command){.service = SL_SERVICE_SERVING};
    return (struct sl_service_command){.service = kept->service, .for_ns = left_s * 1000000000u};
}
