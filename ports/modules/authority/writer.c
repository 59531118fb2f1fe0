/* SPDX-License-Identifier: BSD-3-Clause */
/* Read-modify-write of a policy store, using a lock for files and compare-and-swap for etcd. */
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

#include "lib/base/macros.h"
#include "ports/management/control/json.h"
#include "ports/modules/authority/etcd_call.h"
#include "ports/modules/authority/policy_file.h"
#include "ports/os/files/lock_file.h"

/*
 * Number of recent records sampled to check that the signing key matches the store. One record is
 * not enough, because it could be forged.
 */
#define KEY_SAMPLE_RECORDS 16

/* The result of reading the store. */
struct snapshot {
    uint64_t counter;      /* the store's revision counter, which is not signed */
    uint64_t mod_revision; /* etcd's revision at which the counter was written */
    bool has_policy;       /* the store has a valid record for the requested key */
    struct sl_policy policy;
    /* Totals over all records read: */
    uint32_t good, bad;    /* number of valid and invalid records */
    uint64_t max_revision; /* highest revision of a valid record */
};

struct writer_ops {
    /* Open the store. Return 0, or -errno with a message in writer->errbuf. */
    int (*open)(struct sl_writer *writer, void **context);
    /* Read the record for `key` and, unless writer->is_key_verified is set, a sample of others. */
    int (*read)(struct sl_writer *writer, void *context, const char *key,
                struct snapshot *snapshot);
    /*
     * Write the record and the counter. Return -EAGAIN on a conflict with another writer, or
     * -ECONNABORTED if the outcome is unknown.
     */
    int (*commit)(struct sl_writer *writer, void *context, const struct snapshot *snapshot,
                  const struct sl_policy *policy, uint64_t counter);
    void (*close)(void *context);
};

#define TRIES 20 /* limit on attempts when writers conflict */

/*
 * How far the store's revision counter may be ahead of the expected revision. Other writers can
 * advance the counter, but a forged value must not exhaust the revision space.
 */
#define COUNTER_LEAD_MAX (1u << 20)

/* Plausible range of the wall clock: from 2024 to the end of 32-bit Unix time. */
#define CLOCK_MIN_S 1704067200u
#define CLOCK_MAX_S UINT32_MAX

uint64_t sl_revision_next(uint64_t last, uint64_t now_s)
{
    if (now_s < CLOCK_MIN_S || now_s > CLOCK_MAX_S)
        return 0;
    return last < now_s ? now_s : last + 1;
}

/* Set the writer's error message and return -error. */
static int set_writer_error(struct sl_writer *writer, int error, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(writer->errbuf, sizeof(writer->errbuf), format, arguments);
    va_end(arguments);
    return -error;
}

/*
 * Add a stored record to the snapshot, ignoring NULL. `key` is the key being written. An invalid
 * record is only counted, and may be overwritten.
 */
static void add_to_snapshot(const struct sl_writer *writer, struct snapshot *snapshot,
                            const json_t *json, const char *key)
{
    const struct sl_cluster cluster = sl_cluster_from_name(writer->store->cluster);
    char errbuf[SL_POLICY_ERRBUF_SIZE];
    struct sl_policy policy;
    if (json == NULL)
        return;
    if (sl_policy_from_json(json, &policy, errbuf, sizeof(errbuf)) != 0 ||
        !sl_policy_verify(&policy, &cluster, &writer->store->authority)) {
        snapshot->bad++;
        return;
    }
    snapshot->good++;
    snapshot->max_revision = SL_MAX(snapshot->max_revision, policy.revision);
    if (strcmp(policy.key, key) == 0) {
        snapshot->has_policy = true;
        snapshot->policy = policy;
    }
}

static bool is_already_stored(const struct snapshot *snapshot, const struct sl_policy *policy)
{
    return snapshot->has_policy && snapshot->policy.revision == policy->revision &&
           memcmp(snapshot->policy.signature, policy->signature, sizeof(policy->signature)) == 0;
}

/*
 * Before re-signing, replace *policy with the stored record if its revision is at least
 * writer->renewed_revision. The record may have changed since the caller read it, and re-signing
 * the stale copy would undo that change. Return true if the stored record was adopted and is
 * already signed with the writer's key.
 */
