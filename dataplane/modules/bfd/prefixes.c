/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/prefixes.h"

#include <arpa/inet.h>
#include <string.h>

#include "dataplane/config/option_value.h"
#include "lib/api/ip_address.h"

#define V4_BITS 32

bool sl_prefixes_contain(const struct sl_prefixes *prefixes, const uint8_t ip[16])
{
    for (uint32_t i = 0; i < prefixes->count; i++) {
        if (sl_prefix_contains(&prefixes->all[i], ip))
            return true;
    }
    return false;
}

/* Return the address length in bits, or 0 if the text is not an IP address. */
static uint32_t parse_address(const char *text, uint8_t ip[16])
{
    memcpy(ip, SL_V4_PREFIX, sizeof(SL_V4_PREFIX));
    if (inet_pton(AF_INET, text, ip + sizeof(SL_V4_PREFIX)) == 1)
        return V4_BITS;
    return inet_pton(AF_INET6, text, ip) == 1 ? 128 : 0;
}

static bool parse_prefix(const char *word, size_t length, struct sl_prefix *out)
{
    char text[INET6_ADDRSTRLEN + 4];
    if (length >= sizeof(text))
        return false;
    memcpy(text, word, length);
    text[length] = '\0';
    char *slash = strchr(text, '/');
    if (slash != NULL)
        *slash = '\0';
    uint32_t max_bits = parse_address(text, out->ip);
    uint64_t bits = max_bits;
    const char *digits = slash != NULL ? slash + 1 : "";
    if (slash != NULL && (!sl_digits_parse(&digits, &bits) || *digits != '\0'))
        return false;
    if (max_bits == 0 || bits > max_bits)
        return false;
    out->bits = (uint8_t)(128 - max_bits + bits);
    return true;
}

int sl_prefixes_parse(const char *text, struct sl_prefixes *out, char *errbuf, size_t errbuf_size)
{
    memset(out, 0, sizeof(*out));
    for (text += strspn(text, ", \t"); *text != '\0'; text += strspn(text, ", \t")) {
        size_t length = strcspn(text, ", \t");
        if (out->count == SL_PREFIXES_MAX)
            return sl_option_format_error(errbuf, errbuf_size, "cannot list more than %d addresses",
                                          SL_PREFIXES_MAX);
        if (!parse_prefix(text, length, &out->all[out->count++]))
            return sl_option_format_error(
                errbuf, errbuf_size,
                "'%.*s' is neither an address nor a network, such as 192.0.2.9 "
                "or 2001:db8::/64",
                (int)SL_MIN(length, 60), text);
        text += length;
    }
    return 0;
}
