/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the control server with arbitrary requests against a stub node. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/host/word.h"
#include "lib/modules/aggregate/aggregate.h"
#include "lib/modules/authority/node_authority.h"
#include "lib/modules/bfd/node_bfd.h"
#include "lib/modules/fastprobe/fast_neighbors.h"
#include "ports/management/control/server.h"
#include "ports/os/log.h"
#include "tests/fuzz/fuzz.h"

#define MEMBERS 5
#define EVENTS  7
#define ITEMS   100 /* more than a page */

static struct sl_loop loop;
static struct sl_control_server *server;
static struct sl_command pending; /* submitted, but not yet completed */
static char path[64];

static int info(void *context, struct sl_node_info *out)
{
    (void)context;
    memset(out, 0, sizeof(*out));
    out->max_members = MEMBERS;
    return 0;
}

static int stats(void *context, struct sl_node_stats *out)
{
    (void)context;
    memset(out, 0, sizeof(*out));
    out->worker_count = 1;
    return 0;
}

static void histogram(void *context, enum sl_node_histogram which, struct sl_histogram *into)
{
    (void)context;
    sl_histogram_record(into, 1000 * (uint64_t)which);
}

static int members(void *context, uint64_t after_id, struct sl_member_info *out, uint32_t count)
{
    uint32_t copied = 0;
    (void)context;
    for (uint64_t id = 1; id <= MEMBERS && copied < count; id++) {
        if (id <= after_id)
            continue;
        memset(&out[copied], 0, sizeof(out[copied]));
        out[copied].id = id;
        out[copied].word = sl_word(1, 0, SL_ALIVE);
        memset(out[copied].name, 'x', sizeof(out[copied].name) - 1);
        copied++;
    }
    return (int)copied;
}

static int search(void *context, const struct sl_member_query *query, struct sl_member_info *out,
                  uint32_t count)
{
    return members(context, query->after_id, out, count);
}

static uint64_t changes(void *context, uint64_t since, bool slices[SL_SLICES])
{
    (void)context;
    slices[0] = true;
    return since;
}

static int event(void *context, struct sl_event_cursor *cursor, struct sl_feed_event *out)
{
    (void)context;
    if (cursor->sequence >= EVENTS)
        return 0;
    memset(out, 0, sizeof(*out));
    out->sequence = ++cursor->sequence;
    return 1;
}

/* Reads every seed in full, so that AddressSanitizer detects invalid strings. */
static int join(void *context, const char *const *seeds, uint32_t count)
{
    size_t bytes = 0;
    (void)context;
    SL_ASSERT(count <= SL_SEEDS_MAX);
    for (uint32_t i = 0; i < count; i++)
        bytes += strlen(seeds[i]);
    return bytes % 2 == 0 ? 0 : -EINVAL;
}

static int seeds(void *context, struct sl_node_seed *out)
{
    (void)context;
    memset(out, 0, sizeof(*out));
    return 1;
}

static int get(void *context, uint64_t owner_id, const char *key, size_t key_bytes,
               struct sl_kv_item *out)
{
    (void)context;
    memset(out, 0, sizeof(*out));
    out->originator_id = owner_id != 0 ? owner_id : 1;
    out->key_bytes = (uint8_t)key_bytes;
    memcpy(out->key, key, key_bytes);
    return 0;
}

static int state(void *context, const struct sl_kv_query *query, struct sl_kv_item *out,
                 uint32_t count)
{
    uint32_t copied = 0;
    (void)context;
    SL_ASSERT(query->prefix_bytes <= sizeof(query->prefix));
    for (uint64_t id = 1; id <= ITEMS && copied < count; id++) {
        if (id <= query->after_id)
            continue;
        memset(&out[copied], 0, sizeof(out[copied]));
        out[copied].id = id;
        out[copied].originator_id = 1 + id % (2 * MEMBERS); /* some are not known */
        out[copied].value_bytes = (uint16_t)(id * SL_VALUE_BYTES_MAX / ITEMS);
        copied++;
    }
    return (int)copied;
}

/* Each page has one value, and there are as many pages as the key has bytes. */
static int scan_page(void *context, struct sl_aggregate *aggregate)
{
    (void)context;
    aggregate->values[aggregate->value_count++] = INT64_MAX;
    return aggregate->value_count < aggregate->key_bytes;
}

/* The handle counts the changes delivered, which take each type in turn. */
static int watch(void *context, const struct sl_watch_config *config, struct sl_subscriber **out)
{
    (void)context;
    SL_ASSERT(config->query.prefix_bytes <= sizeof(config->query.prefix));
    *out = calloc(1, sizeof(int));
    return *out != NULL ? 0 : -ENOMEM;
}

static int watched(void *context, struct sl_subscriber *handle, struct sl_change *changes,
                   char (*members)[SL_NAME_BYTES_MAX + 1], unsigned capacity)
{
    int *read = (int *)handle;
    (void)context;
    (void)capacity;
    if (*read == EVENTS)
        return -EAGAIN;
    *changes = (struct sl_change){.type = (uint32_t)(*read)++ % (SL_CHANGE_CHECKPOINT + 1),
                                  .key = "k\xff",
                                  .key_bytes = 2,
                                  .value = "\"\n",
                                  .value_bytes = 2};
    if (members != NULL)
        strcpy(members[0], "n1");
    return 1;
}

static void unwatch(void *context, struct sl_subscriber *handle)
{
    (void)context;
    free(handle);
}

/* The handle counts the packets delivered. */
static int capture(void *context, struct sl_capture **out)
{
    (void)context;
    *out = calloc(1, sizeof(int));
    return *out != NULL ? 0 : -ENOMEM;
}

