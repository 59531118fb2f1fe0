/* SPDX-License-Identifier: BSD-3-Clause */
/* Control loop of starling-kube. */
#include "ports/programs/kube/controller.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ports/management/control/json.h"
#include "ports/os/log.h"
#include "ports/os/loop.h"

#define REASON          "StarlingNodeDead"
/*
 * Number of healthy hosts to try as a connectivity check before this pod considers itself isolated.
 */
#define REFERENCE_TRIES 3
/*
 * Track a member that has left only while the host table is smaller than this, which reserves slots
 * for failed members.
 */
#define LEFT_HOSTS_MAX  (SL_KUBE_HOSTS_MAX / 2)

#define LOCAL_SERVICE      "starling-local"
/* Interval between lookups of LOCAL_SERVICE while starling-web or the API server is unreachable. */
#define SERVICE_RETRY_NS   (2 * SL_SECOND_NS)
/* Normal interval between lookups of LOCAL_SERVICE. It is long because a lookup can block. */
#define SERVICE_REFRESH_NS (60 * SL_SECOND_NS)

/* Returns the first entry of status.LIST with this type, or NULL. */
static const json_t *find_status_entry(const json_t *object, const char *list, const char *type)
{
    const json_t *entries = json_object_get(json_object_get(object, "status"), list);
    for (size_t i = 0; i < json_array_size(entries); i++) {
        if (sl_json_field_equals(json_array_get(entries, i), "type", type))
            return json_array_get(entries, i);
    }
    return NULL;
}

static bool acquire_request_slot(struct sl_kube_controller *ctrl)
{
    return sl_kube_limit_try_acquire(&ctrl->api.limit, sl_loop_now_ns());
}

static void report_outcome(struct sl_kube_controller *ctrl, const char *name,
                           enum sl_kube_outcome outcome)
{
#define TEXT(name, label, text) text,
    static const char *const texts[] = {SL_KUBE_OUTCOMES(TEXT)};
    if (outcome == SL_KUBE_NO_OUTCOME)
        return;
    __atomic_fetch_add(&ctrl->outcomes[outcome], 1, __ATOMIC_RELAXED);
    SL_LOG(SL_LOG_NOTICE, "%s: %s%s", name,
           outcome != SL_KUBE_CONFIRMED ? "deferring to Kubernetes: " : "", texts[outcome]);
}

/* ---- Kubelet probes ---- */

static void resolve_kubelet(struct sl_kube_controller *ctrl, struct sl_kube_host *host)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
    char service[16];
    int port = 0;
    if (host->kubelet != NULL || !acquire_request_slot(ctrl))
        return;
    json_auto_t *node = sl_kube_request(&ctrl->api, "GET", NULL, "/api/v1/nodes/%s", host->name);
    if (node == NULL && ctrl->api.status != 404)
        return;
    json_unpack(node, "{s:{s:{s:{s:i}}}}", "status", "daemonEndpoints", "kubeletEndpoint", "Port",
                &port);
    snprintf(service, sizeof(service), "%d", port);
    const char *address =
        sl_json_get_text(find_status_entry(node, "addresses", "InternalIP"), "address");
    if (port != 0 && getaddrinfo(address, service, &hints, &host->kubelet) == 0)
        return;
    host->kubelet = NULL;
    sl_kube_incident_close(&host->state);
    if (host != &ctrl->reference)
        report_outcome(ctrl, host->name, SL_KUBE_NODE_NOT_FOUND);
}

/*
 * Start or poll a nonblocking connect(). A TCP reset counts as a response, because the host's
 * kernel is running. An unreachable error counts as no response only if it ends a pending
 * connection (ICMP, or failed neighbor resolution). From the first connect(), it means that this
 * pod has no route, which says nothing about the host.
 */
