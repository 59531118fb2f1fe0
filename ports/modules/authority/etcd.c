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

#include "lib/base/macros.h"
#include "lib/base/random.h"
#include "ports/management/control/json.h"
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
    uint32_t failures;        /* failed sessions since the last stable one */
    uint64_t last_success_ns; /* time of the last successful heartbeat or the first listing, or 0 */
    char *token;              /* from the last login, or NULL */
    uint64_t cluster_ids[SL_ETCD_SERVERS]; /* last reported by each server, or 0 */
    bool has_cluster_mismatch;             /* the servers report different etcd cluster IDs */

    /* State of the session with the current server. */
    uint64_t session_start_ns;
    /* Deadlines for reconnecting, relisting, and the next heartbeat, or SL_ETCD_NEVER. */
    uint64_t retry_ns, list_ns, heartbeat_ns;
    /* Highest etcd revision that a linearizable read has returned in this session. */
    uint64_t read_revision;
    struct sl_etcd_counter processed; /* all records up to this counter have been processed */
    const char *reason;               /* fatal session error found in a reply, or NULL */
    struct sl_etcd_call login, list, watch, heartbeat;
    uint64_t watch_next;  /* etcd revision at which the watch resumes */
    uint64_t watch_start; /* etcd revision that was already processed when the watch began */
    uint64_t watch_rx_ns; /* when the watch last received a message */
    struct sl_etcd_counter heartbeat_counter;
    uint64_t heartbeat_min_revision; /* read_revision when the heartbeat was sent */

    /* The listing in progress. */
    bool list_again;            /* the listing may be stale, so repeat it */
    uint64_t list_min_revision; /* read_revision when the list was requested */
    uint64_t list_revision;     /* etcd revision of the snapshot; 0 before the first page */
    struct sl_etcd_counter list_counter;
    uint64_t list_max_revision;        /* highest record revision in the listing */
    uint32_t list_count;               /* valid records received */
    char list_from[SL_ETCD_KEY_BYTES]; /* first key of the next page, or empty */
};

/* Set one of the deadlines, and bring the timer forward if necessary. */
static inline void set_deadline(struct sl_etcd *etcd, uint64_t *deadline, uint64_t due_ns)
{
    *deadline = due_ns;
    etcd->timer.due_ns = SL_MIN(etcd->timer.due_ns, due_ns);
}

/*
 * Return `ns` with a random jitter of up to one third either way, so that nodes do not synchronize.
 */
static inline uint64_t add_jitter(struct sl_etcd *etcd, uint64_t ns)
{
    return ns * 2 / 3 + sl_random_next(&etcd->random) % (ns * 2 / 3);
}

static inline const char *current_server(const struct sl_etcd *etcd)
{
    return etcd->servers[etcd->server];
}

#define HEARTBEAT_NS      SL_SECOND_NS
#define OUTAGE_GRACE_NS   (3 * SL_SECOND_NS)
#define STABLE_SESSION_NS (5 * SL_SECOND_NS) /* a session this long resets the failure count */
#define RETRY_NS (100 * SL_MILLISECOND_NS)   /* initial retry backoff; doubles up to RETRY_MAX_NS */
#define RETRY_MAX_NS (3200 * SL_MILLISECOND_NS)

/* ---- Reply validation ---- */

/*
 * Record the server's etcd cluster ID. Returns false if it has changed or the session has failed.
 */
static bool check_cluster_id(struct sl_etcd *etcd, const json_t *reply)
{
    uint64_t id = sl_etcd_get_u64(json_object_get(reply, "header"), "cluster_id");
    uint64_t *known = &etcd->cluster_ids[etcd->server];
    if (id != 0 && *known == 0)
        *known = id;
    if (id != 0 && id != *known)
        etcd->reason = "the server's etcd cluster ID has changed";
    return etcd->reason == NULL;
}

