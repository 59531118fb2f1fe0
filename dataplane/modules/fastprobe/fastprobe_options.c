/* SPDX-License-Identifier: BSD-3-Clause */
/* The section [fast_probe] of the configuration. */
#include <string.h>

#include "dataplane/config/config_module.h"
#include "dataplane/config/option_value.h"
#include "dataplane/config/options_check.h"
#include "lib/api/macros.h"

static int parse_names(const char *text, void *field, char *why, size_t why_bytes)
{
    struct sl_fastprobe_config *fastprobe = field;
    return sl_option_parse_names(text, fastprobe->names, &fastprobe->name_count, SL_FASTPROBE_MAX,
                                 why, why_bytes);
}

static bool are_names_equal(const void *one, const void *other)
{
    const struct sl_fastprobe_config *a = one, *b = other;
    return a->name_count == b->name_count && memcmp(a->names, b->names, sizeof(a->names)) == 0;
}

static const struct sl_option_list names = {parse_names, are_names_equal};

static const struct sl_option options[] = {
    SL_OPTION_OF_LIST(
        "fast_probe", "members", names, fastprobe, "", NULL,
        "Names of fast neighbours, separated by commas. This node probes them every few "
        "milliseconds, and knows within tens of milliseconds when one stops answering."),
    SL_OPTION("fast_probe", "same_zone", CHOICE, fastprobe.own_zone, 0, 0, "no|yes", "no", NULL,
              "yes: all members of this node's zone are fast neighbours, too."),
    SL_OPTION("fast_probe", "tag", STRING, fastprobe.tag, 0, SL_FASTPROBE_TAG_BYTES_MAX, NULL, "",
              NULL,
              "Members with this tag, such as role=router, are fast neighbours, too. Empty: none."),
    SL_OPTION("fast_probe", "interval", DURATION, fastprobe.interval_ns, 0, UINT64_MAX, NULL,
              "10ms", NULL,
              "Time between two PINGs to a fast neighbour, 3ms to 50ms. bandwidth_limit and "
              "join_bandwidth_limit "
              "must have room for the PINGs, here and at the neighbours."),
    SL_OPTION(
        "fast_probe", "multiplier", NUMBER, fastprobe.multiplier, 2, 50, NULL, "3", NULL,
        "Number of intervals without an answer after which a fast neighbour is down. A pause of "
        "one interval less is harmless."),
};

static int check(const struct sl_option_check *c)
{
    struct sl_options *o = c->options;
    const char *tag = o->fastprobe.tag, *equals = strchr(tag, '=');
    if (tag[0] != '\0' && (equals == NULL || equals == tag || equals - tag > SL_TAG_KEY_BYTES_MAX))
        return sl_check_refuse(c, "fast_probe", "tag", "'%s' is no tag; write key=value", tag);
    if (o->fastprobe.name_count > 0 || o->fastprobe.own_zone != 0 || tag[0] != '\0')
        o->config.fastprobe = &o->fastprobe;
    o->fastprobe.lanes = o->workers + 1;
    return 0;
}

const struct sl_config_module sl_fastprobe_config_module = {
    .options = options,
    .option_count = SL_COUNT_OF(options),
    .check = check,
};
