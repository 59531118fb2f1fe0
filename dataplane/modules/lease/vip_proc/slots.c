/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Installs and removes the groups of the VIP process. The daemon names the fingerprint that it
 * wants in each slot. The group itself comes from the options of the startup, or from the loader.
 */
#include "dataplane/modules/lease/vip_proc/vip_proc_private.h"

#include <errno.h>
#include <string.h>

#include "lib/base/words.h"
#include "ports/os/log.h"

/* ---- Installing ---- */

/* Reject a VIP that the host already uses, because the fence would block it. */
static int reject_existing_addresses(const struct sl_vip_proc_child *proc,
                                     const struct sl_vip_spec *spec)
{
    char errbuf[SL_OPTIONS_ERRBUF_SIZE];
    const int error = sl_vip_spec_check_addresses(spec, proc->netlink, errbuf);
    if (error != 0)
        SL_LOG(SL_LOG_ERROR, "%s", errbuf);
    return error;
}

static int bind_addresses(const struct sl_vip_proc_child *proc, const struct sl_options_group *o,
                          uint32_t deadline)
{
    int error = 0;
    for (uint32_t i = 0; i < o->vips.count && sl_group_is_fenced(o) && error == 0; i++) {
        const struct sl_options_vip *vip = &o->vips.all[i];
        error = sl_fence_add_address(
            &proc->fence, sl_options_make_endpoint(vip->address, vip->is_v6).ip, deadline);
    }
    return error;
}

static void attach_group(struct sl_vip_proc_child *proc, struct sl_vip_proc_group *g)
{
    const struct sl_options_group *o = g->options = &g->spec.host;
    for (uint32_t i = 0; i < sl_group_link_count(o); i++)
        g->links[g->link_count++] =
            sl_vip_proc_links_add(proc, sl_group_link_name(o, i), sl_group_is_fenced(o));
    for (uint32_t i = 0; i < sl_vip_proc_vip_count(g); i++) {
        const struct sl_options_vip *vip = &o->vips.all[i];
        g->links[sl_vip_proc_vip_link_index(g, i)]->needs_ipv6 |= sl_vip_proc_adds_ipv6_vip(g, i);
        sl_probe_table_add(&proc->probes, (uint32_t)(g - proc->groups),
                           sl_options_make_endpoint(vip->address, vip->is_v6));
    }
    for (int is_v6 = 0; is_v6 < 2; is_v6++) {
        const struct sl_options_family *family = is_v6 ? &o->track_v6 : &o->track_v4;
        const struct sl_endpoint gateway = sl_options_make_endpoint(family->gateway, is_v6);
        if (family->has_gateway)
            g->checks[g->check_count++] = sl_vip_proc_add_tracked_ip(proc, g, &gateway);
    }
    proc->guards_foreign_vips |= !o->assign;
}

/* Return 0, or log the error and return -errno. */
static int open_group(struct sl_vip_proc_child *proc, struct sl_vip_proc_group *g)
{
    const struct sl_options_group *o = &g->spec.host;
    int error = reject_existing_addresses(proc, &g->spec);
    if (error != 0)
        return error;
    if (proc->link_count + sl_group_link_count(o) > SL_VIP_PROC_LINKS_MAX)
        error = -ENOSPC;
    else
        error = bind_addresses(proc, o, (uint32_t)(g - proc->groups));
    if (error != 0)
        return sl_vip_proc_log_fence_error(error);
    attach_group(proc, g);
    return 0;
}

int sl_vip_proc_slots_open(struct sl_vip_proc_child *proc, const struct sl_options *options)
{
    int error = 0;
    for (uint32_t i = 0; i < options->failover.group_count && error == 0; i++) {
        sl_vip_spec_init(&proc->groups[i].spec, options, i);
        proc->node.mailbox->wanted[i] = proc->wanted[i] = proc->groups[i].spec.fingerprint;
        if (proc->wanted[i] != 0)
            error = open_group(proc, &proc->groups[i]);
    }
    return error;
}

/* ---- Removing ---- */

/* An address that may still be on an interface stays blocked. */
static void close_group(struct sl_vip_proc_child *proc, struct sl_vip_proc_group *g)
{
    const bool are_vips_gone = g->options->assign && proc->now_ns >= g->held_ns;
    struct sl_link_address addresses[SL_GROUP_VIPS];
    const uint32_t count = sl_vip_proc_group_addresses(g, addresses);
    (void)bind_addresses(proc, g->options, SL_VIP_PROC_NO_LEASE);
    for (uint32_t i = 0; i < count && are_vips_gone; i++)
        sl_fence_remove_address(&proc->fence, addresses[i].ip);
    for (uint32_t i = 0; i < g->check_count; i++)
        sl_vip_proc_release_tracked_ip(g->checks[i]);
    sl_probe_table_remove_group(&proc->probes, (uint32_t)(g - proc->groups));
}

