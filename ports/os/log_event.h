/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Describes a log line for programs that read the log: an id that stays the same in all
 * versions, and fields such as the member's name. Lines of form SL_LOG_TEXT show neither.
 *
 *   struct sl_log_event event = {.id = SL_LOG_ID_MEMBER_LEFT};
 *   sl_log_field(&event, "member", "%s", name);
 *   sl_log_event_line(SL_LOG_NOTICE, &event, "member '%s' has left", name);
 */
#include <stdint.h>

#include "ports/os/log.h"

__BEGIN_DECLS

/* Name, number, and the name that users see. From 101 on they are events of the engine
 * (lib/api/engine_event.h), from 201 on alarms (ports/monitor/alarms.h). New rows get new
 * numbers; a number or name that was once released is never changed, nor used again for something
 * else. Retired: 243, "alarm-port-closed". */
#define SL_LOG_EVENTS(X)                                                                    \
    X(OTHER, 1, "other")                 /* all lines that have no id of their own */       \
    X(STARTED, 2, "started")             /* the node runs */                                \
    X(ENDING, 3, "ending")               /* a signal asked it to leave and end */           \
    X(REVOKED_END, 4, "revoked-end")     /* it ends because the authority has revoked it */ \
    X(RELOAD, 5, "reload")               /* the configuration was read again */             \
    X(RELOAD_FAILED, 6, "reload-failed") /* the new configuration has an error */           \
    X(COMMAND, 7, "command")             /* a client of the control socket sent it */       \
    X(DROPS, 8, "drops")                 /* frames that were dropped for one reason */      \
    X(CORE_STANDS, 9, "core-stands")     /* a packet core does not run */                   \
    X(LINES_LOST, 10, "lines-lost")      /* stderr did not take lines before this one */    \
    X(EVENTS_LOST, 11, "events-lost")    /* events came too fast to be logged */            \
    X(MEMBER_ALIVE, 101, "alive")                                                           \
    X(MEMBER_SUSPECT, 102, "suspect")                                                       \
    X(MEMBER_DEAD, 103, "dead")                                                             \
    X(MEMBER_LEFT, 104, "left")                                                             \
    X(MEMBER_UPDATED, 105, "updated")                                                       \
    X(MEMBER_REAPED, 106, "forgotten")                                                      \
    X(SELF_ACCUSED, 107, "accused")                                                         \
    X(SELF_JOINED, 108, "joined")                                                           \
    X(SELF_LEFT, 109, "self-left")                                                          \
    X(CONFLICT, 110, "conflict")                                                            \
    X(CONFLICT_YIELD, 111, "conflict-yield")                                                \
    X(MEMBERS_FULL, 112, "members-full")                                                    \
    X(ZONE_UNREACHABLE, 113, "zone-unreachable")                                            \
    X(ZONE_REACHABLE, 114, "zone-reachable")                                                \
    X(LINK_DOWN, 115, "link-down")                                                          \
    X(LINK_UP, 116, "link-up")                                                              \
    X(ADDRESS_CONFLICT, 117, "address-conflict")                                            \
    X(PMTU_SHORT, 119, "pmtu-short")                                                        \
    X(PMTU_LONG, 120, "pmtu-long")                                                          \
    X(MEMBER_REMOVED, 121, "removed")                                                       \
    X(SERVICE, 122, "service")                                                              \
    X(USER, 123, "user")                                                                    \
    X(KEY_REFUSED, 124, "key-refused")                                                      \
    X(REVOKED, 125, "revoked")                                                              \
    X(ALLOWED, 126, "allowed")                                                              \
    X(AUTHORITY_STALE, 127, "authority-stale")                                              \
    X(AUTHORITY_FRESH, 128, "authority-fresh")                                              \
    X(NEIGHBOR_DOWN, 129, "neighbour-down")                                                 \
    X(NEIGHBOR_UP, 130, "neighbour-up")                                                     \
    X(NEIGHBOR_DEGRADED, 131, "neighbour-degraded")                                         \
    X(NEIGHBOR_OK, 132, "neighbour-ok")                                                     \
    X(BFD_DOWN, 133, "bfd-down")                                                            \
    X(BFD_UP, 134, "bfd-up")                                                                \
    X(ISOLATED, 135, "cut-off")                                                             \
    X(RECONNECTED, 136, "in-reach")                                                         \
    X(TRAFFIC, 137, "traffic")                                                              \
    X(MEMBER_UP, 138, "up")                                                                 \
    X(MEMBER_DOWN, 139, "down")                                                             \
    X(PLANE_DOWN, 140, "plane-down")                                                        \
    X(PLANE_UP, 141, "plane-up")                                                            \
    X(PATH_DOWN, 142, "path-down")                                                          \
    X(PATH_UP, 143, "path-up")                                                              \
    X(MESSAGE, 144, "message")                                                              \
    X(VALUE, 145, "value")                                                                  \
    X(LOG, 146, "log")                                                                      \
    X(VIP_ACQUIRED, 150, "owner-taken")                                                     \
    X(VIP_RELEASED, 151, "owner-given")                                                     \
    X(VIP_MOVED, 152, "owner-other")                                                        \
    X(ALARM_JOINING, 201, "alarm-joining")                                                  \
    X(ALARM_SEED, 202, "alarm-seed")                                                        \
    X(ALARM_NAME_CONFLICT, 203, "alarm-name-conflict")                                      \
    X(ALARM_TABLE_FULL, 204, "alarm-table-full")                                            \
    X(ALARM_LINK, 205, "alarm-link")                                                        \
    X(ALARM_KERNEL_ADDRESS, 206, "alarm-kernel-address")                                    \
    X(ALARM_ADDRESS_CONFLICT, 207, "alarm-address-conflict")                                \
    X(ALARM_UNREACHED, 208, "alarm-unreached")                                              \
    X(ALARM_OFF, 260, "alarm-switched-off")                                                 \
    X(ALARM_POOL_OUTGROWN, 261, "alarm-pool-outgrown")                                      \
    X(ALARM_ZONE, 209, "alarm-zone-unreachable")                                            \
    X(ALARM_PMTU, 210, "alarm-pmtu-short")                                                  \
    X(ALARM_OTHER_CLUSTER, 211, "alarm-other-cluster")                                      \
    X(ALARM_SETTINGS, 272, "alarm-settings-differ")                                         \
    X(ALARM_BYTE_CAP, 212, "alarm-byte-cap")                                                \
    X(ALARM_MESSAGE_RATE, 277, "alarm-message-rate")                                        \
    X(ALARM_STATE_RATE, 270, "alarm-state-rate")                                            \
    X(ALARM_STATE_FULL, 271, "alarm-state-full")                                            \
    X(ALARM_OVERLOAD, 213, "alarm-overload")                                                \
    X(ALARM_LOG_LOST, 214, "alarm-log-lost")                                                \
    X(ALARM_ALONE, 215, "alarm-alone")                                                      \
    X(ALARM_CLOCK, 216, "alarm-clock")                                                      \
    X(ALARM_NOT_SEALED, 217, "alarm-not-sealed")                                            \
    X(ALARM_NOT_SIGNED, 241, "alarm-not-signed")                                            \
    X(ALARM_KEY_UNKNOWN, 218, "alarm-key-unknown")                                          \
    X(ALARM_FORGED, 219, "alarm-forged")                                                    \
    X(ALARM_XDP, 290, "alarm-xdp")                                                          \
    X(ALARM_MERGED, 240, "alarm-merged-frames")                                             \
    X(ALARM_KEY_FILE, 221, "alarm-key-file")                                                \
    X(ALARM_CERTIFICATE, 222, "alarm-certificate")                                          \
    X(ALARM_MASS_EXPIRY, 287, "alarm-mass-expiry")                                          \
    X(ALARM_AUTHORITY, 223, "alarm-authority")                                              \
    X(ALARM_BAD_FACT, 224, "alarm-bad-fact")                                                \
    X(ALARM_FACTS_LOST, 225, "alarm-facts-lost")                                            \
    X(ALARM_STORES_DIFFER, 226, "alarm-stores-differ")                                      \
    X(ALARM_FACTS_REFUSED, 227, "alarm-facts-refused")                                      \
    X(ALARM_FACTS_UNSAVED, 228, "alarm-facts-unsaved")                                      \
    X(ALARM_HEALTH_UNSAVED, 242, "alarm-health-unsaved")                                    \
    X(ALARM_HOOK, 229, "alarm-hook")                                                        \
    X(ALARM_PLANE, 280, "alarm-plane-down")                                                 \
    X(ALARM_SWAPPED, 281, "alarm-planes-swapped")                                           \
    X(ALARM_FENCE, 250, "alarm-fence")                                                      \
    X(ALARM_NOT_ELIGIBLE, 251, "alarm-not-eligible")                                        \
    X(ALARM_NO_MAJORITY, 252, "alarm-no-majority")                                          \
    X(ALARM_WITNESS, 253, "alarm-witness")                                                  \
    X(ALARM_NO_MEMBER, 254, "alarm-no-such-member")                                         \
    X(ALARM_NO_OWNER, 255, "alarm-no-owner")                                                \
    X(ALARM_SHARED, 256, "alarm-address-shared")                                            \
    X(ALARM_OWNERS_DIFFER, 257, "alarm-owners-differ")                                      \
    X(ALARM_STALE, 230, "alarm-stale-facts")                                                \
    X(ALARM_REVOKED, 231, "alarm-revoked")                                                  \
    X(ALARM_TAGS_MISSING, 275, "alarm-tags-missing")                                        \
    X(ALARM_BFD, 232, "alarm-bfd-refused")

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

/* Adds a field; one that does not fit is left out. name: a constant of a-z and '_', once in an
 * event, and none of those that each line has: time, level, id, event, text. */
void sl_log_field(struct sl_log_event *event, const char *name, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void sl_log_field_number(struct sl_log_event *event, const char *name, uint64_t value);

__END_DECLS
