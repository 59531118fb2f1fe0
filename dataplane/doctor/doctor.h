/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * `starling doctor`: looks at the machine, the configuration and the running node for what keeps a
 * node from working well. It changes nothing. One thread; no DPDK.
 *
 * Each check is a row of doctor.c. Its name is in starling-alarms(7), which says more.
 */
#include <sched.h>
#include <stdbool.h>
#include <stdint.h>

#include "dataplane/config/options.h"
#include "lib/modules/fastprobe/fast_neighbors.h"
#include "ports/control/protocol.h"
#include "ports/os/log.h"

__BEGIN_DECLS

#define SL_FINDINGS_MAX 64 /* further ones are left out, and counted */
#define SL_SAMPLE_MAX   64 /* members whose routes are checked */

/* What a check can need. */
enum sl_doctor_has {
    SL_HAS_OPTIONS = 1 << 0,     /* the configuration could be read */
    SL_HAS_NODE = 1 << 1,        /* a node runs and has answered */
    SL_HAS_NO_NODE = 1 << 2,     /* no node runs, so its resources must be free */
    SL_HAS_ITS_USER = 1 << 3,    /* this process has the rights of the node's user */
    SL_HAS_ITS_NETWORK = 1 << 4, /* the node is not known to be in another network namespace */
    SL_HAS_PORT = 1 << 5,        /* the check is about a port, and runs for each of two */
};

struct sl_doctor_member {
    char name[SL_NAME_BYTES_MAX + 1];
    struct sl_endpoint v4, v6, second;
};

struct sl_doctor {
    const char *root; /* a folder with proc/ and sys/ in it; "" is this machine's */
    uint32_t has;     /* bits of enum sl_doctor_has */
    struct sl_options options;
    char refusal[SL_OPTIONS_WHY]; /* without SL_HAS_OPTIONS: why they cannot be read */
    uint32_t pid;                 /* the node's process */
    struct sl_node_info info;     /* its answer, sanitized */
    uint64_t indirect;            /* live members reached only through others */
    char indirect_names[256];     /* some of them, with their addresses; empty: not known */
    uint32_t sample_count;
    struct sl_doctor_member sample[SL_SAMPLE_MAX]; /* other live members with two planes */
    struct {
        uint32_t count;
        struct sl_node_neighbor all[SL_FASTPROBE_MAX];
    } neighbors;
    struct json_t *verdict;    /* its answer to `problems` */
    uint64_t received, missed; /* frames since its start, and packets that its port lost */
    bool is_embedded;    /* the node runs inside another program, so it has no configuration file */
    bool clock_is_alone; /* nothing synchronises the kernel's clock */
    /* These ask the kernel what it allows this process, as a start does. NULL: not known. */
    void (*find_usable_cpus)(cpu_set_t *usable);
    bool (*gets_huge_pages)(uint32_t memory_mb);
};

struct sl_finding {
    enum sl_log_level level; /* ERROR: a node cannot work; WARNING: it may fail; NOTICE: it could be
                                faster or safer */
    char check[24];
    char text[600]; /* what is wrong, where, and what to do */
};

struct sl_findings {
    uint32_t count, left_out;
    struct sl_finding list[SL_FINDINGS_MAX];
};

struct sl_doctor_check {
    const char *name;
    uint32_t needs; /* bits of enum sl_doctor_has */
    void (*run)(const struct sl_doctor *doctor, struct sl_findings *findings);
};

extern const struct sl_doctor_check sl_doctor_checks[];
extern const uint32_t sl_doctor_check_count;

/* Runs the checks that have what they need. The worst findings come first. findings: zero. */
void sl_doctor_examine(const struct sl_doctor *doctor, struct sl_findings *findings);

/* Returns whether the sorted findings may include an error or a warning. Notices are advisory. */
bool sl_findings_need_action(const struct sl_findings *findings);

__END_DECLS
