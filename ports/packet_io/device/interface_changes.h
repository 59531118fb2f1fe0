/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Makes a port's changes to a kernel interface, and undoes exactly those. Control thread.
 * Functions that can fail return 0 or a negative errno value.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

/** Record of the changes to undo. It is all zero if the port has no kernel interface. */
struct sl_interface_changes {
    unsigned index; /**< The ifindex, which, unlike the name, survives a rename. */
    uint16_t original_mtu;
    uint16_t applied_mtu; /**< 0 if the MTU was not changed. */
    uint64_t disabled_features;
    bool has_socket;
    int socket; /**< Packet socket that owns the RX filters, so even a crash removes them. */
};

/** Set the MTU of the interface in @p changes to @p mtu. */
int sl_interface_changes_set_mtu(struct sl_interface_changes *changes, uint16_t mtu);

/** Receive the multicast MAC address @p group or, if that is NULL, enter promiscuous mode. */
int sl_interface_changes_add_filter(struct sl_interface_changes *changes, const uint8_t *group);

/** Disable GRO of forwarded UDP, which merges gossip frames. Returns 1 if it was enabled. */
int sl_interface_changes_disable_gro(struct sl_interface_changes *changes);

/** Undo all @p changes. An MTU that somebody else has set in the meantime stays. */
void sl_interface_changes_undo(struct sl_interface_changes *changes);

__END_DECLS