/* Check whether all servers seen so far belong to the same etcd cluster. */
static void compare_cluster_ids(struct sl_etcd *etcd)
{
    etcd->has_cluster_mismatch = false;
    for (uint32_t i = 0; i < etcd->server_count; i++)
        etcd->has_cluster_mismatch |=
            etcd->cluster_ids[i] != 0 && etcd->cluster_ids[i] != etcd->cluster_ids[etcd->server];
    sl_intake_report_cluster_mismatch(etcd->in, etcd->has_cluster_mismatch);
}

/*
 * Validate a linearizable read: the cluster ID must match, and the revision must not go backward.
 * `since` is read_revision at the time of the request, because replies can be reordered.
 */
static bool check_read_revision(struct sl_etcd *etcd, const json_t *reply, uint64_t since)
{
    uint64_t revision = sl_etcd_get_u64(json_object_get(reply, "header"), "revision");
    if (!check_cluster_id(etcd, reply))
        return false;
    if (revision < since || revision == 0)
        etcd->reason = "the etcd server's revision number has decreased";
    etcd->read_revision = SL_MAX(etcd->read_revision, revision);
    return etcd->reason == NULL;
}

/*
 * Process an etcd key-value pair. Return the record's revision, or 0 if it is not a valid record.
 * Set *counter if the pair is the revision counter.
 */
static uint64_t process_kv_pair(struct sl_etcd *etcd, const json_t *pair,
                                struct sl_etcd_counter *counter)
{
    char first[SL_ETCD_KEY_BYTES];
    size_t key_bytes = 0, value_bytes = 0;
    uint64_t revision = 0;
    char *key = sl_etcd_decode_bytes(json_object_get(pair, "key"), &key_bytes);
    char *value = sl_etcd_decode_bytes(json_object_get(pair, "value"), &value_bytes);
    sl_store_format_key(etcd->in->store, "", first);
    const char *name = key != NULL && key_bytes > strlen(first) ? key + strlen(first) : "";
    if (value != NULL && strcmp(name, SL_ETCD_REVISION) == 0)
        *counter =
            (struct sl_etcd_counter){strtoull(value, NULL, 10), sl_etcd_get_u64(pair, "version")};
    if (counter->revision > SL_REVISION_MAX) /* ignore a value that Starling cannot have written */
        counter->revision = 0;
    if (value != NULL && strncmp(name, SL_ETCD_POLICIES, strlen(SL_ETCD_POLICIES)) == 0)
        revision = sl_intake_process_record(etcd->in, key, value, value_bytes);
    free(key);
    free(value);
    return revision;
}

/* ---- Heartbeats ---- */

static bool handle_heartbeat_reply(void *context, const json_t *reply)
{
    struct sl_etcd *etcd = context;
    etcd->heartbeat_counter = (struct sl_etcd_counter){0};
    if (!check_read_revision(etcd, reply, etcd->heartbeat_min_revision))
        return false;
    process_kv_pair(etcd, json_array_get(json_object_get(reply, "kvs"), 0),
                    &etcd->heartbeat_counter);
    return true;
}

static void fail_session(struct sl_etcd *etcd, const char *failure);
static void start_listing(struct sl_etcd *etcd);
static void start_watch(struct sl_etcd *etcd);
static void keep_watch_alive(struct sl_etcd *etcd);

static void complete_heartbeat(void *context, const char *failure)
{
    struct sl_etcd *etcd = context;
    if (failure != NULL) {
        fail_session(etcd, failure);
        return;
    }
    etcd->last_success_ns = sl_loop_now_ns();
    if (etcd->last_success_ns - etcd->session_start_ns > STABLE_SESSION_NS)
        etcd->failures = 0;
    sl_intake_report_reachable(etcd->in);
    bool is_complete = etcd->heartbeat_counter.revision == etcd->processed.revision;
    sl_intake_report_heartbeat(etcd->in, etcd->heartbeat_counter.revision, is_complete);
    /* List all records again if the watch is lagging or has missed an event. */
    if (!is_complete)
        start_listing(etcd);
}