static bool adopt_stored_record(const struct sl_writer *writer, const struct snapshot *snapshot,
                                struct sl_policy *policy)
{
    if (!snapshot->has_policy || snapshot->policy.revision < writer->renewed_revision)
        return false;
    *policy = snapshot->policy;
    return policy->signer_id == sl_signer_id(sl_ed25519_public_key(writer->authority));
}

/*
 * Reject a key that signed none of the sampled records. Members would ignore the new record, and
 * the valid one that it replaced would be lost.
 */
static int check_signing_key(struct sl_writer *writer, const struct snapshot *snapshot)
{
    if (writer->is_key_verified || snapshot->good > 0 || snapshot->bad == 0)
        return 0;
    return set_writer_error(writer, EPERM,
                            "the records in %s were signed by another authority's key, or are not "
                            "for cluster '%s', so nothing was written; check --authority, "
                            "--cluster, and --store, or run this command on a member",
                            writer->store->url, writer->store->cluster);
}

static int report_invalid_clock(struct sl_writer *writer, const struct timespec *now)
{
    char text[32] = "no date";
    struct tm utc;
    if (gmtime_r(&now->tv_sec, &utc) != NULL)
        strftime(text, sizeof(text), "%F", &utc);
    return set_writer_error(writer, ERANGE,
                            "this host's clock shows %s, which cannot be used to derive a revision "
                            "number; correct the clock and try again",
                            text);
}

static int sign_with_next_revision(struct sl_writer *writer, const struct snapshot *snapshot,
                                   const struct timespec *now, struct sl_policy *policy)
{
    const struct sl_cluster cluster = sl_cluster_from_name(writer->store->cluster);
    uint64_t last = SL_MAX(writer->known_revision, snapshot->max_revision);
    policy->revision = sl_revision_next(last, (uint64_t)now->tv_sec);
    if (policy->revision == 0)
        return report_invalid_clock(writer, now);
    if (snapshot->counter > policy->revision + COUNTER_LEAD_MAX)
        return set_writer_error(writer, ERANGE,
                                "%s reports revision %llu, but the highest signed revision is "
                                "%llu; find out who changed the store, and reset \"revision\" to "
                                "the highest one that `starling policy` shows",
                                writer->store->url, (unsigned long long)snapshot->counter,
                                (unsigned long long)last);
    if (snapshot->counter >= policy->revision)
        policy->revision = snapshot->counter + 1;
    if (snapshot->has_policy)
        sl_policy_inherit_cutoff(policy, &snapshot->policy, (uint64_t)now->tv_sec);
    if (sl_policy_sign(policy, &cluster, writer->authority))
        return 0;
    return set_writer_error(writer, EINVAL,
                            "the policy record has an invalid key, time range, or revision (%llu)",
                            (unsigned long long)policy->revision);
}

/*
 * Make one read-modify-write attempt. Return 0, -EAGAIN on a conflict with another writer,
 * -ECONNABORTED if the outcome is unknown, or another -errno.
 */
static int try_write_policy(struct sl_writer *writer, const struct writer_ops *ops, void *context,
                            struct sl_policy *policy)
{
    struct snapshot snapshot = {0};
    struct timespec now;
    int error = ops->read(writer, context, policy->key, &snapshot);
    if (error != 0)
        return error;
    /*
     * Skip the write if the store already has the record, as after an attempt whose reply was lost.
     */
    const bool is_stored = writer->renewed_revision != 0
                               ? adopt_stored_record(writer, &snapshot, policy)
                               : is_already_stored(&snapshot, policy);
    if (is_stored)
        return 0;
    if (writer->authority == NULL && snapshot.has_policy &&
        snapshot.policy.revision >= policy->revision)
        return 0;
    clock_gettime(CLOCK_REALTIME, &now);
    error = check_signing_key(writer, &snapshot);
    if (error == 0 && writer->authority != NULL)
        error = sign_with_next_revision(writer, &snapshot, &now, policy);
    if (error != 0)
        return error;
    writer->is_first = snapshot.counter == 0 && snapshot.good + snapshot.bad == 0;
    writer->replaced = snapshot.has_policy ? snapshot.policy.operation : SL_POLICY_OPERATIONS;
    writer->sent_ns = (uint64_t)now.tv_sec * SL_SECOND_NS + (uint64_t)now.tv_nsec;
    return ops->commit(writer, context, &snapshot, policy,
                       SL_MAX(policy->revision, snapshot.counter));
}

