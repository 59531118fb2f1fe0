/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A session uses one etcd server. It logs in if necessary, lists all records, and then watches for
 * changes. A heartbeat reads the revision counter every second to confirm that etcd has a quorum
 * and that the watch is current. After a failure, the next session uses the next server.
 */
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

/*
 * The store's revision counter key: its value, and how often it has been written (the key's etcd
 * "version"). Each write of a policy record also writes the counter.
 */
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
    uint32_t failures; /* failed sessions since the last stable one */
    uint64_t good_ns;  /* time of the last successful heartbeat or the first listing, or 0 */
    char token[SL_ETCD_TOKEN_BYTES];
    uint64_t cluster_ids[SL_ETCD_SERVERS]; /* last reported by each server, or 0 */
    bool has_cluster_mismatch;             /* the servers report different etcd cluster IDs */

    /* State of the session with the current server. */
    uint64_t begun_ns;
    /* Deadlines for reconnecting, relisting, and the next heartbeat, or SL_ETCD_NEVER. */
    uint64_t retry_ns, list_ns, beat_ns;
    /* Highest etcd revision that a linearizable read has returned in this session. */
    uint64_t read_revision;
    struct sl_etcd_counter processed; /* all records up to this counter have been processed */
    const char *reason;               /* fatal session error found in a reply, or NULL */
    struct sl_etcd_call login, list, watch, beat;
    uint64_t watch_next;  /* etcd revision at which the watch resumes */
    uint64_t watch_rx_ns; /* when the watch last received a message */
    struct sl_etcd_counter beat_counter;
    uint64_t beat_since; /* read_revision when the heartbeat was sent */

    /* The listing in progress. */
    bool list_again;     /* the listing may be stale, so repeat it */
    uint64_t list_since; /* read_revision when the list was requested */
    uint64_t list_at;    /* etcd revision of the snapshot; 0 before the first page */
    struct sl_etcd_counter list_counter;
    uint64_t list_greatest;            /* highest record revision in the listing */
    uint32_t list_count;               /* valid records received */
    char list_from[SL_ETCD_KEY_BYTES]; /* first key of the next page, or empty */
};

/* Set one of the deadlines, and bring the timer forward if necessary. */
static inline void set_deadline(struct sl_etcd *e, uint64_t *deadline, uint64_t due_ns)
{
    *deadline = due_ns;
    if (due_ns < e->timer.due_ns)
        e->timer.due_ns = due_ns;
}

/* Returns `ns` plus or minus a third, at random, so that nodes do not stay in step. */
static inline uint64_t add_jitter(struct sl_etcd *e, uint64_t ns)
{
    return ns * 2 / 3 + sl_random_next(&e->random) % (ns * 2 / 3);
}

static inline const char *current_server(const struct sl_etcd *e)
{
    return e->servers[e->server];
}

#define HEARTBEAT_NS      SL_SECOND_NS
#define OUTAGE_GRACE_NS   3000000000ull
#define STABLE_SESSION_NS 5000000000ull /* a session this long resets the failure count */
#define RETRY_NS          100000000ull  /* initial retry backoff; doubles up to RETRY_MAX_NS */
#define RETRY_MAX_NS      3200000000ull

/* ---- Reply validation ---- */

/* Returns false if the server's cluster id has changed. */
static bool check_cluster_id(struct sl_etcd *e, const json_t *reply)
{
    uint64_t id = sl_etcd_get_u64(json_object_get(reply, "header"), "cluster_id");
    uint64_t *known = &e->cluster_ids[e->server];
    if (id != 0 && *known == 0)
        *known = id;
    if (id != 0 && id != *known)
        e->reason = "the server's etcd cluster ID has changed";
    return e->reason == NULL;
}

/* Check whether all servers seen so far belong to the same etcd cluster. */
static void compare_cluster_ids(struct sl_etcd *e)
{
    e->has_cluster_mismatch = false;
    for (uint32_t i = 0; i < e->server_count; i++)
        e->has_cluster_mismatch |=
            e->cluster_ids[i] != 0 && e->cluster_ids[i] != e->cluster_ids[e->server];
    sl_intake_report_cluster_mismatch(e->in, e->has_cluster_mismatch);
}

/*
 * Validate a linearizable read: the cluster ID must match, and the revision must not go backward.
 * `since` is read_revision at the time of the request, because replies can be reordered.
 */
