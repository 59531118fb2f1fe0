/* SPDX-License-Identifier: BSD-3-Clause */
/* The requests `banner` and `set_banner` of the control socket. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/modules/banner/banner.h"
#include "ports/control/call.h"

static int set_banner(struct sl_call *call)
{
    const char *text = sl_json_text(call->arguments, "text");
    if (strlen(text) > SL_BANNER_BYTES_MAX)
        return sl_call_refuse(call, EINVAL, "a banner has at most %d bytes", SL_BANNER_BYTES_MAX);
    return sl_call_submit(call, sl_banner_set, text, strlen(text));
}

static void answer_copy(void *context, uint64_t token, int status)
{
    struct sl_call *call = context;
    if (status == 0)
        status = sl_call_answer(call, json_pack("{s:s}", "text", (const char *)call->memory));
    sl_call_done(call, token, status);
}

/* sl_call_submit() brings back only a status, so this command has a `done` of its own. */
static int get_banner(struct sl_call *call)
{
    call->memory = calloc(1, SL_BANNER_BYTES_MAX + 1);
    if (call->memory == NULL)
        return -ENOMEM;
    const struct sl_command copy = {.run = sl_banner_copy,
                                    .arguments = &call->memory,
                                    .bytes = sizeof(call->memory),
                                    .done = answer_copy,
                                    .context = call};
    const int error = call->node->submit(call->node->context, &copy);
    return error != 0 ? error : SL_CALL_PENDING;
}

const struct sl_request sl_banner_requests[] = {
    {"set_banner", .needs_admin = true, .run = set_banner},
    {"banner", .run = get_banner},
    {.name = NULL},
};