/* ---- File backend ---- */

#define LOCK_TIMEOUT_MS 5000

struct file_store {
    int directory, lock;
    char lock_path[SL_STORE_URL_BYTES + 8];
    json_t *root;
};

/* Use a separate lock file, because each write replaces the store's inode. */
static int lock_store(struct sl_writer *writer, struct file_store *store)
{
    char path[SL_STORE_URL_BYTES];
    strcpy(path, sl_store_file_path_from_url(writer->store->url));
    snprintf(store->lock_path, sizeof(store->lock_path), "%s.lock", path);
    const char *directory = dirname(path);
    struct sl_process_name holder;
    store->directory = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    store->lock = store->directory < 0
                      ? -errno
                      : sl_lock_file_acquire(store->lock_path, LOCK_TIMEOUT_MS, &holder);
    if (store->lock == -EBUSY)
        return set_writer_error(writer, EBUSY,
                                "%s has held %s for %d s; stop that process and try again",
                                holder.text, store->lock_path, LOCK_TIMEOUT_MS / 1000);
    if (store->lock < 0)
        return set_writer_error(writer, -store->lock,
                                "cannot write to the authority's store in %s: %s; create the "
                                "directory, or change --store",
                                directory, strerror(-store->lock));
    return 0;
}

static int load_store(struct sl_writer *writer, struct file_store *store)
{
    char errbuf[SL_POLICY_FILE_ERRBUF_SIZE];
    const char *path = sl_store_file_path_from_url(writer->store->url);
    int error;
    store->root = sl_policy_file_read(path, &error, errbuf, sizeof(errbuf));
    if (error == -ENOENT)
        store->root = json_pack("{s:i, s:[]}", "revision", 0, "facts");
    if (store->root != NULL)
        return 0;
    if (error != -EBADMSG)
        return set_writer_error(writer, -error, "cannot read the authority's store %s: %s", path,
                                errbuf);
    return set_writer_error(writer, EBADMSG,
                            "the authority's store %s is damaged: %s; move it away, and rebuild it "
                            "with `starling policy restore`",
                            path, errbuf);
}

static void close_file(void *context)
{
    struct file_store *store = context;
    if (store->lock >= 0)
        sl_lock_file_release(store->lock_path, store->lock);
    if (store->directory >= 0)
        close(store->directory);
    json_decref(store->root);
    free(store);
}

static int open_file(struct sl_writer *writer, void **context)
{
    struct file_store *store = calloc(1, sizeof(*store));
    if (store == NULL)
        return set_writer_error(writer, ENOMEM, "out of memory");
    int error = lock_store(writer, store);
    if (error == 0)
        error = load_store(writer, store);
    if (error != 0)
        close_file(store);
    *context = store;
    return error;
}

/* Return the index of the record with this key, or the array size if there is none. */
static size_t find_record(const json_t *policies, const char *key)
{
    size_t i = 0;
    while (i < json_array_size(policies)) {
        const char *record_key =
            json_string_value(json_object_get(json_array_get(policies, i), "key"));
        if (record_key != NULL && strcmp(record_key, key) == 0)
            break;
        i++;
    }
    return i;
}

static int read_file(struct sl_writer *writer, void *context, const char *key,
                     struct snapshot *snapshot)
{
    const struct file_store *store = context;
    const json_t *policies = json_object_get(store->root, "facts");
    size_t count = json_array_size(policies), at = find_record(policies, key);
    snapshot->counter = (uint64_t)json_integer_value(json_object_get(store->root, "revision"));
    add_to_snapshot(writer, snapshot, json_array_get(policies, at), key);
    for (size_t i = 1; !writer->is_key_verified && i <= count && i <= KEY_SAMPLE_RECORDS; i++)
        add_to_snapshot(writer, snapshot, json_array_get(policies, count - i), key);
    return 0;
}