static enum sl_kube_probe try_connect_kubelet(const struct sl_kube_host *host, bool is_pending)
{
    if (connect(host->probe_fd, host->kubelet->ai_addr, host->kubelet->ai_addrlen) == 0 ||
        errno == ECONNREFUSED || errno == ECONNRESET)
        return SL_KUBE_RESPONDED;
    const bool is_silent = is_pending
                               ? errno == EALREADY || errno == EHOSTUNREACH || errno == ENETUNREACH
                               : errno == EINPROGRESS;
    return is_silent ? SL_KUBE_NO_RESPONSE : SL_KUBE_NOT_PROBED;
}

static void start_probe(struct sl_kube_host *host)
{
    const int fd = host->kubelet != NULL
                       ? socket(host->kubelet->ai_family, SOCK_STREAM | SOCK_NONBLOCK, 0)
                       : -1;
    if (fd < 0)
        return;
    host->probe_fd = fd;
    host->evidence.probe = try_connect_kubelet(host, false);
}

/*
 * Replace the previous round's evidence about the host with the result of the TCP probe of its
 * kubelet, if any. If the nonblocking connect() was pending, call it again to get that result.
 */
static void finish_probe(struct sl_kube_host *host)
{
    const enum sl_kube_probe first = host->evidence.probe;
    host->evidence = (struct sl_kube_evidence){.probe = SL_KUBE_NOT_PROBED};
    if (host->probe_fd == 0)
        return;
    host->evidence.probe = first == SL_KUBE_NO_RESPONSE ? try_connect_kubelet(host, true) : first;
    close(host->probe_fd);
    host->probe_fd = 0;
}

/* Drop the cached kubelet address and pod list, which may be stale by the next failure. */
static void clear_cached_lookups(struct sl_kube_host *host)
{
    if (host->kubelet != NULL)
        freeaddrinfo(host->kubelet);
    json_decref(host->pods);
    host->kubelet = NULL;
    host->pods = NULL;
}

/* ---- Members ---- */

/* Find a host by name, or add it. Returns NULL if it is new and the table has max_count entries. */
static struct sl_kube_host *find_or_add_host(struct sl_kube_controller *ctrl, const char *name,
                                             size_t max_count)
{
    for (size_t i = 0; i < ctrl->count; i++) {
        if (strcmp(ctrl->hosts[i].name, name) == 0)
            return &ctrl->hosts[i];
    }
    if (ctrl->count >= max_count)
        return NULL;
    struct sl_kube_host *host = memset(&ctrl->hosts[ctrl->count++], 0, sizeof(*host));
    snprintf(host->name, sizeof(host->name), "%s", name);
    return host;
}

/*
 * Periodically look up the local Service's address, which changes if the Service is recreated. The
 * lookup also reveals a loss of API access before a failover depends on it.
 */
static void refresh_service_address(struct sl_kube_controller *ctrl, uint64_t now_ns)
{
    const uint64_t interval_ns =
        ctrl->reaches_starling && ctrl->reaches_api ? SERVICE_REFRESH_NS : SERVICE_RETRY_NS;
    const char *address = NULL;
    int port = 0;
    if (now_ns - ctrl->service_lookup_ns < interval_ns || !acquire_request_slot(ctrl))
        return;
    json_auto_t *service =
        sl_kube_request(&ctrl->api, "GET", NULL, "/api/v1/namespaces/%s/services/" LOCAL_SERVICE,
                        ctrl->own_namespace);
    ctrl->service_lookup_ns = sl_loop_now_ns();
    __atomic_store_n(&ctrl->reaches_api, service != NULL, __ATOMIC_RELAXED);
    if (json_unpack(service, "{s:{s:s, s:[{s:i}]}}", "spec", "clusterIP", &address, "ports", "port",
                    &port) == 0)
        sl_kube_client_set_server(&ctrl->starling, address, port);
}

