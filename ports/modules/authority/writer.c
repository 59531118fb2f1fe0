/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/authority/writer.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <jansson.h>

#include "lib/api/macros.h"
#include "ports/control/json.h"
#include "ports/modules/authority/etcd_call.h"
#include "ports/modules/authority/policy_file.h"
#include "ports/os/lock_file.h"

/* The writer samples this many of the latest facts, because some may be forged. */
#define HELD_SAMPLE 16

/* The result of reading the store. */
struct held {
    uint64_t counter; /* the greatest revision that the store gave out; not signed */
    uint64_t as_of;   /* etcd's revision at which the counter was written */
    bool has_policy;  /* the store has a fact with the key that was asked for */
    struct sl_policy policy;
    /* These cover all facts that were read. */
    uint32_t good, bad; /* signed by the authority, or not */
    uint64_t greatest;  /* the greatest revision of a good fact */
};

struct writer_kind {
    /* 0 or -errno, with writer->why. */
    int (*open)(struct sl_writer *writer, void **context);
    /* Reads the fact with this key and, unless writer->is_right_key, a sample of other facts. */
    int (*read)(struct sl_writer *writer, void *context, const char *key, struct held *held);
    /* Writes the fact and the counter. -EAGAIN: another writer was quicker. -ECONNABORTED: it
     * failed, but may have written all the same; the next read shows it. */
    int (*commit)(struct sl_writer *writer, void *context, const struct held *held,
                  const struct sl_policy *policy, uint64_t counter);
    void (*close)(void *context);
};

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

/* Sets writer->why and returns -error. */
static int writer_refuse(struct sl_writer *writer, int error, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(writer->why, sizeof(writer->why), format, arguments);
    va_end(arguments);
    return -error;
}

/* Records a fact of the store in `held`; `key` is the key that was requested. A fact that the
 * authority did not sign is only counted, and may be overwritten. Does nothing for NULL. */
static void held_take(const struct sl_writer *writer, struct held *held, const json_t *json,
                      const char *key)
{
    const struct sl_cluster cluster = sl_cluster_from_name(writer->store->cluster);
    char why[SL_POLICY_WHY];
    struct sl_policy policy;
    if (json == NULL)
        return;
    if (sl_policy_from_json(json, &policy, why, sizeof(why)) != 0 ||
        !sl_policy_is_good(&policy, &cluster, &writer->store->authority)) {
        held->bad++;
        return;
    }
    held->good++;
    if (policy.revision > held->greatest)
        held->greatest = policy.revision;
    if (strcmp(policy.key, key) == 0) {
        held->has_policy = true;
        held->policy = policy;
    }
}

static bool is_same(const struct held *held, const struct sl_policy *policy)
{
    return held->has_policy && held->policy.revision == policy->revision &&
           memcmp(held->policy.signature, policy->signature, sizeof(policy->signature)) == 0;
}

/* Takes the store's fact instead of an older one, because a new revision of the older one would
 * take a decision back. true: the writer's key has signed the store's fact already. */
static bool is_renewed(const struct sl_writer *writer, const struct held *held,
                       struct sl_policy *policy)
{
    if (!held->has_policy || held->policy.revision < writer->renewed_revision)
        return false;
    *policy = held->policy;
    return policy->signer_id == sl_signer_id(sl_ed25519_public(writer->authority));
}

/* Refuses a key that signed none of the store's facts. Members would reject the new fact, and the
 * valid fact that it replaced would be lost. */