static int commit_file(struct sl_writer *writer, void *context, const struct snapshot *snapshot,
                       const struct sl_policy *policy, uint64_t counter)
{
    struct file_store *store = context;
    const char *path = sl_store_file_path_from_url(writer->store->url);
    json_t *policies = json_object_get(store->root, "facts");
    size_t at = find_record(policies, policy->key);
    (void)snapshot;
    json_array_remove(policies, at); /* keep the newest record last */
    json_array_append_new(policies, sl_policy_to_json(policy));
    json_object_set_new(store->root, "revision", json_integer((json_int_t)counter));
    int error = sl_policy_file_write(path, store->root);
    if (error == 0 && fsync(store->directory) != 0) /* make the rename durable */
        error = -errno;
    if (error == 0)
        return 0;
    return set_writer_error(
        writer, -error,
        "cannot write to the authority's store %s: %s; check the permissions and free disk space",
        path, strerror(-error));
}

static const struct writer_ops file_writer = {open_file, read_file, commit_file, close_file};

/* ---- etcd backend: synchronous calls ---- */

struct session {
    struct sl_loop loop;
    struct sl_http *http;
    char servers[SL_ETCD_SERVERS][SL_ETCD_SERVER_BYTES];
    int server_count, server;
    uint64_t end_ns; /* the deadline of the whole write */
    char *token;     /* from the last login, or NULL */
    struct sl_etcd_call call;
    json_t *reply;
    bool has_ended;
    char errbuf[SL_HTTP_ERRBUF_SIZE]; /* empty if the call succeeded */
};

static bool save_reply(void *context, const json_t *reply)
{
    struct session *session = context;
    json_decref(session->reply);
    session->reply = json_deep_copy(reply);
    return session->reply != NULL;
}

static void complete_call(void *context, const char *errbuf)
{
    struct session *session = context;
    snprintf(session->errbuf, sizeof(session->errbuf), "%s", errbuf != NULL ? errbuf : "");
    session->has_ended = true;
}

/*
 * Run the loop until the call completes, and return true on success. `error` is the result of
 * starting the call.
 */
static bool wait_for_call(struct session *session, int error)
{
    if (error != 0)
        complete_call(session, strerror(-error));
    while (!session->has_ended)
        sl_loop_run_once(&session->loop, -1);
    if (session->errbuf[0] == '\0' && session->reply == NULL)
        complete_call(session, "the reply is empty");
    return session->errbuf[0] == '\0';
}

/* Divide the remaining time equally among `tries` attempts. */
static void set_call_timeout(struct session *session, int tries)
{
    uint64_t now_ns = sl_loop_now_ns(),
             left_ns = session->end_ns > now_ns ? session->end_ns - now_ns : 0;
    session->call.timeout_ms = 1 + (long)(left_ns / SL_MILLISECOND_NS) / tries;
}

static void reset_call(struct session *session)
{
    session->call.context = session;
    session->call.on_reply = save_reply;
    session->call.end = complete_call;
    session->has_ended = false;
    json_decref(session->reply);
    session->reply = NULL;
}

static bool log_in_to_etcd(struct session *session, const struct sl_authority_store *store)
{
    if (store->user[0] == '\0')
        return true;
    reset_call(session);
    if (!wait_for_call(session, sl_etcd_login_begin(&session->call, session->http,
                                                    session->servers[session->server], store)))
        return false;
    complete_call(session, sl_etcd_parse_token(session->reply, &session->token));
    return session->token != NULL;
}

static bool run_transaction(struct session *session, json_t *transaction)
{
    reset_call(session);
    return wait_for_call(session, sl_etcd_call_begin(&session->call, session->http,
                                                     session->servers[session->server],
                                                     "/v3/kv/txn", session->token, transaction));
}

/* ---- etcd backend: read and commit ---- */

static void close_session(void *context)
{
    struct session *session = context;
    json_decref(session->reply);
    sl_http_close(session->http);
    sl_loop_close(&session->loop);
    free(session->token);
    free(session);
}

