/* SPDX-License-Identifier: BSD-3-Clause */
/* Handles the `banner` and `set_banner` requests on the control thread. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/modules/banner/banner.h"
#include "ports/management/control/call.h"

static int set_banner(struct sl_call *call)
{
    const char *text = sl_json_get_text(call->arguments, "text");
    if (strlen(text) > SL_BANNER_BYTES_MAX)
        return sl_call_fail(call, EINVAL, "banner exceeds %d bytes", SL_BANNER_BYTES_MAX);
    return sl_call_submit(call, sl_banner_set, text, strlen(text));
}

static void reply_with_text(void *context, uint64_t token, int status)
{
    struct sl_call *call = context;
    if (status == 0)
        status = sl_call_set_result(call, json_pack("{s:s}", "text", (const char *)call->memory));
    sl_call_complete(call, token, status);
}

/* sl_call_submit() returns only a status, so a custom completion callback sends the text. */
static int get_banner(struct sl_call *call)
{
    call->memory = calloc(1, SL_BANNER_BYTES_MAX + 1);
    if (call->memory == NULL)
        return -ENOMEM;
    const struct sl_command copy = {.run = sl_banner_copy,
                                    .arguments = &call->memory,
                                    .bytes = sizeof(call->memory),
                                    .done = reply_with_text,
                                    .context = call};
    const int error = call->node->submit(call->node->context, &copy);
    return error != 0 ? error : SL_CALL_PENDING;
}

const struct sl_request sl_banner_requests[] = {
    {"set_banner", .needs_admin = true, .run = set_banner, .fields = "text"},
    {"banner", .run = get_banner},
    {.name = NULL},
};
