/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/eal.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_lcore.h>
#include <rte_log.h>
#include <rte_memory.h>

#include "dataplane/config/eal_args.h"
#include "dataplane/platform/driver_log.h"
#include "dataplane/platform/host_info.h"
#include "lib/base/assert.h"
#include "ports/os/log.h"
#include "ports/packet_io/device/workarounds/driver_filter.h"

#define ARGUMENTS_MAX  18
#define ARGUMENT_BYTES 8192 /* half of it holds any set of CPU_SETSIZE CPUs, as ranges */
#define EXTRA_BYTES    sizeof(((struct sl_options *)NULL)->eal_args)

struct arguments {
    int count;
    char *value[ARGUMENTS_MAX + EXTRA_BYTES / 2 + 1];
    char text[ARGUMENTS_MAX][ARGUMENT_BYTES];
    char extra[EXTRA_BYTES]; /* eal.args, split into words */
};

__attribute__((format(printf, 2, 3))) static void add_argument(struct arguments *args,
                                                               const char *format, ...)
{
    va_list list;
    va_start(list, format);
    vsnprintf(args->text[args->count], ARGUMENT_BYTES, format, list);
    va_end(list);
    args->value[args->count] = args->text[args->count];
    args->count++;
}

/* Format the CPUs that are in `set` but not in `except`, as in "0-2,4". */
static void list_cpus(const cpu_set_t *set, const cpu_set_t *except, char *out, size_t out_bytes)
{
    size_t at = 0;
    out[0] = '\0';
    for (unsigned cpu = 0; cpu < CPU_SETSIZE && at < out_bytes; cpu++) {
        if (!CPU_ISSET(cpu, set) || CPU_ISSET(cpu, except))
            continue;
        const unsigned first = cpu;
        while (cpu + 1 < CPU_SETSIZE && CPU_ISSET(cpu + 1, set) && !CPU_ISSET(cpu + 1, except))
            cpu++;
        at += (size_t)snprintf(out + at, out_bytes - at, first == cpu ? "%s%u" : "%s%u-%u",
                               at > 0 ? "," : "", first, cpu);
    }
}

/* Format the value of --lcores. Return 0 or -errno. */
static int format_lcores(const struct sl_eal_config *config, char *out, size_t out_bytes)
{
    cpu_set_t allowed, pinned;
    char all[ARGUMENT_BYTES / 2], spare[ARGUMENT_BYTES / 2];
    CPU_ZERO(&pinned);
    if (sched_getaffinity(0, sizeof(allowed), &allowed) != 0)
        return -errno;
    list_cpus(&allowed, &pinned, all, sizeof(all));
    for (uint32_t i = 0; i < config->cpu_count; i++)
        CPU_SET(config->cpus[i], &pinned);
    list_cpus(&allowed, &pinned, spare, sizeof(spare));
    size_t at = (size_t)snprintf(out, out_bytes, "0@(%s)", spare[0] != '\0' ? spare : all);
    if (config->cpu_count == 0) /* each lcore of a set may run on all CPUs of the other set */
        at += (size_t)snprintf(out + at, out_bytes - at, ",(%u-%u)@(%s)", sl_eal_worker_lcore(0),
                               sl_eal_worker_lcore(config->workers - 1), all);
    for (unsigned w = 0; config->cpu_count > 0 && w < config->workers && at < out_bytes; w++)
        at += (size_t)snprintf(out + at, out_bytes - at, ",%u@%u", sl_eal_worker_lcore(w),
                               config->cpus[w % config->cpu_count]);
    return at < out_bytes ? 0 : -ENAMETOOLONG;
}

/* Validate the CPUs before EAL initialization, which would only print its usage text. */
int sl_eal_check_cpus(const uint16_t *cpus, uint32_t cpu_count)
{
    cpu_set_t allowed, none;
    char all[ARGUMENT_BYTES / 2];
    CPU_ZERO(&none);
    if (cpu_count > 0)
        sl_cpus_get_usable(&allowed);
    for (uint32_t i = 0; i < cpu_count; i++) {
        if (CPU_ISSET(cpus[i], &allowed))
            continue;
        list_cpus(&allowed, &none, all, sizeof(all));
        SL_LOG(SL_LOG_ERROR,
               "workers.cpus: this process may not use CPU %u, which is missing or outside its "
               "cgroup's cpuset; choose from %s",
               cpus[i], all);
        return -EINVAL;
    }
    return 0;
}

/*
 * Check that eal.memory is available, because the EAL touches all of its memory before it can
 * report an error.
 */
