/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/authority/etcd.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/api/macros.h"
#include "lib/base/random.h"
#include "ports/control/json.h"
#include "ports/modules/authority/etcd_call.h"

#define SL_ETCD_NEVER UINT64_MAX

/* The store's greatest revision, and how often it was written: once with each fact. */
struct sl_etcd_counter {
    uint64_t revision, writes;
};

struct sl_etcd {
    struct sl_intake *in;
    struct sl_loop *loop;
    struct sl_http *http;
    struct sl_source timer;
    struct sl_random random;
    char servers[SL_ETCD_SERVERS][SL_ETCD_SERVER_BYTES];
    uint32_t server_count, server;
    uint32_t failures; /* sessions that have ended since the last lasting one */
    uint64_t good_ns;  /* when a majority has last answered; 0: never */
    char token[SL_ETCD_TOKEN_BYTES];
    uint64_t cluster_ids[SL_ETCD_SERVERS]; /* last reported by each server; 0: no answer */
    bool are_apart;                        /* cluster_ids differ */

    /* The session. */
    uint64_t begun_ns;
    uint64_t retry_ns, list_ns, beat_ns; /* deadlines, or SL_ETCD_NEVER */
    uint64_t read_revision;              /* etcd's own revision at the last linearizable read */
    struct sl_etcd_counter taken;        /* all facts up to this counter were taken */
    const char *reason;                  /* why the session ends, if an answer showed it */
    struct sl_etcd_call login, list, watch, beat;
    uint64_t watch_next;     /* etcd's revision from which the watch goes on */
    uint64_t watch_heard_ns; /* when the watch last received a message */
    struct sl_etcd_counter beat_counter;
    uint64_t beat_since; /* read_revision when the beat was sent */

    /* The list that is under way. */
    bool list_again;     /* the list may be outdated: another follows */
    uint64_t list_since; /* read_revision when the list was requested */
    uint64_t list_at;    /* etcd's revision that it shows; 0: no page has come */
    struct sl_etcd_counter list_counter;
    uint64_t list_greatest;            /* the greatest revision of its facts */
    uint32_t list_count;               /* good facts that have come */
    char list_from[SL_ETCD_KEY_BYTES]; /* where its next page begins; empty: there is none */
};

/* Sets the deadline `*what` to `due_ns`. */
static inline void sl_etcd_plan(struct sl_etcd *e, uint64_t *what, uint64_t due_ns)
{
    *what = due_ns;
    if (due_ns < e->timer.due_ns)
        e->timer.due_ns = due_ns;
}

/* Returns `ns` plus or minus a third, at random, so that nodes do not stay in step. */
static inline uint64_t sl_etcd_about(struct sl_etcd *e, uint64_t ns)
{
    return ns * 2 / 3 + sl_random_next(&e->random) % (ns * 2 / 3);
}

static inline const char *sl_etcd_server(const struct sl_etcd *e)
{
    return e->servers[e->server];
}

#define BEAT_NS      SL_SECOND_NS
#define PATIENCE_NS  3000000000ull
#define LASTING_NS   5000000000ull /* a session this long resets the count of failures */
#define RETRY_NS     100000000ull  /* doubles up to RETRY_MAX_NS */
#define RETRY_MAX_NS 3200000000ull

/* ---- answers ---- */

/* Returns false if the server's cluster id has changed. */
static bool is_same(struct sl_etcd *e, const json_t *answer)
{
    uint64_t id = sl_etcd_number(json_object_get(answer, "header"), "cluster_id");
    uint64_t *known = &e->cluster_ids[e->server];
    if (id != 0 && *known == 0)
        *known = id;
    if (id != 0 && id != *known)
        e->reason = "servers of two different clusters answer";
    return e->reason == NULL;
}

/* Checks whether all servers that have answered belong to one cluster. */
static void etcd_compare(struct sl_etcd *e)
{
    e->are_apart = false;
    for (uint32_t i = 0; i < e->server_count; i++)
        e->are_apart |= e->cluster_ids[i] != 0 && e->cluster_ids[i] != e->cluster_ids[e->server];
    sl_intake_compare(e->in, e->are_apart);
}