/* ---- Following the daemon ---- */

/* Copy the wishes only when they are complete, because an address may move between slots. */
static void read_wishes(struct sl_vip_proc_child *proc)
{
    const uint64_t count = __atomic_load_n(&proc->node.mailbox->wish_count, __ATOMIC_ACQUIRE);
    if (count == proc->wish_count)
        return;
    proc->wish_count = count;
    sl_words_load(proc->wanted, proc->node.mailbox->wanted, sizeof(proc->wanted));
    for (struct sl_vip_proc_group *g = proc->groups; g < proc->groups + SL_GROUPS_MAX; g++) {
        if (g->options == nullptr)
            g->held_ns = 0;
    }
}

static bool has_lease(const struct sl_vip_proc_child *proc, uint32_t slot)
{
    return proc->groups[slot].serves ||
           __atomic_load_n(&proc->node.until_ns[slot], __ATOMIC_SEQ_CST) > proc->now_ns;
}

static bool is_outdated(const struct sl_vip_proc_child *proc, uint32_t slot)
{
    const uint64_t fingerprint = proc->groups[slot].spec.fingerprint;
    return fingerprint != 0 && fingerprint != proc->wanted[slot] && !has_lease(proc, slot);
}

static bool share_resource(const struct sl_options_group *a, const struct sl_options_group *b)
{
    return sl_groups_share_address(a, b) || (a->file[0] != '\0' && strcmp(a->file, b->file) == 0);
}

static bool may_accept(const struct sl_vip_proc_child *proc, const struct sl_vip_spec *spec)
{
    bool is_possible = proc->node.has_fence || !sl_group_is_fenced(&spec->host);
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++)
        is_possible &= !share_resource(&spec->host, &proc->groups[i].spec.host);
    return is_possible;
}

/* Copy the wanted group of an empty slot from the loader's latest post. */
static bool accept_spec(struct sl_vip_proc_child *proc, uint32_t slot, uint64_t fingerprint)
{
    static struct sl_vip_post post; /* too large for the stack */
    if (!sl_mailbox_read(proc->node.posts, &post, sizeof(post)))
        return false;
    for (const struct sl_vip_spec *spec = post.all; spec < post.all + SL_GROUPS_MAX; spec++) {
        if (spec->fingerprint == fingerprint && may_accept(proc, spec)) {
            proc->groups[slot].spec = *spec;
            return true;
        }
    }
    return false;
}

static void install_group(struct sl_vip_proc_child *proc, uint32_t slot)
{
    struct sl_vip_proc_group *g = &proc->groups[slot];
    if (g->spec.fingerprint == 0 && !accept_spec(proc, slot, proc->wanted[slot])) {
        sl_vip_proc_record_error(proc, g, SL_VIP_PROC_GROUP_UNKNOWN, -ENOENT);
        return;
    }
    const int error = open_group(proc, g);
    sl_vip_proc_record_error(proc, g, SL_VIP_PROC_INSTALL_FAILED, error);
    if (error != 0)
        return;
    sl_vip_proc_links_prepare(proc, g);
    sl_vip_proc_set_serving(proc, g, false);
}

static bool awaits_installation(const struct sl_vip_proc_child *proc, uint32_t slot)
{
    const struct sl_vip_proc_group *g = &proc->groups[slot];
    return proc->wanted[slot] != 0 && g->options == nullptr && proc->now_ns >= g->held_ns &&
           !has_lease(proc, slot);
}

bool sl_vip_proc_slots_are_due(struct sl_vip_proc_child *proc)
{
    bool is_due = false;
    read_wishes(proc);
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++)
        is_due |= is_outdated(proc, i) || awaits_installation(proc, i);
    return is_due;
}

void sl_vip_proc_slots_update(struct sl_vip_proc_child *proc)
{
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        struct sl_vip_proc_group *g = &proc->groups[i];
        if (!is_outdated(proc, i))
            continue;
        if (g->options != nullptr)
            close_group(proc, g);
        *g = (struct sl_vip_proc_group){};
    }
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        if (awaits_installation(proc, i))
            install_group(proc, i);
    }
    const int error = sl_vip_proc_conflicts_update_listeners(proc);
    if (error != 0)
        (void)sl_vip_proc_log_fence_error(error);
    sl_vip_proc_conflicts_update_links(proc);
}
