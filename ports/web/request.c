/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/web/request.h"

#include <string.h>
#include <strings.h>

/* A part of the request's bytes. */
struct span {
    const char *at;
    size_t bytes;
};

static bool is(struct span s, const char *text)
{
    return s.bytes == strlen(text) && strncasecmp(s.at, text, s.bytes) == 0;
}

static bool copy(char *out, size_t out_bytes, struct span s)
{
    if (s.bytes >= out_bytes)
        return false;
    memcpy(out, s.at, s.bytes);
    out[s.bytes] = '\0';
    return true;
}

/* Cuts off and returns the part before the separator; everything if there is none. */
static struct span cut(struct span *rest, char separator)
{
    const char *end = memchr(rest->at, separator, rest->bytes);
    struct span first = {rest->at, end != NULL ? (size_t)(end - rest->at) : rest->bytes};
    size_t used = first.bytes + (end != NULL);
    *rest = (struct span){rest->at + used, rest->bytes - used};
    return first;
}

static struct span trim(struct span s)
{
    while (s.bytes > 0 && (s.at[0] == ' ' || s.at[0] == '\t'))
        s = (struct span){s.at + 1, s.bytes - 1};
    while (s.bytes > 0 && (s.at[s.bytes - 1] == ' ' || s.at[s.bytes - 1] == '\t'))
        s.bytes--;
    return s;
}

/* Whether a list such as "close, upgrade" has the word. Parameters behind ';' are skipped. */
static bool lists(struct span list, const char *word)
{
    while (list.bytes > 0) {
        struct span entry = cut(&list, ',');
        if (is(trim(cut(&entry, ';')), word))
            return true;
    }
    return false;
}

/* Converts a number such as "0.75" to thousandths. */
static int thousandths_of(struct span number)
{
    int sum = 0, unit = 1000;
    for (size_t i = 0; i < number.bytes && unit > 0; i++) {
        if (number.at[i] < '0' || number.at[i] > '9')
            continue;
        sum += (number.at[i] - '0') * unit;
        unit /= 10;
    }
    return sum;
}

/* How much a client wants this type, in thousandths; 0: not at all (RFC 9110, 12.4.2). */
static int quality_of(struct span list, const char *type)
{
    int best = 0;
    while (list.bytes > 0) {
        struct span parameters = cut(&list, ',');
        int quality = is(trim(cut(&parameters, ';')), type) ? 1000 : 0;
        while (quality > 0 && parameters.bytes > 0) {
            struct span value = cut(&parameters, ';');
            if (is(trim(cut(&value, '=')), "q"))
                quality = thousandths_of(trim(value));
        }
        best = quality > best ? quality : best;
    }
    return best;
}

/* Cuts http://host off a target, as a proxy may send it. False: there is none. */
static bool take_host(struct sl_http_request *r, struct span *target)
{
    static const char scheme[] = "http://";
    const size_t bytes = sizeof(scheme) - 1;
    if (target->bytes < bytes || strncasecmp(target->at, scheme, bytes) != 0)
        return false;
    struct span host = {target->at + bytes, 0}, path = {host.at, target->bytes - bytes};
    while (path.bytes > 0 && path.at[0] != '/' && path.at[0] != '?') {
        path = (struct span){path.at + 1, path.bytes - 1};
        host.bytes++;
    }
    if (!copy(r->host, sizeof(r->host), host))
        return false;
    *target = path.bytes > 0 && path.at[0] == '/' ? path : (struct span){"/", 1};
    return true;
}

/* GET /v1/info?query HTTP/1.1 */
static int take_line(struct sl_http_request *r, struct span line)
{
    struct span method = cut(&line, ' '), target = cut(&line, ' ');
    if (!is(line, "HTTP/1.1") && !is(line, "HTTP/1.0"))
        return line.bytes > 5 && memcmp(line.at, "HTTP/", 5) == 0 ? -505 : -400;
    r->keeps_open = is(line, "HTTP/1.1");
    r->is_head = is(method, "HEAD");
    if (!r->is_head && !is(method, "GET"))
        return -405;
    r->names_host = take_host(r, &target);
    if (target.bytes == 0 || target.at[0] != '/')
        return -400;
    return copy(r->path, sizeof(r->path), cut(&target, '?')) ? 0 : -404;
}

static int take_field(struct sl_http_request *r, struct span line)
{
    struct span name = cut(&line, ':'), value = trim(line);
    bool has_colon = line.at > name.at + name.bytes;
    /* A blank before the colon, or at the start of a line, may hide a field from a proxy. */
    if (!has_colon || name.bytes == 0 || memchr(name.at, ' ', name.bytes) != NULL ||
        memchr(name.at, '\t', name.bytes) != NULL)
        return -400;
    if (is(name, "Host")) {
        if (r->has_host || value.bytes >= sizeof(r->host))
            return -400;
        r->has_host = r->names_host || copy(r->host, sizeof(r->host), value);
    } else if (is(name, "Connection")) {
        r->keeps_open &= !lists(value, "close");
    } else if (is(name, "Accept")) {
        int quality = quality_of(value, "application/openmetrics-text");
        r->wants_openmetrics = quality > 0 && quality >= quality_of(value, "text/plain");
    } else if (is(name, "Last-Event-ID")) {
        copy(r->last_event_id, sizeof(r->last_event_id), value);
    } else if (is(name, "Transfer-Encoding") || (is(name, "Content-Length") && !is(value, "0"))) {
        return -413;
    }
    return 0;
}

/* Detects control characters, which could end a C string, or split a line for only some parsers. */
static bool has_control(struct span text, const char *except)
{
    for (size_t i = 0; i < text.bytes; i++) {
        unsigned char c = (unsigned char)text.at[i];
        if ((c < ' ' || c == 0x7f) && memchr(except, c, strlen(except)) == NULL)
            return true;
    }
    return false;
}

int sl_http_request_parse(struct sl_http_request *r, const char *bytes, size_t count)
{
    static const char end_of_head[] = "\r\n\r\n";
    size_t room = count < SL_HTTP_REQUEST_BYTES ? count : SL_HTTP_REQUEST_BYTES;
    const char *end = memmem(bytes, room, end_of_head, 4);
    *r = (struct sl_http_request){.is_head = false};
    /* Refuses a TLS handshake at once, because its client would otherwise wait for an answer. */
    if (end == NULL && has_control((struct span){bytes, room}, "\t\r\n"))
        return -400;
    if (end == NULL)
        return count < SL_HTTP_REQUEST_BYTES ? 0 : -431;
    struct span head = {bytes, (size_t)(end - bytes) + 2};
    bool is_old = false;
    for (bool is_first = true; head.bytes > 0; is_first = false) {
        struct span line = cut(&head, '\n');
        if (line.bytes == 0 || line.at[--line.bytes] != '\r' || has_control(line, "\t"))
            return -400;
        int error = is_first ? take_line(r, line) : take_field(r, line);
        if (error != 0)
            return error;
        is_old |= is_first && !r->keeps_open;
    }
    return r->has_host || is_old ? (int)(end - bytes) + 4 : -400;
}
