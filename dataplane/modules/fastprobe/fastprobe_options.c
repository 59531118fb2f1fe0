/* SPDX-License-Identifier: BSD-3-Clause */
/* The [neighbors] section of the configuration. */
#include <string.h>

#include "dataplane/config/config_module.h"
#include "dataplane/config/option_value.h"
#include "dataplane/config/options_check.h"
#include "lib/base/macros.h"

static int parse_names(const char *text, void *field, char *errbuf, size_t errbuf_size)
{
    struct sl_fastprobe_config *fastprobe = field;
    return sl_option_parse_names(text, fastprobe->names, &fastprobe->name_count, SL_FASTPROBE_MAX,
                                 errbuf, errbuf_size);
}

static bool are_names_equal(const void *one, const void *other)
{
    const struct sl_fastprobe_config *a = one, *b = other;
    return a->name_count == b->name_count && memcmp(a->names, b->names, sizeof(a->names)) == 0;
}

static const struct sl_option_list names = {parse_names, are_names_equal};

static const struct sl_option options[] = {
    SL_OPTION_OF_LIST("neighbors", "members", names, fastprobe, "", NULL,
                      "Members to probe every few milliseconds, so that this node detects their "
                      "failure within tens of milliseconds."),
    SL_OPTION("neighbors", "same_zone", CHOICE, fastprobe.same_zone, 0, 0, "no|yes", "no", NULL,
              "Also send fast probes to all members in this node's zone."),
    SL_OPTION("neighbors", "tag", NAME, fastprobe.tag, 0, SL_FASTPROBE_TAG_BYTES_MAX, NULL, "",
              NULL, "Also send fast probes to members with this tag, such as role=router."),
    SL_OPTION("neighbors", "interval", DURATION, fastprobe.interval_ns, 0, UINT64_MAX, NULL, "10ms",
              NULL,
              "Interval between probes to each neighbor, from 3ms to 50ms. On both this node and "
              "the neighbor, bandwidth_limit and join_bandwidth_limit must be high enough for the "
              "probe traffic."),
    SL_OPTION("neighbors", "multiplier", NUMBER, fastprobe.multiplier, 2, 50, NULL, "3", NULL,
              "Number of intervals without a reply before a neighbor is declared down. With a "
              "value of N, a neighbor can pause for N - 1 intervals without being declared down."),
};

static int check_options(const struct sl_option_check *c)
{
    struct sl_options *o = c->options;
    const char *tag = o->fastprobe.tag, *equals = strchr(tag, '=');
    if (tag[0] != '\0' && (equals == NULL || equals == tag || equals - tag > SL_TAG_KEY_BYTES_MAX))
        return sl_option_report_invalid(c, "neighbors", "tag",
                                        "'%s' is not a valid tag; expected key=value", tag);
    if (o->fastprobe.name_count > 0 || o->fastprobe.same_zone != 0 || tag[0] != '\0')
        o->config.fastprobe = &o->fastprobe;
    o->fastprobe.lanes = o->workers;
    return 0;
}

const struct sl_config_module sl_fastprobe_config_module = {
    .options = options,
    .option_count = SL_COUNT_OF(options),
    .check = check_options,
};
