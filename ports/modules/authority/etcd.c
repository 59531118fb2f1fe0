/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ports/modules/authority/etcd_private.h"

#define BEAT_NS      1000000000ull
#define PATIENCE_NS  3000000000ull
#define LASTING_NS   5000000000ull /* a session this long resets the count of failures */
#define RETRY_NS     100000000ull  /* doubles up to RETRY_MAX_NS */
#define RETRY_MAX_NS 3200000000ull

/* ---- answers ---- */

bool sl_etcd_is_same(struct sl_etcd *e, const json_t *answer)
{
    uint64_t id = sl_etcd_number(json_object_get(answer, "header"), "cluster_id");
    uint64_t *known = &e->cluster_ids[e->server];
    if (id != 0 && *known == 0)
        *known = id;
    if (id != 0 && id != *known)
        e->reason = "servers of two different clusters answer";
    return e->reason == NULL;
}

void sl_etcd_compare(struct sl_etcd *e)
{
    e->are_apart = false;
    for (uint32_t i = 0; i < e->server_count; i++)
        e->are_apart |= e->cluster_ids[i] != 0 && e->cluster_ids[i] != e->cluster_ids[e->server];
    sl_intake_compare(e->in, e->are_apart);
}

bool sl_etcd_is_newer(struct sl_etcd *e, const json_t *answer, uint64_t since)
{
    uint64_t revision = sl_etcd_number(json_object_get(answer, "header"), "revision");
    if (!sl_etcd_is_same(e, answer))
        return false;
    if (revision < since || revision == 0)
        e->reason = "the server has forgotten what it had";
    if (revision > e->read_revision)
        e->read_revision = revision;
    return e->reason == NULL;
}

uint64_t sl_etcd_take(struct sl_etcd *e, const json_t *pair, struct sl_etcd_counter *counter)
{
    char first[SL_ETCD_KEY_BYTES];
    size_t key_bytes = 0, value_bytes = 0;
    uint64_t revision = 0;
    char *key = sl_etcd_text(json_object_get(pair, "key"), &key_bytes);
    char *value = sl_etcd_text(json_object_get(pair, "value"), &value_bytes);
    sl_store_key(e->in->store, "", first);
    const char *name = key != NULL && key_bytes > strlen(first) ? key + strlen(first) : "";
    if (value != NULL && strcmp(name, SL_ETCD_REVISION) == 0)
        *counter =
            (struct sl_etcd_counter){strtoull(value, NULL, 10), sl_etcd_number(pair, "version")};
    if (counter->revision > SL_REVISION_MAX) /* somebody else wrote it */
        counter->revision = 0;
    if (value != NULL && strncmp(name, SL_ETCD_FACTS, strlen(SL_ETCD_FACTS)) == 0)
        revision = sl_intake_take(e->in, key, value, value_bytes);
    free(key);
    free(value);
    return revision;
}

/* ---- beats ---- */

static bool take_beat(void *context, const json_t *answer)
{
    struct sl_etcd *e = context;
    e->beat_counter = (struct sl_etcd_counter){0};
    if (!sl_etcd_is_newer(e, answer, e->beat_since))
        return false;
    sl_etcd_take(e, json_array_get(json_object_get(answer, "kvs"), 0), &e->beat_counter);
    return true;
}

static void end_beat(void *context, const char *why)
{
    struct sl_etcd *e = context;
    if (why != NULL) {
        sl_etcd_fail(e, why);
        return;
    }
    e->good_ns = sl_loop_now_ns();
    if (e->good_ns - e->begun_ns > LASTING_NS)
        e->failures = 0;
    sl_intake_recover(e->in);
    bool is_complete = e->beat_counter.revision == e->taken.revision;
    sl_intake_prove(e->in, e->beat_counter.revision, is_complete);
    if (!is_complete) /* the watch is late, or has lost something */
        sl_etcd_list(e);
}

static void beat(struct sl_etcd *e)
{
    char key[SL_ETCD_KEY_BYTES];
    sl_store_key(e->in->store, SL_ETCD_REVISION, key);
    e->beat.context = e;
    e->beat.answer = take_beat;
    e->beat.end = end_beat;
    e->beat_ns = sl_loop_now_ns() + BEAT_NS;
    if (!sl_etcd_call_is_busy(&e->beat)) {
        e->beat_since = e->read_revision;
        sl_etcd_call_begin(&e->beat, e->http, sl_etcd_server(e), "/v3/kv/range", e->token,
                           json_pack("{s:o}", "key", sl_etcd_bytes(key, strlen(key))));
    }
    sl_etcd_watch_check(e);
}

/* ---- sessions ---- */

