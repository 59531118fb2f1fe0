/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Records refusals of a node's frames. A remote machine answers "port unreachable" (ICMP) if the
 * process is gone; anybody on the path can forge that, so it does not prove that a member is dead.
 * This machine refuses to send frames if a firewall or a missing route stops them. Owner: one
 * thread. */
#include <stdbool.h>
#include <stdint.h>

#define SL_UDP_REFUSALS_MAX 16 /* a further machine replaces the oldest */

struct sl_udp_refusals {
    uint32_t next;
    int own_error;         /* why this machine refused the last frame; 0: it was sent */
    uint64_t own_since_ns; /* no frame was sent since then */
    struct {
        uint8_t ip[16]; /* as in struct sl_endpoint */
        uint64_t at_ns; /* CLOCK_MONOTONIC */
    } all[SL_UDP_REFUSALS_MAX];
};

/* Makes the kernel report ICMP errors on this socket. Returns 0 or -errno. */
int sl_udp_refusals_want(int fd, bool is_v6);

/* Reads all that the kernel has to report. Until then the socket counts as readable. */
void sl_udp_refusals_read(struct sl_udp_refusals *refusals, int fd);

/* Returns whether `ip` refused a frame within the last five seconds. The window is long because
 * kernels limit the rate of ICMP errors. */
bool sl_udp_refusals_has(const struct sl_udp_refusals *refusals, const uint8_t ip[16]);

/* Records the result of sending on this machine: an errno for a refused frame, 0 for a sent one. */
void sl_udp_refusals_note_own(struct sl_udp_refusals *refusals, int error);

/* The errno if this machine has refused all frames for a second; else 0. Any thread. */
int sl_udp_refusals_own(const struct sl_udp_refusals *refusals);
