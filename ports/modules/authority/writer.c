/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "ports/modules/authority/fact_json.h"
#include "ports/modules/authority/writer_private.h"

#define TRIES 20 /* each fails only if another writer has succeeded */

/* The store's counter may be ahead of the known revision, by the facts that others wrote. The lead
 * is limited, so that a forged counter cannot use up all revisions. */
#define AHEAD_MAX (1u << 20)

/* In seconds since 1970: 2024, and the end of the times that a fact can have. */
#define CLOCK_LEAST_S 1704067200u
#define CLOCK_MOST_S  UINT32_MAX

uint64_t sl_revision_next(uint64_t last, uint64_t now_s)
{
    if (now_s < CLOCK_LEAST_S || now_s > CLOCK_MOST_S)
        return 0;
    return last < now_s ? now_s : last + 1;
}

int sl_writer_refuse(struct sl_writer *writer, int error, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(writer->why, sizeof(writer->why), format, arguments);
    va_end(arguments);
    return -error;
}

void sl_held_take(const struct sl_writer *writer, struct sl_held *held, const json_t *json,
                  const char *key)
{
    const struct sl_cluster cluster = sl_cluster_from_name(writer->store->cluster);
    char why[SL_FACT_WHY];
    struct sl_fact fact;
    if (json == NULL)
        return;
    if (sl_fact_from_json(json, &fact, why, sizeof(why)) != 0 ||
        !sl_fact_is_good(&fact, &cluster, &writer->store->authority)) {
        held->bad++;
        return;
    }
    held->good++;
    if (fact.revision > held->greatest)
        held->greatest = fact.revision;
    if (strcmp(fact.key, key) == 0) {
        held->has_fact = true;
        held->fact = fact;
    }
}

static bool is_same(const struct sl_held *held, const struct sl_fact *fact)
{
    return held->has_fact && held->fact.revision == fact->revision &&
           memcmp(held->fact.signature, fact->signature, sizeof(fact->signature)) == 0;
}

/* Takes the store's fact instead of an older one, because a new revision of the older one would
 * take a decision back. true: the writer's key has signed the store's fact already. */
static bool is_renewed(const struct sl_writer *writer, const struct sl_held *held,
                       struct sl_fact *fact)
{
    if (!held->has_fact || held->fact.revision < writer->renewed_revision)
        return false;
    *fact = held->fact;
    return fact->signer_id == sl_signer_id(sl_ed25519_public(writer->authority));
}

/* Refuses a key that signed none of the store's facts. Members would reject the new fact, and the
 * valid fact that it replaced would be lost. */
static int check_key(struct sl_writer *writer, const struct sl_held *held)
{
    if (writer->is_right_key || held->good > 0 || held->bad == 0)
        return 0;
    return sl_writer_refuse(writer, EPERM,
                            "the facts in %s were signed by another authority's key, or not for "
                            "cluster '%s', so nothing was written; see --authority, --cluster and "
                            "--store, or run it at a member of the cluster, which knows them",
                            writer->store->place, writer->store->cluster);
}

static int refuse_time(struct sl_writer *writer, const struct timespec *now)
{
    char text[32] = "no date";
    struct tm utc;
    if (gmtime_r(&now->tv_sec, &utc) != NULL)
        strftime(text, sizeof(text), "%F", &utc);
    return sl_writer_refuse(writer, ERANGE,
                            "this machine's clock shows %s, and facts are numbered by the time; "
                            "set the clock, and try again",
                            text);
}

static int sign_next(struct sl_writer *writer, const struct sl_held *held,
                     const struct timespec *now, struct sl_fact *fact)
{
    const struct sl_cluster cluster = sl_cluster_from_name(writer->store->cluster);
    uint64_t last = writer->known > held->greatest ? writer->known : held->greatest;
    fact->revision = sl_revision_next(last, (uint64_t)now->tv_sec);
    if (fact->revision == 0)
        return refuse_time(writer, now);
    if (held->counter > fact->revision + AHEAD_MAX)
        return sl_writer_refuse(writer, ERANGE,
                                "%s says that its last revision is %llu, but the greatest that is "
                                "known to be signed is %llu: find out who wrote that, and set "
                                "\"revision\" there to the greatest that `starling facts` shows",
                                writer->store->place, (unsigned long long)held->counter,
                                (unsigned long long)last);
    if (held->counter >= fact->revision)
        fact->revision = held->counter + 1;
    if (sl_fact_sign(fact, &cluster, writer->authority))
        return 0;
    return sl_writer_refuse(
        writer, EINVAL, "the fact is invalid: its key, its times or its revision, %llu, are wrong",
        (unsigned long long)fact->revision);
}

/* Returns the same values as `commit` in struct sl_writer_kind. */
static int try_to_put(struct sl_writer *writer, const struct sl_writer_kind *kind, void *context,
                      struct sl_fact *fact)
{
    struct sl_held held = {0};
    struct timespec now;
    int error = kind->read(writer, context, fact->key, &held);
    if (error != 0)
        return error;
    /* An earlier try may have written the fact, although its answer was lost. */
    if (writer->renewed_revision != 0 ? is_renewed(writer, &held, fact) : is_same(&held, fact))
        return 0;
    if (writer->authority == NULL && held.has_fact && held.fact.revision >= fact->revision)
        return 0;
    clock_gettime(CLOCK_REALTIME, &now);
    error = check_key(writer, &held);
    if (error == 0 && writer->authority != NULL)
        error = sign_next(writer, &held, &now, fact);
    if (error != 0)
        return error;
    writer->is_first = held.counter == 0 && held.good + held.bad == 0;
    writer->replaced = held.has_fact ? held.fact.operation : SL_FACT_OPERATIONS;
    writer->sent_ns = (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
    return kind->commit(writer, context, &held, fact,
                        fact->revision > held.counter ? fact->revision : held.counter);
}

int sl_writer_put(struct sl_writer *writer, struct sl_fact *fact)
{
    bool is_file = sl_store_path(writer->store->place) != NULL;
    const struct sl_writer_kind *kind = is_file ? &sl_file_writer : &sl_etcd_writer;
    void *context;
    if (!sl_ed25519_start())
        return sl_writer_refuse(writer, EIO, "libsodium does not start");
    int error = kind->open(writer, &context);
    if (error != 0)
        return error;
    writer->why[0] = '\0';
    writer->is_first = false;
    writer->replaced = SL_FACT_OPERATIONS;
    bool was_lost = false;
    error = -EAGAIN;
    for (int i = 0; i < TRIES && error == -EAGAIN; i++) {
        error = try_to_put(writer, kind, context, fact);
        if (error == -ECONNABORTED && !was_lost) {
            was_lost = true;
            error = -EAGAIN;
        }
    }
    kind->close(context);
    if (error == 0)
        writer->is_right_key = true;
    if (error == -EHOSTUNREACH && was_lost)
        strncat(writer->why, "; the fact may be there all the same, which `starling facts` shows",
                sizeof(writer->why) - strlen(writer->why) - 1);
    if (error == -EAGAIN)
        sl_writer_refuse(writer, EAGAIN, "%s: others write to it all the time; try again",
                         writer->store->place);
    return error;
}
