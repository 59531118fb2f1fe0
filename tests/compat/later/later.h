/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* State through which tests observe and control the synthetic next version. */
#include <stdint.h>

/* Shared by all engines in the process. The engine thread updates the counters atomically. */
struct later_state {
    uint64_t notes;         /* NOTE records from members whose claim has the new field */
    uint64_t echoes;        /* replies to ECHO_REQUEST */
    bool ignores_abilities; /* violate the protocol by sending ORDER and ECHO_REQUEST to anyone */
};

extern struct later_state later_state;