/* Return an array of the members that are unresponsive or have left, or NULL on failure. */
static json_t *fetch_down_members(struct sl_kube_controller *ctrl)
{
    if (ctrl->starling.origin[0] == '\0')
        return NULL;
    json_auto_t *silent = sl_kube_request(&ctrl->starling, "GET", NULL, "/v1/members/unresponsive");
    if (silent == NULL)
        return NULL;
    json_auto_t *left = sl_kube_request(&ctrl->starling, "GET", NULL, "/v1/members/left");
    json_t *members = json_object_get(silent, "members");
    if (json_array_extend(members, json_object_get(left, "members")) != 0)
        return NULL;
    return json_incref(members);
}

/* Record the members' status. Returns how many of them became unresponsive recently. */
static size_t record_down_members(struct sl_kube_controller *ctrl, const json_t *members,
                                  uint64_t now_ns)
{
    size_t recent = 0;
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        const char *name = sl_json_get_text(member, "name");
        const bool has_left = sl_json_field_equals(member, "status", "left");
        if (!sl_kube_is_node_name(name))
            continue;
        json_object_del(ctrl->live, name);
        struct sl_kube_host *host =
            find_or_add_host(ctrl, name, has_left ? LEFT_HOSTS_MAX : SL_KUBE_HOSTS_MAX);
        if (host == NULL) {
            recent += !has_left;
            continue;
        }
        host->evidence.has_left = has_left;
        host->evidence.is_unresponsive = !has_left;
        host->evidence.is_dead = sl_json_field_equals(member, "status", "dead");
        recent += sl_kube_incident_is_recent(&host->state, &host->evidence, now_ns);
    }
    return recent;
}

/*
 * Pick a random alive member as the reference host, which is probed to verify this pod's own
 * connectivity. This fetches the full member list, which is costly.
 */
static void choose_reference_host(struct sl_kube_controller *ctrl)
{
    json_auto_t *reply = sl_kube_request(&ctrl->starling, "GET", NULL, "/v1/members");
    const json_t *members = json_object_get(reply, "members");
    uint32_t candidates = 0;
    for (size_t i = 0; i < json_array_size(members); i++) {
        const char *name = sl_json_get_text(json_array_get(members, i), "name");
        if (!sl_json_field_equals(json_array_get(members, i), "status", "alive") ||
            !sl_kube_is_node_name(name))
            continue;
        json_object_set_new(ctrl->live, name, json_true());
        if (strcmp(name, ctrl->own_name) != 0 && arc4random_uniform(++candidates) == 0)
            snprintf(ctrl->reference.name, sizeof(ctrl->reference.name), "%s", name);
    }
}

/*
 * Keep the reference host while it is needed, alive, and responding; otherwise pick another. Limit
 * the attempts, or a replica in a partitioned rack would eventually find a host in the same rack.
 */
static void update_reference_host(struct sl_kube_controller *ctrl, bool is_needed)
{
    struct sl_kube_host *host = &ctrl->reference;
    const bool has_failed = host->kubelet != NULL && host->evidence.probe != SL_KUBE_RESPONDED;
    ctrl->reference_failures = is_needed ? ctrl->reference_failures + has_failed : 0;
    if (ctrl->reference_failures >= REFERENCE_TRIES)
        return;
    if (!is_needed || has_failed || host->state.stage == SL_KUBE_CLOSED ||
        json_object_get(ctrl->live, host->name) == NULL) {
        clear_cached_lookups(host);
        memset(host, 0, sizeof(*host));
        json_decref(ctrl->live);
        ctrl->live = is_needed ? json_object() : NULL;
        if (is_needed)
            choose_reference_host(ctrl);
    }
    if (host->name[0] != '\0')
        resolve_kubelet(ctrl, host);
}

/* ---- API writes ---- */

static json_t *timestamp_json(void)
{
    char text[32];
    strftime(text, sizeof(text), "%FT%TZ", gmtime_r(&(time_t){time(NULL)}, &(struct tm){0}));
    return json_string(text);
}

/*
 * List the host's ready pods from the API server's cache. A stale list is safe, because each write
 * is conditional on the pod's resourceVersion.
 */
