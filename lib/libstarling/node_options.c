/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/libstarling/node_options.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "lib/base/arena.h"
#include "lib/base/assert.h"
#include "lib/base/errorf.h"
#include "lib/base/macros.h"
#include "lib/host/profile.h"
#include "lib/host/tags.h"
#include "lib/libstarling/sized.h"
#include "lib/text/names.h"
#include "lib/wire/identity.h"

#define NEIGHBOR_INTERVAL_NS 10000000
#define NEIGHBOR_MULTIPLIER  3

int sl_node_fail_einval(char *errbuf, const char *message)
{
    if (errbuf != NULL)
        snprintf(errbuf, SL_ERRBUF_SIZE, "%s", message);
    return -EINVAL;
}

int sl_node_fail_nomem(char *errbuf)
{
    (void)sl_node_fail_einval(errbuf, "out of memory");
    return -ENOMEM;
}

/* Copy the option's value, a name or a tag, to `out`. Return 0 or -EINVAL. */
static int copy_name(char *out, size_t out_bytes, const char *option, const char *text,
                     char *errbuf)
{
    if (text == NULL || (size_t)snprintf(out, out_bytes, "%s", text) >= out_bytes)
        return sl_errorf(EINVAL, errbuf, SL_ERRBUF_SIZE,
                         "%s is missing or is longer than %zu bytes", option, out_bytes - 1);
    return sl_name_check(option, text, strlen(text), errbuf, SL_ERRBUF_SIZE);
}

/* Validate the addresses now, because peers would reject them silently. */
static int check_identity(const struct sl_config *config, char *errbuf)
{
    const struct sl_identity identity = {.v4 = config->v4,
                                         .v6 = config->v6,
                                         .name = config->name,
                                         .zone = config->zone,
                                         .name_bytes = (uint8_t)strlen(config->name),
                                         .zone_bytes = (uint8_t)strlen(config->zone)};
    if (sl_identity_is_valid(&identity))
        return 0;
    return sl_node_fail_einval(
        errbuf, "options.v4 or v6 is not a unicast address (use v4 for IPv4 and v6 for IPv6)");
}

static int parse_fastprobe_tag(struct sl_fastprobe_config *fastprobe, const char *tag, char *errbuf)
{
    const char *equals = strchr(tag, '=');
    if (equals == NULL || equals == tag || equals - tag > SL_TAG_KEY_BYTES_MAX)
        return sl_node_fail_einval(errbuf, "invalid options.neighbor_tag: expected key=value");
    return copy_name(fastprobe->tag, sizeof(fastprobe->tag), "options.neighbor_tag", tag, errbuf);
}

static int configure_fastprobe(const struct sl_node_options *options,
                               struct sl_fastprobe_config *fastprobe, char *errbuf)
{
    const uint64_t multiplier = options->neighbor_multiplier;
    for (const char *const *name = options->neighbors; name != NULL && *name != NULL; name++) {
        if (fastprobe->name_count == SL_FASTPROBE_MAX)
            return sl_node_fail_einval(errbuf, "options.neighbors has more than 256 names");
        if (copy_name(fastprobe->names[fastprobe->name_count++], sizeof(fastprobe->names[0]),
                      "a name in options.neighbors", *name, errbuf) != 0)
            return -EINVAL;
    }
    if (options->neighbor_tag != NULL &&
        parse_fastprobe_tag(fastprobe, options->neighbor_tag, errbuf) != 0)
        return -EINVAL;
    fastprobe->interval_ns =
        options->neighbor_interval_ns != 0 ? options->neighbor_interval_ns : NEIGHBOR_INTERVAL_NS;
    fastprobe->multiplier = (uint32_t)SL_MIN(multiplier, UINT32_MAX);
    if (multiplier == 0)
        fastprobe->multiplier = NEIGHBOR_MULTIPLIER;
    return 0;
}

/* Round-trip the address through the wire encoding, so that it matches what peers will see. */
static bool set_second_address(struct sl_config *config, const struct sl_endpoint *second)
{
    char fields[SL_FIELDS_BYTES_MAX];
    config->second =
        sl_fields_second_endpoint(fields, sl_fields_write_second_endpoint(fields, second));
    return sl_endpoint_is_set(&config->second);
}

static int report_invalid_profile(const char *profile, char *errbuf)
{
    return sl_errorf(EINVAL, errbuf, SL_ERRBUF_SIZE,
                     "invalid options.profile '%.60s': expected lan, wan, fast, or metered",
                     profile);
}

static int copy_names(const struct sl_node_options *options, struct sl_config *config, char *errbuf)
{
    int rc = copy_name(config->cluster_name, sizeof(config->cluster_name), "options.cluster",
                       options->cluster, errbuf);
    if (rc == 0)
        rc = copy_name(config->name, sizeof(config->name), "options.name", options->name, errbuf);
    if (rc == 0 && options->zone != NULL)
        rc = copy_name(config->zone, sizeof(config->zone), "options.zone", options->zone, errbuf);
    return rc;
}