static int check_memory(const struct sl_eal_config *config)
{
    uint64_t available = sl_kernel_file_read_u64("", "/proc/meminfo", "MemAvailable:") / 1024;
    if (config->memory_mb <= available)
        return 0;
    SL_LOG(SL_LOG_ERROR,
           "eal.memory: %u MB exceeds the %llu MB available on this host; lower it (%s)",
           config->memory_mb, (unsigned long long)available, config->memory_needs);
    return -ENOMEM;
}

/* Environment variable that makes the re-executed process run without hugepages. */
#define HUGEPAGES_FAILED_ENV "STARLINGD_HUGE_PAGES_WERE_TAKEN"

static bool has_poll_mode_port(const struct sl_eal_config *config)
{
    for (size_t i = 0; config->specs[i] != NULL; i++) {
        if (config->specs[i]->kind != SL_PORT_UDP)
            return true;
    }
    return false;
}

/* Return 1 to use hugepages or 0 for normal pages, or log the error and return -errno. */
static int choose_page_type(const struct sl_eal_config *config)
{
    if (config->huge == SL_HUGE_NO)
        return check_memory(config);
    bool failed_before = config->huge == SL_HUGE_AUTO && getenv(HUGEPAGES_FAILED_ENV) != NULL;
    if (!failed_before && sl_huge_pages_are_free(config->memory_mb))
        return 1;
    if (config->huge == SL_HUGE_AUTO && check_memory(config) != 0)
        return -ENOMEM;
    if (config->huge == SL_HUGE_AUTO) {
        SL_LOG(has_poll_mode_port(config) ? SL_LOG_NOTICE : SL_LOG_INFO,
               "fewer than %u MB of hugepages are free, so packet memory is in ordinary pages",
               config->memory_mb);
        return 0;
    }
    SL_LOG(SL_LOG_ERROR,
           "cannot allocate %u MB of hugepages; reserve more hugepages, raise the cgroup limit "
           "(see `starling doctor`), lower eal.memory, or set eal.hugepages = auto (%s)",
           config->memory_mb, config->memory_needs);
    return -ENOMEM;
}

static int add_port_arguments(struct arguments *args, const struct sl_eal_config *config)
{
    char value[ARGUMENT_BYTES - 16];
    bool has_pci = sl_eal_args_allows_device(config->extra_args);
    for (uint32_t i = 0; config->specs[i] != NULL; i++) {
        if (config->is_missing[i])
            continue;
        has_pci |= config->specs[i]->kind == SL_PORT_PCI;
        int rc = sl_port_spec_eal_argument(config->specs[i], config->workers, value, sizeof(value));
        if (rc != 0) {
            SL_LOG(SL_LOG_ERROR, "port %s: cannot pass the device to DPDK: %s; shorten port.device",
                   config->specs[i]->text, strerror(-rc));
            return rc;
        }
        if (value[0] != '\0')
            add_argument(args, "%s", value);
    }
    if (!has_pci)
        add_argument(args, "--no-pci");
    return 0;
}

/* Append eal.args. They come last, so that they override the daemon's arguments. */
static void add_extra_arguments(struct arguments *args, const char *extra)
{
    char *rest = NULL;
    snprintf(args->extra, sizeof(args->extra), "%s", extra);
    for (char *word = strtok_r(args->extra, " ", &rest); word != NULL;
         word = strtok_r(NULL, " ", &rest))
        args->value[args->count++] = word;
}

static int build_arguments(struct arguments *args, const struct sl_eal_config *config, bool huge)
{
    char value[ARGUMENT_BYTES - 16];
    args->count = 0;
    add_argument(args, "starlingd");
    int rc = format_lcores(config, value, sizeof(value));
    if (rc != 0) {
        SL_LOG(SL_LOG_ERROR,
               "cannot list this process's CPUs for DPDK: %s; it supports hosts with up to %d "
               "CPUs, so limit them with the kernel parameter nr_cpus",
               strerror(-rc), CPU_SETSIZE);
        return rc;
    }
    add_argument(args, "--lcores=%s", value);
    add_argument(args, "--main-lcore=0");
    if (!sl_eal_args_has(config->extra_args, "--socket-mem")) {
        add_argument(args, "-m");
        add_argument(args, "%u", config->memory_mb - (huge ? 0 : config->unused_mb));
    }
    if (config->telemetry) { /* a fixed prefix lets DPDK replace a stale socket */
        add_argument(args, "--file-prefix=starling");
    } else {
        add_argument(args, "--file-prefix=starling-%d", (int)getpid());
        add_argument(args, "--no-telemetry");
    }
    if (sl_eal_args_has(config->extra_args, "--log-level"))
        add_argument(args, "--log-level=debug"); /* the global level limits that of each driver */
    else
        add_argument(args, "--log-level=error");
    if (huge) {
        add_argument(args, "--in-memory");
    } else {
        add_argument(args, "--no-huge");
        add_argument(args, "--no-shconf");
    }
    rc = add_port_arguments(args, config);
    add_extra_arguments(args, config->extra_args);
    args->value[args->count] = NULL;
    return rc;
}

