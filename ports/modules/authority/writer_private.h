/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The writer's interface to each kind of store. */
#include <jansson.h>

#include "ports/modules/authority/writer.h"

/* The writer samples this many of the latest facts, because some may be forged. */
#define SL_HELD_SAMPLE 16

/* The result of reading the store. */
struct sl_held {
    uint64_t counter; /* the greatest revision that the store gave out; not signed */
    uint64_t as_of;   /* etcd's revision at which the counter was written */
    bool has_fact;    /* the store has a fact with the key that was asked for */
    struct sl_fact fact;
    /* These cover all facts that were read. */
    uint32_t good, bad; /* signed by the authority, or not */
    uint64_t greatest;  /* the greatest revision of a good fact */
};

struct sl_writer_kind {
    /* 0 or -errno, with writer->why. */
    int (*open)(struct sl_writer *writer, void **context);
    /* Reads the fact with this key and, unless writer->is_right_key, a sample of other facts. */
    int (*read)(struct sl_writer *writer, void *context, const char *key, struct sl_held *held);
    /* Writes the fact and the counter. -EAGAIN: another writer was quicker. -ECONNABORTED: it
     * failed, but may have written all the same; the next read shows it. */
    int (*commit)(struct sl_writer *writer, void *context, const struct sl_held *held,
                  const struct sl_fact *fact, uint64_t counter);
    void (*close)(void *context);
};

extern const struct sl_writer_kind sl_etcd_writer, sl_file_writer;

/* Sets writer->why and returns -error. */
int sl_writer_refuse(struct sl_writer *writer, int error, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Records a fact of the store in `held`; `key` is the key that was requested. A fact that the
 * authority did not sign is only counted, and may be overwritten. Does nothing for NULL. */
void sl_held_take(const struct sl_writer *writer, struct sl_held *held, const json_t *fact,
                  const char *key);