/* Like is_same(), for a linearizable read; also returns false if the revision went back.
 * since: read_revision when the read was sent, because a later read may be answered first. */
static bool is_newer(struct sl_etcd *e, const json_t *answer, uint64_t since)
{
    uint64_t revision = sl_etcd_number(json_object_get(answer, "header"), "revision");
    if (!is_same(e, answer))
        return false;
    if (revision < since || revision == 0)
        e->reason = "the server has forgotten what it had";
    if (revision > e->read_revision)
        e->read_revision = revision;
    return e->reason == NULL;
}

/* Takes a key-value pair. Returns the fact's revision, or 0 if the pair is not a valid fact. Sets
 * *counter if the pair is the revision counter. */
static uint64_t etcd_take(struct sl_etcd *e, const json_t *pair, struct sl_etcd_counter *counter)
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
    if (value != NULL && strncmp(name, SL_ETCD_POLICIES, strlen(SL_ETCD_POLICIES)) == 0)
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
    if (!is_newer(e, answer, e->beat_since))
        return false;
    etcd_take(e, json_array_get(json_object_get(answer, "kvs"), 0), &e->beat_counter);
    return true;
}

static void etcd_fail(struct sl_etcd *e, const char *why);
static void etcd_list(struct sl_etcd *e);
static void etcd_watch(struct sl_etcd *e);
static void watch_check(struct sl_etcd *e);

static void end_beat(void *context, const char *why)
{
    struct sl_etcd *e = context;
    if (why != NULL) {
        etcd_fail(e, why);
        return;
    }
    e->good_ns = sl_loop_now_ns();
    if (e->good_ns - e->begun_ns > LASTING_NS)
        e->failures = 0;
    sl_intake_recover(e->in);
    bool is_complete = e->beat_counter.revision == e->taken.revision;
    sl_intake_heartbeat(e->in, e->beat_counter.revision, is_complete);
    if (!is_complete) /* the watch is late, or has lost something */
        etcd_list(e);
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
                           json_pack("{s:o}", "key", sl_json_encode_base64(key, strlen(key))));
    }
    watch_check(e);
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
        etcd_fail(context, why);
    else
        etcd_list(context);
}

