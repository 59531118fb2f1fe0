/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The JSON of what a node reports: the daemon sends it, and `starling --json` prints it. Clients
 * that compute with a report read it back into its struct, in which all texts then end and all
 * counts are within their arrays. Functions that write return NULL without memory. */
#include "lib/base/metrics.h"
#include "ports/control/json.h"
#include "ports/control/protocol.h"

__BEGIN_DECLS

#define SL_INCARNATION_TEXT_BYTES 32
void sl_text_incarnation(char out[SL_INCARNATION_TEXT_BYTES], uint64_t word);

/* What the member claims in one plane: the IPv4 endpoint if there is one, else the IPv6 one. */
const struct sl_endpoint *sl_member_endpoint_in(const struct sl_member_info *member,
                                                uint32_t plane);

/* Its endpoint in plane a, or that in plane b while it claims a stand-in in plane a. */
const struct sl_endpoint *sl_member_endpoint(const struct sl_member_info *member);

/* Like sl_member_endpoint(), for one address family; port 0: none. */
const struct sl_endpoint *sl_member_endpoint_of(const struct sl_member_info *member, bool is_v6);

/* These return the number of a name, or the enumeration's count for an unknown one. */
uint32_t sl_member_status_of(const char *name);
uint32_t sl_service_named(const char *name);

json_t *sl_member_json(const struct sl_member_info *member);
json_t *sl_member_tags_json(const char *tags); /* lines of key=value as an object */
void sl_member_read(const json_t *json, struct sl_member_info *out);

json_t *sl_info_json(const struct sl_node_info *info);
void sl_info_read(const json_t *json, struct sl_node_info *out);

/* A client's copy of a struct sl_metric. */
struct sl_control_metric {
    uint64_t value;
    bool is_gauge;
    char unit[12], name[40], label[12], item[28], help[72];
};

json_t *sl_metric_json(const struct sl_metric *metric);

/* 0; -EPROTO: a name that is needed to show the figure is missing, or is not printable ASCII. */
int sl_metric_read(const json_t *json, struct sl_control_metric *out);

/* life: identifies the process that has numbered the event. */
json_t *sl_event_json(const struct sl_feed_event *event, uint32_t life);
/** Remove the payload if the event is a message, and return whether it is one. */
bool sl_event_json_redact(json_t *event);

/* A zero must follow the value. */
json_t *sl_item_json(const struct sl_soft_item *item);

/* Ids of keys as people read and write them: "52e2,00a1". */
struct sl_key_ids {
    char text[5 * SL_NODE_KEYS_MAX];
};

void sl_key_ids_add(struct sl_key_ids *ids, uint16_t id);

__END_DECLS
