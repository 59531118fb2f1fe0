/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * JSON encoding of members, node status, metrics, and events, as sent by the daemon and printed by
 * `starling --json`. Encoders return NULL if out of memory. Decoders guarantee that strings are
 * NUL-terminated and that counts are within array bounds.
 */
#include "lib/engine/metrics.h"
#include "ports/management/control/json.h"
#include "ports/management/control/protocol.h"

__BEGIN_DECLS

#define SL_INCARNATION_TEXT_BYTES 32
void sl_text_format_incarnation(char out[SL_INCARNATION_TEXT_BYTES], uint64_t word);

/* Return the member's advertised endpoint in a plane, preferring IPv4. */
const struct sl_endpoint *sl_member_plane_endpoint(const struct sl_member_info *member,
                                                   uint32_t plane);

/*
 * Return the member's endpoint in network plane a, or in plane b if it advertises only a
 * placeholder address for plane a.
 */
const struct sl_endpoint *sl_member_endpoint(const struct sl_member_info *member);

/* Like sl_member_endpoint(), for one address family. The port is 0 if there is no such endpoint. */
const struct sl_endpoint *sl_member_family_endpoint(const struct sl_member_info *member,
                                                    bool is_v6);

/* Convert a name to its enum value. An unknown name yields the enum's _COUNT value. */
uint32_t sl_member_status_from_name(const char *name);
uint32_t sl_service_from_name(const char *name);

json_t *sl_member_to_json(const struct sl_member_info *member);
/* Convert tags, given as key=value lines, to a JSON object. */
json_t *sl_member_tags_to_json(const char *tags);
void sl_member_from_json(const json_t *json, struct sl_member_info *out);

json_t *sl_info_to_json(const struct sl_node_info *info);
void sl_info_from_json(const json_t *json, struct sl_node_info *out);

/** Remove the output of health checks from the alarms, because a root command may print secrets. */
void sl_info_redact(struct sl_node_info *info);

/* A client's copy of a struct sl_metric. */
struct sl_control_metric {
    uint64_t value;
    bool is_gauge;
    char unit[12], name[40], label[12], item[68], help[72];
};

json_t *sl_metric_to_json(const struct sl_metric *metric);

/* Return 0, or -EPROTO if a required name is missing or is not printable ASCII. */
int sl_metric_from_json(const json_t *json, struct sl_control_metric *out);

/* Encode an event. `instance_id` identifies the process that assigned its sequence number. */
json_t *sl_event_to_json(const struct sl_feed_event *event, uint32_t instance_id);
/** Remove the payload if the event is a message, and return whether it is one. */
bool sl_event_json_redact(json_t *event);

/* Encode a key-value item, whose value must be NUL-terminated. */
json_t *sl_item_to_json(const struct sl_kv_item *item);

/* A list of key IDs in text form, such as "52e2,00a1". */
struct sl_key_ids {
    char text[5 * SL_NODE_KEYS_MAX];
};

void sl_key_ids_add(struct sl_key_ids *ids, uint16_t id);

__END_DECLS
