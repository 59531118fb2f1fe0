/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/config/option_value.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/text/names.h"
#include "ports/os/plain_text.h"

/* ---- addresses; `family` is AF_INET or AF_INET6 ---- */

static bool is_unicast(int family, const uint8_t *address)
{
    static const uint8_t zero[16];
    if (family == AF_INET)
        return address[0] != 0 && address[0] != 127 && address[0] < 224;
    return memcmp(address, zero, 15) != 0 && address[0] != 0xff;
}

/* Return the reason that an IPv6 address is unsuitable for a node, or NULL if it is valid. */
static const char *invalid_v6_reason(const uint8_t *address)
{
    static const uint8_t mapped[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
    if (memcmp(address, mapped, sizeof(mapped)) == 0)
        return "this is an IPv4-mapped address; use the 'address' option for IPv4";
    if (sl_ip_is_link_local(address))
        return "this is a link-local address, which is not routable; use a global or unique local "
               "address, such as 2001:db8::1/64 or fd77::1/64";
    return NULL;
}

/* The first and the last address of an IPv4 network belong to no host (RFC 919), except in networks
 * of one or two addresses (RFC 3021). */
static const char *invalid_v4_reason(const uint8_t *address, uint64_t bits)
{
    uint32_t host, mask = bits < 31 ? UINT32_MAX >> bits : 0;
    memcpy(&host, address, sizeof(host));
    host = ntohl(host) & mask;
    if (mask != 0 && host == 0)
        return "this is the network address; use a host address, such as 192.0.2.1/24";
    if (mask != 0 && host == mask)
        return "this is the broadcast address; use a host address, such as 192.0.2.1/24";
    return NULL;
}

int sl_option_parse_prefix(int family, const char *text, struct sl_options_family *field,
                           char *errbuf, size_t errbuf_size)
{
    const char *example = family == AF_INET ? "192.0.2.1/24" : "2001:db8::1/64";
    uint64_t max = family == AF_INET ? 32 : 128, bits;
    char address[INET6_ADDRSTRLEN];
    const char *slash = strchr(text, '/');

    if (*text == '\0') {
        field->set = false;
        field->prefix_bits = 0; /* an automatic address must not inherit an overridden prefix */
        return 0;
    }
    if (slash == NULL || (size_t)(slash - text) >= sizeof(address))
        return sl_option_format_error(errbuf, errbuf_size,
                                      "expected an address and prefix length, such as %s", example);
    memcpy(address, text, (size_t)(slash - text));
    address[slash - text] = '\0';
    slash++;
    if (inet_pton(family, address, field->address) != 1 || !sl_digits_parse(&slash, &bits) ||
        *slash != '\0' || bits < 1 || bits > max ||
        !(is_unicast(family, field->address) ||
          (family == AF_INET && field->address[0] == IN_LOOPBACKNET)))
        return sl_option_format_error(errbuf, errbuf_size,
                                      "expected a unicast address and prefix length, such as %s",
                                      example);
    const char *reason = family == AF_INET ? invalid_v4_reason(field->address, bits)
                                           : invalid_v6_reason(field->address);
    if (reason != NULL)
        return sl_option_format_error(errbuf, errbuf_size, "%s", reason);
    field->prefix_bits = (uint8_t)bits;
    field->set = true;
    return 0;
}

/* Parse a port's address. Without a prefix length, `prefix_bits` is 0. */
static int parse_port_address(int family, const char *text, struct sl_options_family *field,
                              char *errbuf, size_t errbuf_size)
{
    char host[INET6_ADDRSTRLEN + sizeof("/128")];
    if (inet_pton(family, text, field->address) != 1)
        return sl_option_parse_prefix(family, text, field, errbuf, errbuf_size);
    snprintf(host, sizeof(host), "%s/%d", text, family == AF_INET ? 32 : 128);
    const int error = sl_option_parse_prefix(family, host, field, errbuf, errbuf_size);
    field->prefix_bits = 0;
    return error;
}

static int parse_gateway(int family, const char *text, struct sl_options_family *field,
                         char *errbuf, size_t errbuf_size)
{
    field->has_gateway = *text != '\0';
    if (!field->has_gateway)
        return 0;
    if (inet_pton(family, text, field->gateway) != 1 || !is_unicast(family, field->gateway))
        return sl_option_format_error(errbuf, errbuf_size, "expected a unicast address, such as %s",
                                      family == AF_INET ? "192.0.2.254" : "2001:db8::ff");
    return 0;
}

/*
 * Parse the ADDRESS[:PORT] to advertise. An omitted port is stored as 0 and later replaced by the
 * local UDP port.
 */
static int parse_advertise(int family, const char *text, struct sl_endpoint *field, char *errbuf,
                           size_t errbuf_size)
{
    struct sl_seed seed;
    memset(field, 0, sizeof(*field));
    if (*text == '\0')
        return 0;
    int error = sl_seed_parse(text, 0, &seed, errbuf, errbuf_size);
    bool valid = error == 0 && seed.numeric &&
                 sl_endpoint_is_v4(&seed.endpoint) == (family == AF_INET) &&
                 is_unicast(family, seed.endpoint.ip + (family == AF_INET ? 12 : 0)) &&
                 (family == AF_INET || invalid_v6_reason(seed.endpoint.ip) == NULL);
    if (!valid)
        return sl_option_format_error(
            errbuf, errbuf_size,
            "expected a routable address with an optional UDP port, such as %s",
            family == AF_INET ? "203.0.113.7:7947" : "[2001:db8::7]:7947");
    *field = seed.endpoint;
    return 0;
}

/* ---- lists ---- */

const char *sl_option_next_word(const char **text, size_t *length)
{
    const char *word = *text + strspn(*text, ", \t");
    *length = strcspn(word, ", \t");
    *text = word + *length;
    return *length > 0 ? word : NULL;
}

static int parse_tags(const char *text, char *field, char *errbuf, size_t errbuf_size)
{
    field[0] = '\0';
    return sl_tags_add(field, text, errbuf, errbuf_size);
}

static int parse_seeds(const char *text, struct sl_options *options, char *errbuf,
                       size_t errbuf_size)
{
    const char *word;
    size_t length;
    options->seed_count = 0;
    while ((word = sl_option_next_word(&text, &length)) != NULL) {
        char copy[SL_SEED_BYTES_MAX + 2];
        /*
         * The buffer has one spare byte, so that an overlong seed is rejected rather than
         * truncated.
         */
        snprintf(copy, sizeof(copy), "%.*s", (int)length, word);
        int error = sl_seed_append(options->seeds, &options->seed_count, copy,
                                   (uint16_t)options->udp_port, errbuf, errbuf_size);
        if (error)
            return error;
    }
    return 0;
}

int sl_option_parse_name(char name[SL_NAME_BYTES_MAX + 1], const char *word, size_t length,
                         char *errbuf, size_t errbuf_size)
{
    if (length == 0 || length > SL_NAME_BYTES_MAX)
        return sl_option_format_error(errbuf, errbuf_size, "'%.*s' is not a valid member name",
                                      length < 64 ? (int)length : 64, word);
    memcpy(name, word, length);
    return sl_name_check("a name", word, length, errbuf, errbuf_size);
}

int sl_option_parse_names(const char *text, char (*names)[SL_NAME_BYTES_MAX + 1], uint32_t *count,
                          uint32_t max, char *errbuf, size_t errbuf_size)
{
    const char *word;
    size_t length;
    int error = 0;
    *count = 0;
    while (error == 0 && (word = sl_option_next_word(&text, &length)) != NULL) {
        if (*count == max)
            return sl_option_format_error(errbuf, errbuf_size, "cannot list more than %u members",
                                          max);
        error = sl_option_parse_name(names[(*count)++], word, length, errbuf, errbuf_size);
    }
    return error;
}

static int add_cpus(struct sl_options *options, uint64_t first, uint64_t last)
{
    for (uint64_t cpu = first; cpu <= last; cpu++) {
        for (uint32_t i = 0; i < options->cpu_count; i++) {
            if (options->cpus[i] == cpu)
                return -EINVAL;
        }
        if (options->cpu_count == SL_WORKERS_MAX)
            return -EINVAL;
        options->cpus[options->cpu_count++] = (uint16_t)cpu;
    }
    return 0;
}

static int parse_cpus(const char *text, struct sl_options *options, char *errbuf,
                      size_t errbuf_size)
{
    const char *word;
    size_t length;
    options->cpu_count = 0;
    while ((word = sl_option_next_word(&text, &length)) != NULL) {
        uint64_t first, last;
        bool valid = sl_digits_parse(&word, &first);
        last = first;
        if (valid && *word == '-') {
            word++;
            valid = sl_digits_parse(&word, &last);
        }
        if (!valid || word != text || last < first || last > 1023 ||
            add_cpus(options, first, last) != 0)
            return sl_option_format_error(
                errbuf, errbuf_size,
                "expected up to %d distinct CPU numbers below 1024, such as 2,4-7", SL_WORKERS_MAX);
    }
    return 0;
}

/* ---- all types ---- */

int sl_option_format_error(char *errbuf, size_t errbuf_size, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(errbuf, errbuf_size, format, arguments);
    va_end(arguments);
    return -EINVAL;
}

static int parse_file_mode(const char *text, uint32_t *field, char *errbuf, size_t errbuf_size)
{
    char *end;
    unsigned long mode = strtoul(text, &end, 8);
    if (!isdigit((unsigned char)*text) || *end != '\0' || mode > 0777 || (mode & 0600) != 0600)
        return sl_option_format_error(
            errbuf, errbuf_size,
            "expected an octal mode with read and write permission for the "
            "owner, such as 0660 or 0600");
    *field = (uint32_t)mode;
    return 0;
}

static int parse_memory(const struct sl_option *option, const char *text, uint32_t *field,
                        char *errbuf, size_t errbuf_size)
{
    uint64_t bytes;
    if (!sl_quantity_parse(text, sl_size_units, &bytes) || bytes < option->min << 20 ||
        bytes > option->max << 20)
        return sl_option_format_error(errbuf, errbuf_size,
                                      "expected a size between %" PRIu64 "MiB and %" PRIu64
                                      "GiB, including the unit",
                                      option->min, option->max >> 10);
    *field = (uint32_t)(bytes >> 20);
    return 0;
}

/* Copy a string, rejecting control characters so that it is safe to print. */
static int parse_string(const struct sl_option *option, const char *text, char *field, char *errbuf,
                        size_t errbuf_size)
{
    size_t length = strlen(text);
    if (option->type == SL_OPTION_NAME &&
        sl_name_check("the value", text, length, errbuf, errbuf_size) != 0)
        return -EINVAL;
    if (length < option->min || length > option->max)
        return sl_option_format_error(errbuf, errbuf_size,
                                      "length must be %" PRIu64 " to %" PRIu64 " bytes",
                                      option->min, option->max);
    for (size_t i = 0; i < length; i++) {
        if (iscntrl((unsigned char)text[i]))
            return sl_option_format_error(errbuf, errbuf_size,
                                          "must not contain control characters");
    }
    memcpy(field, text, length + 1);
    return 0;
}

static int parse_choice_as_string(const struct sl_option *option, const char *text, char *field,
                                  char *errbuf, size_t errbuf_size)
{
    const struct sl_value_syntax syntax = {.type = SL_SYNTAX_CHOICE, .choices = option->choices};
    uint32_t index;
    const int rc = sl_value_parse(syntax, text, &index, errbuf, errbuf_size);
    if (rc == 0)
        strcpy(field, text);
    return rc;
}

int sl_option_parse(const struct sl_option *option, const char *text, struct sl_options *options,
                    char *errbuf, size_t errbuf_size)
{
    void *field = (char *)options + option->offset;
    switch (option->type) {
    case SL_OPTION_STRING:
    case SL_OPTION_NAME:
        return parse_string(option, text, field, errbuf, errbuf_size);
    case SL_OPTION_TAGS:
        return parse_tags(text, field, errbuf, errbuf_size);
    case SL_OPTION_WORD:
        return parse_choice_as_string(option, text, field, errbuf, errbuf_size);
    case SL_OPTION_PORT:
        return text[0] == '\0' && option->fallback[0] == '\0'
                   ? 0
                   : sl_port_spec_parse(text, field, errbuf, errbuf_size);
    case SL_OPTION_PREFIX4:
        return parse_port_address(AF_INET, text, field, errbuf, errbuf_size);
    case SL_OPTION_PREFIX6:
        return parse_port_address(AF_INET6, text, field, errbuf, errbuf_size);
    case SL_OPTION_GATEWAY4:
        return parse_gateway(AF_INET, text, field, errbuf, errbuf_size);
    case SL_OPTION_GATEWAY6:
        return parse_gateway(AF_INET6, text, field, errbuf, errbuf_size);
    case SL_OPTION_ADVERTISE4:
        return parse_advertise(AF_INET, text, field, errbuf, errbuf_size);
    case SL_OPTION_ADVERTISE6:
        return parse_advertise(AF_INET6, text, field, errbuf, errbuf_size);
    case SL_OPTION_NUMBER:
    case SL_OPTION_SIZE:
    case SL_OPTION_RATE_LIMIT:
    case SL_OPTION_CHOICE:
    case SL_OPTION_DURATION:
        return sl_value_parse((struct sl_value_syntax){(enum sl_syntax_type)option->type,
                                                       option->min, option->max, option->choices},
                              text, field, errbuf, errbuf_size);
    case SL_OPTION_SEEDS:
        return parse_seeds(text, options, errbuf, errbuf_size);
    case SL_OPTION_CPUS:
        return parse_cpus(text, options, errbuf, errbuf_size);
    case SL_OPTION_MEMORY:
        return parse_memory(option, text, field, errbuf, errbuf_size);
    case SL_OPTION_MODE:
        return parse_file_mode(text, field, errbuf, errbuf_size);
    case SL_OPTION_LIST:
        return option->list->parse(text, field, errbuf, errbuf_size);
    }
    return -EINVAL;
}

static void format_choice(const struct sl_option *option, uint32_t index, char *out,
                          size_t out_bytes)
{
    const char *at = option->choices;
    while (index-- > 0)
        at += strcspn(at, "|") + 1;
    snprintf(out, out_bytes, "%.*s", (int)strcspn(at, "|"), at);
}

static void format_rate_limit(const struct sl_option *option, uint64_t value, char *out,
                              size_t out_bytes)
{
    if (value == SL_BANDWIDTH_UNLIMITED)
        snprintf(out, out_bytes, "none");
    else if (value == 0 && option->choices != NULL)
        snprintf(out, out_bytes, "%s", option->choices);
    else
        sl_quantity_format(out, out_bytes, value, sl_rate_units);
}

void sl_option_format(const struct sl_option *option, const struct sl_options *options, char *out,
                      size_t out_bytes)
{
    const void *field = (const char *)options + option->offset;
    bool duration = option->type == SL_OPTION_DURATION;
    uint64_t value = duration ? *(const uint64_t *)field : *(const uint32_t *)field;
    if (option->type == SL_OPTION_CHOICE)
        format_choice(option, (uint32_t)value, out, out_bytes);
    else if (option->type == SL_OPTION_NUMBER)
        snprintf(out, out_bytes, "%" PRIu64, value);
    else if (option->type == SL_OPTION_RATE_LIMIT)
        format_rate_limit(option, value, out, out_bytes);
    else
        sl_quantity_format(out, out_bytes, value, duration ? sl_time_units : sl_size_units);
}

static bool address_settings_are_equal(const struct sl_options_family *a,
                                       const struct sl_options_family *b, bool gateway)
{
    if (gateway)
        return a->has_gateway == b->has_gateway &&
               (!a->has_gateway || memcmp(a->gateway, b->gateway, sizeof(a->gateway)) == 0);
    return a->set == b->set &&
           (!a->set || (a->prefix_bits == b->prefix_bits &&
                        memcmp(a->address, b->address, sizeof(a->address)) == 0));
}

/* Compare the driver options as well as `text`, because secrets are redacted in `text`. */
static bool port_specs_are_equal(const struct sl_port_spec *a, const struct sl_port_spec *b)
{
    return strcmp(a->text, b->text) == 0 && strcmp(a->options, b->options) == 0;
}

bool sl_option_is_equal(const struct sl_option *option, const struct sl_options *a,
                        const struct sl_options *b)
{
    const void *one = (const char *)a + option->offset, *other = (const char *)b + option->offset;
    switch (option->type) {
    case SL_OPTION_STRING:
    case SL_OPTION_NAME:
    case SL_OPTION_TAGS:
    case SL_OPTION_WORD:
        return strcmp(one, other) == 0;
    case SL_OPTION_PORT:
        return port_specs_are_equal(one, other);
    case SL_OPTION_PREFIX4:
    case SL_OPTION_PREFIX6:
        return address_settings_are_equal(one, other, false);
    case SL_OPTION_GATEWAY4:
    case SL_OPTION_GATEWAY6:
        return address_settings_are_equal(one, other, true);
    case SL_OPTION_ADVERTISE4:
    case SL_OPTION_ADVERTISE6:
        return sl_endpoint_equal(one, other);
    case SL_OPTION_SEEDS:
        return a->seed_count == b->seed_count && memcmp(a->seeds, b->seeds, sizeof(a->seeds)) == 0;
    case SL_OPTION_CPUS:
        return a->cpu_count == b->cpu_count && memcmp(a->cpus, b->cpus, sizeof(a->cpus)) == 0;
    case SL_OPTION_LIST:
        return option->list->is_equal(one, other);
    case SL_OPTION_DURATION:
        return *(const uint64_t *)one == *(const uint64_t *)other;
    case SL_OPTION_CHOICE:
    case SL_OPTION_NUMBER:
    case SL_OPTION_SIZE:
    case SL_OPTION_RATE_LIMIT:
    case SL_OPTION_MEMORY:
    case SL_OPTION_MODE:
        return *(const uint32_t *)one == *(const uint32_t *)other;
    }
    return false;
}
