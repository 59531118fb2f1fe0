/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/keys/key_epoch_mgr.h"

#include <unistd.h>

#include "dataplane/platform/host_info.h"
#include "lib/crypto/seal/key_epoch.h"
#include "ports/os/log.h"

void sl_key_epoch_mgr_open(struct sl_key_epoch_mgr *mgr, const char *vm_clock)
{
    *mgr = (struct sl_key_epoch_mgr){.vm_clock = sl_vm_clock_open(vm_clock)};
    mgr->generation = sl_vm_clock_generation(mgr->vm_clock);
}

void sl_key_epoch_mgr_poll(struct sl_key_epoch_mgr *mgr, struct sl_seal_node *node,
                           uint64_t zero_us)
{
    const uint64_t generation = sl_vm_clock_generation(mgr->vm_clock);
    if (generation != mgr->generation)
        sl_key_epoch_renew(node, 0, generation);
    mgr->generation = generation;
    sl_key_epoch_check_clock_jump(node, zero_us);
    /* Detect a new key epoch by its salt, because workers can also start one. */
    const uint32_t salt = sl_key_epoch_load(node).salt;
    if (salt != mgr->salt)
        SL_LOG(SL_LOG_NOTICE, "this host's clock or packet counters jumped, possibly because the "
                              "node started twice within a second or a VM snapshot was restored; "
                              "the node now encrypts with new keys");
    mgr->salt = salt;
}

void sl_key_epoch_mgr_close(struct sl_key_epoch_mgr *mgr)
{
    if (mgr->vm_clock >= 0)
        close(mgr->vm_clock);
}