/* Copy the node's addresses. Return an error message, or NULL on success. */
static const char *copy_addresses(const struct sl_node_options *options, struct sl_config *config)
{
    config->v4 = options->v4;
    config->v6 = options->v6;
    config->v4.plane = config->v6.plane = 0;
    if (sl_endpoint_is_set(&options->second) && !set_second_address(config, &options->second))
        return "options.second is not a unicast address";
    const bool is_v4 = sl_endpoint_is_v4(&options->bound);
    const struct sl_endpoint *advertised = is_v4 ? &config->v4 : &config->v6;
    if (sl_endpoint_is_set(&options->bound) && !sl_endpoint_is_set(advertised))
        return "the local and advertised addresses must have the same address family";
    *(is_v4 ? &config->bound_v4 : &config->bound_v6) = options->bound;
    return NULL;
}

static int build_config(const struct sl_node_options *options, struct sl_config *config,
                        const struct sl_fastprobe_config *fastprobe, char *errbuf)
{
    const char *profile = options->profile != NULL ? options->profile : "lan";
    if (sl_profile_load(config, profile) != 0)
        return report_invalid_profile(profile, errbuf);
    if (copy_names(options, config, errbuf) != 0)
        return -EINVAL;
    const char *problem = copy_addresses(options, config);
    if (problem != NULL)
        return sl_node_fail_einval(errbuf, problem);
    config->fastprobe = fastprobe->name_count > 0 || fastprobe->tag[0] != '\0' ? fastprobe : NULL;
    config->unsigned_for_ns = options->unsigned_for_ns;
    config->failover = options->failover;
    if (options->failover != NULL && options->failover->read_clock == NULL)
        return sl_node_fail_einval(errbuf,
                                   "options.failover->read_clock is NULL; set it to a function "
                                   "that reads CLOCK_BOOTTIME");
    char scratch[SL_ERRBUF_SIZE];
    char *message = errbuf != NULL ? errbuf : scratch;
    int rc = sl_node_apply_settings(options, config, message);
    if (rc == 0)
        rc = sl_config_check(config, message, SL_ERRBUF_SIZE);
    return rc != 0 ? rc : check_identity(config, errbuf);
}

static uint64_t read_unix_time_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    return (uint64_t)t.tv_sec * SL_SECOND_NS + (uint64_t)t.tv_nsec;
}

struct sl_hash_key sl_node_generate_secret(const struct sl_node_options *options)
{
    struct sl_hash_key secret;
    if (options->random != NULL)
        options->random(options->context, &secret, sizeof(secret));
    else /* sl_node_configure() checked that getrandom() works; small reads are never interrupted */
        SL_ASSERT(getrandom(&secret, sizeof(secret), 0) == sizeof(secret));
    return secret;
}

int sl_node_copy_options(const struct sl_node_options *options, struct sl_node_options *copy,
                         char *errbuf)
{
    memset(copy, 0, sizeof(*copy));
    if (options == NULL)
        return sl_node_fail_einval(errbuf, "argument 'options' must not be NULL");
    if (!SL_SIZED_LOAD_PADDED(copy, options, 0, is_insecure))
        return sl_node_fail_einval(errbuf, SL_PADDED_ERROR("options.", "sl_node_options"));
    return 0;
}

static int copy_failover(struct sl_node_options *options, struct sl_ownership_copy *copy,
                         char *errbuf)
{
    struct sl_failover_config *config = &copy->config;
    if (!SL_SIZED_LOAD(config, options->failover, 0, set_deadline))
        return sl_node_fail_einval(errbuf,
                                   SL_SIZE_ERROR("options.failover->", "sl_failover_config"));
    options->failover = config;
    if (config->groups == NULL || config->group_count > SL_GROUPS_MAX)
        return 0; /* skip the copy; sl_ownership_check() validates the groups later */
    for (uint32_t i = 0; i < config->group_count; i++) {
        if (!SL_SIZED_LOAD(&copy->groups[i], config->groups, i, table_max_bytes))
            return sl_node_fail_einval(
                errbuf, SL_SIZE_ERROR("options.failover->groups[0].", "sl_group_config"));
    }
    config->groups = copy->groups;
    return 0;
}

int sl_node_configure(const struct sl_node_options *options, struct sl_node_options *copy,
                      struct sl_config *config, struct sl_fastprobe_config *fastprobe,
                      struct sl_ownership_copy *failover, char *errbuf)
{
    if (sl_node_copy_options(options, copy, errbuf) != 0)
        return -EINVAL;
    if (copy->failover != NULL && copy_failover(copy, failover, errbuf) != 0)
        return -EINVAL;
    if (copy->unix_time_ns == 0)
        copy->unix_time_ns = read_unix_time_ns();
    uint8_t sample;
    if (copy->random == NULL && getrandom(&sample, sizeof(sample), 0) != sizeof(sample))
        return sl_node_fail_einval(
            errbuf, "getrandom() failed; allow the system call, or set options.random");
    const int rc = configure_fastprobe(copy, fastprobe, errbuf);
    return rc != 0 ? rc : build_config(copy, config, fastprobe, errbuf);
}

void *sl_node_alloc_memory(const struct sl_node_options *options, size_t bytes)
{
    return options->allocate != NULL ? options->allocate(options->context, bytes)
                                     : calloc(1, bytes);
}

void sl_node_free_memory(const struct sl_node_options *options, void *memory)
{
#ifdef __SANITIZE_ADDRESS__
    /* Unpoison the arena's red zones, because the application may read or reuse the memory. */
    ASAN_UNPOISON_MEMORY_REGION(memory, memory != NULL ? sl_arena_heap_bytes(memory) : 0);
#endif
    if (options->release != NULL)
        options->release(options->context, memory);
    else
        free(memory);
}