static void list_ready_pods(struct sl_kube_controller *ctrl, struct sl_kube_host *host)
{
    json_auto_t *list = sl_kube_request(
        &ctrl->api, "GET", NULL, "/api/v1/pods?resourceVersion=0&fieldSelector=spec.nodeName=%s",
        host->name);
    const json_t *items = json_object_get(list, "items");
    if (list == NULL)
        return;
    host->pods = json_array();
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *pod = json_array_get(items, i);
        json_t *metadata = json_object_get(pod, "metadata");
        json_object_del(metadata, "managedFields"); /* drop this large, unused field */
        if (sl_json_field_equals(find_status_entry(pod, "conditions", "Ready"), "status", "True"))
            json_array_append(host->pods, metadata);
    }
    SL_LOG(SL_LOG_NOTICE, "%s: %s %zu pods as not ready", host->name,
           ctrl->marks_pods ? "marking" : "without --dry-run, this would mark",
           json_array_size(host->pods));
    host->event = !ctrl->marks_pods && json_array_size(host->pods) > 0 ? SL_KUBE_EVENT_DUE
                                                                       : SL_KUBE_EVENT_NONE;
}

/*
 * Mark one pod as not ready (rule R5 in starling-kube(8)). Pick it at random so that the
 * controller's replicas share the work.
 */
static void mark_pod_not_ready(struct sl_kube_controller *ctrl, struct sl_kube_host *host)
{
    const size_t index = arc4random_uniform((uint32_t)json_array_size(host->pods));
    const json_t *pod = json_array_get(host->pods, index);
    json_t *patch =
        json_pack("{s:{s:O}, s:{s:[{s:s, s:s, s:s, s:o}]}}", "metadata", "resourceVersion",
                  json_object_get(pod, "resourceVersion"), "status", "conditions", "type", "Ready",
                  "status", "False", "reason", REASON, "lastTransitionTime", timestamp_json());
    json_auto_t *marked =
        sl_kube_request(&ctrl->api, "PATCH", patch, "/api/v1/namespaces/%s/pods/%s/status",
                        sl_json_get_text(pod, "namespace"), sl_json_get_text(pod, "name"));
    if (ctrl->api.status != 0 && ctrl->api.status != 429)
        json_array_remove(host->pods, index);
    __atomic_fetch_add(&ctrl->pods_marked, marked != NULL, __ATOMIC_RELAXED);
    if (marked != NULL && host->event == SL_KUBE_EVENT_NONE)
        host->event = SL_KUBE_EVENT_DUE;
}

/*
 * Post a Kubernetes Event for the Node. Like the kubelet, use the Node's name as the uid, so that
 * `kubectl describe node` finds the Event.
 */
static void send_event(struct sl_kube_controller *ctrl, struct sl_kube_host *host)
{
    json_t *event = json_pack(
        "{s:{s:s+}, s:{s:s, s:s, s:s}, s:{s:s, s:s}, s:s, s:s, s:s+, s:o, s:o}", "metadata",
        "generateName", host->name, "-", "involvedObject", "kind", "Node", "name", host->name,
        "uid", host->name, "source", "component", "starling-kube", "host", ctrl->own_name, "type",
        "Warning", "reason", REASON, "message", "The host is not responding; its pods ",
        ctrl->marks_pods ? "are marked as not ready" : "would be marked as not ready",
        "firstTimestamp", timestamp_json(), "lastTimestamp", timestamp_json());
    json_decref(sl_kube_request(&ctrl->api, "POST", event, "/api/v1/namespaces/default/events"));
    if (ctrl->api.status != 429)
        host->event = SL_KUBE_EVENT_SENT;
}

