/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes facts to etcd: a transaction, which changes nothing if the counter of revisions is no
 * longer as it was read. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ports/modules/authority/etcd_login.h"
#include "ports/modules/authority/fact_json.h"
#include "ports/modules/authority/writer_private.h"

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

/* ---- one call, waited for ---- */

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

/* ---- the writer ---- */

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
        return sl_writer_refuse(writer, -error, "%s",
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
    return sl_etcd_bytes(key, strlen(key));
}

static json_t *key_of_fact(const struct sl_authority_store *store, const char *key)
{
    char name[SL_ETCD_KEY_BYTES];
    snprintf(name, sizeof(name), SL_ETCD_FACTS "%s", key);
    return key_of(store, name);
}

/* The pairs that one of a transaction's reads found; NULL: none. */
static const json_t *pairs_of(const json_t *answer, size_t read)
{
    const json_t *response = json_array_get(json_object_get(answer, "responses"), read);
    return json_object_get(json_object_get(response, "response_range"), "kvs");
}

static void take_held(const struct sl_writer *writer, const json_t *answer, const char *key,
                      struct sl_held *held)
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
            json_t *fact = text != NULL ? json_loadb(text, bytes, 0, NULL) : NULL;
            sl_held_take(writer, held, fact != NULL ? fact : json_null(), key);
            json_decref(fact);
            free(text);
        }
    }
}

static int refuse(struct sl_writer *writer, const struct session *s, int error)
{
    bool is_identity = strstr(s->why, "ertificate") != NULL;
    return sl_writer_refuse(writer, error, "cannot write to the authority's store %s: %s; %s",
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
    sl_store_key(store, SL_ETCD_FACTS, last);
    last[strlen(last) - 1]++; /* no key of a fact is greater */
    return json_pack("{s:{s:o, s:o, s:s, s:s, s:i}}", "request_range", "key",
                     key_of(store, SL_ETCD_FACTS), "range_end", sl_etcd_bytes(last, strlen(last)),
                     "sort_order", "DESCEND", "sort_target", "MOD", "limit", SL_HELD_SAMPLE);
}

static json_t *reads_of(const struct sl_writer *writer, const char *key)
{
    const struct sl_authority_store *store = writer->store;
    json_t *reads =
        json_pack("[{s:{s:o}}, {s:{s:o}}]", "request_range", "key", key_of(store, SL_ETCD_REVISION),
                  "request_range", "key", key_of_fact(store, key));
    if (!writer->is_right_key)
        json_array_append_new(reads, sample_of(store));
    return json_pack("{s:o}", "success", reads);
}

/* The first server that answers is used from then on. */
static int read_etcd(struct sl_writer *writer, void *context, const char *key, struct sl_held *held)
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

static int commit_etcd(struct sl_writer *writer, void *context, const struct sl_held *held,
                       const struct sl_fact *fact, uint64_t counter)
{
    struct session *s = context;
    char number[24];
    json_t *json = sl_fact_to_json(fact);
    char *text = json != NULL ? json_dumps(json, JSON_COMPACT) : NULL;
    json_decref(json);
    if (text == NULL)
        return sl_writer_refuse(writer, ENOMEM, "no memory is left");
    snprintf(number, sizeof(number), "%llu", (unsigned long long)counter);
    json_t *writes = json_pack("{s:[{s:o, s:s, s:o}], s:[{s:{s:o, s:o}}, {s:{s:o, s:o}}]}",
                               "compare", "key", key_of(writer->store, SL_ETCD_REVISION), "target",
                               "MOD", "mod_revision", sl_etcd_from_number(held->as_of), "success",
                               "request_put", "key", key_of(writer->store, SL_ETCD_REVISION),
                               "value", sl_etcd_bytes(number, strlen(number)), "request_put", "key",
                               key_of_fact(writer->store, fact->key), "value",
                               sl_etcd_bytes(text, strlen(text)));
    free(text);
    share_time(s, 1);
    if (!run(s, writes))
        return refuse(writer, s, ECONNABORTED);
    return json_is_true(json_object_get(s->answer, "succeeded")) ? 0 : -EAGAIN;
}

const struct sl_writer_kind sl_etcd_writer = {open_session, read_etcd, commit_etcd, close_session};
