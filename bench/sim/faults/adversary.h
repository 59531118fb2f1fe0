/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A Byzantine member that sends arbitrary frames in addition to its engine's traffic. It has its
 * own keys and the cluster key, sees all frames on the link, and can spoof any source address. It
 * seals and signs its frames as far as those keys allow.
 */
#include "bench/prng.h"
#include "bench/sim/language/scenario.h"
#include "bench/sim/network/packet.h"

__BEGIN_DECLS

struct sim_world;

/*
 * How long forged state words and TX counters can have an effect after an attack ends. The affected
 * member waits up to a minute before it overrides the forged values.
 */
#define SIM_FORGERY_AFTERMATH_NS (60 * SL_SECOND_NS)

#define SIM_ATTACKS_MAX    32
/* Number of captured records that the adversary keeps for replay, per attack topic. */
#define SIM_RECORDED_EACH  64
#define SIM_RECORDED_BYTES 400

/*
 * One attack, from the scenario action `attack ... about`. Each attack uses a random subset of
 * frame and record types (swarm testing), because frames that mix all types rarely pass validation.
 */
struct sim_attack {
    uint32_t node, victim;
    enum sim_forgery_mode topic;
    uint64_t every_ns, next_ns, until_ns;
    uint32_t frame_types, record_kinds; /* bitmasks of the types to send */
    uint32_t fuzz_percent;  /* probability that a field gets a boundary or random value */
    uint32_t spoof_percent; /* probability that a frame has a spoofed sender */
};

struct sim_recorded {
    uint32_t length_bytes; /* 0 if the slot is empty */
    uint8_t bytes[SIM_RECORDED_BYTES];
};

struct sim_adversaries {
    struct sim_attack attacks[SIM_ATTACKS_MAX];
    uint32_t count;
    uint64_t next_ns; /* engine time of the next transmission, or SIM_NEVER */
    uint64_t counter; /* TX counter for frames with a spoofed sender */
    struct sim_tap tap;
    struct sim_recorded recorded[3]
                                [SIM_RECORDED_EACH]; /* membership, skippable, and state records */
};

/* Start an attack from `node`. It is ignored if SIM_ATTACKS_MAX attacks are already active. */
void sim_attack_start(struct sim_world *world, uint32_t node, const struct sim_action *action);
/* Process captured frames and send the forgeries that are due. */
void sim_adversaries_run(struct sim_world *world);

__END_DECLS