static void send_heartbeat(struct sl_etcd *etcd)
{
    char key[SL_ETCD_KEY_BYTES];
    sl_store_format_key(etcd->in->store, SL_ETCD_REVISION, key);
    etcd->heartbeat.context = etcd;
    etcd->heartbeat.on_reply = handle_heartbeat_reply;
    etcd->heartbeat.end = complete_heartbeat;
    etcd->heartbeat_ns = sl_loop_now_ns() + HEARTBEAT_NS;
    if (!sl_etcd_call_is_busy(&etcd->heartbeat)) {
        etcd->heartbeat_min_revision = etcd->read_revision;
        sl_etcd_call_begin(&etcd->heartbeat, etcd->http, current_server(etcd), "/v3/kv/range",
                           etcd->token,
                           json_pack("{s:o}", "key", sl_json_encode_base64(key, strlen(key))));
    }
    keep_watch_alive(etcd);
}

/* ---- Sessions ---- */

static bool handle_login_reply(void *context, const json_t *reply)
{
    struct sl_etcd *etcd = context;
    etcd->reason = sl_etcd_parse_token(reply, &etcd->token);
    return etcd->reason == NULL;
}

static void complete_login(void *context, const char *failure)
{
    if (failure != NULL)
        fail_session(context, failure);
    else
        start_listing(context);
}

static void begin_session(struct sl_etcd *etcd)
{
    etcd->retry_ns = SL_ETCD_NEVER;
    etcd->session_start_ns = sl_loop_now_ns();
    etcd->cluster_ids[etcd->server] = etcd->read_revision = 0;
    sl_http_reset(etcd->http);
    if (etcd->in->store->user[0] == '\0') {
        start_listing(etcd);
        return;
    }
    etcd->login.context = etcd;
    etcd->login.on_reply = handle_login_reply;
    etcd->login.end = complete_login;
    int error =
        sl_etcd_login_begin(&etcd->login, etcd->http, current_server(etcd), etcd->in->store);
    if (error != 0)
        fail_session(etcd, strerror(-error));
}

static void cancel_all_calls(struct sl_etcd *etcd)
{
    sl_etcd_call_cancel(&etcd->login);
    sl_etcd_call_cancel(&etcd->list);
    sl_etcd_call_cancel(&etcd->watch);
    sl_etcd_call_cancel(&etcd->heartbeat);
}

/*
 * Back off exponentially after each round of servers. Jitter keeps nodes from all reconnecting at
 * once to a recovered server.
 */
static uint64_t backoff_ns(struct sl_etcd *etcd)
{
    uint32_t rounds = etcd->failures / etcd->server_count;
    uint64_t max_ns = rounds < 5 ? RETRY_NS << rounds : RETRY_MAX_NS;
    return add_jitter(etcd, max_ns * 3 / 4);
}

/*
 * Decide whether to raise the store-unreachable alarm. If the store has never responded, wait until
 * every server has failed. Otherwise, allow OUTAGE_GRACE_NS for a failover to another server.
 */
static bool should_report_outage(const struct sl_etcd *etcd, uint64_t now_ns)
{
    return etcd->last_success_ns == 0 ? etcd->failures >= etcd->server_count
                                      : now_ns - etcd->last_success_ns > OUTAGE_GRACE_NS;
}

/*
 * End the session and schedule a retry with the next server. Reply callbacks must set `reason` and
 * return false instead of calling this.
 */
static void fail_session(struct sl_etcd *etcd, const char *failure)
{
    uint64_t now_ns = sl_loop_now_ns();
    cancel_all_calls(etcd);
    etcd->failures++;
    if (should_report_outage(etcd, now_ns))
        sl_intake_report_unreachable(
            etcd->in, etcd->reason != NULL ? etcd->reason : failure,
            "check that etcd is running and accepts the credentials in [authority]");
    etcd->reason = NULL;
    etcd->server = (etcd->server + 1) % etcd->server_count;
    etcd->list_ns = etcd->heartbeat_ns = SL_ETCD_NEVER;
    set_deadline(etcd, &etcd->retry_ns, now_ns + backoff_ns(etcd));
}

