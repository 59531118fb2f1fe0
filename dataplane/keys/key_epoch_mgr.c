/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/keys/key_epoch_mgr.h"

#include <unistd.h>

#include "dataplane/platform/host_info.h"
#include "lib/crypto/seal/key_epoch.h"
#include "ports/os/log.h"

void sl_key_epoch_mgr_open(struct sl_key_epoch_mgr *k, const char *vm_clock)
{
    *k = (struct sl_key_epoch_mgr){.vm_clock = sl_vm_clock_open(vm_clock)};
    k->generation = sl_vm_clock_generation(k->vm_clock);
}

void sl_key_epoch_mgr_poll(struct sl_key_epoch_mgr *k, struct sl_seal_node *node, uint64_t zero_us)
{
    const uint64_t generation = sl_vm_clock_generation(k->vm_clock);
    if (generation != k->generation)
        sl_key_epoch_renew(node, 0, generation);
    k->generation = generation;
    sl_key_epoch_check_clock_jump(node, zero_us);
    /* Detect a new key epoch by its salt, because workers can also start one. */
    const uint32_t salt = sl_key_epoch_load(node).salt;
    if (salt != k->salt)
        SL_LOG(SL_LOG_NOTICE, "this host's clock or packet counters jumped, possibly because a VM "
                              "snapshot was restored; the node now encrypts with new keys");
    k->salt = salt;
}

void sl_key_epoch_mgr_close(struct sl_key_epoch_mgr *k)
{
    if (k->vm_clock >= 0)
        close(k->vm_clock);
}