static const struct sl_node_packet *captured(void *context, struct sl_capture *handle)
{
    static const struct sl_node_packet empty = {.time_ns = 1};
    int *read = (int *)handle;
    (void)context;
    return (*read)++ < EVENTS ? &empty : NULL;
}

static void capture_end(void *context, struct sl_capture *handle)
{
    (void)context;
    free(handle);
}

static int keys(void *context, struct sl_node_keys *out)
{
    (void)context;
    *out = (struct sl_node_keys){.count = 1, .member_count = 2, .keys = {{.id = 0x52e2}}};
    return 0;
}

static int policies(void *context, uint64_t *after, struct sl_policy *out, uint32_t count)
{
    (void)context;
    uint32_t found = *after < 2 && count > 0;
    *after += found;
    if (found > 0)
        out[0] = (struct sl_policy){.revision = 7,
                                    .key_bytes = 5,
                                    .key = "set/a",
                                    .value_bytes = SL_POLICY_VALUE_BYTES_MAX};
    return (int)found;
}

static int authority(void *context, struct sl_node_authority *out)
{
    (void)context;
    memset(out, 'x', sizeof(out->store.url) - 1);
    return 0;
}

static int bfd(void *context, uint64_t *after, struct sl_node_bfd *out, uint32_t count)
{
    (void)context;
    uint32_t found = *after < 2 && count > 0;
    *after += found;
    if (found > 0)
        out[0] = (struct sl_node_bfd){.state = 3};
    return (int)found;
}

static int neighbors(void *context, struct sl_node_neighbor out[SL_FASTPROBE_MAX])
{
    (void)context;
    out[0] = out[1] = (struct sl_node_neighbor){.name = "n2"};
    return 2;
}

/* Reads every byte of the arguments. The command completes in a later loop iteration. */
static int submit(void *context, const struct sl_command *command)
{
    uint8_t copy[SL_COMMAND_BYTES_MAX];
    (void)context;
    SL_ASSERT(command->bytes <= sizeof(copy));
    if (command->bytes != 0)
        memcpy(copy, command->arguments, command->bytes);
    if (pending.done != NULL)
        return -EAGAIN;
    pending = *command;
    sl_wake_signal(&loop.wake);
    return 0;
}

static int announce(void *context, const struct sl_service_command *service,
                    sl_command_done_fn done, void *done_context)
{
    const struct sl_command command = {
        .arguments = service, .bytes = sizeof(*service), .done = done, .context = done_context};
    return submit(context, &command);
}

static void deliver(struct sl_source *source, short ready)
{
    struct sl_command command = pending;
    (void)source;
    (void)ready;
    pending.done = NULL;
    if (command.done != NULL)
        command.done(command.context, command.token, 0);
}

static int reload(void *context, bool, sl_node_reloaded_fn done, void *done_context)
{
    static const struct sl_node_reloaded reloaded = {.applied = "node.tags", .waiting = "port.mtu"};
    (void)context;
    done(done_context, &reloaded);
    return 0;
}

static void stop_server(void)
{
    sl_loop_close(&loop);
}

static void start_server(void)
{
    static struct sl_node_access node = {.info = info,
                                         .stats = stats,
                                         .members = members,
                                         .search = search,
                                         .changes = changes,
                                         .event = event,
                                         .join = join,
                                         .seeds = seeds,
                                         .get = get,
                                         .state = state,
                                         .watch = watch,
                                         .watched = watched,
                                         .unwatch = unwatch,
                                         .submit = submit,
                                         .announce = announce,
                                         .keys = keys,
                                         .histogram = histogram,
                                         .capture = capture,
                                         .captured = captured,
                                         .capture_end = capture_end,
                                         .reload = reload};
    static struct sl_source results = {
        .fd = -1, .run_on_wakeup = true, .due_ns = UINT64_MAX, .run = deliver};
    SL_NODE_EXPOSE(&node, aggregate, .scan_page = scan_page);
    SL_NODE_EXPOSE(&node, authority, .policies = policies, .status = authority);
    SL_NODE_EXPOSE(&node, bfd, .sessions = bfd);
    SL_NODE_EXPOSE(&node, fastprobe, .neighbors = neighbors);
    snprintf(path, sizeof(path), "/tmp/starling-fuzz-%d.sock", (int)getpid());
    sl_log_set_level(SL_LOG_ERROR);
    struct sl_control_socket_config options = {
        .path = path, .group = "", .mode = 0600, .admin_group = ""};
    SL_ASSERT(sl_loop_open(&loop) == 0 && sl_loop_add(&loop, &results) == 0);
    SL_ASSERT(sl_control_server_create(&server, &loop, &options, SL_CONTROL_DEFAULT_TIMEOUTS,
                                       &node) == 0);
    atexit(stop_server);
}

/*
 * Sends as much input as the server accepts. The server stops reading if it has closed the
 * connection or its replies are unread.
 */
static void serve(int fd, const uint8_t *data, size_t size)
{
    static uint8_t replies[65536];
    for (int idle = 0; idle < 3; idle++) {
        ssize_t sent = size > 0 ? send(fd, data, size, MSG_DONTWAIT | MSG_NOSIGNAL) : 0;
        if (sent > 0) {
            data += sent;
            size -= (size_t)sent;
            idle = 0;
        }
        sl_loop_run_once(&loop, 0);
        if (recv(fd, replies, sizeof(replies), MSG_DONTWAIT) > 0)
            idle = 0;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (server == NULL)
        start_server();
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    strcpy(address.sun_path, path);
    SL_ASSERT(fd >= 0 && connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0);
    serve(fd, data, size);
    close(fd);
    for (int i = 0; i < 2; i++) /* let the server see the disconnect */
        sl_loop_run_once(&loop, 0);
    return 0;
}