static void begin_session(struct sl_etcd *e)
{
    e->retry_ns = SL_ETCD_NEVER;
    e->begun_ns = sl_loop_now_ns();
    e->cluster_ids[e->server] = e->read_revision = 0;
    e->token[0] = '\0';
    if (e->in->store->user[0] == '\0') {
        etcd_list(e);
        return;
    }
    e->login.context = e;
    e->login.answer = take_token;
    e->login.end = end_login;
    int error = sl_etcd_login_begin(&e->login, e->http, sl_etcd_server(e), e->in->store);
    if (error != 0)
        etcd_fail(e, strerror(-error));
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

/* Ends the session; the next server is tried after a pause. An answer's callback must not call it,
 * but set `reason` and return false. */
static void etcd_fail(struct sl_etcd *e, const char *why)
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
        etcd_fail(e, "another server has its turn");
    else if (now_ns >= e->list_ns)
        etcd_list(e);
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

/* ---- listing all facts, in pages of one snapshot ---- */

#define PAGE_PAIRS 128
#define EVERY_NS   30000000000ull

/* A range of keys, from the first one of the store or from `from`. */
static json_t *etcd_range(const struct sl_etcd *e, const char *from)
{
    char first[SL_ETCD_KEY_BYTES], last[SL_ETCD_KEY_BYTES];
    sl_store_key(e->in->store, "", first);
    memcpy(last, first, sizeof(last));
    last[strlen(last) - 1]++; /* the character behind '/': no key of the store is greater */
    if (from == NULL)
        from = first;
    return json_pack("{s:o, s:o}", "key", sl_json_encode_base64(from, strlen(from)), "range_end",
                     sl_json_encode_base64(last, strlen(last)));
}

/* The first page is a linearizable read, which proves that the store is up to date. */
static void ask_page(struct sl_etcd *e)
{
    json_t *body = etcd_range(e, e->list_from[0] != '\0' ? e->list_from : NULL);
    json_object_set_new(body, "limit", sl_etcd_from_number(PAGE_PAIRS));
    if (e->list_at != 0)
        json_object_set_new(body, "revision", sl_etcd_from_number(e->list_at));
    if (sl_etcd_call_begin(&e->list, e->http, sl_etcd_server(e), "/v3/kv/range", e->token, body) !=
        0)
        sl_etcd_plan(e, &e->list_ns, sl_loop_now_ns() + EVERY_NS);
}

/* The next page begins at the next greater key: the last key plus one character. A key too long for
 * the buffer cannot be a fact's, so the page skips all keys with that prefix. Returns false if the
 * list makes no progress. */
static bool note_last(struct sl_etcd *e, const json_t *pair)
{
    char next[SL_ETCD_KEY_BYTES];
    size_t bytes = 0;
    char *key = sl_etcd_text(json_object_get(pair, "key"), &bytes);
    if (key == NULL)
        return false;
    snprintf(next, sizeof(next), "%s\x01", key);
    free(key);
    if (bytes >= sizeof(next) - 1) {
        size_t last = strlen(next) - 1;
        while (last > 0 && (uint8_t)next[last] == UINT8_MAX)
            last--;
        next[last]++;
        next[last + 1] = '\0';
    }
    if (strcmp(next, e->list_from) <= 0)
        e->reason = "the server repeats a part of its list";
    strcpy(e->list_from, next);
    return e->reason == NULL;
}

static bool take_page(void *context, const json_t *answer)
{
    struct sl_etcd *e = context;
    const json_t *pairs = json_object_get(answer, "kvs"), *pair;
    size_t i, count = json_array_size(pairs);
    if (e->list_at == 0 && !is_newer(e, answer, e->list_since))
        return false;
    if (e->list_at == 0)
        e->list_at = sl_etcd_number(json_object_get(answer, "header"), "revision");
    json_array_foreach(pairs, i, pair)
    {
        uint64_t revision = etcd_take(e, pair, &e->list_counter);
        if (revision > e->list_greatest)
            e->list_greatest = revision;
        e->list_count += revision != 0;
    }
    if (json_is_true(json_object_get(answer, "more")))
        return note_last(e, json_array_get(pairs, count - 1));
    e->list_from[0] = '\0';
    return true;
}

/* The watch may be ahead of the list, which took a while. */
static void end_list(struct sl_etcd *e)
{
    uint64_t now_ns = sl_loop_now_ns();
    bool is_watched = sl_etcd_call_is_busy(&e->watch);
    if (e->good_ns == 0)
        e->good_ns = now_ns;
    if (!is_watched || e->list_at + 1 >= e->watch_next)
        e->taken = e->list_counter;
    etcd_compare(e);
    uint64_t revision = e->taken.revision;
    sl_intake_end_list(e->in, e->list_greatest > revision ? e->list_greatest : revision,
                       e->list_count);
    sl_intake_heartbeat(e->in, revision, true);
    sl_etcd_plan(e, &e->list_ns, e->list_again ? now_ns : now_ns + sl_etcd_about(e, EVERY_NS));
    if (is_watched)
        return;
    e->watch_next = e->list_at + 1;
    etcd_watch(e);
    sl_etcd_plan(e, &e->beat_ns, now_ns);
}

static void end_page(void *context, const char *why)
{
    struct sl_etcd *e = context;
    if (why != NULL)
        etcd_fail(e, why);
    else if (e->list_from[0] != '\0')
        ask_page(e);
    else
        end_list(e);
}

/* Lists all facts again. Does nothing while a list is under way. */
static void etcd_list(struct sl_etcd *e)
{
    if (sl_etcd_call_is_busy(&e->list))
        return;
    e->list.context = e;
    e->list.answer = take_page;
    e->list.end = end_page;
    e->list_ns = SL_ETCD_NEVER;
    e->list_again = false;
    e->list_since = e->read_revision;
    e->list_at = e->list_greatest = 0;
    e->list_counter = (struct sl_etcd_counter){0};
    e->list_count = 0;
    e->list_from[0] = '\0';
    sl_intake_begin_list(e->in);
    ask_page(e);
}

/* Schedules a new list: at once, or after the list that is under way. */
static void list_soon(struct sl_etcd *e)
{
    if (sl_etcd_call_is_busy(&e->list))
        e->list_again = true;
    else
        sl_etcd_plan(e, &e->list_ns, 0);
}

/* ---- watching new facts, as they are written ---- */

#define SILENCE_NS 5000000000ull /* a progress report is requested each second */

static void take_events(struct sl_etcd *e, const json_t *events)
{
    const json_t *event;
    bool has_gap = false, has_deleted = false;
    struct sl_etcd_counter last = e->taken;
    size_t i;
    json_array_foreach(events, i, event)
    {
        const json_t *pair = json_object_get(event, "kv");
        const char *type = json_string_value(json_object_get(event, "type"));
        struct sl_etcd_counter counter = last;
        uint64_t at = sl_etcd_number(pair, "mod_revision");
        if (at >= e->watch_next)
            e->watch_next = at + 1;
        /* A fact that is deleted in the store stays in force. */
        if (type != NULL && strcmp(type, "DELETE") == 0)
            has_deleted = true;
        else
            etcd_take(e, pair, &counter);
        has_gap |= counter.writes > last.writes + 1; /* an event was lost */
        if (counter.writes > last.writes)
            last = counter;
    }
    /* Only a list shows that a bad fact has gone, or that lost ones are back. */
    const bool may_be_restored = e->in->has_lost && json_array_size(events) > 0;
    if (has_gap || has_deleted || e->in->list_has_bad || may_be_restored)
        list_soon(e);
    else
        e->taken = last;
}

/* When etcd cancels a watch, for example because its revision was compacted, it sends "canceled"
 * and leaves the stream open. Revisions of answers without events are ignored, because they may be
 * older than those of earlier events. */
static bool take_answer(void *context, const json_t *answer)
{
    struct sl_etcd *e = context;
    if (!is_same(e, answer))
        return false;
    e->watch_heard_ns = sl_loop_now_ns();
    if (json_is_true(json_object_get(answer, "canceled"))) {
        e->reason = sl_etcd_number(answer, "compact_revision") != 0
                        ? "the revisions after the last one seen were compacted away"
                        : "the server has canceled the watch";
        return false;
    }
    take_events(e, json_object_get(answer, "events"));
    return true;
}

static void end_watch(void *context, const char *why)
{
    etcd_fail(context, why != NULL ? why : "the server has ended the watch");
}

/* Starts or restarts the watch. */
static void etcd_watch(struct sl_etcd *e)
{
    json_t *range = etcd_range(e, NULL);
    sl_etcd_call_cancel(&e->watch);
    e->watch.context = e;
    e->watch.answer = take_answer;
    e->watch.end = end_watch;
    e->watch_heard_ns = sl_loop_now_ns();
    json_object_set_new(range, "start_revision", sl_etcd_from_number(e->watch_next));
    /* Without a watch, the next beat begins another session. */
    sl_etcd_stream_begin(&e->watch, e->http, sl_etcd_server(e), "/v3/watch", e->token,
                         json_pack("{s:o}", "create_request", range));
}

/* Requests a progress report from the watch, or restarts a watch that is silent for too long. */
static void watch_check(struct sl_etcd *e)
{
    if (!sl_etcd_call_is_busy(&e->watch))
        etcd_fail(e, "no memory for a watch");
    else if (sl_loop_now_ns() - e->watch_heard_ns > SILENCE_NS)
        etcd_watch(e);
    else
        sl_etcd_call_send(&e->watch, "{\"progress_request\":{}}\n");
}
