/* SPDX-License-Identifier: BSD-3-Clause */
/* Gives ports access to the key ring. */
#include <errno.h>
#include <string.h>
#include <time.h>

#include "dataplane/daemon/node_private.h"
#include "ports/text/log.h"

int sl_node_keys(void *context, struct sl_node_keys *out)
{
    const struct sl_node_context *n = context;
    sl_key_rotator_show(n->rotator, out);
    return 0;
}

/* Logs what was done by hand. A change that is already in effect is no error. */
static int settle(const struct sl_node_context *n, int error, uint16_t id, const char *done)
{
    if (error == 0) {
        SL_LOG(SL_LOG_NOTICE, "keys: %04x is %s", id, done);
        sl_key_rotator_yield(n->rotator);
    }
    return error == -EALREADY ? 0 : error;
}

int sl_node_key_install(void *context, const struct sl_node_new_key *sent)
{
    const struct sl_node_context *n = context;
    _Static_assert(sizeof(sent->secret) == SL_SECRET_BYTES, "a secret of the same size");
    if (sent->suite == SL_SUITE_NONE || sent->suite >= SL_SUITE_COUNT)
        return -EINVAL;
    struct sl_group_key key = sl_group_key_make((enum sl_suite)sent->suite, sent->secret);
    int error = settle(n, sl_key_keeper_install(n->keys, &key), key.id, "accepted");
    explicit_bzero(&key, sizeof(key));
    return error;
}

int sl_node_key_use(void *context, uint16_t id, bool is_forced)
{
    const struct sl_node_context *n = context;
    int error = is_forced ? 0 : sl_key_rotator_may_use(n->rotator, id);
    if (error != 0)
        return error;
    return settle(n, sl_key_keeper_change(n->keys, sl_key_ring_use, id), id, "in use");
}

int sl_node_key_retire(void *context, uint16_t id, bool is_forced)
{
    const struct sl_node_context *n = context;
    int error = is_forced ? 0 : sl_key_rotator_may_retire(n->rotator, id);
    if (error != 0)
        return error;
    return settle(n, sl_key_keeper_change(n->keys, sl_key_ring_retire, id), id, "retired");
}

int sl_node_keys_rotate(void *context)
{
    const struct sl_node_context *n = context;
    return sl_key_rotator_begin(n->rotator, (uint64_t)time(NULL));
}
