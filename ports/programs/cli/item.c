/* SPDX-License-Identifier: BSD-3-Clause */
/* Helpers for the `starling kv` commands. */
#include "ports/programs/cli/item.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/wire/identity.h"
#include "ports/management/control/key_text.h"
#include "ports/os/plain_text.h"
#include "ports/programs/cli/fail.h"

static_assert(SL_TEXT_CLEAN_BYTES >= SL_KEY_TEXT_BYTES_MAX + 4, "keys are shown in full");

size_t sl_item_check_key(const struct sl_cli *cli, const char *text)
{
    char key[SL_KEY_BYTES_MAX];
    const int bytes = sl_key_from_text(text, key);
    if (bytes < 0)
        sl_cli_usage(cli, "invalid key '%.80s': expected " SL_KEY_TEXT_SYNTAX, text);
    return (size_t)bytes;
}

struct sl_text sl_item_sanitize_key(const char *text)
{
    struct sl_text out = {""};
    size_t used = 0;
    while (*text != '\0' && used + 4 < sizeof(out.text)) {
        uint32_t code;
        const size_t bytes = sl_utf8_decode(text, &code);
        if (bytes == 0 || sl_character_is_unsafe(code)) {
            used += (size_t)sprintf(out.text + used, "\\x%02x", (unsigned char)*text++);
            continue;
        }
        memcpy(out.text + used, text, bytes);
        used += bytes;
        text += bytes;
    }
    return out;
}

json_t *sl_item_build_filter(const struct sl_cli *cli, const char *member, const char *prefix)
{
    if (prefix[0] != '\0')
        sl_item_check_key(cli, prefix);
    if (member != NULL && !sl_name_is_valid(member, strlen(member)))
        sl_cli_usage(cli, "invalid member name '%.80s': expected 1 to %d bytes", member,
                     SL_NAME_BYTES_MAX);
    return json_pack("{s:s*, s:s*}", "member", member, "prefix", prefix[0] != '\0' ? prefix : NULL);
}

bool sl_item_is_internal(const char *key)
{
    static const char prefix[] = "starling/";
    return strncmp(key, prefix, sizeof(prefix) - 1) == 0;
}

const char *sl_item_explain_refusal(int error)
{
    return error == EAGAIN ? "the node is busy, its key-value store is full, or a table's standby "
                             "cannot keep up; try again, and check `starling status` for alarms"
                           : NULL;
}

void sl_item_format_member(char out[SL_ITEM_MEMBER_BYTES], const json_t *item)
{
    snprintf(out, SL_ITEM_MEMBER_BYTES, "%.*s%s", SL_NAME_BYTES_MAX,
             sl_json_get_text(item, sl_json_has_field(item, "member") ? "member" : "member_id"),
             sl_json_get_bool(item, "orphan") ? ", gone" : "");
}

void sl_item_format_value(char out[SL_ITEM_VALUE_BYTES], const json_t *item)
{
    if (sl_json_has_field(item, "value"))
        sl_json_copy_text_field(out, SL_ITEM_VALUE_BYTES, item, "value");
    else
        snprintf(out, SL_ITEM_VALUE_BYTES, "(binary, %zd bytes)",
                 sl_json_get_bytes(item, "value", out, SL_VALUE_BYTES_MAX));
}

void sl_item_format_duration(char out[SL_ITEM_TIME_BYTES], uint64_t ns)
{
    const struct sl_unit *unit = sl_time_units;
    while (unit->factor > 1 && ns < 2 * unit->factor)
        unit++;
    snprintf(out, SL_ITEM_TIME_BYTES, "%" PRIu64 "%s", ns / unit->factor, unit->name);
}
