/* SPDX-License-Identifier: BSD-3-Clause */
/* Passes the new frame types to the engine. Replaces lib/fastpath/act.c. */
#include "lib/fastpath/frame_ctx_private.h"

/* This tentative definition extends the table in act.c to the new types. */
static const uint8_t class_of_type[LATER_FRAME_TYPE_END];

/* PULL is the default case of the dispatcher, so the new types also end up here. */
static enum sl_verdict dispatch_other_frame(struct sl_frame_ctx *ctx)
{
    if (ctx->frame->header.type == SL_FRAME_PULL)
        return sl_frame_ctx_reply_pull(ctx);
    ctx->to_engine = true;
    return SL_VERDICT_DONE;
}

#define sl_frame_ctx_reply_pull dispatch_other_frame
#include "lib/fastpath/act.c"
