/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>

#include "dataplane/config/host_address.h"
#include "dataplane/config/options_check.h"
#include "dataplane/config/options_load.h"
#include "dataplane/daemon/daemon.h"
#include "dataplane/daemon/signals.h"
#include "ports/management/control/service_manager.h"
#include "ports/os/log_event.h"
#include "ports/os/plain_text.h"
#include "ports/os/process.h"

#define POLL_INTERVAL_MS 250
#define EXTEND_TIMEOUT   "EXTEND_TIMEOUT_USEC=90000000"

/*
 * Log the missing hostname or address once, then sleep briefly. Return false if a shutdown signal
 * arrives.
 */
static bool wait_for_hostname_or_address(const struct sl_options *options, bool lacks_address,
                                         int signals)
{
    static bool name_logged, address_logged;
    char missing[128];
    struct pollfd signal_poll = {.fd = signals, .events = POLLIN};
    if (options->lacks_name && !name_logged)
        SL_LOG(SL_LOG_ERROR,
               "waiting for a hostname to be assigned: the hostname is still '%s'; set one with "
               "hostnamectl, or set node.name",
               options->config.name);
    if (lacks_address && !address_logged) {
        sl_host_address_describe_missing(options, missing, sizeof(missing));
        SL_LOG(SL_LOG_WARNING, "port %s: waiting for this host to have %s", options->port.text,
               missing);
    }
    /* Extend the start timeout, or systemd would kill the node after 90 s. */
    sl_service_manager_notify(lacks_address ? "STATUS=waiting for an address\n" EXTEND_TIMEOUT
                                            : "STATUS=waiting for a hostname\n" EXTEND_TIMEOUT);
    name_logged |= options->lacks_name;
    address_logged |= lacks_address;
    return poll(&signal_poll, 1, POLL_INTERVAL_MS) == 0 || sl_signals_read(signals).stops == 0;
}

/* Return true if no plane has an address. A dual-plane node can start with only one. */
static bool all_planes_lack_address(const struct sl_options *first)
{
    static struct sl_options second;
    if (!first->lacks_address || !sl_options_has_plane_b(first))
        return first->lacks_address;
    sl_options_for_plane_b(first, &second);
    return second.lacks_address;
}

/*
 * Load the configuration, retrying until the host has a name and, unless the node can serve a VIP
 * without one, an address. Return the result of sl_options_load(), or SL_OPTIONS_EXIT on a shutdown
 * signal.
 */
static int load_options(struct sl_options *options, int signals, int argc, char *argv[],
                        char *errbuf)
{
    for (;;) {
        int result = sl_options_load(options, argc, argv, stdout, errbuf, SL_OPTIONS_ERRBUF_SIZE);
        if (result != SL_OPTIONS_RUN)
            return result;
        sl_log_set_level((enum sl_log_level)options->log_level);
        sl_log_set_output_format((enum sl_log_form)options->log_form);
        const bool has_none = all_planes_lack_address(options);
        options->starts_without_address = has_none && sl_host_address_is_optional(options);
        const bool lacks_address = has_none && !options->starts_without_address;
        if (!options->lacks_name && !lacks_address)
            return result;
        if (!wait_for_hostname_or_address(options, lacks_address, signals))
            return SL_OPTIONS_EXIT;
    }
}

/* Implement --check. A missing host address is not an error, because the node would wait for it. */
static enum sl_exit check_config(struct sl_options *options)
{
    char missing[128];
    const enum sl_exit status = sl_daemon_check_config(options);
    if (status == SL_EXIT_OPTIONS)
        return status;
    printf("%s: the configuration is valid%s\n",
           options->file[0] != '\0' ? options->file : "starlingd",
           status == SL_EXIT_DONE ? "" : ", but the node would not start on this host");
    if (all_planes_lack_address(options) && !sl_host_address_is_optional(options)) {
        sl_host_address_describe_missing(options, missing, sizeof(missing));
        printf("The node would wait until this host has %s.\n", missing);
    }
    return status;
}

int main(int argc, char *argv[])
{
    static struct sl_options options;
    char errbuf[SL_OPTIONS_ERRBUF_SIZE];
    prctl(PR_SET_NAME, "starlingd"); /* the name would be "exe" after a re-exec */
    sl_process_ensure_stdio();
    sl_log_detect_journal();
    int signals = sl_signals_open();
    if (signals < 0) {
        SL_LOG(SL_LOG_ERROR, "cannot set up signal handling: %s", strerror(-signals));
        return SL_EXIT_FAILED;
    }
    int result = load_options(&options, signals, argc, argv, errbuf);
    if (result < 0) {
        sl_utf8_sanitize(errbuf, sizeof(errbuf), errbuf);
        fprintf(stderr, "%s\n", errbuf);
        return SL_EXIT_OPTIONS;
    }
    if (result == SL_OPTIONS_EXIT && (fflush(stdout) != 0 || ferror(stdout))) {
        SL_LOG(SL_LOG_ERROR, "cannot write to standard output: %s; check for a full disk",
               strerror(errno));
        return SL_EXIT_FAILED;
    }
    if (result == SL_OPTIONS_EXIT)
        return SL_EXIT_DONE;
    if (result == SL_OPTIONS_CHECK)
        return (int)check_config(&options);
    return (int)sl_daemon_run(&options, signals, argc, argv);
}
