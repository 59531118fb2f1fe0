/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Name conflicts: other nodes with this node's name. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/ip_address.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;
struct sl_probe;
struct sl_record;

/* A node that had this node's name first. It keeps the name after several answers. */
struct sl_name_rival {
    struct sl_endpoint endpoint;
    uint32_t answers; /* its answers in a row */
    uint64_t answered_ns;
};

/* A second node with this name and address. Claims of later lives, which this node never had,
 * reveal it. */
struct sl_twin {
    uint32_t overtaken; /* how many of its later lives this node has overtaken recently */
    uint64_t since_ns;  /* when it overtook the last one */
};

/* Two nodes that start at once may claim their name with one word. Members then keep the claim that
 * came first, and nothing else reveals the other one. So each node asks members for its claim. */
struct sl_name_check {
    uint64_t since_ns; /* when this node became a member; 0: it never joined */
    uint64_t asked_ns;
};

/* This node has become a member. */
void sl_name_conflict_joined(struct sl_engine *e);
/* A member has answered a probe: asks it for the claim that it holds of this node, if it is time.
 */
void sl_name_conflict_check(struct sl_engine *e, const struct sl_endpoint *member);
/* Is this node so new that another node may have the right to its name? */
bool sl_name_conflict_is_new(const struct sl_engine *e);
/* A claim with this node's name has another address. */
void sl_name_conflict_claimed(struct sl_engine *e, const struct sl_record *claim);
/* A frame with this node's own id came from another address. */
void sl_name_conflict_frame(struct sl_engine *e, const struct sl_input *input);
void sl_name_conflict_answer(struct sl_engine *e, const struct sl_probe *probe,
                             const struct sl_input *input);
/* No node answers at the address in a claim with this name, so the claim is from an earlier
 * life. */
void sl_name_conflict_silence(struct sl_engine *e, const struct sl_endpoint *endpoint,
                              uint64_t word);
/* A record of a later life with this name and address. true: it is a twin's claim, and this node
 * does not answer it. Accusations are always answered. */
bool sl_name_conflict_is_twin(struct sl_engine *e, uint64_t word);

__END_DECLS