static bool take_token(void *context, const json_t *answer)
{
    struct sl_etcd *e = context;
    if (!sl_etcd_login_take(answer, e->token))
        e->reason = "the server gives this user no token";
    return e->reason == NULL;
}

static void end_login(void *context, const char *why)
{
    if (why != NULL)
        sl_etcd_fail(context, why);
    else
        sl_etcd_list(context);
}

static void begin_session(struct sl_etcd *e)
{
    e->retry_ns = SL_ETCD_NEVER;
    e->begun_ns = sl_loop_now_ns();
    e->cluster_ids[e->server] = e->read_revision = 0;
    e->token[0] = '\0';
    if (e->in->store->user[0] == '\0') {
        sl_etcd_list(e);
        return;
    }
    e->login.context = e;
    e->login.answer = take_token;
    e->login.end = end_login;
    int error = sl_etcd_login_begin(&e->login, e->http, sl_etcd_server(e), e->in->store);
    if (error != 0)
        sl_etcd_fail(e, strerror(-error));
}

static void cancel_all(struct sl_etcd *e)
{
    sl_etcd_call_cancel(&e->login);
    sl_etcd_call_cancel(&e->list);
    sl_etcd_call_cancel(&e->watch);
    sl_etcd_call_cancel(&e->beat);
}

/* The pause grows after each round of all servers. It is random, so that the nodes do not all
 * connect at once to a server that has come back. */
static uint64_t pause_ns(struct sl_etcd *e)
{
    uint32_t rounds = e->failures / e->server_count;
    uint64_t most_ns = rounds < 5 ? RETRY_NS << rounds : RETRY_MAX_NS;
    return sl_etcd_about(e, most_ns * 3 / 4);
}

/* A store that has never answered is reported once all servers have failed. Any other is reported
 * only after PATIENCE_NS, because servers come and go. */
static bool is_worth_a_word(const struct sl_etcd *e, uint64_t now_ns)
{
    return e->good_ns == 0 ? e->failures >= e->server_count : now_ns - e->good_ns > PATIENCE_NS;
}

void sl_etcd_fail(struct sl_etcd *e, const char *why)
{
    uint64_t now_ns = sl_loop_now_ns();
    cancel_all(e);
    e->failures++;
    if (is_worth_a_word(e, now_ns))
        sl_intake_fail(e->in, e->reason != NULL ? e->reason : why,
                       "see that it runs and lets this node in ([authority] in the configuration)");
    e->reason = NULL;
    e->server = (e->server + 1) % e->server_count;
    e->list_ns = e->beat_ns = SL_ETCD_NEVER;
    sl_etcd_plan(e, &e->retry_ns, now_ns + pause_ns(e));
}

static void run(struct sl_source *source, short ready)
{
    struct sl_etcd *e = source->context;
    uint64_t now_ns = sl_loop_now_ns();
    (void)ready;
    if (now_ns >= e->retry_ns)
        begin_session(e);
    /* Servers of different clusters are read in turn: each may have facts that the others lack. */
    if (now_ns >= e->list_ns && e->are_apart)
        sl_etcd_fail(e, "another server has its turn");
    else if (now_ns >= e->list_ns)
        sl_etcd_list(e);
    if (now_ns >= e->beat_ns)
        beat(e);
    uint64_t due_ns = e->retry_ns < e->list_ns ? e->retry_ns : e->list_ns;
    source->due_ns = due_ns < e->beat_ns ? due_ns : e->beat_ns;
}

int sl_etcd_open(struct sl_etcd **out, struct sl_loop *loop, struct sl_intake *in)
{
    const struct sl_authority_store *store = in->store;
    const struct sl_http_identity by = {store->ca, store->certificate, store->key};
    struct sl_etcd *e = calloc(1, sizeof(*e));
    if (e == NULL)
        return -ENOMEM;
    *e = (struct sl_etcd){.in = in, .loop = loop, .random.key = in->secret};
    e->list_ns = e->beat_ns = SL_ETCD_NEVER;
    e->timer = (struct sl_source){.fd = -1, .run = run, .context = e};
    int count = sl_store_servers(store->place, e->servers);
    int error = count > 0 ? sl_http_open(&e->http, loop, &by) : -EINVAL;
    if (error == 0)
        error = sl_loop_add(loop, &e->timer);
    if (error != 0) {
        sl_http_close(e->http);
        free(e);
        return error;
    }
    e->server_count = (uint32_t)count;
    e->server = sl_random_below(&e->random, e->server_count);
    *out = e;
    return 0;
}

void sl_etcd_close(struct sl_etcd *e)
{
    if (e == NULL)
        return;
    cancel_all(e);
    sl_loop_remove(e->loop, &e->timer);
    sl_http_close(e->http);
    free(e);
}
