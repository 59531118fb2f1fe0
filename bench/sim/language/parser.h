/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Tokenizer and basic parsers for one line of a scenario. Only the first error is reported. */
#include <stddef.h>
#include <stdint.h>

#include "bench/sim/language/scenario.h"

__BEGIN_DECLS

#define SIM_WORDS_MAX 24

struct sim_parser {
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
void sim_tokenize_line(struct sim_parser *parser, const char *line, size_t length);

/* Record an error, prefixed with the file name and line number. Always return false. */
bool sim_parse_error(struct sim_parser *parser, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

bool sim_parser_at_line_end(const struct sim_parser *parser);
/* Consume the next word if it equals `word`. */
bool sim_accept_keyword(struct sim_parser *parser, const char *word);
/* Consume the next word. At the end of the line, record an error and return NULL. */
const char *sim_parse_next_word(struct sim_parser *parser, const char *expected);

/* Each parser consumes its value, or records an error and returns false. */
bool sim_require_keyword(struct sim_parser *parser, const char *word);
bool sim_parse_number(struct sim_parser *parser, const char *expected, uint64_t *value);
bool sim_parse_u32(struct sim_parser *parser, const char *expected, uint64_t max, uint32_t *value);
bool sim_parse_duration(struct sim_parser *parser, uint64_t *ns);
/* Parse a percentage, such as 0.5%, into parts per million. */
bool sim_parse_percentage(struct sim_parser *parser, uint32_t *millionths);
bool sim_parse_size(struct sim_parser *parser, uint64_t *bytes);
/* Parse a leading decimal number. Return false if there is none or if it overflows. */
bool sim_parse_digits(const char *word, uint64_t *value, const char **rest);
bool sim_require_line_end(struct sim_parser *parser);

/* Return true if the word is a node selector and so cannot be used as a name. */
bool sim_word_is_selector(const char *word);
bool sim_parse_zone(struct sim_parser *parser, const struct sim_scenario *scenario, uint32_t *zone);
/* Parse a fixed set of nodes, such as "n1,n5-n9", "zone east" or "all but n3". */
bool sim_parse_range(struct sim_parser *parser, const struct sim_scenario *scenario,
                     struct sim_selector *selector);
/* Parse exactly one node. `expected` describes it in error messages. */
bool sim_parse_node(struct sim_parser *parser, const struct sim_scenario *scenario,
                    const char *expected, uint32_t *node);
/* Parse a fixed set of nodes or a name defined by `pick`. */
bool sim_parse_node_set(struct sim_parser *parser, const struct sim_scenario *scenario,
                        struct sim_selector *selector);
/* Parse any node selector, including dynamic ones such as "1%", "5 nodes" and "crashed". */
bool sim_parse_selector(struct sim_parser *parser, const struct sim_scenario *scenario,
                        struct sim_selector *selector);
/*
 * Parse the optional sides of a network fault: "A", "A B" or "A -> B". An omitted side means all
 * nodes. Zone names do not need the `zone` keyword.
 */
bool sim_parse_fault_sides(struct sim_parser *parser, const struct sim_scenario *scenario,
                           struct sim_action *action);

__END_DECLS