static int check_key(struct sl_writer *writer, const struct held *held)
{
    if (writer->is_right_key || held->good > 0 || held->bad == 0)
        return 0;
    return writer_refuse(writer, EPERM,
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
    return writer_refuse(writer, ERANGE,
                         "this machine's clock shows %s, and facts are numbered by the time; "
                         "set the clock, and try again",
                         text);
}

static int sign_next(struct sl_writer *writer, const struct held *held, const struct timespec *now,
                     struct sl_policy *policy)
{
    const struct sl_cluster cluster = sl_cluster_from_name(writer->store->cluster);
    uint64_t last = writer->known > held->greatest ? writer->known : held->greatest;
    policy->revision = sl_revision_next(last, (uint64_t)now->tv_sec);
    if (policy->revision == 0)
        return refuse_time(writer, now);
    if (held->counter > policy->revision + AHEAD_MAX)
        return writer_refuse(writer, ERANGE,
                             "%s says that its last revision is %llu, but the greatest that is "
                             "known to be signed is %llu: find out who wrote that, and set "
                             "\"revision\" there to the greatest that `starling policy` shows",
                             writer->store->place, (unsigned long long)held->counter,
                             (unsigned long long)last);
    if (held->counter >= policy->revision)
        policy->revision = held->counter + 1;
    if (sl_policy_sign(policy, &cluster, writer->authority))
        return 0;
    return writer_refuse(writer, EINVAL,
                         "the fact is invalid: its key, its times or its revision, %llu, are wrong",
                         (unsigned long long)policy->revision);
}

/* Returns the same values as `commit` in struct writer_kind. */
static int try_to_put(struct sl_writer *writer, const struct writer_kind *kind, void *context,
                      struct sl_policy *policy)
{
    struct held held = {0};
    struct timespec now;
    int error = kind->read(writer, context, policy->key, &held);
    if (error != 0)
        return error;
    /* An earlier try may have written the fact, although its answer was lost. */
    if (writer->renewed_revision != 0 ? is_renewed(writer, &held, policy) : is_same(&held, policy))
        return 0;
    if (writer->authority == NULL && held.has_policy && held.policy.revision >= policy->revision)
        return 0;
    clock_gettime(CLOCK_REALTIME, &now);
    error = check_key(writer, &held);
    if (error == 0 && writer->authority != NULL)
        error = sign_next(writer, &held, &now, policy);
    if (error != 0)
        return error;
    writer->is_first = held.counter == 0 && held.good + held.bad == 0;
    writer->replaced = held.has_policy ? held.policy.operation : SL_POLICY_OPERATIONS;
    writer->sent_ns = (uint64_t)now.tv_sec * SL_SECOND_NS + (uint64_t)now.tv_nsec;
    return kind->commit(writer, context, &held, policy,
                        policy->revision > held.counter ? policy->revision : held.counter);
}

/* ---- to a file ---- */

#define PATIENCE_MS 5000

struct opened {
    int folder, lock;
    char lock_path[SL_STORE_PLACE_BYTES + 8];
    json_t *whole;
};

/* A file beside the store is the lock, because the store itself is replaced. */
static int lock_store(struct sl_writer *writer, struct opened *o)
{
    char path[SL_STORE_PLACE_BYTES];
    strcpy(path, sl_store_path(writer->store->place));
    snprintf(o->lock_path, sizeof(o->lock_path), "%s.lock", path);
    const char *folder = dirname(path);
    struct sl_process_name holder;
    o->folder = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    o->lock = o->folder < 0 ? -errno : sl_lock_file_take(o->lock_path, PATIENCE_MS, &holder);
    if (o->lock == -EBUSY)
        return writer_refuse(writer, EBUSY, "%s has held %s for %d s; end it, and try again",
                             holder.text, o->lock_path, PATIENCE_MS / 1000);
    if (o->lock < 0)
        return writer_refuse(writer, -o->lock,
                             "cannot write to the authority's store in %s: %s; make the folder, "
                             "or name another file with --store",
                             folder, strerror(-o->lock));
    return 0;
}

static int load(struct sl_writer *writer, struct opened *o)
{
    char why[SL_POLICY_FILE_WHY];
    const char *path = sl_store_path(writer->store->place);
    int error;
    o->whole = sl_policy_file_read(path, &error, why, sizeof(why));
    if (error == -ENOENT)
        o->whole = json_pack("{s:i, s:[]}", "revision", 0, "facts");
    if (o->whole != NULL)
        return 0;
    if (error != -EBADMSG)
        return writer_refuse(writer, -error, "cannot read the authority's store %s: %s", path, why);
    return writer_refuse(writer, EBADMSG,
                         "the authority's store %s is damaged: %s; move it away, and write what "
                         "a node knows into a new one with `starling policy restore`",
                         path, why);
}

static void close_file(void *context)
{
    struct opened *o = context;
    if (o->lock >= 0)
        sl_lock_file_release(o->lock_path, o->lock);
    if (o->folder >= 0)
        close(o->folder);
    json_decref(o->whole);
    free(o);
}

static int open_file(struct sl_writer *writer, void **context)
{
    struct opened *o = calloc(1, sizeof(*o));
    if (o == NULL)
        return writer_refuse(writer, ENOMEM, "no memory is left");
    int error = lock_store(writer, o);
    if (error == 0)
        error = load(writer, o);
    if (error != 0)
        close_file(o);
    *context = o;
    return error;
}

/* Returns the index of the fact with this key, or the number of facts if there is none. */
static size_t find(const json_t *policies, const char *key)
{
    size_t i = 0;
    while (i < json_array_size(policies)) {
        const char *one = json_string_value(json_object_get(json_array_get(policies, i), "key"));
        if (one != NULL && strcmp(one, key) == 0)
            break;
        i++;
    }
    return i;
}

static int read_file(struct sl_writer *writer, void *context, const char *key, struct held *held)
{
    const struct opened *o = context;
    const json_t *policies = json_object_get(o->whole, "facts");
    size_t count = json_array_size(policies), at = find(policies, key);
    held->counter = (uint64_t)json_integer_value(json_object_get(o->whole, "revision"));
    held_take(writer, held, json_array_get(policies, at), key);
    for (size_t i = 1; !writer->is_right_key && i <= count && i <= HELD_SAMPLE; i++)
        held_take(writer, held, json_array_get(policies, count - i), key);
    return 0;
}

static int commit_file(struct sl_writer *writer, void *context, const struct held *held,
                       const struct sl_policy *policy, uint64_t counter)
{
    struct opened *o = context;
    const char *path = sl_store_path(writer->store->place);
    json_t *policies = json_object_get(o->whole, "facts");
    size_t at = find(policies, policy->key);
    (void)held;
    json_array_remove(policies, at); /* the latest is the last */
    json_array_append_new(policies, sl_policy_to_json(policy));
    json_object_set_new(o->whole, "revision", json_integer((json_int_t)counter));
    int error = sl_policy_file_write(path, o->whole);
    if (error == 0 && fsync(o->folder) != 0) /* the new name must survive a loss of power */
        error = -errno;
    if (error == 0)
        return 0;
    return writer_refuse(writer, -error,
                         "cannot write to the authority's store %s: %s; run as a user who may "
                         "write there, and see that the disk has room",
                         path, strerror(-error));
}

static const struct writer_kind file_writer = {open_file, read_file, commit_file, close_file};

/* ---- to etcd: one call, waited for ---- */

struct session {
    struct sl_loop loop;
    struct sl_http *http;
    char servers[SL_ETCD_SERVERS][SL_ETCD_SERVER_BYTES];
    int server_count, server;
    uint64_t end_ns; /* the deadline of the whole write */
    char token[SL_ETCD_TOKEN_BYTES];
    struct sl_etcd_call call;
    json_t *answer;
    bool has_ended;
    char why[SL_HTTP_WHY]; /* why the call failed; empty: it was answered */
};

static bool take(void *context, const json_t *answer)
{
    struct session *s = context;
    json_decref(s->answer);
    s->answer = json_deep_copy(answer);
    return s->answer != NULL;
}

static void end(void *context, const char *why)
{
    struct session *s = context;
    snprintf(s->why, sizeof(s->why), "%s", why != NULL ? why : "");
    s->has_ended = true;
}

/* Waits for the call and returns whether it was answered. error: the result of beginning it. */
static bool wait_for(struct session *s, int error)
{
    if (error != 0)
        end(s, strerror(-error));
    while (!s->has_ended)
        sl_loop_turn(&s->loop, -1);
    return s->why[0] == '\0' && s->answer != NULL;
}

/* tries: the servers that may still be asked in the time that is left. */
static void share_time(struct session *s, int tries)
{
    uint64_t now_ns = sl_loop_now_ns(), left_ns = s->end_ns > now_ns ? s->end_ns - now_ns : 0;
    s->call.timeout_ms = 1 + (long)(left_ns / 1000000u) / tries;
}

static void prepare(struct session *s)
{
    s->call.context = s;
    s->call.answer = take;
    s->call.end = end;
    s->has_ended = false;
    json_decref(s->answer);
    s->answer = NULL;
}

static bool log_in(struct session *s, const struct sl_authority_store *store)
{
    s->token[0] = '\0';
    if (store->user[0] == '\0')
        return true;
    prepare(s);
    return wait_for(s, sl_etcd_login_begin(&s->call, s->http, s->servers[s->server], store)) &&
           sl_etcd_login_take(s->answer, s->token);
}

static bool run(struct session *s, json_t *transaction)
{
    prepare(s);
    return wait_for(s, sl_etcd_call_begin(&s->call, s->http, s->servers[s->server], "/v3/kv/txn",
                                          s->token, transaction));
}

/* ---- to etcd: reading and committing ---- */

static void close_session(void *context)
{
    struct session *s = context;
    json_decref(s->answer);
    sl_http_close(s->http);
    sl_loop_close(&s->loop);
    free(s);
}

static int open_session(struct sl_writer *writer, void **context)
{
    const struct sl_authority_store *store = writer->store;
    const struct sl_http_identity by = {store->ca, store->certificate, store->key};
    struct session *s = calloc(1, sizeof(*s));
    int error = s == NULL ? -ENOMEM : sl_loop_open(&s->loop);
    if (error == 0)
        error = sl_http_open(&s->http, &s->loop, &by);
    if (error != 0) {
        free(s);
        return writer_refuse(writer, -error, "%s",
                             error == -ELIBACC ? "libcurl is missing; install libcurl4"
                                               : strerror(-error));
    }
    s->server_count = sl_store_servers(store->place, s->servers);
    s->end_ns = sl_loop_now_ns() +
                1000000ull * (writer->timeout_ms != 0 ? writer->timeout_ms : SL_WRITER_TIMEOUT_MS);
    *context = s;
    return 0;
}

static json_t *key_of(const struct sl_authority_store *store, const char *name)
{
    char key[SL_ETCD_KEY_BYTES];
    sl_store_key(store, name, key);
    return sl_json_encode_base64(key, strlen(key));
}

static json_t *key_of_policy(const struct sl_authority_store *store, const char *key)
{
    char name[SL_ETCD_KEY_BYTES];
    snprintf(name, sizeof(name), SL_ETCD_POLICIES "%s", key);
    return key_of(store, name);
}

/* The pairs that one of a transaction's reads found; NULL: none. */
static const json_t *pairs_of(const json_t *answer, size_t read)
{
    const json_t *response = json_array_get(json_object_get(answer, "responses"), read);
    return json_object_get(json_object_get(response, "response_range"), "kvs");
}

static void take_held(const struct sl_writer *writer, const json_t *answer, const char *key,
                      struct held *held)
{
    const json_t *counter = json_array_get(pairs_of(answer, 0), 0), *pair;
    size_t bytes, i;
    char *text = sl_etcd_text(json_object_get(counter, "value"), &bytes);
    held->counter = text != NULL ? strtoull(text, NULL, 10) : 0;
    held->as_of = sl_etcd_number(counter, "mod_revision");
    free(text);
    for (size_t read = 1; read < json_array_size(json_object_get(answer, "responses")); read++) {
        json_array_foreach(pairs_of(answer, read), i, pair)
        {
            text = sl_etcd_text(json_object_get(pair, "value"), &bytes);
            json_t *policy = text != NULL ? json_loadb(text, bytes, 0, NULL) : NULL;
            held_take(writer, held, policy != NULL ? policy : json_null(), key);
            json_decref(policy);
            free(text);
        }
    }
}

static int refuse(struct sl_writer *writer, const struct session *s, int error)
{
    bool is_identity = strstr(s->why, "ertificate") != NULL;
    return writer_refuse(writer, error, "cannot write to the authority's store %s: %s; %s",
                         writer->store->place, s->why,
                         is_identity ? "name the certificate of its authority with --ca, and "
                                       "your own with --certificate and --key"
                                     : "see that it runs and lets you in, or name another with "
                                       "--store");
}

/* The latest facts, whatever their keys are. */
static json_t *sample_of(const struct sl_authority_store *store)
{
    char last[SL_ETCD_KEY_BYTES];
    sl_store_key(store, SL_ETCD_POLICIES, last);
    last[strlen(last) - 1]++; /* no key of a fact is greater */
    return json_pack("{s:{s:o, s:o, s:s, s:s, s:i}}", "request_range", "key",
                     key_of(store, SL_ETCD_POLICIES), "range_end",
                     sl_json_encode_base64(last, strlen(last)), "sort_order", "DESCEND",
                     "sort_target", "MOD", "limit", HELD_SAMPLE);
}

static json_t *reads_of(const struct sl_writer *writer, const char *key)
{
    const struct sl_authority_store *store = writer->store;
    json_t *reads =
        json_pack("[{s:{s:o}}, {s:{s:o}}]", "request_range", "key", key_of(store, SL_ETCD_REVISION),
                  "request_range", "key", key_of_policy(store, key));
    if (!writer->is_right_key)
        json_array_append_new(reads, sample_of(store));
    return json_pack("{s:o}", "success", reads);
}

/* The first server that answers is used from then on. */
static int read_etcd(struct sl_writer *writer, void *context, const char *key, struct held *held)
{
    struct session *s = context;
    for (int i = 0; i < s->server_count; i++) {
        share_time(s, s->server_count - i);
        if (log_in(s, writer->store) && run(s, reads_of(writer, key))) {
            take_held(writer, s->answer, key, held);
            return 0;
        }
        s->server = (s->server + 1) % s->server_count;
    }
    return refuse(writer, s, EHOSTUNREACH);
}

/* Writes by a transaction, which changes nothing if the counter of revisions is no longer as it was
 * read. */
static int commit_etcd(struct sl_writer *writer, void *context, const struct held *held,
                       const struct sl_policy *policy, uint64_t counter)
{
    struct session *s = context;
    char number[24];
    json_t *json = sl_policy_to_json(policy);
    char *text = json != NULL ? json_dumps(json, JSON_COMPACT) : NULL;
    json_decref(json);
    if (text == NULL)
        return writer_refuse(writer, ENOMEM, "no memory is left");
    snprintf(number, sizeof(number), "%llu", (unsigned long long)counter);
    json_t *writes = json_pack("{s:[{s:o, s:s, s:o}], s:[{s:{s:o, s:o}}, {s:{s:o, s:o}}]}",
                               "compare", "key", key_of(writer->store, SL_ETCD_REVISION), "target",
                               "MOD", "mod_revision", sl_etcd_from_number(held->as_of), "success",
                               "request_put", "key", key_of(writer->store, SL_ETCD_REVISION),
                               "value", sl_json_encode_base64(number, strlen(number)),
                               "request_put", "key", key_of_policy(writer->store, policy->key),
                               "value", sl_json_encode_base64(text, strlen(text)));
    free(text);
    share_time(s, 1);
    if (!run(s, writes))
        return refuse(writer, s, ECONNABORTED);
    return json_is_true(json_object_get(s->answer, "succeeded")) ? 0 : -EAGAIN;
}

static const struct writer_kind etcd_writer = {open_session, read_etcd, commit_etcd, close_session};

/* ---- to either kind of store ---- */

int sl_writer_put(struct sl_writer *writer, struct sl_policy *policy)
{
    bool is_file = sl_store_path(writer->store->place) != NULL;
    const struct writer_kind *kind = is_file ? &file_writer : &etcd_writer;
    void *context;
    if (!sl_ed25519_start())
        return writer_refuse(writer, EIO, "libsodium does not start");
    int error = kind->open(writer, &context);
    if (error != 0)
        return error;
    writer->why[0] = '\0';
    writer->is_first = false;
    writer->replaced = SL_POLICY_OPERATIONS;
    bool was_lost = false;
    error = -EAGAIN;
    for (int i = 0; i < TRIES && error == -EAGAIN; i++) {
        error = try_to_put(writer, kind, context, policy);
        if (error == -ECONNABORTED && !was_lost) {
            was_lost = true;
            error = -EAGAIN;
        }
    }
    kind->close(context);
    if (error == 0)
        writer->is_right_key = true;
    if (error == -EHOSTUNREACH && was_lost)
        strncat(writer->why, "; the fact may be there all the same, which `starling policy` shows",
                sizeof(writer->why) - strlen(writer->why) - 1);
    if (error == -EAGAIN)
        writer_refuse(writer, EAGAIN, "%s: others write to it all the time; try again",
                      writer->store->place);
    return error;
}
