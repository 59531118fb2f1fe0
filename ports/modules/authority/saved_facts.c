/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/authority/saved_facts.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/modules/authority/fact.h"
#include "ports/modules/authority/fact_json.h"

static bool read_line(const char *line, size_t bytes, const struct sl_authority_store *store,
                      struct sl_fact *fact)
{
    const struct sl_cluster cluster = sl_cluster_from_name(store->cluster);
    char why[SL_FACT_WHY];
    json_t *json = json_loadb(line, bytes, 0, NULL);
    bool is_read = sl_fact_from_json(json, fact, why, sizeof(why)) == 0;
    json_decref(json);
    return is_read && sl_fact_is_good(fact, &cluster, &store->authority);
}

int sl_saved_facts_read(int fd, const struct sl_authority_store *store,
                        void (*take)(void *context, const struct sl_fact *fact), void *context)
{
    struct sl_fact fact;
    char *line = NULL;
    size_t room = 0;
    ssize_t bytes;
    int bad = 0, copy = dup(fd);
    FILE *file = copy < 0 ? NULL : fdopen(copy, "r");
    if (file == NULL) {
        int error = errno;
        if (copy >= 0)
            close(copy);
        return -error;
    }
    while ((bytes = getline(&line, &room, file)) > 0) {
        if (read_line(line, (size_t)bytes, store, &fact))
            take(context, &fact);
        else
            bad += bytes > 1;
    }
    bad = ferror(file) != 0 ? -EIO : bad;
    free(line);
    fclose(file);
    return bad;
}