static bool check_read_revision(struct sl_etcd *e, const json_t *reply, uint64_t since)
{
    uint64_t revision = sl_etcd_get_u64(json_object_get(reply, "header"), "revision");
    if (!check_cluster_id(e, reply))
        return false;
    if (revision < since || revision == 0)
        e->reason = "the etcd server's revision number has decreased";
    if (revision > e->read_revision)
        e->read_revision = revision;
    return e->reason == NULL;
}

/*
 * Process an etcd key-value pair. Return the record's revision, or 0 if it is not a valid record.
 * Set *counter if the pair is the revision counter.
 */
static uint64_t process_kv_pair(struct sl_etcd *e, const json_t *pair,
                                struct sl_etcd_counter *counter)
{
    char first[SL_ETCD_KEY_BYTES];
    size_t key_bytes = 0, value_bytes = 0;
    uint64_t revision = 0;
    char *key = sl_etcd_decode_bytes(json_object_get(pair, "key"), &key_bytes);
    char *value = sl_etcd_decode_bytes(json_object_get(pair, "value"), &value_bytes);
    sl_store_format_key(e->in->store, "", first);
    const char *name = key != NULL && key_bytes > strlen(first) ? key + strlen(first) : "";
    if (value != NULL && strcmp(name, SL_ETCD_REVISION) == 0)
        *counter =
            (struct sl_etcd_counter){strtoull(value, NULL, 10), sl_etcd_get_u64(pair, "version")};
    if (counter->revision > SL_REVISION_MAX) /* ignore a value that Starling cannot have written */
        counter->revision = 0;
    if (value != NULL && strncmp(name, SL_ETCD_POLICIES, strlen(SL_ETCD_POLICIES)) == 0)
        revision = sl_intake_process_record(e->in, key, value, value_bytes);
    free(key);
    free(value);
    return revision;
}

/* ---- Heartbeats ---- */

static bool handle_heartbeat_reply(void *context, const json_t *reply)
{
    struct sl_etcd *e = context;
    e->beat_counter = (struct sl_etcd_counter){0};
    if (!check_read_revision(e, reply, e->beat_since))
        return false;
    process_kv_pair(e, json_array_get(json_object_get(reply, "kvs"), 0), &e->beat_counter);
    return true;
}

static void fail_session(struct sl_etcd *e, const char *failure);
static void start_listing(struct sl_etcd *e);
static void start_watch(struct sl_etcd *e);
static void keep_watch_alive(struct sl_etcd *e);

static void complete_heartbeat(void *context, const char *failure)
{
    struct sl_etcd *e = context;
    if (failure != NULL) {
        fail_session(e, failure);
        return;
    }
    e->good_ns = sl_loop_now_ns();
    if (e->good_ns - e->begun_ns > STABLE_SESSION_NS)
        e->failures = 0;
    sl_intake_report_reachable(e->in);
    bool is_complete = e->beat_counter.revision == e->processed.revision;
    sl_intake_report_heartbeat(e->in, e->beat_counter.revision, is_complete);
    /* List all records again if the watch is lagging or has missed an event. */
    if (!is_complete)
        start_listing(e);
}

static void send_heartbeat(struct sl_etcd *e)
{
    char key[SL_ETCD_KEY_BYTES];
    sl_store_format_key(e->in->store, SL_ETCD_REVISION, key);
    e->beat.context = e;
    e->beat.on_reply = handle_heartbeat_reply;
    e->beat.end = complete_heartbeat;
    e->beat_ns = sl_loop_now_ns() + HEARTBEAT_NS;
    if (!sl_etcd_call_is_busy(&e->beat)) {
        e->beat_since = e->read_revision;
        sl_etcd_call_begin(&e->beat, e->http, current_server(e), "/v3/kv/range", e->token,
                           json_pack("{s:o}", "key", sl_json_encode_base64(key, strlen(key))));
    }
    keep_watch_alive(e);
}

/* ---- sessions ---- */

static bool handle_login_reply(void *context, const json_t *reply)
{
    struct sl_etcd *e = context;
    if (!sl_etcd_parse_token(reply, e->token))
        e->reason = "the server returned no authentication token";
    return e->reason == NULL;
}

static void complete_login(void *context, const char *failure)
{
    if (failure != NULL)
        fail_session(context, failure);
    else
        start_listing(context);
}