static void handle_timer(struct sl_source *source, short ready)
{
    struct sl_etcd *etcd = source->context;
    uint64_t now_ns = sl_loop_now_ns();
    (void)ready;
    if (now_ns >= etcd->retry_ns)
        begin_session(etcd);
    /* If the servers belong to different clusters, rotate through them to collect all records. */
    if (now_ns >= etcd->list_ns && etcd->has_cluster_mismatch)
        fail_session(etcd, "switching to the next server");
    else if (now_ns >= etcd->list_ns)
        start_listing(etcd);
    if (now_ns >= etcd->heartbeat_ns)
        send_heartbeat(etcd);
    uint64_t due_ns = SL_MIN(etcd->retry_ns, etcd->list_ns);
    source->due_ns = SL_MIN(due_ns, etcd->heartbeat_ns);
}

int sl_etcd_open(struct sl_etcd **out, struct sl_loop *loop, struct sl_intake *in)
{
    const struct sl_authority_store *store = in->store;
    const struct sl_http_identity identity = {store->ca, store->certificate, store->key};
    struct sl_etcd *etcd = calloc(1, sizeof(*etcd));
    if (etcd == NULL)
        return -ENOMEM;
    *etcd = (struct sl_etcd){.in = in, .loop = loop, .random.key = in->secret};
    etcd->list_ns = etcd->heartbeat_ns = SL_ETCD_NEVER;
    etcd->timer = (struct sl_source){.fd = -1, .run = handle_timer, .context = etcd};
    int count = sl_store_parse_servers(store->url, etcd->servers);
    int error = count > 0 ? sl_http_open(&etcd->http, loop, &identity) : -EINVAL;
    if (error == 0)
        error = sl_loop_add(loop, &etcd->timer);
    if (error != 0) {
        sl_http_close(etcd->http);
        free(etcd);
        return error;
    }
    etcd->server_count = (uint32_t)count;
    etcd->server = sl_random_below(&etcd->random, etcd->server_count);
    *out = etcd;
    return 0;
}

void sl_etcd_close(struct sl_etcd *etcd)
{
    if (etcd == NULL)
        return;
    cancel_all_calls(etcd);
    sl_loop_remove(etcd->loop, &etcd->timer);
    sl_http_close(etcd->http);
    free(etcd->token);
    free(etcd);
}

/* ---- Paginated listing of one snapshot ---- */

#define PAGE_PAIRS         128
#define RELIST_INTERVAL_NS (30 * SL_SECOND_NS)

/*
 * Build a range request from `from`, or the store's first key if it is NULL, to the store's last
 * key.
 */
static json_t *build_range_request(const struct sl_etcd *etcd, const char *from)
{
    char first[SL_ETCD_KEY_BYTES], last[SL_ETCD_KEY_BYTES];
    sl_store_format_key(etcd->in->store, "", first);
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
static void request_page(struct sl_etcd *etcd)
{
    json_t *body = build_range_request(etcd, etcd->list_from[0] != '\0' ? etcd->list_from : NULL);
    json_object_set_new(body, "limit", sl_etcd_encode_u64(PAGE_PAIRS));
    if (etcd->list_revision != 0)
        json_object_set_new(body, "revision", sl_etcd_encode_u64(etcd->list_revision));
    if (sl_etcd_call_begin(&etcd->list, etcd->http, current_server(etcd), "/v3/kv/range",
                           etcd->token, body) != 0)
        set_deadline(etcd, &etcd->list_ns, sl_loop_now_ns() + RELIST_INTERVAL_NS);
}

/*
 * Start the next page just after this pair's key. A key that overflows the buffer cannot be a
 * record's, so skip all keys with that prefix. Return false if the listing makes no progress.
 */
static bool advance_page_cursor(struct sl_etcd *etcd, const json_t *pair)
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
    if (strcmp(next, etcd->list_from) <= 0)
        etcd->reason = "etcd returned the same page of results twice";
    strcpy(etcd->list_from, next);
    return etcd->reason == NULL;
}

