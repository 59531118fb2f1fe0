/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/checks/saved_results.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/hash.h"
#include "lib/base/macros.h"
#include "lib/host/engine.h"
#include "ports/os/broker.h"
#include "ports/os/clocks.h"
#include "ports/os/log.h"
#include "ports/os/process.h"

struct saved_results {
    char boot_id[40];
    uint64_t written_ns;             /* CLOCK_BOOTTIME */
    uint64_t passing[SL_CHECKS_MAX]; /* fingerprints, or 0 */
};

static char file_path[PATH_MAX];
static struct saved_results previous;

static uint64_t hash_bytes(const void *bytes, size_t count)
{
    return sl_hash(&(struct sl_hash_key){0}, bytes, count);
}

uint64_t sl_check_fingerprint(const struct sl_check_config *c)
{
    const char *texts[] = {c->name, c->pid_file, c->tcp,  c->http,   c->command,
                           c->user, c->tag,      c->host, c->ca_file};
    const uint64_t numbers[] = {c->interval_ns,   c->timeout_ns,       c->rise,        c->fall,
                                c->is_group_only, c->skips_tls_verify, c->only_impairs};
    uint64_t hashes[1 + SL_COUNT_OF(texts)] = {hash_bytes(numbers, sizeof(numbers))};
    for (size_t i = 0; i < SL_COUNT_OF(texts); i++)
        hashes[1 + i] = hash_bytes(texts[i], strlen(texts[i]));
    return hash_bytes(hashes, sizeof(hashes));
}

/* Set the boot ID and the time in zeroed results. Return false if the boot ID is unknown. */
static bool set_timestamp(struct saved_results *results)
{
    const int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const bool is_read = read(fd, results->boot_id, sizeof(results->boot_id)) > 0;
    close(fd);
    results->written_ns = sl_time_ns(CLOCK_BOOTTIME);
    return is_read;
}

static bool is_recent(const struct saved_results *saved)
{
    struct saved_results now = {.boot_id = ""};
    return set_timestamp(&now) && memcmp(now.boot_id, saved->boot_id, sizeof(now.boot_id)) == 0 &&
           now.written_ns - saved->written_ns < SL_RESTART_GRACE_NS;
}

/*
 * In the broker, fill in zeroed results from the runner's last report. Return the number of checks
 * in the report, or -ENODATA.
 */
static int read_passing_checks(const struct sl_child *runner, struct saved_results *saved)
{
    const struct sl_mailbox status = {.reader = {runner->status.writer.memory, .bell = -1}};
    struct sl_check_report report;
    if (!sl_mailbox_read(&status, &report, sizeof(report)) || report.count < 0)
        return -ENODATA;
    /* Omit a result that was only kept, so that repeated restarts cannot prolong it. */
    for (int i = 0; i < report.count; i++) {
        if (report.checks[i].has_passed && report.checks[i].is_passing)
            saved->passing[i] = report.checks[i].fingerprint;
    }
    return report.count;
}

/* The broker takes the results from the runner, so the daemon has no say in the file's contents. */
static int write_file_job(const char *path, const void *runner)
{
    struct saved_results saved = {.boot_id = ""};
    if (read_passing_checks(runner, &saved) < 0 || !set_timestamp(&saved))
        return -ENODATA;
    const int fd = sl_privilege_open_trusted_path(path, O_WRONLY | O_CREAT | O_EXCL, SL_ANY_USER);
    if (fd < 0)
        return fd;
    /* A fingerprint would help to guess a password in a URL. */
    const int rc = fchmod(fd, S_IRUSR) != 0 || write(fd, &saved, sizeof(saved)) < 0 ? -errno : 0;
    close(fd);
    return rc;
}

void sl_saved_results_load(const char *control_socket, const struct sl_child *runner)
{
    struct saved_results saved;
    struct stat file;
    snprintf(file_path, sizeof(file_path), "%s.checks", control_socket);
    sl_broker_add_job(write_file_job, file_path, runner);
    const int fd = sl_privilege_open_trusted_path(file_path, O_RDONLY, SL_ANY_USER);
    if (fd < 0)
        return;
    const bool is_trusted = fstat(fd, &file) == 0 && file.st_uid == geteuid();
    if (is_trusted && read(fd, &saved, sizeof(saved)) == sizeof(saved) && is_recent(&saved))
        previous = saved;
    close(fd);
}

bool sl_saved_results_keep(const struct sl_child *runner)
{
    memset(&previous, 0, sizeof(previous));
    const int count = read_passing_checks(runner, &previous);
    for (int i = 0; i < count; i++) {
        if (previous.passing[i] == 0)
            return false;
    }
    return count >= 0;
}

bool sl_saved_results_contain(const struct sl_check_config *config)
{
    const uint64_t fingerprint = sl_check_fingerprint(config);
    for (uint32_t i = 0; i < SL_CHECKS_MAX; i++) {
        if (previous.passing[i] == fingerprint)
            return true;
    }
    return false;
}

void sl_saved_results_delete(void)
{
    unlink(file_path);
}

void sl_saved_results_write(void)
{
    const int rc = sl_broker_run_job(write_file_job, file_path, NULL);
    if (rc != 0)
        SL_LOG(SL_LOG_WARNING,
               "cannot save the health check results in %s: %s; the node will be unhealthy until "
               "its checks pass again, so check that the directory is writable",
               file_path, strerror(-rc));
}
