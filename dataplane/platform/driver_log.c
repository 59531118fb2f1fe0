/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/driver_log.h"

#include <string.h>

#include <rte_common.h>
#include <rte_log.h>

#include "lib/base/assert.h"
#include "lib/base/macros.h"
#include "ports/os/log.h"
#include "ports/os/loop.h"
#include "ports/packet_io/device/spec.h"

/* Some drivers repeat a few errors whenever the link state is read. */
#define RECENT_LINES 8
#define QUIET_NS     (60 * SL_SECOND_NS)

struct recent_line {
    char text[SL_LOG_LINE_BYTES_MAX];
    uint64_t quiet_until_ns;
};

/* Protected by the stream's lock. */
static struct recent_line recent[RECENT_LINES];
static unsigned oldest;

/* Remember a line. Return false if it was logged recently. */
static bool remember_line(const char *line)
{
    const uint64_t now_ns = sl_loop_now_ns();
    for (unsigned i = 0; i < RECENT_LINES; i++) {
        if (now_ns < recent[i].quiet_until_ns && strcmp(recent[i].text, line) == 0)
            return false;
    }
    snprintf(recent[oldest].text, sizeof(recent[oldest].text), "%s", line);
    recent[oldest].quiet_until_ns = now_ns + QUIET_NS;
    oldest = (oldest + 1) % RECENT_LINES;
    return true;
}

static void log_line(const char *line)
{
    const uint32_t level = (uint32_t)rte_log_cur_msg_loglevel();
    if (level > RTE_LOG_WARNING) /* a trace that eal.args asked for */
        SL_LOG(SL_LOG_NOTICE, "DPDK: %s", line);
    else if (remember_line(line))
        SL_LOG(level <= RTE_LOG_CRIT ? SL_LOG_ERROR : SL_LOG_WARNING, "DPDK: %s", line);
}

/* DPDK flushes the stream after each message. */
static ssize_t write_message(void *cookie __rte_unused, const char *message, size_t bytes)
{
    char text[SL_LOG_LINE_BYTES_MAX], *rest = NULL;
    snprintf(text, sizeof(text), "%.*s", (int)bytes, message);
    sl_port_spec_redact(text);
    for (char *line = strtok_r(text, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest))
        log_line(line);
    return (ssize_t)bytes;
}

FILE *sl_driver_log_open(void)
{
    FILE *stream = fopencookie(NULL, "w", (cookie_io_functions_t){.write = write_message});
    SL_ASSERT(stream != NULL);
    return stream;
}