static int prepare_arguments(struct arguments *args, const struct sl_eal_config *config, bool *huge)
{
    int rc = sl_eal_check_cpus(config->cpus, config->cpu_count);
    if (rc != 0)
        return rc;
    rc = choose_page_type(config);
    *huge = rc == 1;
    return rc < 0 ? rc : build_arguments(args, config, *huge);
}

/*
 * Log all output from the EAL and drivers, even on success. A driver can fail without failing the
 * EAL, and its output then explains why the port is missing.
 */
static void log_eal_output(int rc, char *lines)
{
    char *rest = NULL;
    sl_port_spec_redact(lines);
    const char *line = strtok_r(lines, "\n", &rest);
    if (rc != 0) {
        SL_LOG(SL_LOG_ERROR, "DPDK did not start (%s): %s", rte_strerror(-rc),
               line != NULL ? line : "no reason given; run as root, or check eal.memory");
        line = strtok_r(NULL, "\n", &rest);
    }
    for (; line != NULL; line = strtok_r(NULL, "\n", &rest))
        SL_LOG(SL_LOG_WARNING, "DPDK: %s", line);
}

/*
 * The EAL creates its runtime directory even if it stays empty. Remove it now, so that a SIGKILL
 * leaves nothing behind.
 */
static void remove_runtime_directory(void)
{
    const char *path = rte_eal_get_runtime_dir();
    if (path != NULL && path[0] != '\0')
        rmdir(path);
}

/*
 * Redirect stderr to /dev/null during initialization, because the EAL duplicates fatal errors
 * there.
 */
static int run_eal_init(struct arguments *args, FILE *log)
{
    int null_fd = open("/dev/null", O_WRONLY | O_CLOEXEC);
    int standard_error = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    rte_log_set_global_level(RTE_LOG_ERR);
    rte_openlog_stream(log);
    dup2(null_fd, STDERR_FILENO);
    /*
     * Make the telemetry and memif sockets that the EAL creates private to this user, because any
     * client could monopolize them.
     */
    const mode_t mask = umask(077);
    int rc = rte_eal_init(args->count, args->value) < 0 ? -(rte_errno != 0 ? rte_errno : EIO) : 0;
    umask(mask);
    dup2(standard_error, STDERR_FILENO);
    rte_openlog_stream(sl_driver_log_open());
    close(standard_error);
    close(null_fd);
    return rc;
}

/* Return -EAGAIN only if the caller should re-execute without hugepages. */
static int report_eal_result(const struct sl_eal_config *config, bool huge, int rc, char *lines)
{
    if (rc != 0 && huge && config->huge == SL_HUGE_AUTO)
        return setenv(HUGEPAGES_FAILED_ENV, "1", 1) == 0 ? -EAGAIN : -ENOMEM;
    log_eal_output(rc, lines);
    if (rc != 0 && config->extra_args[0] != '\0')
        SL_LOG(SL_LOG_ERROR, "DPDK was started with eal.args = %s; check these arguments",
               config->extra_args);
    return rc == -EAGAIN ? -EIO : rc;
}

int sl_eal_start(const struct sl_eal_config *config)
{
    struct arguments *args = calloc(1, sizeof(*args));
    char *lines = NULL;
    size_t lines_bytes = 0;
    FILE *capture = open_memstream(&lines, &lines_bytes);
    SL_ASSERT(args != NULL && capture != NULL);
    /* libxdp would pin its dispatcher in /sys/fs/bpf, where a sandboxed node cannot remove it. */
    setenv("LIBXDP_SKIP_DISPATCHER", "1", 0);
    bool huge = false;
    int rc = prepare_arguments(args, config, &huge);
    if (rc == 0) {
        sl_driver_filter_limit_to_ports(config->extra_args[0] == '\0' ? config->specs : NULL);
        rc = run_eal_init(args, capture);
        sl_driver_filter_limit_to_ports(NULL);
        fflush(capture);
        remove_runtime_directory();
        rc = report_eal_result(config, huge, rc, lines);
    }
    fclose(capture);
    free(lines);
    free(args);
    return rc;
}

void sl_eal_stop(void)
{
    rte_eal_cleanup();
}
