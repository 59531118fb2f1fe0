/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_notices.h"

#include "dataplane/modules/bfd/bfd_speaker.h"

_Static_assert(sizeof(struct sl_bfd_notices) <= SL_COMMAND_BYTES_MAX,
               "a batch must fit in a command");

static int emit_events(struct sl_engine *engine, uint64_t now_ns, const void *arguments,
                       uint32_t bytes)
{
    const struct sl_bfd_notices *notices = arguments;
    const struct sl_view *view = sl_engine_view(engine);
    (void)now_ns;
    (void)bytes;
    for (uint64_t i = 0; i < notices->count; i++) {
        const struct sl_bfd_notice *notice = &notices->all[i];
        uint32_t slot = sl_view_find(view, notice->member_id, NULL);
        sl_bfd_emit_transition_event(notices->host, &notice->transition, notice->member_id,
                                     slot != SL_SLOT_NONE ? sl_view_cold_record(view, slot) : NULL);
    }
    return 0;
}

void sl_bfd_notices_send(struct sl_bfd_notices *notices, struct sl_command_ring *commands)
{
    const struct sl_command command = {
        .run = emit_events, .arguments = notices, .bytes = sizeof(*notices)};
    if (notices->count > 0 && sl_command_submit(commands, &command) == 0)
        notices->count = 0;
}

bool sl_bfd_notices_add(struct sl_bfd_notices *notices, struct sl_command_ring *commands,
                        const struct sl_bfd_notice *notice)
{
    if (notices->count == SL_BFD_NOTICES_MAX)
        sl_bfd_notices_send(notices, commands);
    if (notices->count == SL_BFD_NOTICES_MAX)
        return false;
    notices->all[notices->count++] = *notice;
    return true;
}
