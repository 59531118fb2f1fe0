/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Detects that the VM was restored from a snapshot, migrated, or cloned, and starts a new key epoch
 * (lib/crypto/seal/key_epoch.h). Logs every epoch change. Runs on the control thread.
 */
#include "lib/crypto/seal/seal.h"

__BEGIN_DECLS

struct sl_key_epoch_mgr {
    int vm_clock;        /* descriptor from sl_vm_clock_open(), or -errno */
    uint64_t generation; /* the virtual machine's generation at the last check */
    uint32_t salt;       /* salt of the key epoch at the last poll, to detect a new epoch */
};

/* `vm_clock` is SL_VM_CLOCK_PATH, except in tests. */
void sl_key_epoch_mgr_open(struct sl_key_epoch_mgr *mgr, const char *vm_clock);

/* Call once per second. `zero_us` is the wall-clock time at the engine's time 0. */
void sl_key_epoch_mgr_poll(struct sl_key_epoch_mgr *mgr, struct sl_seal_node *node,
                           uint64_t zero_us);

void sl_key_epoch_mgr_close(struct sl_key_epoch_mgr *mgr);

__END_DECLS