static void begin_session(struct sl_etcd *e)
{
    e->retry_ns = SL_ETCD_NEVER;
    e->begun_ns = sl_loop_now_ns();
    e->cluster_ids[e->server] = e->read_revision = 0;
    e->token[0] = '\0';
    if (e->in->store->user[0] == '\0') {
        start_listing(e);
        return;
    }
    e->login.context = e;
    e->login.on_reply = handle_login_reply;
    e->login.end = complete_login;
    int error = sl_etcd_login_begin(&e->login, e->http, current_server(e), e->in->store);
    if (error != 0)
        fail_session(e, strerror(-error));
}

static void cancel_all_calls(struct sl_etcd *e)
{
    sl_etcd_call_cancel(&e->login);
    sl_etcd_call_cancel(&e->list);
    sl_etcd_call_cancel(&e->watch);
    sl_etcd_call_cancel(&e->beat);
}

/*
 * Back off exponentially after each round of servers. Jitter keeps nodes from all reconnecting at
 * once to a recovered server.
 */
static uint64_t backoff_ns(struct sl_etcd *e)
{
    uint32_t rounds = e->failures / e->server_count;
    uint64_t max_ns = rounds < 5 ? RETRY_NS << rounds : RETRY_MAX_NS;
    return add_jitter(e, max_ns * 3 / 4);
}

/*
 * Decide whether to raise the store-unreachable alarm. If the store has never responded, wait until
 * every server has failed. Otherwise, allow OUTAGE_GRACE_NS for a failover to another server.
 */
static bool should_report_outage(const struct sl_etcd *e, uint64_t now_ns)
{
    return e->good_ns == 0 ? e->failures >= e->server_count : now_ns - e->good_ns > OUTAGE_GRACE_NS;
}

/*
 * End the session and schedule a retry with the next server. Reply callbacks must set `reason` and
 * return false instead of calling this.
 */
static void fail_session(struct sl_etcd *e, const char *failure)
{
    uint64_t now_ns = sl_loop_now_ns();
    cancel_all_calls(e);
    e->failures++;
    if (should_report_outage(e, now_ns))
        sl_intake_report_unreachable(
            e->in, e->reason != NULL ? e->reason : failure,
            "check that etcd is running and accepts the credentials in [authority]");
    e->reason = NULL;
    e->server = (e->server + 1) % e->server_count;
    e->list_ns = e->beat_ns = SL_ETCD_NEVER;
    set_deadline(e, &e->retry_ns, now_ns + backoff_ns(e));
}

static void handle_timer(struct sl_source *source, short ready)
{
    struct sl_etcd *e = source->context;
    uint64_t now_ns = sl_loop_now_ns();
    (void)ready;
    if (now_ns >= e->retry_ns)
        begin_session(e);
    /* If the servers belong to different clusters, rotate through them to collect all records. */
    if (now_ns >= e->list_ns && e->has_cluster_mismatch)
        fail_session(e, "switching to the next server");
    else if (now_ns >= e->list_ns)
        start_listing(e);
    if (now_ns >= e->beat_ns)
        send_heartbeat(e);
    uint64_t due_ns = e->retry_ns < e->list_ns ? e->retry_ns : e->list_ns;
    source->due_ns = due_ns < e->beat_ns ? due_ns : e->beat_ns;
}

int sl_etcd_open(struct sl_etcd **out, struct sl_loop *loop, struct sl_intake *in)
{
    const struct sl_authority_store *store = in->store;
    const struct sl_http_identity identity = {store->ca, store->certificate, store->key};
    struct sl_etcd *e = calloc(1, sizeof(*e));
    if (e == NULL)
        return -ENOMEM;
    *e = (struct sl_etcd){.in = in, .loop = loop, .random.key = in->secret};
    e->list_ns = e->beat_ns = SL_ETCD_NEVER;
    e->timer = (struct sl_source){.fd = -1, .run = handle_timer, .context = e};
    int count = sl_store_parse_servers(store->url, e->servers);
    int error = count > 0 ? sl_http_open(&e->http, loop, &identity) : -EINVAL;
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
    cancel_all_calls(e);
    sl_loop_remove(e->loop, &e->timer);
    sl_http_close(e->http);
    free(e);
}

/* ---- Paginated listing of one snapshot ---- */

#define PAGE_PAIRS         128
#define RELIST_INTERVAL_NS 30000000000ull

