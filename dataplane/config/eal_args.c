/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/config/eal_args.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/errorf.h"
#include "lib/base/macros.h"
#include "ports/packet_io/device/host_guard.h"

/*
 * Return the end of the option's name if getopt_long() would read `word` as that option, or else
 * NULL. A long option can be abbreviated, and a short one can follow those that have no value.
 */
static const char *match_option(const char *word, const char *option)
{
    if (word[0] != '-')
        return NULL;
    if (option[1] != '-') {
        const char *letter = word + 1 + strspn(word + 1, "hv");
        return *letter == option[1] ? letter + 1 : NULL;
    }
    const size_t length = strcspn(word, " =");
    const bool is_long_enough = length > strlen("--") || length == strlen(option);
    return is_long_enough && strncmp(word, option, length) == 0 ? word + length : NULL;
}

/* Return the start of the value of the first `option` in `args`, or NULL if there is none. */
static const char *find_value(const char *args, const char *option)
{
    for (const char *word = args; *word != '\0'; word += strcspn(word, " ")) {
        word += strspn(word, " ");
        const char *end = match_option(word, option);
        if (end != NULL)
            return end + strspn(end, " =");
    }
    return NULL;
}

bool sl_eal_args_has(const char *args, const char *option)
{
    return find_value(args, option) != NULL;
}

bool sl_eal_args_allows_device(const char *args)
{
    return sl_eal_args_has(args, "-a") || sl_eal_args_has(args, "--allow");
}

int sl_eal_args_check(const char *args, char *errbuf, size_t errbuf_size)
{
    static const struct {
        const char *option, *advice;
    } reserved[] = {
        {"-c", "set workers.cpus"},
        {"-l", "set workers.cpus"},
        {"--lcores", "set workers.cpus"},
        {"--main-lcore", "set the CPU affinity of the process"},
        {"-s", "remove it"},
        {"-S", "remove it"},
        {"--", "remove it"},
        {"-m", "set eal.memory"},
        {"--no-huge", "set eal.hugepages = no"},
        {"--proc-type", "embed libstarling-dpdk to share a port with an application"},
    };
    for (size_t i = 0; i < SL_COUNT_OF(reserved); i++) {
        if (sl_eal_args_has(args, reserved[i].option))
            return sl_errorf(EINVAL, errbuf, errbuf_size,
                             "'%s' conflicts with the daemon's own EAL arguments; %s",
                             reserved[i].option, reserved[i].advice);
    }
    const char *kind = sl_port_spec_find_dedicated_kind(args);
    if (kind != NULL)
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "the %s driver has its own port kind; set port.device = %s:DEVICE", kind,
                         kind);
    return 0;
}

static int check_devices_of_option(const char *args, const char *option, char *errbuf,
                                   size_t errbuf_size)
{
    int rc = 0;
    while (rc == 0 && (args = find_value(args, option)) != NULL) {
        struct sl_port_spec spec;
        char text[sizeof(spec.text)];
        snprintf(text, sizeof(text), "pci:%.*s", (int)strcspn(args, " ,"), args);
        rc = sl_port_spec_parse(text, &spec, errbuf, errbuf_size);
        if (rc != 0)
            return sl_errorf(
                EINVAL, errbuf, errbuf_size,
                "invalid device '%s' after %s: expected a PCI address, such as 0000:3b:00.0",
                text + strlen("pci:"), option);
        rc = sl_host_guard_check_interface_unused(&spec, errbuf, errbuf_size);
    }
    return rc;
}

int sl_eal_args_check_devices_unused(const char *args, char *errbuf, size_t errbuf_size)
{
    const int rc = check_devices_of_option(args, "-a", errbuf, errbuf_size);
    return rc != 0 ? rc : check_devices_of_option(args, "--allow", errbuf, errbuf_size);
}
