/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Each node's version of the groups, and an operator who rolls out new ones. A `group` statement
 * names everyone who is ever a candidate, and `candidate` is an index into that. Each `candidates`
 * statement is one version of the configuration file, in which all earlier candidates are retiring.
 * The last file is followed by a cleanup, which deletes their names.
 */
#include "lib/host/ownership.h"

__BEGIN_DECLS

struct sim_node;
struct sim_world;

struct sim_node_files {
    uint32_t stored; /* takes effect at the next start */
    uint32_t loaded;
    bool needs_reload;
};

/* Write the groups of the node's stored file. */
void sim_lists_read_file(const struct sim_node *node, struct sl_group_config *groups);

/* Store a file unless the node has a later one. Then call sim_lists_poll(). */
void sim_lists_deploy(struct sim_node *node, uint32_t file, bool reloads);
/* Attempt the reload that a running node needs. Return true if it has succeeded. */
bool sim_lists_poll(struct sim_node *node);
/* Give one more node the cleanup, once all have the last file and report no one as retiring. */
void sim_lists_clean_up(struct sim_world *world);
/* Call this before the node's engine goes away. */
void sim_lists_free_tables(const struct sim_node *node);

/* The functions below describe the file that the node has loaded. */

/* Return the candidate's index in the node's group, or SL_GROUP_CANDIDATES_MAX. */
uint32_t sim_lists_find(const struct sim_node *node, uint32_t group, uint32_t candidate);
/* Return the bitmap of the candidates that are not retiring. */
uint32_t sim_lists_listed(const struct sim_node *node, uint32_t group);
bool sim_lists_would_vote(const struct sim_node *voter, uint32_t group, uint32_t candidate);
/* Return true if the file is of a change that another has replaced. */
bool sim_lists_is_superseded(const struct sim_node *node);
bool sim_lists_is_cleaned_up(const struct sim_node *node);

/* Return true if the candidate runs and has not retired, or will be listed when it starts. */
bool sim_lists_is_active(const struct sim_world *world, uint32_t group, uint32_t candidate);
/* Return true if the node and the candidate name each other, or the node is not named at all. */
bool sim_lists_may_inherit(const struct sim_node *node, uint32_t group, uint32_t candidate);

__END_DECLS
