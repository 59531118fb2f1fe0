/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Keeps BFD sessions Up across a planned restart. The old process extends each peer's Detection
 * Time (RFC 5880, 6.8.3) and saves the sessions. The new process resumes them and negotiates the
 * configured timers again. The peers need no support beyond RFC 5880.
 */
#include "lib/modules/bfd/sessions.h"

__BEGIN_DECLS

/* Time allowed for a restart. A failure during the restart can go unnoticed for this long. */
#define SL_BFD_RESTART_US 5000000u

/* The state of an Up session that does not follow from its configuration. Contains no key. */
struct sl_bfd_saved_session {
    struct sl_bfd_path path;
    uint32_t discriminator;
    bool is_static; /* for the caller: it chose the discriminator, rather than a routing daemon */
    uint32_t rx_us; /* the receive interval in effect */
    uint16_t source_port;
    struct sl_bfd_remote remote;
    struct sl_bfd_auth_window auth;
};

/*
 * Ask all peers to stop Echo and to use a Detection Time of SL_BFD_RESTART_US, unless theirs is
 * already longer. Call repeatedly; return true once the peer of every Up session has confirmed.
 */
bool sl_bfd_prepare_restart(struct sl_bfd_sessions *sessions, uint64_t now_ns);

/*
 * Copy the Up sessions to `out`, which needs the table's capacity, and return their number. The
 * table must not send afterward, or the saved authentication sequence numbers would be reused.
 */
uint32_t sl_bfd_save_sessions(const struct sl_bfd_sessions *sessions,
                              struct sl_bfd_saved_session *out);

/*
 * Let sessions that are added on a saved path before `until_ns` start in the Up state. They go Down
 * if the peer remains silent until then. The table modifies `saved`, which must stay valid.
 */
void sl_bfd_restore_sessions(struct sl_bfd_sessions *sessions, struct sl_bfd_saved_session *saved,
                             uint32_t count, uint64_t until_ns);

/* Return the saved session on `path` that has not been resumed yet, or NULL. */
struct sl_bfd_saved_session *sl_bfd_find_saved_session(const struct sl_bfd_sessions *sessions,
                                                       const struct sl_bfd_path *path);

__END_DECLS
