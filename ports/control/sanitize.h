/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Checks a daemon's response before it is used: strings end, and counts are within their arrays. No
 * sockets. */
#include <stdint.h>

#include "ports/control/protocol.h"

__BEGIN_DECLS

/* 0 if this responds to the request last_id and its payload fits; else -EPROTO. */
int sl_control_check_response(const struct sl_control_response *response, uint32_t last_id,
                              uint32_t room_bytes);

/* Terminates a figure's strings. 0; -EPROTO: a name that is needed to show it is missing or not
 * printable. */
int sl_control_check_metric(struct sl_control_metric *metric);

void sl_control_sanitize_member(struct sl_member_info *member);
void sl_control_sanitize_info(struct sl_node_info *info);
void sl_control_sanitize_seed(struct sl_node_seed *seed);
void sl_control_sanitize_event(struct sl_node_event *event);
void sl_control_sanitize_item(struct sl_soft_item *item);
void sl_control_sanitize_packet(struct sl_node_packet *packet);
void sl_control_sanitize_keys(struct sl_node_keys *keys);
void sl_control_sanitize_fact(struct sl_fact *fact);
void sl_control_sanitize_authority(struct sl_node_authority *authority);
void sl_control_sanitize_neighbour(struct sl_node_neighbour *neighbour);
void sl_control_sanitize_owner(struct sl_node_owner *owner);
void sl_control_sanitize_reloaded(struct sl_node_reloaded *reloaded);

__END_DECLS
