/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/monitor/seed_watch.h"

#include <stdio.h>
#include <string.h>

#include "dataplane/monitor/seed_verdict.h"
#include "ports/os/endpoint_text.h"

/* Members do not answer frames under a key that they lack, so a wrong key looks like silence. */
static void raise_silent(const struct sl_seed_watch *w, struct sl_troubles *t,
                         const struct sl_seed_state *s, const struct sl_endpoint *at)
{
    char advice[sizeof(t->list[0].shown.advice)], key[48] = "security.mode = off";
    if (w->key_id != 0)
        snprintf(key, sizeof(key), "the same key file (key %04x)", w->key_id);
    snprintf(advice, sizeof(advice),
             "see whether starlingd runs there, with cluster.name = %.63s and %.30s, and whether "
             "VLAN, route and firewall let UDP through",
             w->options->config.cluster_name, key);
    sl_troubles_raise(t, SL_TROUBLE_SEED, s->text, 0, advice, "'%.100s' does not answer at %s",
                      s->text, sl_endpoint_text(at).text);
}

/* A name that does not resolve is always a trouble, other reasons only while this node waits for a
 * seed. All nodes have the same seeds, so the node's own address may be among them. */
static void look_at(const struct sl_seed_watch *w, struct sl_troubles *t,
                    const struct sl_seed_state *s, bool waits, bool may_be_self)
{
    struct sl_seed_verdict v = sl_seed_verdict(w->options, s);
    waits &= !(v.is_self && may_be_self);
    if (v.what[0] != '\0' && (waits || s->error != 0))
        sl_troubles_raise(t, SL_TROUBLE_SEED, s->text, 0, v.advice, "'%.100s' %s", s->text, v.what);
    else if (waits)
        raise_silent(w, t, s, &v.asked);
    else
        sl_troubles_clear(t, SL_TROUBLE_SEED, s->text);
}

static bool is_there(const char *subject, const struct sl_seed_state *states, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (strncmp(subject, states[i].text, sizeof(((struct sl_trouble *)0)->subject) - 1) == 0)
            return true;
    }
    return false;
}

/* Clears the troubles of seeds that were replaced. */
static void forget_others(struct sl_troubles *t, const struct sl_seed_state *states, uint32_t count)
{
    for (uint32_t i = t->count; i-- > 0;) {
        const struct sl_trouble_now *trouble = &t->list[i];
        if (trouble->kind == SL_TROUBLE_SEED && !is_there(trouble->shown.subject, states, count)) {
            struct sl_trouble gone = trouble->shown;
            sl_troubles_clear(t, SL_TROUBLE_SEED, gone.subject);
        }
    }
}

/* Another trouble delays the join, so the seeds are not the cause. */
static bool is_held_up(const struct sl_troubles *t)
{
    return sl_troubles_has_no_link(t) || sl_troubles_has(t, SL_TROUBLE_NAME_CONFLICT) ||
           sl_troubles_has(t, SL_TROUBLE_ADDRESS_CONFLICT) ||
           sl_troubles_has(t, SL_TROUBLE_REVOKED);
}

/* The join has taken longer than a slow seed needs. */
static bool has_waited(struct sl_seed_watch *w, const struct sl_troubles *t, enum sl_phase phase,
                       uint32_t count, uint64_t now_ns)
{
    bool joins =
        (phase == SL_PHASE_JOINING && !w->has_view) || (phase == SL_PHASE_ALONE && count > 0);
    bool is_first = phase == SL_PHASE_MEMBER && w->has_met_nobody;
    if (!(joins || is_first) || is_held_up(t)) {
        w->joining_since_ns = 0;
        return false;
    }
    if (w->joining_since_ns == 0)
        w->joining_since_ns = now_ns;
    return now_ns - w->joining_since_ns >= SL_SEED_WATCH_PATIENCE_NS;
}

void sl_seed_watch_poll(struct sl_seed_watch *w, struct sl_troubles *t, enum sl_phase phase,
                        const struct sl_seed_state *states, uint32_t count, uint64_t now_ns)
{
    bool waits = has_waited(w, t, phase, count, now_ns);
    if (waits && phase != SL_PHASE_MEMBER)
        sl_troubles_raise(t, SL_TROUBLE_JOINING, "", 0, "see each seed's reason in `starling info`",
                          "this node has not joined: no seed answers");
    else
        sl_troubles_clear(t, SL_TROUBLE_JOINING, NULL);
    forget_others(t, states, count);
    for (uint32_t i = 0; i < count; i++)
        look_at(w, t, &states[i], waits, count > 1 || phase == SL_PHASE_MEMBER);
}
