/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Describes a log line for programs that read the log: an id that stays the same in all
 * versions, and fields such as the member's name. Lines of form SL_LOG_TEXT show neither.
 *
 *   struct sl_log_event event = {.id = SL_LOG_ID_MEMBER_LEFT};
 *   sl_log_add_field(&event, "member", "%s", name);
 *   sl_log_event_line(SL_LOG_NOTICE, &event, "member '%s' has left", name);
 */
#include <stdint.h>

#include "ports/os/log.h"

__BEGIN_DECLS

/*
 * X(constant, ID, name). IDs from 101 are engine events (lib/host/engine_event.h), and IDs from 201
 * are alarms (ports/management/alarms/alarms.h). Never change or reuse a released ID or name.
 * Retired: 211, 216, 217, 224 to 228, 242, and 243.
 */
#define SL_LOG_EVENTS(X)                                                               \
    X(OTHER, 1, "other")                 /* all lines that have no id of their own */  \
    X(STARTED, 2, "started")             /* startup is complete */                     \
    X(STOPPING, 3, "stopping")           /* shutdown requested by a signal */          \
    X(REVOKED_EXIT, 4, "revoked-exit")   /* exiting after a revocation */              \
    X(RELOAD, 5, "reload")               /* the configuration was read again */        \
    X(RELOAD_FAILED, 6, "reload-failed") /* the new configuration has an error */      \
    X(COMMAND, 7, "command")             /* a control socket command */                \
    X(DROPS, 8, "drops")                 /* frames that were dropped for one reason */ \
    X(CORE_STALLED, 9, "core-stalled")   /* a packet core has stalled */               \
    X(LINES_LOST, 10, "lines-lost")      /* earlier log messages were dropped */       \
    X(EVENTS_LOST, 11, "events-lost")    /* events came too fast to be logged */       \
    X(MEMBER_ALIVE, 101, "alive")                                                      \
    X(MEMBER_SUSPECT, 102, "suspect")                                                  \
    X(MEMBER_DEAD, 103, "dead")                                                        \
    X(MEMBER_LEFT, 104, "left")                                                        \
    X(MEMBER_UPDATED, 105, "updated")                                                  \
    X(MEMBER_REAPED, 106, "reaped")                                                    \
    X(SELF_SUSPECTED, 107, "self-suspected")                                           \
    X(SELF_JOINED, 108, "joined")                                                      \
    X(SELF_LEFT, 109, "self-left")                                                     \
    X(NAME_CONFLICT, 110, "name-conflict")                                             \
    X(NAME_IN_USE, 111, "name-in-use")                                                 \
    X(MEMBER_LIMIT, 112, "member-limit")                                               \
    X(ZONE_UNREACHABLE, 113, "zone-unreachable")                                       \
    X(ZONE_REACHABLE, 114, "zone-reachable")                                           \
    X(LINK_DOWN, 115, "link-down")                                                     \
    X(LINK_UP, 116, "link-up")                                                         \
    X(ADDRESS_CONFLICT, 117, "address-conflict")                                       \
    X(PMTU_REDUCED, 119, "pmtu-reduced")                                               \
    X(PMTU_RESTORED, 120, "pmtu-restored")                                             \
    X(MEMBER_REMOVED, 121, "removed")                                                  \
    X(SERVICE_CHANGED, 122, "service-changed")                                         \
    X(USER, 123, "user")                                                               \
    X(KEY_REJECTED, 124, "key-rejected")                                               \
    X(REVOKED, 125, "revoked")                                                         \
    X(UNREVOKED, 126, "unrevoked")                                                     \
    X(POLICY_STALE, 127, "policy-stale")                                               \
    X(POLICY_FRESH, 128, "policy-fresh")                                               \
    X(NEIGHBOR_DOWN, 129, "neighbor-down")                                             \
    X(NEIGHBOR_UP, 130, "neighbor-up")                                                 \
    X(NEIGHBOR_DEGRADED, 131, "neighbor-degraded")                                     \
    X(NEIGHBOR_OK, 132, "neighbor-ok")                                                 \
    X(BFD_DOWN, 133, "bfd-down")                                                       \
    X(BFD_UP, 134, "bfd-up")                                                           \
    X(ISOLATED, 135, "isolated")                                                       \
    X(RECONNECTED, 136, "reconnected")                                                 \
    X(UP_SET_CHANGED, 137, "up-set-changed")                                           \
    X(MEMBER_UP, 138, "up")                                                            \
    X(MEMBER_DOWN, 139, "down")                                                        \
    X(PLANE_DOWN, 140, "plane-down")                                                   \
    X(PLANE_UP, 141, "plane-up")                                                       \
    X(PATH_DOWN, 142, "path-down")                                                     \
    X(PATH_UP, 143, "path-up")                                                         \
    X(MESSAGE, 144, "message")                                                         \
    X(VALUE, 145, "value")                                                             \
    X(LOG, 146, "log")                                                                 \
    X(GROUP_ACQUIRED, 150, "group-acquired")                                           \
    X(GROUP_RELEASED, 151, "group-released")                                           \
    X(GROUP_MOVED, 152, "group-moved")                                                 \
    X(ALARM_NOT_JOINED, 201, "alarm-not-joined")                                       \
    X(ALARM_SEED_UNREACHABLE, 202, "alarm-seed-unreachable")                           \
    X(ALARM_NAME_CONFLICT, 203, "alarm-name-conflict")                                 \
    X(ALARM_MEMBER_LIMIT, 204, "alarm-member-limit")                                   \
    X(ALARM_LINK_DOWN, 205, "alarm-link-down")                                         \
    X(ALARM_KERNEL_ADDRESS_CONFLICT, 206, "alarm-kernel-address-conflict")             \
    X(ALARM_ADDRESS_CONFLICT, 207, "alarm-address-conflict")                           \
    X(ALARM_INBOUND_BLOCKED, 208, "alarm-inbound-blocked")                             \
    X(ALARM_NODE_FAILED, 260, "alarm-node-failed")                                     \
    X(ALARM_POOL_UNDERSIZED, 261, "alarm-pool-undersized")                             \
    X(ALARM_ZONE_UNREACHABLE, 209, "alarm-zone-unreachable")                           \
    X(ALARM_PMTU_REDUCED, 210, "alarm-pmtu-reduced")                                   \
    X(ALARM_CONFIG_MISMATCH, 272, "alarm-config-mismatch")                             \
    X(ALARM_BANDWIDTH_LIMITED, 212, "alarm-bandwidth-limited")                         \
    X(ALARM_MESSAGES_DROPPED, 277, "alarm-messages-dropped")                           \
    X(ALARM_STATE_THROTTLED, 270, "alarm-state-throttled")                             \
    X(ALARM_STATE_FULL, 271, "alarm-state-full")                                       \
    X(ALARM_STATE_INCOMPLETE, 273, "alarm-state-incomplete")                           \
    X(ALARM_LIMIT_NEAR, 320, "alarm-limit-near")                                       \
    X(ALARM_LIMIT_REACHED, 321, "alarm-limit-reached")                                 \
    X(ALARM_ENGINE_STALLED, 322, "alarm-engine-stalled")                               \
    X(ALARM_OVERLOAD, 213, "alarm-overload")                                           \
    X(ALARM_LOGS_DROPPED, 214, "alarm-logs-dropped")                                   \
    X(ALARM_ISOLATED, 215, "alarm-isolated")                                           \
    X(ALARM_SIGNING_INCOMPLETE, 241, "alarm-signing-incomplete")                       \
    X(ALARM_KEY_UNKNOWN, 218, "alarm-key-unknown")                                     \
    X(ALARM_AUTH_FAILED, 219, "alarm-auth-failed")                                     \
    X(ALARM_CLOCK_SKEW, 299, "alarm-clock-skew")                                       \
    X(ALARM_LATE_PACKETS, 294, "alarm-late-packets")                                   \
    X(ALARM_XDP_BYPASSED, 290, "alarm-xdp-bypassed")                                   \
    X(ALARM_GRO_ENABLED, 240, "alarm-gro-enabled")                                     \
    X(ALARM_KEY_FILE_INVALID, 221, "alarm-key-file-invalid")                           \
    X(ALARM_CERT_EXPIRING, 222, "alarm-cert-expiring")                                 \
    X(ALARM_MASS_EXPIRY, 287, "alarm-mass-expiry")                                     \
    X(ALARM_STORE_UNREACHABLE, 223, "alarm-store-unreachable")                         \
    X(ALARM_STORE_INCONSISTENT, 233, "alarm-store-inconsistent")                       \
    X(ALARM_SAVE_FAILED, 234, "alarm-save-failed")                                     \
    X(ALARM_CHECK_FAILED, 300, "alarm-check-failed")                                   \
    X(ALARM_BFD_SESSION_DOWN, 301, "alarm-bfd-session-down")                           \
    X(ALARM_HOOK_FAILED, 229, "alarm-hook-failed")                                     \
    X(ALARM_PLANE_DOWN, 280, "alarm-plane-down")                                       \
    X(ALARM_PLANES_SWAPPED, 281, "alarm-planes-swapped")                               \
    X(ALARM_FENCE_FAILED, 250, "alarm-fence-failed")                                   \
    X(ALARM_NOT_ELIGIBLE, 251, "alarm-not-eligible")                                   \
    X(ALARM_NO_QUORUM, 252, "alarm-no-quorum")                                         \
    X(ALARM_VOTER_UNREACHABLE, 253, "alarm-voter-unreachable")                         \
    X(ALARM_UNKNOWN_MEMBER, 254, "alarm-unknown-member")                               \
    X(ALARM_NO_OWNER, 255, "alarm-no-owner")                                           \
    X(ALARM_DUPLICATE_VIP, 256, "alarm-duplicate-vip")                                 \
    X(ALARM_VIP_UNANSWERED, 265, "alarm-vip-unanswered")                               \
    X(ALARM_RETIREMENT_WAITING, 330, "alarm-retirement-waiting")                       \
    X(ALARM_FAILOVER_MISMATCH, 257, "alarm-failover-mismatch")                         \
    X(ALARM_TABLE_BEHIND, 258, "alarm-table-behind")                                   \
    X(ALARM_TABLE_KEYS_LOST, 259, "alarm-table-keys-lost")                             \
    X(ALARM_TABLE_FULL, 310, "alarm-table-full")                                       \
    X(ALARM_TABLE_OVERLOADED, 311, "alarm-table-overloaded")                           \
    X(ALARM_TABLE_MISMATCH, 312, "alarm-table-mismatch")                               \
    X(ALARM_POLICY_STALE, 230, "alarm-policy-stale")                                   \
    X(ALARM_REVOKED, 231, "alarm-revoked")                                             \
    X(ALARM_TAGS_MISSING, 275, "alarm-tags-missing")                                   \
    X(ALARM_BFD_REJECTED, 232, "alarm-bfd-rejected")

enum sl_log_id {
#define SL_LOG_EVENT_ENUM(name, number, text) SL_LOG_ID_##name = number,
    SL_LOG_EVENTS(SL_LOG_EVENT_ENUM)
#undef SL_LOG_EVENT_ENUM
};

#define SL_LOG_FIELDS_BYTES 384

struct sl_log_event {
    enum sl_log_id id;
    uint32_t bytes;                   /* bytes of `fields` that are in use */
    char fields[SL_LOG_FIELDS_BYTES]; /* "name\0value\0" each; a number's name begins with '#' */
};

const char *sl_log_event_name(enum sl_log_id id);

/*
 * Add a field, unless it is empty or does not fit. `name` must consist of a-z and '_', be unique
 * within the event, and not be time, level, id, event, or text.
 */
void sl_log_add_field(struct sl_log_event *event, const char *name, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void sl_log_add_number_field(struct sl_log_event *event, const char *name, uint64_t value);

__END_DECLS
