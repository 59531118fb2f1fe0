/* SPDX-License-Identifier: BSD-3-Clause */
/* Reading and writing policy records as JSON. */
#include "ports/modules/authority/policy_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/errorf.h"
#include "lib/base/macros.h"
#include "lib/modules/authority/policy.h"
#include "lib/text/lines.h"
#include "ports/management/control/json.h"
#include "ports/os/broker.h"
#include "ports/os/files/text_file.h"

#define VALUES_PER_RECORD 10 /* a record and its 8 fields, and one to spare */

/* Count records and values without parsing, because each costs far more memory than its text. */
static bool has_too_many_records(const char *text, size_t bytes)
{
    size_t objects = 0, values = 0;
    bool is_in_string = false;
    for (size_t at = 0; at < bytes; at += text[at] == '\\' ? 2 : 1) {
        is_in_string ^= text[at] == '"';
        objects += !is_in_string && text[at] == '{';
        values += !is_in_string && (text[at] == ',' || text[at] == '[');
    }
    return objects > 1 + SL_POLICY_FILE_RECORDS_MAX ||
           values > VALUES_PER_RECORD * SL_POLICY_FILE_RECORDS_MAX;
}

static json_t *parse_store(const char *text, size_t bytes, char *errbuf, size_t errbuf_size)
{
    struct sl_lines first;
    json_error_t error;
    if (sl_lines_open(&first, text, bytes, errbuf, errbuf_size) != 0)
        return NULL;
    if (has_too_many_records(text, bytes)) {
        snprintf(errbuf, errbuf_size, "it exceeds the limit of %d records",
                 SL_POLICY_FILE_RECORDS_MAX);
        return NULL;
    }
    sl_lines_next(&first); /* skips a byte order mark */
    json_t *root = json_loadb(first.text, (size_t)(first.end - first.text), 0, &error);
    if (json_is_array(json_object_get(root, "facts")) &&
        json_is_integer(json_object_get(root, "revision")))
        return root;
    if (root == NULL) /* error.text would quote the file, which may be a secret given by mistake */
        snprintf(errbuf, errbuf_size, "it is not JSON: line %d, column %d", error.line,
                 error.column);
    else
        snprintf(errbuf, errbuf_size, "the \"revision\" field or the \"facts\" array is missing");
    json_decref(root);
    return NULL;
}

json_t *sl_policy_file_read(const char *path, int *error, char *errbuf, size_t errbuf_size)
{
    char *text = malloc(SL_POLICY_FILE_BYTES);
    const int fd = text != NULL ? sl_broker_open_readonly(path) : -ENOMEM;
    const ssize_t bytes = sl_text_file_read(fd, text, SL_POLICY_FILE_BYTES, errbuf, errbuf_size);
    if (fd >= 0)
        close(fd);
    json_t *root = bytes >= 0 ? parse_store(text, (size_t)bytes, errbuf, errbuf_size) : NULL;
    free(text);
    *error = root != NULL ? 0 : bytes >= 0 || bytes == -EFBIG ? -EBADMSG : (int)bytes;
    return root;
}

static int write_and_sync(int fd, const json_t *root)
{
    char *text = json_dumps(root, JSON_INDENT(1));
    const size_t bytes = text != NULL ? strlen(text) : 0;
    int error = text != NULL ? 0 : -ENOMEM;
    if (bytes >= SL_POLICY_FILE_BYTES || has_too_many_records(text, bytes))
        error = -EFBIG;
    if (error == 0 && (dprintf(fd, "%s\n", text) < 0 || fchmod(fd, 0644) != 0 || fsync(fd) != 0))
        error = -errno;
    free(text);
    return error;
}

