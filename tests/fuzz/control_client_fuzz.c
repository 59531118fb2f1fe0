/* SPDX-License-Identifier: BSD-3-Clause */
/* Any bytes from a daemon, to a client that waits for an answer of a size of its own. */
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "ports/control/client.h"
#include "ports/control/sanitize.h"
#include "tests/fuzz/fuzz.h"

#define BYTES_MAX 32768 /* less than a socket holds */

/* An accepted figure has terminated texts, and a name. */
static void check_metric(void *payload)
{
    struct sl_control_metric *metric = payload;
    if (sl_control_check_metric(metric) != 0)
        return;
    SL_ASSERT(strnlen(metric->name, sizeof(metric->name)) - 1 < sizeof(metric->name) - 1);
    SL_ASSERT(strnlen(metric->help, sizeof(metric->help)) < sizeof(metric->help));
}

/* The value lies within the item, and a zero follows it. */
static void check_change(void *payload)
{
    struct sl_node_change *change = payload;
    sl_control_sanitize_item(&change->item);
    SL_ASSERT(strnlen(change->item.key, sizeof(change->item.key)) < sizeof(change->item.key));
    SL_ASSERT(change->item.value_bytes < sizeof(change->item.value));
    SL_ASSERT(change->item.value[change->item.value_bytes] == '\0');
}

/* The payload lies within the event, and a zero follows it. */
static void check_event(void *payload)
{
    struct sl_node_event *event = payload;
    sl_control_sanitize_event(event);
    SL_ASSERT(strnlen(event->detail, sizeof(event->detail)) < sizeof(event->detail));
    SL_ASSERT(event->payload_bytes < sizeof(event->payload));
    SL_ASSERT(event->payload[event->payload_bytes] == '\0');
}

/* A fact's value lies within the fact. */
static void check_fact(void *payload)
{
    struct sl_fact *fact = payload;
    sl_control_sanitize_fact(fact);
    SL_ASSERT(strnlen(fact->key, sizeof(fact->key)) < sizeof(fact->key));
    SL_ASSERT(fact->value_bytes <= sizeof(fact->value));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint32_t wanted[] = {0,
                                      sizeof(struct sl_control_hello),
                                      sizeof(struct sl_member_info),
                                      sizeof(struct sl_node_info),
                                      sizeof(struct sl_control_metric),
                                      sizeof(struct sl_node_event),
                                      sizeof(struct sl_node_seed),
                                      sizeof(struct sl_node_change),
                                      sizeof(struct sl_fact)};
    int ends[2], status;
    bool more;
    if (size < 2 || size > BYTES_MAX)
        return 0;
    uint32_t bytes = wanted[data[0] % (sizeof(wanted) / sizeof(wanted[0]))];
    SL_ASSERT(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
    SL_ASSERT(write(ends[1], data + 1, size - 1) == (ssize_t)(size - 1));
    close(ends[1]);
    struct sl_control_client client = {.fd = ends[0], .last_id = 1};
    /* The block has the exact size, so that AddressSanitizer sees a byte written past it. */
    uint8_t *payload = malloc(bytes + (bytes == 0));
    SL_ASSERT(payload != NULL);
    while (sl_control_receive(&client, payload, bytes, &status, &more) == 0) {
        if (bytes == sizeof(struct sl_control_metric))
            check_metric(payload);
        if (bytes == sizeof(struct sl_node_event))
            check_event(payload);
        if (bytes == sizeof(struct sl_node_change))
            check_change(payload);
        if (bytes == sizeof(struct sl_fact))
            check_fact(payload);
    }
    free(payload);
    sl_control_client_close(&client);
    return 0;
}