/*
 * Build a range request from `from`, or the store's first key if it is NULL, to the store's last
 * key.
 */
static json_t *build_range_request(const struct sl_etcd *e, const char *from)
{
    char first[SL_ETCD_KEY_BYTES], last[SL_ETCD_KEY_BYTES];
    sl_store_format_key(e->in->store, "", first);
    memcpy(last, first, sizeof(last));
    last[strlen(last) - 1]++; /* increment the trailing '/' to get the end of the prefix range */
    if (from == NULL)
        from = first;
    return json_pack("{s:o, s:o}", "key", sl_json_encode_base64(from, strlen(from)), "range_end",
                     sl_json_encode_base64(last, strlen(last)));
}

/*
 * Request the next page of the listing. The first page is a linearizable read of the latest data,
 * and later pages read the same etcd revision.
 */
static void request_page(struct sl_etcd *e)
{
    json_t *body = build_range_request(e, e->list_from[0] != '\0' ? e->list_from : NULL);
    json_object_set_new(body, "limit", sl_etcd_encode_u64(PAGE_PAIRS));
    if (e->list_at != 0)
        json_object_set_new(body, "revision", sl_etcd_encode_u64(e->list_at));
    if (sl_etcd_call_begin(&e->list, e->http, current_server(e), "/v3/kv/range", e->token, body) !=
        0)
        set_deadline(e, &e->list_ns, sl_loop_now_ns() + RELIST_INTERVAL_NS);
}

/*
 * Start the next page just after this pair's key. A key that overflows the buffer cannot be a
 * record's, so skip all keys with that prefix. Return false if the listing makes no progress.
 */
static bool advance_page_cursor(struct sl_etcd *e, const json_t *pair)
{
    char next[SL_ETCD_KEY_BYTES];
    size_t bytes = 0;
    char *key = sl_etcd_decode_bytes(json_object_get(pair, "key"), &bytes);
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
        e->reason = "etcd returned the same page of results twice";
    strcpy(e->list_from, next);
    return e->reason == NULL;
}

static bool handle_page_reply(void *context, const json_t *reply)
{
    struct sl_etcd *e = context;
    const json_t *pairs = json_object_get(reply, "kvs"), *pair;
    size_t i, count = json_array_size(pairs);
    if (e->list_at == 0 && !check_read_revision(e, reply, e->list_since))
        return false;
    if (e->list_at == 0)
        e->list_at = sl_etcd_get_u64(json_object_get(reply, "header"), "revision");
    json_array_foreach(pairs, i, pair)
    {
        uint64_t revision = process_kv_pair(e, pair, &e->list_counter);
        if (revision > e->list_greatest)
            e->list_greatest = revision;
        e->list_count += revision != 0;
    }
    if (json_is_true(json_object_get(reply, "more")))
        return advance_page_cursor(e, json_array_get(pairs, count - 1));
    e->list_from[0] = '\0';
    return true;
}

/*
 * Report the finished listing, schedule the next one, and start the watch if it is not running.
 * Leave `processed` unchanged if the watch has already advanced past the listed snapshot.
 */
static void complete_listing(struct sl_etcd *e)
{
    uint64_t now_ns = sl_loop_now_ns();
    bool is_watched = sl_etcd_call_is_busy(&e->watch);
    if (e->good_ns == 0)
        e->good_ns = now_ns;
    if (!is_watched || e->list_at + 1 >= e->watch_next)
        e->processed = e->list_counter;
    compare_cluster_ids(e);
    uint64_t revision = e->processed.revision;
    sl_intake_end_list(e->in, e->list_greatest > revision ? e->list_greatest : revision,
                       e->list_count);
    sl_intake_report_heartbeat(e->in, revision, true);
    set_deadline(e, &e->list_ns,
                 e->list_again ? now_ns : now_ns + add_jitter(e, RELIST_INTERVAL_NS));
    if (is_watched)
        return;
    e->watch_next = e->list_at + 1;
    start_watch(e);
    set_deadline(e, &e->beat_ns, now_ns);
}

static void complete_page(void *context, const char *failure)
{
    struct sl_etcd *e = context;
    if (failure != NULL)
        fail_session(e, failure);
    else if (e->list_from[0] != '\0')
        request_page(e);
    else
        complete_listing(e);
}