static void apply_decision(struct sl_kube_controller *ctrl, struct sl_kube_host *host)
{
    if (host->state.may_write && host->pods == NULL && acquire_request_slot(ctrl))
        list_ready_pods(ctrl, host);
    while (host->state.may_write && ctrl->marks_pods && json_array_size(host->pods) > 0 &&
           acquire_request_slot(ctrl))
        mark_pod_not_ready(ctrl, host);
    if (host->pods != NULL && (!ctrl->marks_pods || json_array_size(host->pods) == 0))
        sl_kube_incident_close(&host->state);
    if (host->event == SL_KUBE_EVENT_DUE && acquire_request_slot(ctrl))
        send_event(ctrl, host);
}

/* ---- Round ---- */

/* Advance every host's state machine. Returns true if any host failure is being investigated. */
static bool advance_incidents(struct sl_kube_controller *ctrl, const json_t *down, uint64_t now_ns)
{
    const size_t recent = record_down_members(ctrl, down, now_ns);
    bool has_open = false;
    for (size_t i = ctrl->count; i-- > 0;) {
        struct sl_kube_host *host = &ctrl->hosts[i];
        host->evidence.reference_responded = ctrl->reference.evidence.probe == SL_KUBE_RESPONDED;
        host->evidence.live = json_object_size(ctrl->live);
        host->evidence.recent = recent;
        report_outcome(ctrl, host->name,
                       sl_kube_incident_advance(&host->state, &host->evidence, now_ns));
        has_open |= host->state.stage == SL_KUBE_OPEN;
        /*
         * Drop the cached kubelet address and pod list when an investigation starts or ends,
         * because the host's address may change between failures.
         */
        if (host->state.stage == SL_KUBE_IDLE || host->state.stage == SL_KUBE_CLOSED ||
            host->state.opened_ns == now_ns || (host->pods != NULL && !host->state.was_confirmed))
            clear_cached_lookups(host);
        if (host->state.stage == SL_KUBE_IDLE && now_ns >= host->state.cooldown_until_ns)
            *host = ctrl->hosts[--ctrl->count];
    }
    return has_open;
}

static void start_probes(struct sl_kube_controller *ctrl, enum sl_kube_stage stage, uint64_t now_ns)
{
    for (size_t i = 0; i < ctrl->count; i++) {
        struct sl_kube_host *host = &ctrl->hosts[i];
        if (host->state.stage != stage || !sl_kube_incident_needs_probe(&host->state, now_ns))
            continue;
        resolve_kubelet(ctrl, host);
        start_probe(host);
    }
}

uint64_t sl_kube_controller_run_round(struct sl_kube_controller *ctrl)
{
    json_auto_t *down = fetch_down_members(ctrl);
    const uint64_t now_ns = sl_loop_now_ns();
    finish_probe(&ctrl->reference);
    for (size_t i = 0; i < ctrl->count; i++)
        finish_probe(&ctrl->hosts[i]);
    __atomic_store_n(&ctrl->reaches_starling, down != NULL, __ATOMIC_RELAXED);
    __atomic_store_n(&ctrl->last_round_ns, now_ns, __ATOMIC_RELAXED);
    sl_kube_limit_begin_round(&ctrl->api.limit, now_ns);
    if (down == NULL) {
        refresh_service_address(ctrl, now_ns);
        return now_ns + SL_KUBE_ROUND_NS;
    }

    const bool has_open = advance_incidents(ctrl, down, now_ns);
    update_reference_host(ctrl, has_open);
    start_probes(ctrl, SL_KUBE_OPEN, now_ns);
    start_probes(ctrl, SL_KUBE_WATCHING, now_ns);
    start_probe(&ctrl->reference);
    const uint64_t next_ns = sl_loop_now_ns() + SL_KUBE_ROUND_NS;
    for (size_t i = 0; i < ctrl->count; i++)
        apply_decision(ctrl, &ctrl->hosts[i]);
    /*
     * Probe the hosts of members that have left last, so that their Node lookups after a scale-down
     * cannot use up the API requests needed for failed hosts.
     */
    start_probes(ctrl, SL_KUBE_LEFT, now_ns);
    if (!has_open)
        refresh_service_address(ctrl, now_ns);
    return next_ns;
}
