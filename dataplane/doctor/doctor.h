/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * `starling doctor`: read-only diagnostics of the host, the configuration, and the running node.
 * Single-threaded; does not initialize DPDK.
 *
 * The checks are listed in doctor.c and documented in starling-alarms(7).
 */
#include <sched.h>
#include <stdint.h>

#include "dataplane/config/options.h"
#include "lib/modules/fastprobe/fast_neighbors.h"
#include "ports/management/control/protocol.h"
#include "ports/os/log.h"

__BEGIN_DECLS

#define SL_FINDINGS_MAX 64 /* findings stored; any more are only counted */
#define SL_SAMPLE_MAX   64 /* members whose routes are checked */

/* Prerequisites of a check. */
enum sl_doctor_has {
    SL_HAS_OPTIONS = 1 << 0,    /* the configuration could be read */
    SL_HAS_NODE = 1 << 1,       /* a node is running and has responded */
    SL_HAS_NO_NODE = 1 << 2,    /* no node is running, so its resources should be free */
    SL_HAS_NODE_USER = 1 << 3,  /* this process runs as the user who started the node */
    SL_HAS_NODE_NETNS = 1 << 4, /* the node is not known to be in another network namespace */
    SL_HAS_PORT = 1 << 5,       /* the check runs once per plane */
};

struct sl_doctor_member {
    char name[SL_NAME_BYTES_MAX + 1];
    struct sl_endpoint v4, v6, second;
};

struct sl_doctor {
    const char *root; /* prefix for /proc and /sys; empty for the real ones */
    uint32_t has;     /* bits of enum sl_doctor_has */
    struct sl_options options;
    char load_error[SL_OPTIONS_ERRBUF_SIZE]; /* load error, if SL_HAS_OPTIONS is not set */
    uint32_t pid;                            /* PID of the running node, or 0 if unknown */
    struct sl_node_info info;                /* the node's sanitized `info` response */
    uint64_t indirect;        /* number of live members that answer only indirect probes */
    char indirect_names[256]; /* names and addresses of indirect members, as many as fit */
    uint32_t sample_count;
    struct sl_doctor_member sample[SL_SAMPLE_MAX]; /* other live members with two planes */
    struct {
        uint32_t count;
        struct sl_node_neighbor all[SL_FASTPROBE_MAX];
    } neighbors;
    struct json_t *verdict;    /* the node's `problems` response */
    uint64_t received, missed; /* packets received and missed since the node started */
    bool is_embedded; /* the node runs inside another program, so it has no configuration file */
    bool clock_is_unsynced; /* the kernel reports STA_UNSYNC */
    /*
     * Optional callbacks that test this process's resource limits, as the daemon does at startup.
     */
    void (*find_usable_cpus)(cpu_set_t *usable);
    bool (*can_allocate_hugepages)(uint32_t memory_mb);
};

struct sl_finding {
    /*
     * ERROR if the node cannot run, WARNING if it may fail, or NOTICE if it could be faster or
     * safer.
     */
    enum sl_log_level level;
    char check[24];
    char text[600]; /* what is wrong, where, and what to do */
};

struct sl_findings {
    uint32_t count, omitted;
    struct sl_finding list[SL_FINDINGS_MAX];
};

struct sl_doctor_check {
    const char *name;
    uint32_t needs; /* bits of enum sl_doctor_has */
    void (*run)(const struct sl_doctor *doctor, struct sl_findings *findings);
};

extern const struct sl_doctor_check sl_doctor_checks[];
extern const uint32_t sl_doctor_check_count;

/*
 * Run every check whose prerequisites are met, and sort the findings by severity. `findings` must
 * be zeroed.
 */
void sl_doctor_run_checks(const struct sl_doctor *doctor, struct sl_findings *findings);

/* Returns whether the sorted findings may include an error or a warning. Notices are advisory. */
bool sl_findings_need_action(const struct sl_findings *findings);

__END_DECLS