/* Start listing all records, unless a listing is in progress. */
static void start_listing(struct sl_etcd *e)
{
    if (sl_etcd_call_is_busy(&e->list))
        return;
    e->list.context = e;
    e->list.on_reply = handle_page_reply;
    e->list.end = complete_page;
    e->list_ns = SL_ETCD_NEVER;
    e->list_again = false;
    e->list_since = e->read_revision;
    e->list_at = e->list_greatest = 0;
    e->list_counter = (struct sl_etcd_counter){0};
    e->list_count = 0;
    e->list_from[0] = '\0';
    sl_intake_begin_list(e->in);
    request_page(e);
}

/* Schedule a listing now, or after the current one. */
static void schedule_listing(struct sl_etcd *e)
{
    if (sl_etcd_call_is_busy(&e->list))
        e->list_again = true;
    else
        set_deadline(e, &e->list_ns, 0);
}

/* ---- Watching for new records ---- */

/*
 * A watch that receives nothing for this long is restarted. A healthy one answers a progress
 * request every second.
 */
#define WATCH_TIMEOUT_NS 5000000000ull

static void process_watch_events(struct sl_etcd *e, const json_t *events)
{
    const json_t *event;
    bool has_gap = false, has_deleted = false;
    struct sl_etcd_counter last = e->processed;
    size_t i;
    json_array_foreach(events, i, event)
    {
        const json_t *pair = json_object_get(event, "kv");
        const char *type = json_string_value(json_object_get(event, "type"));
        struct sl_etcd_counter counter = last;
        uint64_t at = sl_etcd_get_u64(pair, "mod_revision");
        if (at >= e->watch_next)
            e->watch_next = at + 1;
        /* A record remains in effect even if it is deleted from the store. */
        if (type != NULL && strcmp(type, "DELETE") == 0)
            has_deleted = true;
        else
            process_kv_pair(e, pair, &counter);
        /* If the counter's write count skipped a value, the watch has lost an event. */
        has_gap |= counter.writes > last.writes + 1;
        if (counter.writes > last.writes)
            last = counter;
    }
    /* Only a full listing can confirm that an invalid record is gone or that lost ones are back. */
    const bool may_be_restored = e->in->has_lost && json_array_size(events) > 0;
    if (has_gap || has_deleted || e->in->list_has_bad || may_be_restored)
        schedule_listing(e);
    else
        e->processed = last;
}

/*
 * When etcd cancels a watch, such as after compaction, it sends "canceled" but leaves the stream
 * open. Ignore the header revision, which may be older than that of earlier events.
 */
static bool handle_watch_reply(void *context, const json_t *reply)
{
    struct sl_etcd *e = context;
    if (!check_cluster_id(e, reply))
        return false;
    e->watch_rx_ns = sl_loop_now_ns();
    if (json_is_true(json_object_get(reply, "canceled"))) {
        e->reason = sl_etcd_get_u64(reply, "compact_revision") != 0
                        ? "etcd has compacted revisions that this node has not read yet"
                        : "etcd canceled the watch request";
        return false;
    }
    process_watch_events(e, json_object_get(reply, "events"));
    return true;
}

static void handle_watch_end(void *context, const char *failure)
{
    fail_session(context, failure != NULL ? failure : "etcd closed the watch stream");
}

/* Starts or restarts the watch. */
static void start_watch(struct sl_etcd *e)
{
    json_t *range = build_range_request(e, NULL);
    sl_etcd_call_cancel(&e->watch);
    e->watch.context = e;
    e->watch.on_reply = handle_watch_reply;
    e->watch.end = handle_watch_end;
    e->watch_rx_ns = sl_loop_now_ns();
    json_object_set_new(range, "start_revision", sl_etcd_encode_u64(e->watch_next));
    /* If the stream cannot start, keep_watch_alive() fails the session at the next heartbeat. */
    sl_etcd_stream_begin(&e->watch, e->http, current_server(e), "/v3/watch", e->token,
                         json_pack("{s:o}", "create_request", range));
}

/* Requests a progress report from the watch, or restarts a watch that is silent for too long. */
static void keep_watch_alive(struct sl_etcd *e)
{
    if (!sl_etcd_call_is_busy(&e->watch))
        fail_session(e, "out of memory while creating an etcd watch");
    else if (sl_loop_now_ns() - e->watch_rx_ns > WATCH_TIMEOUT_NS)
        start_watch(e);
    else
        sl_etcd_call_send(&e->watch, "{\"progress_request\":{}}\n");
}