static int open_session(struct sl_writer *writer, void **context)
{
    const struct sl_authority_store *store = writer->store;
    const struct sl_http_identity identity = {store->ca, store->certificate, store->key};
    struct session *session = calloc(1, sizeof(*session));
    int error = session == NULL ? -ENOMEM : sl_loop_open(&session->loop);
    if (error == 0)
        error = sl_http_open(&session->http, &session->loop, &identity);
    if (error != 0) {
        if (session != NULL)
            sl_loop_close(&session->loop);
        free(session);
        return set_writer_error(writer, -error, "%s",
                                error == -ELIBACC ? "libcurl is missing; install libcurl4"
                                                  : strerror(-error));
    }
    session->server_count = sl_store_parse_servers(store->url, session->servers);
    session->end_ns =
        sl_loop_now_ns() +
        SL_MILLISECOND_NS * (writer->timeout_ms != 0 ? writer->timeout_ms : SL_WRITER_TIMEOUT_MS);
    *context = session;
    return 0;
}

static json_t *encode_key(const struct sl_authority_store *store, const char *name)
{
    char key[SL_ETCD_KEY_BYTES];
    sl_store_format_key(store, name, key);
    return sl_json_encode_base64(key, strlen(key));
}

static json_t *encode_policy_key(const struct sl_authority_store *store, const char *key)
{
    char name[SL_ETCD_KEY_BYTES];
    snprintf(name, sizeof(name), SL_ETCD_POLICIES "%s", key);
    return encode_key(store, name);
}

/* Return the key-value pairs from one range request of a transaction, or NULL. */
static const json_t *get_range_pairs(const json_t *reply, size_t read)
{
    const json_t *response = json_array_get(json_object_get(reply, "responses"), read);
    return json_object_get(json_object_get(response, "response_range"), "kvs");
}

static void parse_snapshot(const struct sl_writer *writer, const json_t *reply, const char *key,
                           struct snapshot *snapshot)
{
    const json_t *counter = json_array_get(get_range_pairs(reply, 0), 0), *pair;
    size_t bytes, i;
    char *text = sl_etcd_decode_bytes(json_object_get(counter, "value"), &bytes);
    snapshot->counter = text != NULL ? strtoull(text, NULL, 10) : 0;
    snapshot->mod_revision = sl_etcd_get_u64(counter, "mod_revision");
    free(text);
    for (size_t read = 1; read < json_array_size(json_object_get(reply, "responses")); read++) {
        json_array_foreach(get_range_pairs(reply, read), i, pair)
        {
            text = sl_etcd_decode_bytes(json_object_get(pair, "value"), &bytes);
            json_t *policy = text != NULL ? json_loadb(text, bytes, 0, NULL) : NULL;
            add_to_snapshot(writer, snapshot, policy != NULL ? policy : json_null(), key);
            json_decref(policy);
            free(text);
        }
    }
}

static int report_etcd_error(struct sl_writer *writer, const struct session *session, int error)
{
    bool is_cert_error = strstr(session->errbuf, "ertificate") != NULL;
    return set_writer_error(
        writer, error, "cannot write to the authority's store %s: %s; %s", writer->store->url,
        session->errbuf,
        is_cert_error
            ? "pass the CA certificate with --ca, and a client certificate with "
              "--certificate and --key"
            : "check that etcd is running and accepts your credentials, or change --store");
}

/* Build a range request for the most recently modified records. */
static json_t *build_sample_request(const struct sl_authority_store *store)
{
    char last[SL_ETCD_KEY_BYTES];
    sl_store_format_key(store, SL_ETCD_POLICIES, last);
    last[strlen(last) - 1]++; /* increment the trailing '/' to get the end of the prefix range */
    return json_pack("{s:{s:o, s:o, s:s, s:s, s:i}}", "request_range", "key",
                     encode_key(store, SL_ETCD_POLICIES), "range_end",
                     sl_json_encode_base64(last, strlen(last)), "sort_order", "DESCEND",
                     "sort_target", "MOD", "limit", KEY_SAMPLE_RECORDS);
}

