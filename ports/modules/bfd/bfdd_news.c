/* SPDX-License-Identifier: BSD-3-Clause */
/* Which session states are sent to bfdd, and when. */
#include "ports/modules/bfd/bfdd_private.h"

struct sl_bfdd_link *sl_bfdd_speaking_link(const struct sl_bfdd *b)
{
    for (uint32_t i = 0; i < b->count; i++) {
        if (b->links[i]->version != 0)
            return b->links[i];
    }
    return NULL;
}

/* Without a link, changes are dropped: bfdd receives each session's state at the next handover.
 * While bfdd does not read, changes stay queued in the judge. */
void sl_bfdd_tell_changes(struct sl_bfdd *b)
{
    struct sl_bfdd_link *link = sl_bfdd_speaking_link(b);
    struct sl_bfd_status status;
    uint32_t discriminator;
    while ((link == NULL || sl_bfdd_link_has_room(link)) &&
           b->judge->next_changed(b->judge->context, &discriminator)) {
        if (link != NULL && b->judge->status(b->judge->context, discriminator, &status))
            sl_bfdd_link_tell(link, &status);
    }
}

/* Sends the states that bfdd is owed, while the link has room. */
static void tell_owed(struct sl_bfdd *b, uint64_t now_ns)
{
    struct sl_bfdd_link *link = sl_bfdd_speaking_link(b);
    struct sl_bfd_status status;
    uint32_t discriminator;
    while (link != NULL && sl_bfdd_link_has_room(link) &&
           (discriminator = sl_bfd_wanted_due(&b->wanted, now_ns)) != 0) {
        sl_bfd_wanted_told(&b->wanted, discriminator);
        if (b->judge->status(b->judge->context, discriminator, &status))
            sl_bfdd_link_tell(link, &status);
    }
}

/* When many sessions change at once, bfdd's buffer overflows, and it may consider a running session
 * down. So all states are resent periodically, a part at a time. */
static void tell_again(struct sl_bfdd *b, uint64_t now_ns)
{
    struct sl_bfdd_link *link = sl_bfdd_speaking_link(b);
    struct sl_bfd_status status;
    uint32_t discriminator, told = 0;
    if (link == NULL || now_ns < b->told_ns)
        return;
    while (told < SL_BFDD_TOLD_AGAIN && sl_bfdd_link_has_room(link) &&
           (discriminator = sl_bfd_wanted_next(&b->wanted, &b->told_at)) != 0) {
        if (b->judge->status(b->judge->context, discriminator, &status))
            sl_bfdd_link_tell(link, &status);
        told++;
    }
    bool is_round_over = b->told_at == SL_BFD_WANTED_MAX;
    b->told_ns = now_ns + (is_round_over ? SL_BFDD_ROUND_NS : SL_BFDD_RETRY_NS);
    if (is_round_over)
        b->told_at = 0;
}

void sl_bfdd_tell_due(struct sl_bfdd *b, uint64_t now_ns)
{
    tell_owed(b, now_ns);
    tell_again(b, now_ns);
}
