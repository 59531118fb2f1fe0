/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Tokenizer and basic parsers for one line of a scenario. Only the first error is reported. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "bench/sim/language/scenario.h"

__BEGIN_DECLS

#define SIM_WORDS_MAX 24

struct sim_words {
    const char *path;
    uint32_t line; /* 0 for errors that concern the whole file */
    char text[SIM_TEXT_MAX];
    char *words[SIM_WORDS_MAX];
    uint32_t count, next;
    char *errbuf;
    size_t errbuf_size;
    bool has_error;
};

/* Strip the comment from a line and split the rest into words. */
void sim_words_cut(struct sim_words *w, const char *line, size_t length);

/* Record an error, prefixed with the file name and line number. Always return false. */
bool sim_refuse(struct sim_words *w, const char *format, ...) __attribute__((format(printf, 2, 3)));

bool sim_at_end(const struct sim_words *w);
/* Consume the next word if it equals `word`. */
bool sim_accept(struct sim_words *w, const char *word);
/* Consume the next word. At the end of the line, record an error and return NULL. */
const char *sim_take(struct sim_words *w, const char *expected);

/* Each parser consumes its value, or records an error and returns false. */
bool sim_take_keyword(struct sim_words *w, const char *word);
bool sim_take_number(struct sim_words *w, const char *expected, uint64_t *value);
bool sim_take_u32(struct sim_words *w, const char *expected, uint64_t max, uint32_t *value);
bool sim_take_duration(struct sim_words *w, uint64_t *ns);
bool sim_take_share(struct sim_words *w, uint32_t *millionths); /* for example, 0.5% */
bool sim_take_bytes(struct sim_words *w, uint64_t *bytes);
/* Parse a leading decimal number. Return false if there is none or if it overflows. */
bool sim_word_digits(const char *word, uint64_t *value, const char **rest);
bool sim_take_end(struct sim_words *w);

/* Return true if the word is a node selector and so cannot be used as a name. */
bool sim_word_is_nodes(const char *word);
bool sim_take_zone(struct sim_words *w, const struct sim_scenario *s, uint32_t *zone);
/* Parse a fixed set of nodes, such as "n1,n5-n9", "zone east" or "all but n3". */
bool sim_take_range(struct sim_words *w, const struct sim_scenario *s, struct sim_pick *selector);
/* Parse exactly one node. `expected` describes it in error messages. */
bool sim_take_node(struct sim_words *w, const struct sim_scenario *s, const char *expected,
                   uint32_t *node);
/* Parse a fixed set of nodes or a name defined by `pick`. */
bool sim_take_set(struct sim_words *w, const struct sim_scenario *s, struct sim_pick *selector);
/* Parse any node selector, including dynamic ones such as "1%", "5 nodes" and "crashed". */
bool sim_take_who(struct sim_words *w, const struct sim_scenario *s, struct sim_pick *selector);
/*
 * Parse the optional sides of a network fault: "A", "A B" or "A -> B". An omitted side means all
 * nodes. Zone names do not need the `zone` keyword.
 */
bool sim_take_between(struct sim_words *w, const struct sim_scenario *s, struct sim_action *a);

__END_DECLS
