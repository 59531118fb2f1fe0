/* SPDX-License-Identifier: BSD-3-Clause */
/* Seed parser. */
#include "ports/os/dns/seed.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/errorf.h"
#include "lib/host/limits.h"

#define FORMS "expected an address, [IPv6]:port, a DNS name, or name:port"

static int report_invalid_seed(const char *text, const char *what, char *errbuf, size_t errbuf_size)
{
    return sl_errorf(EINVAL, errbuf, errbuf_size, "seed '%.80s': %s; " FORMS, text, what);
}

static bool parse_port(const char *text, uint16_t *port)
{
    char *end;
    if (!isdigit((unsigned char)*text))
        return false;
    unsigned long value = strtoul(text, &end, 10);
    if (*end != '\0' || value == 0 || value > UINT16_MAX)
        return false;
    *port = (uint16_t)value;
    return true;
}

/*
 * Require at least one letter. Otherwise getaddrinfo() would accept a mistyped address such as
 * "10.0.0" as 10.0.0.0.
 */
static bool is_dns_name(const char *host)
{
    bool letter = false;
    for (const char *at = host; *at != '\0'; at++) {
        if (!isalnum((unsigned char)*at) && strchr("-_.", *at) == NULL)
            return false;
        letter |= isalpha((unsigned char)*at) != 0;
    }
    return letter && host[0] != '.' && host[0] != '-';
}

bool sl_host_port_split(const char *text, char host[SL_HOST_BYTES_MAX + 1], const char **port)
{
    const char *begin = text, *end = text + strlen(text);
    *port = NULL;
    if (*text == '[') {
        begin++;
        end = strchr(text, ']');
        if (end == NULL || (end[1] != '\0' && end[1] != ':'))
            return false;
        if (end[1] == ':')
            *port = end + 2;
    } else {
        const char *colon = strchr(text, ':');
        /*
         * A single colon separates host and port. With more colons, the text is a bare IPv6
         * address.
         */
        if (colon != NULL && strchr(colon + 1, ':') == NULL) {
            end = colon;
            *port = colon + 1;
        }
    }
    size_t length = (size_t)(end - begin);
    if (length > SL_HOST_BYTES_MAX)
        return false;
    memcpy(host, begin, length);
    host[length] = '\0';
    return true;
}

/* Detects text such as "2001:db8::3:7947", a valid address whose end was probably meant as a
 * port. */
static bool ends_in_port(const char *text, uint16_t port)
{
    char end[8];
    snprintf(end, sizeof(end), ":%u", port);
    size_t bytes = strlen(text), end_bytes = strlen(end);
    return bytes > end_bytes && strcmp(text + bytes - end_bytes, end) == 0;
}

static bool is_unicast(const struct sl_endpoint *e)
{
    static const uint8_t zero[16];
    if (sl_endpoint_is_v4(e)) {
        uint8_t first = e->ip[12];
        return first != 0 && first < 224;
    }
    return memcmp(e->ip, zero, sizeof(zero)) != 0 && e->ip[0] != 0xff;
}

int sl_seed_parse(const char *text, uint16_t default_port, struct sl_seed *seed, char *errbuf,
                  size_t errbuf_size)
{
    const char *port;
    uint8_t address[16];

    memset(seed, 0, sizeof(*seed));
    if (strlen(text) > SL_SEED_BYTES_MAX || !sl_host_port_split(text, seed->host, &port) ||
        seed->host[0] == '\0')
        return report_invalid_seed(text, "not an IP address or DNS name", errbuf, errbuf_size);
    memcpy(seed->text, text, strlen(text) + 1);
    seed->port = default_port;
    if (port != NULL && !parse_port(port, &seed->port))
        return report_invalid_seed(text, "the port must be 1 to 65535", errbuf, errbuf_size);
    seed->numeric = true;
    if (text[0] != '[' && port == NULL && ends_in_port(text, default_port))
        return report_invalid_seed(text, "an IPv6 address with a port needs brackets", errbuf,
                                   errbuf_size);
    if (inet_pton(AF_INET6, seed->host, address) == 1)
        seed->endpoint = sl_endpoint_v6(address, seed->port);
    else if (text[0] == '[')
        return report_invalid_seed(text, "brackets must contain an IPv6 address", errbuf,
                                   errbuf_size);
    else if (inet_pton(AF_INET, seed->host, address) == 1)
        seed->endpoint = sl_endpoint_v4(address, seed->port);
    else
        seed->numeric = false;
    const bool is_valid = seed->numeric ? is_unicast(&seed->endpoint) : is_dns_name(seed->host);
    if (!is_valid)
        return report_invalid_seed(text, "not a unicast address or DNS name", errbuf, errbuf_size);
    return 0;
}

bool sl_seed_is_loopback(const struct sl_endpoint *e)
{
    static const uint8_t one[16] = {[15] = 1};
    return sl_endpoint_is_v4(e) ? e->ip[12] == 127 : memcmp(e->ip, one, sizeof(one)) == 0;
}

int sl_seed_append(char (*seeds)[SL_SEED_BYTES_MAX + 1], uint32_t *count, const char *text,
                   uint16_t default_port, char *errbuf, size_t errbuf_size)
{
    struct sl_seed seed;
    if (*count == SL_SEEDS_MAX)
        return sl_errorf(EINVAL, errbuf, errbuf_size, "more than %d seeds", SL_SEEDS_MAX);
    const int rc = sl_seed_parse(text, default_port, &seed, errbuf, errbuf_size);
    if (rc == 0)
        memcpy(seeds[(*count)++], seed.text, sizeof(seed.text));
    return rc;
}