int sl_policy_file_write(const char *path, const json_t *root)
{
    char temp_path[PATH_MAX];
    if (snprintf(temp_path, sizeof(temp_path), "%s.new", path) >= (int)sizeof(temp_path))
        return -ENAMETOOLONG;
    unlink(temp_path); /* a killed writer may have left this file behind */
    int fd = open(temp_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return -errno;
    int error = write_and_sync(fd, root);
    close(fd);
    if (error == 0 && rename(temp_path, path) != 0)
        error = -errno;
    if (error != 0)
        unlink(temp_path);
    return error;
}

/* ---- JSON ---- */

static const char *const operations[SL_POLICY_OPERATIONS] = {
    [SL_POLICY_SET] = "set", [SL_POLICY_REVOKE] = "revoke", [SL_POLICY_ALLOW] = "allow"};

const char *sl_policy_operation_name(uint8_t operation)
{
    return operation < SL_POLICY_OPERATIONS ? operations[operation] : "unknown";
}

/* ---- Writing ---- */

/* Return the value as a JSON string, or NULL if it contains a NUL or is not UTF-8. */
static json_t *value_to_json_string(const struct sl_policy *policy)
{
    bool has_zero = memchr(policy->value, '\0', policy->value_bytes) != NULL;
    return has_zero ? NULL : json_stringn((const char *)policy->value, policy->value_bytes);
}

json_t *sl_policy_to_json(const struct sl_policy *policy)
{
    json_t *value = value_to_json_string(policy);
    const char *name = value != NULL ? "value" : "value_base64";
    if (value == NULL)
        value = sl_json_encode_base64(policy->value, policy->value_bytes);
    return json_pack("{s:s, s:s, s:I, s:I, s:I, s:o, s:o, s:o}", "key", policy->key, "operation",
                     sl_policy_operation_name(policy->operation), "revision",
                     (json_int_t)policy->revision, "from", (json_int_t)policy->from_s, "until",
                     (json_int_t)policy->until_s, name, value, "signer",
                     json_sprintf("%04x", policy->signer_id), "signature",
                     sl_json_encode_base64(policy->signature, sizeof(policy->signature)));
}

/* ---- Reading ---- */

/* Parse an integer field in the range 0..max. A missing field yields 0, as in etcd's JSON. */
static bool parse_number(const json_t *json, const char *name, uint64_t max, uint64_t *out)
{
    const json_t *number = json_object_get(json, name);
    json_int_t value = json_integer_value(number);
    *out = (uint64_t)value;
    return number == NULL || (json_is_integer(number) && value >= 0 && *out <= max);
}

static bool parse_key(const json_t *json, struct sl_policy *out)
{
    const json_t *key = json_object_get(json, "key");
    size_t bytes = json_string_length(key);
    if (!json_is_string(key) || bytes > SL_KEY_BYTES_MAX)
        return false;
    memcpy(out->key, json_string_value(key), bytes);
    out->key_bytes = (uint8_t)bytes;
    return true;
}

static bool parse_operation(const json_t *json, struct sl_policy *out)
{
    const char *name = json_string_value(json_object_get(json, "operation"));
    for (uint8_t i = 0; name != NULL && i < SL_POLICY_OPERATIONS; i++) {
        out->operation = i;
        if (strcmp(name, operations[i]) == 0)
            return true;
    }
    return false;
}

static bool parse_signer(const json_t *json, struct sl_policy *out)
{
    const char *digits = json_string_value(json_object_get(json, "signer"));
    if (digits == NULL || strlen(digits) != 4 || strspn(digits, "0123456789abcdef") != 4)
        return false;
    out->signer_id = (uint16_t)strtoul(digits, NULL, 16);
    return true;
}

static bool parse_value(const json_t *json, struct sl_policy *out)
{
    const json_t *text = json_object_get(json, "value");
    const json_t *encoded = json_object_get(json, "value_base64");
    size_t bytes = json_string_length(text);
    if (text != NULL && (!json_is_string(text) || bytes > sizeof(out->value) || encoded != NULL))
        return false;
    if (text != NULL)
        memcpy(out->value, json_string_value(text), bytes);
    ptrdiff_t decoded =
        encoded != NULL ? sl_json_decode_base64(encoded, out->value, sizeof(out->value)) : 0;
    out->value_bytes = (uint16_t)(encoded != NULL ? (size_t)decoded : bytes);
    return decoded >= 0;
}

int sl_policy_from_json(const json_t *json, struct sl_policy *out, char *errbuf, size_t errbuf_size)
{
    uint64_t from_s, until_s;
    memset(out, 0, sizeof(*out));
    if (!json_is_object(json))
        return sl_errorf(EBADMSG, errbuf, errbuf_size, "it is not a JSON object");
    if (!parse_key(json, out))
        return sl_errorf(EBADMSG, errbuf, errbuf_size,
                         "\"key\" must be a string of at most %d bytes", SL_KEY_BYTES_MAX);
    if (!parse_operation(json, out))
        return sl_errorf(EBADMSG, errbuf, errbuf_size,
                         "\"operation\" must be \"set\", \"revoke\", or \"allow\"");
    if (!parse_number(json, "revision", SL_REVISION_MAX, &out->revision) || out->revision == 0)
        return sl_errorf(EBADMSG, errbuf, errbuf_size, "\"revision\" must be a positive integer");
    if (!parse_number(json, "from", UINT32_MAX, &from_s) ||
        !parse_number(json, "until", UINT32_MAX, &until_s))
        return sl_errorf(EBADMSG, errbuf, errbuf_size,
                         "\"from\" and \"until\" must be UNIX timestamps in seconds");
    if (!parse_value(json, out))
        return sl_errorf(EBADMSG, errbuf, errbuf_size,
                         "the value is malformed or longer than %d bytes",
                         SL_POLICY_VALUE_BYTES_MAX);
    if (!parse_signer(json, out))
        return sl_errorf(EBADMSG, errbuf, errbuf_size, "\"signer\" must be 4 hexadecimal digits");
    out->from_s = (uint32_t)from_s;
    out->until_s = (uint32_t)until_s;
    if (sl_json_decode_base64(json_object_get(json, "signature"), out->signature,
                              SL_SIGNATURE_BYTES) != SL_SIGNATURE_BYTES)
        return sl_errorf(EBADMSG, errbuf, errbuf_size,
                         "\"signature\" must be base64 that decodes to %d bytes",
                         SL_SIGNATURE_BYTES);
    return 0;
}

/* ---- Local policy cache ---- */

static bool parse_cached_record(const char *line, size_t bytes,
                                const struct sl_authority_store *store, struct sl_policy *policy)
{
    const struct sl_cluster cluster = sl_cluster_from_name(store->cluster);
    char errbuf[SL_POLICY_ERRBUF_SIZE];
    json_t *json = json_loadb(line, bytes, 0, NULL);
    bool is_read = sl_policy_from_json(json, policy, errbuf, sizeof(errbuf)) == 0;
    json_decref(json);
    return is_read && sl_policy_verify(policy, &cluster, &store->authority);
}

int sl_saved_policies_read(int fd, const struct sl_authority_store *store,
                           void (*on_policy)(void *context, const struct sl_policy *policy),
                           void *context)
{
    struct sl_policy policy;
    char *text = malloc(SL_POLICY_FILE_BYTES);
    if (text == NULL)
        return -ENOMEM;
    const ssize_t bytes = sl_text_file_read(fd, text, SL_POLICY_FILE_BYTES, NULL, 0);
    struct sl_lines line = {.next = text, .end = text + SL_MAX(bytes, 0)};
    int bad = 0;
    while (sl_lines_next(&line)) {
        if (parse_cached_record(line.text, line.bytes, store, &policy))
            on_policy(context, &policy);
        else
            bad += line.bytes > 0;
    }
    free(text);
    return bytes < 0 ? (int)bytes : bad;
}
