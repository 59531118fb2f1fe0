/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The chaos test's embedded member. It reads JSON objects from standard input: first its options,
 * then requests in the daemon's control protocol. Replies and events go to standard output. At the
 * end of its input it leaves the cluster.
 */
#include <err.h>
#include <stdio.h>
#include <string.h>

#include <jansson.h>
#include <starling/agent.h>

#define MAX_SEEDS        8
#define MAX_MEMBERS      16
#define MAX_KEYS         64
#define MAX_VALUE_BYTES  1024
#define LEAVE_TIMEOUT_MS 5000

static json_t *read_object(void)
{
    return json_loadf(stdin, JSON_DISABLE_EOF_CHECK, NULL);
}

/* Events arrive on another thread, so each line is written under the stream's lock. */
static void write_object(json_t *object)
{
    if (object == NULL)
        errx(1, "cannot encode a reply or event as JSON");
    flockfile(stdout);
    json_dumpf(object, stdout, JSON_COMPACT);
    putchar('\n');
    fflush(stdout);
    funlockfile(stdout);
    json_decref(object);
}

static const char *get_string(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

static void handle_event(void *context, const struct sl_node_event *event)
{
    (void)context;
    const char *payload = (const char *)event->payload;
    const bool has_payload = event->type == SL_EVENT_USER || event->type == SL_EVENT_MESSAGE;
    if (event->type == SL_EVENT_LOG)
        fprintf(stderr, "%s\n", payload);
    write_object(json_pack("{s:s, s:s, s:I, s:s?}", "type", sl_event_name(event->type), "name",
                           event->name, "sequence", (json_int_t)event->sequence, "payload",
                           has_payload ? payload : NULL));
}

static void write_keys(const struct sl_node *node, const struct sl_member *member)
{
    struct sl_key keys[MAX_KEYS] = {{.size_bytes = sizeof(*keys)}};
    char value[MAX_VALUE_BYTES];
    const int count = sl_node_list_keys(node, member->id, 0, keys, MAX_KEYS);
    for (int i = 0; i < count; i++) {
        const int length = sl_node_get(node, member->id, keys[i].bytes, keys[i].length_bytes, value,
                                       sizeof(value));
        if (length >= 0)
            write_object(json_pack("{s:s, s:s, s:o?}", "member", member->name, "key", keys[i].bytes,
                                   "value", json_stringn(value, (size_t)length)));
    }
}

static void write_members(const struct sl_node *node, bool list_keys)
{
    struct sl_member members[MAX_MEMBERS] = {{.size_bytes = sizeof(members[0])}};
    const unsigned count = (unsigned)sl_node_members(node, 0, members, MAX_MEMBERS);
    for (unsigned i = 0; i < count; i++) {
        if (list_keys)
            write_keys(node, &members[i]);
        else
            write_object(json_pack("{s:s, s:b}", "name", members[i].name, "up", members[i].is_up));
    }
}

static int handle_request(struct sl_node *node, const json_t *request)
{
    const char *type = get_string(request, "request");
    const char *key = get_string(request, "key");
    const char *value = get_string(request, "value");
    const char *payload = get_string(request, "payload");
    if (strcmp(type, "set") == 0)
        return sl_node_set(node, 0, key, strlen(key), value, strlen(value),
                           (uint64_t)json_integer_value(json_object_get(request, "ttl_ns")));
    if (strcmp(type, "delete") == 0)
        return sl_node_delete(node, 0, key, strlen(key));
    if (strcmp(type, "send-event") == 0)
        return sl_node_send_event(node, 0, get_string(request, "name"), payload, strlen(payload));
    if (strcmp(type, "send") == 0)
        return sl_node_send(node, 0, sl_node_member_id(node, get_string(request, "member")),
                            payload, strlen(payload), 0);
    if (strcmp(type, "set-service") == 0)
        return sl_node_drain(node, 0, strcmp(get_string(request, "service"), "serving") != 0);
    if (strcmp(type, "members") == 0 || strcmp(type, "list") == 0)
        write_members(node, strcmp(type, "list") == 0);
    else if (strcmp(type, "hello") != 0)
        errx(1, "unknown request '%s'", type);
    return 0;
}

static struct sl_agent *start_agent(const json_t *config)
{
    const char *seeds[MAX_SEEDS + 1] = {NULL};
    for (size_t i = 0; i < MAX_SEEDS; i++)
        seeds[i] = json_string_value(json_array_get(json_object_get(config, "seeds"), i));
    const struct sl_node_options node = {
        .size_bytes = sizeof(node),
        .cluster = get_string(config, "cluster"),
        .name = get_string(config, "name"),
        .zone = get_string(config, "zone"),
        .node_key = get_string(config, "node_key"),
        .authority_key = get_string(config, "authority"),
        .certificate = get_string(config, "certificate"),
        .event = handle_event,
    };
    const struct sl_agent_options options = {
        .size_bytes = sizeof(options),
        .node = &node,
        .advertise = get_string(config, "advertise"),
        .seeds = seeds,
        .key_file = get_string(config, "key_file"),
        .tags = "role=agent",
    };
    struct sl_agent *agent;
    char errbuf[SL_ERRBUF_SIZE];
    if (sl_agent_start(&options, &agent, errbuf) != 0)
        errx(1, "cannot start the agent: %s", errbuf);
    return agent;
}

int main(void)
{
    json_t *config = read_object(), *request;
    struct sl_agent *agent = start_agent(config);
    json_decref(config);
    while ((request = read_object()) != NULL) {
        const int error = handle_request(sl_agent_node(agent), request);
        write_object(json_pack("{s:b, s:s?}", "ok", error == 0, "error",
                               error == 0 ? NULL : strerror(-error)));
        json_decref(request);
    }
    sl_agent_stop(agent, LEAVE_TIMEOUT_MS);
    sl_agent_destroy(agent);
    return 0;
}