static json_t *build_read_transaction(const struct sl_writer *writer, const char *key)
{
    const struct sl_authority_store *store = writer->store;
    json_t *reads = json_pack("[{s:{s:o}}, {s:{s:o}}]", "request_range", "key",
                              encode_key(store, SL_ETCD_REVISION), "request_range", "key",
                              encode_policy_key(store, key));
    if (!writer->is_key_verified)
        json_array_append_new(reads, build_sample_request(store));
    return json_pack("{s:o}", "success", reads);
}

/* Try the servers in order, and keep using the first that responds. */
static int read_etcd(struct sl_writer *writer, void *context, const char *key,
                     struct snapshot *snapshot)
{
    struct session *session = context;
    for (int i = 0; i < session->server_count; i++) {
        set_call_timeout(session, session->server_count - i);
        if (log_in_to_etcd(session, writer->store) &&
            run_transaction(session, build_read_transaction(writer, key))) {
            parse_snapshot(writer, session->reply, key, snapshot);
            return 0;
        }
        session->server = (session->server + 1) % session->server_count;
    }
    return report_etcd_error(writer, session, EHOSTUNREACH);
}

/*
 * Commit in a transaction that succeeds only if the revision counter is unchanged since the read.
 */
static int commit_etcd(struct sl_writer *writer, void *context, const struct snapshot *snapshot,
                       const struct sl_policy *policy, uint64_t counter)
{
    struct session *session = context;
    char number[24];
    json_t *json = sl_policy_to_json(policy);
    char *text = json != NULL ? json_dumps(json, JSON_COMPACT) : NULL;
    json_decref(json);
    if (text == NULL)
        return set_writer_error(writer, ENOMEM, "out of memory");
    snprintf(number, sizeof(number), "%llu", (unsigned long long)counter);
    json_t *writes =
        json_pack("{s:[{s:o, s:s, s:o}], s:[{s:{s:o, s:o}}, {s:{s:o, s:o}}]}", "compare", "key",
                  encode_key(writer->store, SL_ETCD_REVISION), "target", "MOD", "mod_revision",
                  sl_etcd_encode_u64(snapshot->mod_revision), "success", "request_put", "key",
                  encode_key(writer->store, SL_ETCD_REVISION), "value",
                  sl_json_encode_base64(number, strlen(number)), "request_put", "key",
                  encode_policy_key(writer->store, policy->key), "value",
                  sl_json_encode_base64(text, strlen(text)));
    free(text);
    set_call_timeout(session, 1);
    if (!run_transaction(session, writes))
        return report_etcd_error(writer, session, ECONNABORTED);
    return json_is_true(json_object_get(session->reply, "succeeded")) ? 0 : -EAGAIN;
}

static const struct writer_ops etcd_writer = {open_session, read_etcd, commit_etcd, close_session};

/* ---- Entry point ---- */

int sl_writer_put_policy(struct sl_writer *writer, struct sl_policy *policy)
{
    bool is_file = sl_store_file_path_from_url(writer->store->url) != NULL;
    const struct writer_ops *ops = is_file ? &file_writer : &etcd_writer;
    void *context;
    if (!sl_ed25519_init())
        return set_writer_error(writer, EIO, "cannot initialize libsodium");
    int error = ops->open(writer, &context);
    if (error != 0)
        return error;
    writer->errbuf[0] = '\0';
    writer->is_first = false;
    writer->replaced = SL_POLICY_OPERATIONS;
    bool was_lost = false;
    error = -EAGAIN;
    for (int i = 0; i < TRIES && error == -EAGAIN; i++) {
        error = try_write_policy(writer, ops, context, policy);
        if (error == -ECONNABORTED && !was_lost) {
            was_lost = true;
            error = -EAGAIN;
        }
    }
    ops->close(context);
    if (error == 0)
        writer->is_key_verified = true;
    if (error == -EHOSTUNREACH && was_lost)
        strncat(writer->errbuf,
                "; the record may have been written anyway, so check `starling policy`",
                sizeof(writer->errbuf) - strlen(writer->errbuf) - 1);
    if (error == -EAGAIN)
        set_writer_error(writer, EAGAIN, "%s: too many conflicts with other writers; try again",
                         writer->store->url);
    return error;
}
