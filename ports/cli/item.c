/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/item.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "lib/api/soft_state.h"
#include "lib/wire/identity.h"
#include "ports/cli/fail.h"
#include "ports/cli/payload.h"
#include "ports/cli/text.h"
#include "ports/os/clocks.h"
#include "ports/os/plain_text.h"

void sl_item_check_key(const struct sl_cli *cli, const char *key)
{
    if (!sl_name_is_valid(key, strlen(key)))
        sl_cli_usage(cli, "'%.80s' is not a key, which has 1 to %d bytes and no control characters",
                     key, SL_KEY_BYTES_MAX);
}

struct sl_control_state_key sl_item_select(const struct sl_cli *cli, const char *owner,
                                           const char *key)
{
    struct sl_control_state_key out = {0};
    if (key[0] != '\0')
        sl_item_check_key(cli, key);
    if (owner != NULL && !sl_name_is_valid(owner, strlen(owner)))
        sl_cli_usage(cli, "'%.80s' is not a member name, which has 1 to %d bytes", owner,
                     SL_NAME_BYTES_MAX);
    snprintf(out.owner, sizeof(out.owner), "%s", owner != NULL ? owner : "");
    snprintf(out.key, sizeof(out.key), "%s", key);
    return out;
}

bool sl_item_is_internal(const char *key)
{
    static const char prefix[] = "starling/";
    return strncmp(key, prefix, sizeof(prefix) - 1) == 0;
}

const char *sl_item_refusal(int error)
{
    return error == EAGAIN ? "it is busy, or has no room for the value now; try again, and if that "
                             "does not help, raise its protocol.state_bytes and restart it"
                           : NULL;
}

bool sl_item_is_text(const struct sl_soft_item *item)
{
    return sl_payload_is_text(item->value, item->value_bytes);
}

void sl_item_owner(char out[SL_ITEM_OWNER_BYTES], const struct sl_soft_item *item)
{
    const char *mark = item->is_orphan ? ", gone" : "";
    if (item->owner_name[0] != '\0')
        snprintf(out, SL_ITEM_OWNER_BYTES, "%s%s", item->owner_name, mark);
    else
        snprintf(out, SL_ITEM_OWNER_BYTES, "%016" PRIx64 "%s", item->owner_id, mark);
}

void sl_item_value(char out[SL_ITEM_VALUE_BYTES], const struct sl_soft_item *item)
{
    if (item->type == SL_VALUE_NUMBER)
        snprintf(out, SL_ITEM_VALUE_BYTES, "%" PRId64, item->number);
    else if (sl_item_is_text(item))
        snprintf(out, SL_ITEM_VALUE_BYTES, "%s", (const char *)item->value);
    else
        snprintf(out, SL_ITEM_VALUE_BYTES, "(binary, %u bytes)", item->value_bytes);
}

uint64_t sl_item_age_ns(const struct sl_soft_item *item)
{
    uint64_t now_us = sl_time_ns(CLOCK_REALTIME) / 1000;
    return now_us > item->version ? (now_us - item->version) * 1000 : 0;
}

void sl_item_time(char out[SL_ITEM_TIME_BYTES], uint64_t ns)
{
    const struct sl_unit *unit = sl_time_units;
    while (unit->factor > 1 && ns < 2 * unit->factor)
        unit++;
    snprintf(out, SL_ITEM_TIME_BYTES, "%" PRIu64 "%s", ns / unit->factor, unit->name);
}

json_t *sl_item_json(const struct sl_soft_item *item)
{
    bool is_number = item->type == SL_VALUE_NUMBER;
    bool is_text = !is_number && sl_item_is_text(item);
    json_t *value = is_number ? json_integer(item->number)
                              : sl_payload_text_json(item->value, item->value_bytes);
    return json_pack(
        "{s:o, s:o, s:o, s:s, s:o, s:o, s:I, s:I, s:o, s:b}", "owner",
        item->owner_name[0] != '\0' ? sl_text_json(item->owner_name) : json_null(), "owner_id",
        sl_text_json_id(item->owner_id), "key", sl_text_json(item->key), "type",
        is_number ? "number"
        : is_text ? "text"
                  : "binary",
        "value", value, "base64", sl_payload_base64_json(item->value, item->value_bytes), "version",
        (json_int_t)item->version, "age_ns", (json_int_t)sl_item_age_ns(item), "left_ns",
        item->left_ns != 0 ? json_integer((json_int_t)item->left_ns) : json_null(), "orphan",
        item->is_orphan);
}
