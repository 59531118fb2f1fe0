/* SPDX-License-Identifier: BSD-3-Clause */
/* Actions on soft state, and users' events. */
#include <string.h>

#include "bench/sim/scenario_lines.h"

#define VALUE_BYTES 32u
#define TIMES_MAX   1000000u

/* "load*100" means load0 to load99, which take turns. */
static bool take_key(struct sim_words *w, struct sim_action *a)
{
    const char *key = sim_take(w, "a key, such as load, or load*100 for load0 to load99");
    if (key == NULL)
        return false;
    size_t length = strcspn(key, "*");
    uint64_t keys = 0;
    const char *rest = "";
    bool is_list = key[length] == '*';
    if (is_list && (!sim_word_digits(key + length + 1, &keys, &rest) || *rest != '\0' ||
                    keys == 0 || keys > SL_KEYS_MAX))
        return sim_refuse(w, "'%s', expected a number of keys behind '*', at most %u", key,
                          SL_KEYS_MAX);
    if (length == 0 || length + 8 > SL_KEY_BYTES_MAX) /* a number has 8 digits at most */
        return sim_refuse(w, "'%s', expected a key of at most %d bytes", key, SL_KEY_BYTES_MAX - 8);
    memcpy(a->text, key, length);
    a->text[length] = '\0';
    a->keys = (uint32_t)keys;
    return true;
}

/* Parses `of 8 bytes` or `to uniform 1000`; the default is VALUE_BYTES bytes. */
static bool take_values(struct sim_words *w, struct sim_action *a)
{
    if (sim_accept(w, "of"))
        return sim_take_u32(w, "a number of bytes", SL_VALUE_BYTES_MAX, &a->number) &&
               sim_take_keyword(w, "bytes");
    if (!sim_accept(w, "to"))
        return true;
    const char *expected = "'uniform' or 'skewed'", *word = sim_take(w, expected);
    if (word == NULL)
        return false;
    a->values = strcmp(word, "uniform") == 0 ? SIM_VALUES_UNIFORM : SIM_VALUES_SKEWED;
    if (a->values == SIM_VALUES_SKEWED && strcmp(word, "skewed") != 0)
        return sim_refuse(w, "'%s', expected %s", word, expected);
    return sim_take_u32(w, "the greatest number", INT32_MAX, &a->number);
}

/* Parses `WHO KEY [of N bytes|to uniform|skewed N] [for TIME] [N times]`. */
bool sim_parse_state(struct sim_words *w, struct sim_scenario *s, struct sim_action *a)
{
    a->number = VALUE_BYTES;
    a->times = 1;
    if (!sim_take_who(w, s, &a->who) || !take_key(w, a))
        return false;
    if (a->verb == SIM_SET && !take_values(w, a))
        return false;
    if (a->verb == SIM_SET && sim_accept(w, "for") && !sim_take_duration(w, &a->duration_ns))
        return false;
    return sim_at_end(w) || (sim_take_u32(w, "a number of times", TIMES_MAX, &a->times) &&
                             sim_take_keyword(w, "times"));
}

bool sim_parse_event(struct sim_words *w, struct sim_scenario *s, struct sim_action *a)
{
    const char *name = sim_take_who(w, s, &a->who) ? sim_take(w, "the event's name") : NULL;
    if (name == NULL)
        return false;
    if (strlen(name) >= sizeof(a->text))
        return sim_refuse(w, "'%s', expected a name of at most %zu bytes", name,
                          sizeof(a->text) - 1);
    strcpy(a->text, name);
    return true;
}

static bool take_aggregated(struct sim_words *w, struct sim_scenario *s, struct sim_action *a)
{
    const char *key = sim_take_who(w, s, &a->who) ? sim_take(w, "a key") : NULL;
    if (key == NULL)
        return false;
    if (strlen(key) > SL_AGGREGATE_KEY_BYTES_MAX)
        return sim_refuse(w, "'%s', expected a key of at most %d bytes", key,
                          SL_AGGREGATE_KEY_BYTES_MAX);
    strcpy(a->text, key);
    return true;
}

bool sim_parse_ask(struct sim_words *w, struct sim_scenario *s, struct sim_action *a)
{
    return take_aggregated(w, s, a);
}

/* Parses `WHO KEY [of zone Z]`. */
bool sim_parse_read(struct sim_words *w, struct sim_scenario *s, struct sim_action *a)
{
    a->number = SIM_ALL_ZONES;
    return take_aggregated(w, s, a) && (!sim_accept(w, "of") || (sim_take_keyword(w, "zone") &&
                                                                 sim_take_zone(w, s, &a->number)));
}

/* Over time, a random draw may choose any node. */
static uint32_t count_owners(const struct sim_scenario *s, const struct sim_pick *who)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->node_count; i++)
        count += who->kind != SIM_PICK_RANGES || sim_pick_has(who, i);
    return count;
}

/* Has an earlier action set the same keys of all nodes? */
static bool is_again(const struct sim_scenario *s, uint32_t action)
{
    const struct sim_action *a = &s->actions[action];
    for (uint32_t i = 0; i < action; i++) {
        const struct sim_action *b = &s->actions[i];
        if (b->verb == SIM_SET && strcmp(b->text, a->text) == 0 && b->keys == a->keys &&
            sim_pick_is_all(&b->who, s->node_count))
            return true;
    }
    return false;
}

/* Keys in which relays report that they read the authority's store, and nodes that it is out of
 * reach. */
#define RELAYS_KEYS 256

/* Each owner may also have a floor (lib/gossip/items/floor.h). A node that asks for an aggregate
 * sets a key, too. */
uint32_t sim_state_keys(const struct sim_scenario *s)
{
    uint64_t keys = (uint64_t)s->tag_count * s->node_count;
    for (uint32_t i = 0; i < s->action_count; i++) {
        const struct sim_action *a = &s->actions[i];
        if (a->verb == SIM_ASK || (a->verb == SIM_SET && !is_again(s, i)))
            keys += (uint64_t)count_owners(s, &a->who) * (a->keys == 0 ? 1 : a->keys);
    }
    keys += keys == 0 ? 0 : s->node_count;
    keys += s->decides_facts ? RELAYS_KEYS : 0;
    return keys < SL_KEYS_MAX ? (uint32_t)keys : SL_KEYS_MAX;
}
