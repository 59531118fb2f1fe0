/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A copy of a device's extended statistics, which can be read without waiting for the driver. */
#include <pthread.h>
#include <rte_ethdev.h>

__BEGIN_DECLS

/*
 * Maximum statistics that are reported per device. Those of two ports fit in a client's snapshot.
 */
#define SL_XSTATS_MAX 512u

struct sl_xstat {
    char name[RTE_ETH_XSTATS_NAME_SIZE]; /* unique, and only letters, digits, and underscores */
    uint64_t value;
};

struct sl_xstats_list {
    uint32_t count;
    uint32_t omitted; /* statistics beyond SL_XSTATS_MAX */
    struct sl_xstat stats[SL_XSTATS_MAX];
};

/* Written by the sampler thread, and read by the control thread. A zeroed struct is valid. */
struct sl_xstats {
    pthread_mutex_t lock; /* guards `latest`; never held during a driver call */
    struct sl_xstats_list latest;
};

/*
 * Read the names and values, or keep the previous ones if the driver fails. The names can change:
 * vhost has none until its peer connects. May block.
 */
void sl_xstats_sample(struct sl_xstats *xstats, uint16_t ethdev_id);

__END_DECLS