static bool handle_page_reply(void *context, const json_t *reply)
{
    struct sl_etcd *etcd = context;
    const json_t *pairs = json_object_get(reply, "kvs"), *pair;
    size_t i, count = json_array_size(pairs);
    if (etcd->list_revision == 0 && !check_read_revision(etcd, reply, etcd->list_min_revision))
        return false;
    if (etcd->list_revision == 0)
        etcd->list_revision = sl_etcd_get_u64(json_object_get(reply, "header"), "revision");
    json_array_foreach(pairs, i, pair)
    {
        uint64_t revision = process_kv_pair(etcd, pair, &etcd->list_counter);
        etcd->list_max_revision = SL_MAX(etcd->list_max_revision, revision);
        etcd->list_count += revision != 0;
    }
    if (json_is_true(json_object_get(reply, "more")))
        return advance_page_cursor(etcd, json_array_get(pairs, count - 1));
    etcd->list_from[0] = '\0';
    return true;
}

/*
 * Report the finished listing, schedule the next one, and start the watch if it is not running.
 * Leave `processed` unchanged if the watch has already advanced past the listed snapshot.
 */
static void complete_listing(struct sl_etcd *etcd)
{
    uint64_t now_ns = sl_loop_now_ns();
    bool is_watched = sl_etcd_call_is_busy(&etcd->watch);
    if (etcd->last_success_ns == 0)
        etcd->last_success_ns = now_ns;
    if (!is_watched || etcd->list_revision + 1 >= etcd->watch_next)
        etcd->processed = etcd->list_counter;
    compare_cluster_ids(etcd);
    uint64_t revision = etcd->processed.revision;
    sl_intake_end_store_listing(etcd->in, SL_MAX(etcd->list_max_revision, revision),
                                etcd->list_count);
    sl_intake_report_heartbeat(etcd->in, revision, true);
    set_deadline(etcd, &etcd->list_ns,
                 etcd->list_again ? now_ns : now_ns + add_jitter(etcd, RELIST_INTERVAL_NS));
    if (is_watched)
        return;
    etcd->watch_next = etcd->list_revision + 1;
    start_watch(etcd);
    set_deadline(etcd, &etcd->heartbeat_ns, now_ns);
}

static void complete_page_request(void *context, const char *failure)
{
    struct sl_etcd *etcd = context;
    if (failure != NULL)
        fail_session(etcd, failure);
    else if (etcd->list_from[0] != '\0')
        request_page(etcd);
    else
        complete_listing(etcd);
}

/* Start listing all records, unless a listing is in progress. */
static void start_listing(struct sl_etcd *etcd)
{
    if (sl_etcd_call_is_busy(&etcd->list))
        return;
    etcd->list.context = etcd;
    etcd->list.on_reply = handle_page_reply;
    etcd->list.end = complete_page_request;
    etcd->list_ns = SL_ETCD_NEVER;
    etcd->list_again = false;
    etcd->list_min_revision = etcd->read_revision;
    etcd->list_revision = etcd->list_max_revision = 0;
    etcd->list_counter = (struct sl_etcd_counter){0};
    etcd->list_count = 0;
    etcd->list_from[0] = '\0';
    sl_intake_begin_store_listing(etcd->in);
    request_page(etcd);
}

/* Schedule a listing now, or after the current one. */
static void schedule_listing(struct sl_etcd *etcd)
{
    if (sl_etcd_call_is_busy(&etcd->list))
        etcd->list_again = true;
    else
        set_deadline(etcd, &etcd->list_ns, 0);
}

/* ---- Watching for new records ---- */

/*
 * A watch that receives nothing for this long is restarted. A healthy one answers a progress
 * request every second.
 */
