/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the control client, which parses each line as several kinds of report. */
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "ports/management/control/client.h"
#include "ports/management/control/reports.h"
#include "tests/fuzz/fuzz.h"

#define BYTES_MAX 32768 /* fits in the socket buffer */

#define ASSERT_TERMINATED(text) SL_ASSERT(strnlen(text, sizeof(text)) < sizeof(text))

static void check(const json_t *line)
{
    struct sl_node_info info;
    struct sl_control_metric metric;
    char value[16];
    sl_info_from_json(line, &info);
    ASSERT_TERMINATED(info.self.name);
    ASSERT_TERMINATED(info.self.tags);
    SL_ASSERT(info.self.status < SL_STATUS_COUNT && info.self.service < SL_SERVICE_COUNT);
    SL_ASSERT(info.alarm_count <= SL_NODE_ALARMS_MAX);
    SL_ASSERT(sl_metric_from_json(line, &metric) != 0 || metric.name[0] != '\0');
    ASSERT_TERMINATED(metric.help);
    SL_ASSERT(sl_json_get_bytes(line, "value", value, sizeof(value)) <= (ssize_t)sizeof(value));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    int ends[2];
    if (size > BYTES_MAX)
        return 0;
    SL_ASSERT(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
    SL_ASSERT(write(ends[1], data, size) == (ssize_t)size);
    close(ends[1]);
    struct sl_control_client client = {.fd = ends[0], .in = malloc(SL_CONTROL_LINE_BYTES_MAX)};
    SL_ASSERT(client.in != NULL);
    for (json_t *line; sl_control_receive(&client, &line) >= 0; json_decref(line))
        check(line);
    sl_control_client_close(&client);
    return 0;
}
