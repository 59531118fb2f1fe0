/* SPDX-License-Identifier: BSD-3-Clause */
/* Selects the file or etcd backend for a policy store. */
#include "ports/modules/authority/source.h"

#include <errno.h>
#include <stdlib.h>

#include "ports/modules/authority/etcd.h"
#include "ports/modules/authority/intake.h"
#include "ports/modules/authority/watched_file.h"

struct sl_authority_source {
    struct sl_authority_store store;
    struct sl_intake intake;
    struct sl_etcd *etcd; /* exactly one backend is set: `etcd` or `file` */
    struct sl_watched_file *file;
};

int sl_authority_source_open(struct sl_authority_source **out, struct sl_loop *loop,
                             const struct sl_authority_store *store,
                             const struct sl_authority_callbacks *callbacks)
{
    struct sl_authority_source *source = calloc(1, sizeof(*source));
    if (source == NULL)
        return -ENOMEM;
    source->store = *store;
    int error = sl_intake_open(&source->intake, &source->store, callbacks);
    if (error == 0 && sl_store_file_path_from_url(store->url) != NULL)
        error = sl_watched_file_open(&source->file, loop, &source->intake);
    else if (error == 0)
        error = sl_etcd_open(&source->etcd, loop, &source->intake);
    if (error != 0) {
        sl_authority_source_close(source);
        return error;
    }
    *out = source;
    return 0;
}

/*
 * Raise the expected revision and record count, but only for etcd. A file store is local to one
 * host, so it may lack records that other members know.
 */
void sl_authority_source_expect_records(struct sl_authority_source *source, uint64_t revision,
                                        uint32_t count)
{
    struct sl_intake *in = &source->intake;
    if (source->etcd != NULL && revision > in->max_revision)
        in->max_revision = revision;
    if (source->etcd != NULL && count > in->max_count)
        in->max_count = count;
}

void sl_authority_source_close(struct sl_authority_source *source)
{
    if (source == NULL)
        return;
    sl_watched_file_close(source->file);
    sl_etcd_close(source->etcd);
    sl_intake_close(&source->intake);
    free(source);
}