#define WATCH_TIMEOUT_NS (5 * SL_SECOND_NS)

static void process_watch_events(struct sl_etcd *etcd, const json_t *events)
{
    const json_t *event;
    bool has_gap = false, has_deleted = false, has_new = false;
    struct sl_etcd_counter last = etcd->processed;
    size_t i;
    json_array_foreach(events, i, event)
    {
        const json_t *pair = json_object_get(event, "kv");
        const char *type = json_string_value(json_object_get(event, "type"));
        struct sl_etcd_counter counter = last;
        uint64_t at = sl_etcd_get_u64(pair, "mod_revision");
        if (at == etcd->watch_start)
            continue;
        has_new = true;
        if (at >= etcd->watch_next)
            etcd->watch_next = at + 1;
        /* A record remains in effect even if it is deleted from the store. */
        if (type != NULL && strcmp(type, "DELETE") == 0)
            has_deleted = true;
        else
            process_kv_pair(etcd, pair, &counter);
        /* If the counter's write count skipped a value, the watch has lost an event. */
        has_gap |= counter.writes > last.writes + 1;
        if (counter.writes > last.writes)
            last = counter;
    }
    /*
     * List all records again after a missed event or a deletion. Also do so while records are
     * invalid or lost, because only a full listing can clear those alarms.
     */
    const bool may_be_restored = etcd->in->has_lost && has_new;
    if (has_gap || has_deleted || etcd->in->list_has_bad || may_be_restored)
        schedule_listing(etcd);
    else
        etcd->processed = last;
}

/*
 * When etcd cancels a watch, such as after compaction, it sends "canceled" but leaves the stream
 * open. Ignore the header revision, which may be older than that of earlier events.
 */
static bool handle_watch_reply(void *context, const json_t *reply)
{
    struct sl_etcd *etcd = context;
    if (!check_cluster_id(etcd, reply))
        return false;
    etcd->watch_rx_ns = sl_loop_now_ns();
    if (json_is_true(json_object_get(reply, "canceled"))) {
        etcd->reason = sl_etcd_get_u64(reply, "compact_revision") != 0
                           ? "etcd has compacted revisions that this node has not read yet"
                           : "etcd canceled the watch request";
        return false;
    }
    process_watch_events(etcd, json_object_get(reply, "events"));
    return true;
}

static void handle_watch_end(void *context, const char *failure)
{
    fail_session(context, failure != NULL ? failure : "etcd closed the watch stream");
}

/* Starts or restarts the watch. */
static void start_watch(struct sl_etcd *etcd)
{
    json_t *range = build_range_request(etcd, NULL);
    sl_etcd_call_cancel(&etcd->watch);
    etcd->watch.context = etcd;
    etcd->watch.on_reply = handle_watch_reply;
    etcd->watch.end = handle_watch_end;
    etcd->watch_rx_ns = sl_loop_now_ns();
    /* etcd ignores progress requests until the store reaches the start revision. */
    etcd->watch_start = etcd->watch_next - 1;
    json_object_set_new(range, "start_revision", sl_etcd_encode_u64(etcd->watch_start));
    /* If the stream cannot start, keep_watch_alive() fails the session at the next heartbeat. */
    sl_etcd_stream_begin(&etcd->watch, etcd->http, current_server(etcd), "/v3/watch", etcd->token,
                         json_pack("{s:o}", "create_request", range));
}

/* Requests a progress report from the watch, or restarts a watch that is silent for too long. */
static void keep_watch_alive(struct sl_etcd *etcd)
{
    if (!sl_etcd_call_is_busy(&etcd->watch))
        fail_session(etcd, "out of memory while creating an etcd watch");
    else if (sl_loop_now_ns() - etcd->watch_rx_ns > WATCH_TIMEOUT_NS)
        start_watch(etcd);
    else
        sl_etcd_call_send(&etcd->watch, "{\"progress_request\":{}}\n");
}
