/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/control/sanitize.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "lib/api/service.h"

#define END(string) ((string)[sizeof(string) - 1] = '\0')

int sl_control_check_response(const struct sl_control_response *response, uint32_t last_id,
                              uint32_t room_bytes)
{
    /* Id 0: a response that the server sends without a request. */
    bool is_ours = response->for_id == last_id || response->for_id == 0;
    bool fits = response->payload_bytes <= room_bytes && response->status >= 0;
    return is_ours && fits ? 0 : -EPROTO;
}

void sl_control_sanitize_member(struct sl_member_info *member)
{
    if (member->service >= SL_SERVICE_COUNT)
        member->service = SL_SERVICE_SERVING;
    if (member->status >= SL_STATUS_COUNT)
        member->status = SL_STATUS_UNREACHABLE;
    END(member->version);
    END(member->name);
    END(member->zone);
    END(member->tags);
    END(member->accuser);
}

void sl_control_sanitize_info(struct sl_node_info *info)
{
    sl_control_sanitize_member(&info->self);
    END(info->cluster);
    END(info->profile);
    END(info->port);
    END(info->security);
    END(info->version);
    END(info->link);
    END(info->second_port);
    END(info->second_link);
    END(info->revocation_reason);
    if (info->trouble_count > SL_NODE_TROUBLES_MAX)
        info->trouble_count = SL_NODE_TROUBLES_MAX;
    for (uint32_t i = 0; i < info->trouble_count; i++) {
        END(info->troubles[i].kind);
        END(info->troubles[i].subject);
        END(info->troubles[i].text);
        END(info->troubles[i].advice);
    }
}

static bool is_printable(const char *word)
{
    while (*word > ' ' && *word <= '~')
        word++;
    return *word == '\0';
}

int sl_control_check_metric(struct sl_control_metric *metric)
{
    END(metric->unit);
    END(metric->name);
    END(metric->label);
    END(metric->item);
    END(metric->help);
    bool is_named = metric->name[0] != '\0' && is_printable(metric->name);
    bool is_one = metric->label[0] == '\0' && metric->item[0] == '\0';
    bool is_of_several = strchr(metric->name, '.') != NULL && metric->label[0] != '\0' &&
                         metric->item[0] != '\0' && is_printable(metric->label) &&
                         is_printable(metric->item);
    return is_named && (is_one || is_of_several) ? 0 : -EPROTO;
}

void sl_control_sanitize_event(struct sl_node_event *event)
{
    END(event->name);
    END(event->accuser);
    END(event->detail);
    if (event->payload_bytes > SL_USER_EVENT_BYTES_MAX)
        event->payload_bytes = SL_USER_EVENT_BYTES_MAX;
    event->payload[event->payload_bytes] = '\0';
}

void sl_control_sanitize_seed(struct sl_node_seed *seed)
{
    END(seed->text);
    END(seed->why);
    if (seed->state > SL_NODE_SEED_LEFT_OUT)
        seed->state = SL_NODE_SEED_LEFT_OUT;
}

void sl_control_sanitize_item(struct sl_soft_item *item)
{
    END(item->owner_name);
    END(item->key);
    if (item->value_bytes >= sizeof(item->value))
        item->value_bytes = sizeof(item->value) - 1;
    item->value[item->value_bytes] = '\0';
}

void sl_control_sanitize_packet(struct sl_node_packet *packet)
{
    if (packet->bytes > SL_PACKET_BYTES_MAX)
        packet->bytes = SL_PACKET_BYTES_MAX;
}

void sl_control_sanitize_keys(struct sl_node_keys *keys)
{
    if (keys->count > SL_NODE_KEYS_MAX)
        keys->count = SL_NODE_KEYS_MAX;
    for (uint32_t i = 0; i < SL_NODE_KEYS_MAX; i++)
        END(keys->keys[i].suite);
    for (uint32_t i = 0; i < SL_NODE_KEYS_BEHIND_MAX; i++) {
        END(keys->behind[i].name);
        if (keys->behind[i].count > SL_NODE_KEYS_MAX)
            keys->behind[i].count = SL_NODE_KEYS_MAX;
    }
}

void sl_control_sanitize_fact(struct sl_fact *fact)
{
    END(fact->key);
    fact->key_bytes = (uint8_t)strlen(fact->key);
    if (fact->value_bytes > sizeof(fact->value))
        fact->value_bytes = sizeof(fact->value);
}

void sl_control_sanitize_authority(struct sl_node_authority *a)
{
    END(a->store.cluster);
    END(a->store.place);
    END(a->store.prefix);
    END(a->store.ca);
    END(a->store.certificate);
    END(a->store.key);
    END(a->store.user);
    END(a->store.password_file);
}

void sl_control_sanitize_neighbour(struct sl_node_neighbour *neighbour)
{
    END(neighbour->name);
}

void sl_control_sanitize_owner(struct sl_node_owner *owner)
{
    END(owner->name);
    END(owner->owner);
    END(owner->address4);
    END(owner->address6);
    END(owner->candidates);
}

void sl_control_sanitize_reloaded(struct sl_node_reloaded *reloaded)
{
    END(reloaded->taken);
    END(reloaded->waiting);
    END(reloaded->error);
}
