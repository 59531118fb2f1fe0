/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/view/cold.h"

#include <string.h>

#include "lib/store/table/store.h"
#include "lib/wire/record.h"

static_assert(SL_COLD_BYTES_MAX <= SL_STORE_COLD_BYTES_MAX, "fits the pool");

static size_t record_bytes(size_t text_bytes, bool has_v6, uint8_t tail_bytes)
{
    return sizeof(struct sl_cold) + text_bytes + (has_v6 ? 16 : 0) +
           (tail_bytes != 0 ? 8 + tail_bytes : 0);
}

/*
 * Return a pointer to the state word that the member signed. The public key, any certificate, and
 * the signature follow it.
 */
static const char *signed_word_ptr(const struct sl_cold *cold)
{
    return cold->text + sl_cold_text_bytes(cold) + (cold->v6_port != 0 ? 16 : 0);
}

size_t sl_cold_bytes(const struct sl_identity *identity)
{
    return record_bytes((size_t)identity->name_bytes + identity->zone_bytes +
                            identity->fields_bytes,
                        sl_endpoint_is_set(&identity->v6), identity->signed_last.tail_bytes);
}

size_t sl_cold_record_bytes(const struct sl_cold *cold)
{
    return record_bytes(sl_cold_text_bytes(cold), cold->v6_port != 0, cold->tail_bytes);
}

static char *append_bytes(char *at, const char *bytes, size_t count)
{
    if (count > 0)
        memcpy(at, bytes, count);
    return at + count;
}

void sl_cold_write(struct sl_cold *out, uint64_t id, const struct sl_identity *identity)
{
    out->id = id;
    out->link = 0;
    out->v4_port = identity->v4.port;
    out->v6_port = identity->v6.port;
    out->name_bytes = identity->name_bytes;
    out->zone_bytes = identity->zone_bytes;
    out->fields_bytes = identity->fields_bytes;
    out->tail_bytes = identity->signed_last.tail_bytes;
    memset(out->v4_ip, 0, sizeof(out->v4_ip));
    if (sl_endpoint_is_set(&identity->v4))
        memcpy(out->v4_ip, identity->v4.ip + sizeof(SL_V4_PREFIX), sizeof(out->v4_ip));
    char *at = append_bytes(out->text, identity->name, identity->name_bytes);
    at = append_bytes(at, identity->zone, identity->zone_bytes);
    at = append_bytes(at, identity->fields, identity->fields_bytes);
    if (sl_endpoint_is_set(&identity->v6))
        at = append_bytes(at, (const char *)identity->v6.ip, sizeof(identity->v6.ip));
    if (out->tail_bytes == 0)
        return;
    at = append_bytes(at, (const char *)&identity->signed_last.word, sizeof(uint64_t));
    append_bytes(at, (const char *)identity->signed_last.tail, out->tail_bytes);
}

static struct sl_endpoint endpoint_v4(const struct sl_cold *cold)
{
    static const struct sl_endpoint none;
    return cold->v4_port == 0 ? none : sl_endpoint_v4(cold->v4_ip, cold->v4_port);
}

static struct sl_endpoint endpoint_v6(const struct sl_cold *cold)
{
    static const struct sl_endpoint none;
    return cold->v6_port == 0
               ? none
               : sl_endpoint_v6((const uint8_t *)cold->text + sl_cold_text_bytes(cold),
                                cold->v6_port);
}

struct sl_identity sl_cold_identity(const struct sl_cold *cold)
{
    struct sl_identity identity = {
        .v4 = endpoint_v4(cold),
        .v6 = endpoint_v6(cold),
        .name = cold->text,
        .zone = cold->text + cold->name_bytes,
        .fields = cold->text + cold->name_bytes + cold->zone_bytes,
        .name_bytes = cold->name_bytes,
        .zone_bytes = cold->zone_bytes,
        .fields_bytes = cold->fields_bytes,
    };
    if (cold->tail_bytes != 0) {
        const char *at = signed_word_ptr(cold);
        memcpy(&identity.signed_last.word, at, sizeof(uint64_t));
        identity.signed_last.tail = (const uint8_t *)at + sizeof(uint64_t);
        identity.signed_last.tail_bytes = cold->tail_bytes;
    }
    return identity;
}

const uint8_t *sl_cold_public_key(const struct sl_cold *cold)
{
    return cold->tail_bytes == 0 ? NULL : (const uint8_t *)signed_word_ptr(cold) + sizeof(uint64_t);
}

uint32_t sl_cold_write_signed(const struct sl_cold *cold, uint8_t *out, uint32_t capacity)
{
    struct sl_identity identity = sl_cold_identity(cold);
    return sl_record_write_signed(out, capacity, cold->id, &identity);
}

static bool bytes_equal(const char *a, const char *b, size_t count)
{
    return count == 0 || memcmp(a, b, count) == 0;
}

bool sl_cold_name_equal(const struct sl_cold *cold, const struct sl_identity *identity)
{
    return cold->name_bytes == identity->name_bytes &&
           bytes_equal(cold->text, identity->name, cold->name_bytes);
}

bool sl_cold_signature_equal(const struct sl_cold *cold, const struct sl_signed *signed_data)
{
    if (cold->tail_bytes == 0 || signed_data->tail_bytes == 0)
        return cold->tail_bytes == signed_data->tail_bytes;
    const char *at = signed_word_ptr(cold);
    return cold->tail_bytes == signed_data->tail_bytes &&
           memcmp(at, &signed_data->word, sizeof(signed_data->word)) == 0 &&
           memcmp(at + sizeof(signed_data->word), signed_data->tail, signed_data->tail_bytes) == 0;
}

bool sl_cold_equal(const struct sl_cold *cold, const struct sl_identity *identity)
{
    const char *zone = cold->text + cold->name_bytes, *fields = zone + cold->zone_bytes;
    return cold->zone_bytes == identity->zone_bytes &&
           cold->fields_bytes == identity->fields_bytes && cold->v4_port == identity->v4.port &&
           cold->v6_port == identity->v6.port &&
           (cold->v4_port == 0 || memcmp(cold->v4_ip, identity->v4.ip + sizeof(SL_V4_PREFIX),
                                         sizeof(cold->v4_ip)) == 0) &&
           sl_cold_name_equal(cold, identity) &&
           bytes_equal(zone, identity->zone, cold->zone_bytes) &&
           bytes_equal(fields, identity->fields, cold->fields_bytes) &&
           (cold->v6_port == 0 ||
            memcmp(fields + cold->fields_bytes, identity->v6.ip, sizeof(identity->v6.ip)) == 0);
}

struct sl_endpoint sl_cold_endpoint(const struct sl_cold *cold, bool has_v4, bool has_v6)
{
    static const struct sl_endpoint none;
    if (has_v4 && cold->v4_port != 0)
        return endpoint_v4(cold);
    return has_v6 ? endpoint_v6(cold) : none;
}
