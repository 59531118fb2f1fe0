/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Shared by the commands of `starling`. One thread; wrong usage and --help end the process. */
#include <getopt.h>
#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "ports/control/client.h"
#include "ports/control/reports.h"

/* Version of all JSON output. Raise it when a field is removed or changes its meaning. */
#define SL_CLI_SCHEMA 1

#define SL_CLI_TIMEOUT_MS    5000
#define SL_CLI_DAY_NS        (86400ull * SL_SECOND_NS)
#define SL_CLI_FAILURE_BYTES 1024

/* The environment variable that names the socket. --socket and --config override it. */
#define SL_CLI_SOCKET_VARIABLE "STARLING_SOCKET"

/* Sections of `starling --help`, in display order. */
enum sl_cli_group {
    SL_CLI_GROUP_CLUSTER,
    SL_CLI_GROUP_NODE,
    SL_CLI_GROUP_DATA,
    SL_CLI_GROUP_MESSAGING,
    SL_CLI_GROUP_FAILOVER,
    SL_CLI_GROUP_SECURITY,
    SL_CLI_GROUP_MONITORING,
    SL_CLI_GROUP_COUNT,
};

enum sl_cli_exit {
    SL_CLI_OK = 0,
    SL_CLI_REFUSED = 1,     /* the node refused or failed */
    SL_CLI_USAGE = 2,       /* wrong flags or arguments */
    SL_CLI_UNREACHABLE = 3, /* no daemon, or it stopped answering */
};

struct sl_cli {
    const struct sl_cli_command *command; /* NULL: not parsed yet */
    const char *socket;
    bool has_socket_option; /* --socket was given, and overrides --config */
    const char *config;     /* the argument of --config, or NULL */
    /* Sets `socket` from `config`. A callback, because the parser belongs to the daemon. */
    void (*load_config)(struct sl_cli *cli);
    bool json;
    uint32_t timeout_ms;
    char *failure; /* SL_CLI_FAILURE_BYTES for the error message; NULL: print it */
    struct sl_control_client client;
};

struct sl_cli_command {
    const char *name; /* one word, or two as in "kv get" */
    const char *arguments, *summary;
    enum sl_cli_group group;
    const char *help;     /* description, actions, and options; may be empty */
    const char *examples; /* indented command lines */
    /* Returns why the node refuses this command, and what to do. If the function or its result is
     * NULL, the general text is used. */
    const char *(*refusal)(int error);
    const struct option *options; /* its own, then SL_CLI_OPTIONS; NULL: only these */
    const char *short_options;    /* in the syntax of getopt(); may be NULL */
    /* Shell completion of the argument. `word` returns the possible first words, then NULL.
     * `members` offers names of members with these statuses, such as "dead left", or "any". Both
     * may be NULL. */
    const char *(*word)(size_t number);
    const char *members;
    int (*run)(struct sl_cli *cli, int argc, char **argv); /* returns an sl_cli_exit */
};

extern const struct sl_cli_command sl_cli_members, sl_cli_info, sl_cli_stats, sl_cli_events,
    sl_cli_join, sl_cli_leave, sl_cli_remove, sl_cli_tags, sl_cli_kv_get, sl_cli_kv_set,
    sl_cli_kv_del, sl_cli_kv_list, sl_cli_kv_watch, sl_cli_event, sl_cli_message, sl_cli_health,
    sl_cli_drain, sl_cli_maintenance, sl_cli_resume, sl_cli_keygen, sl_cli_keyring, sl_cli_cert,
    sl_cli_export, sl_cli_capture, sl_cli_reload, sl_cli_top;

/* In dataplane/doctor/, because they read the node's configuration. */
extern const struct sl_cli_command sl_cli_doctor;
extern void (*const sl_cli_config_loader)(struct sl_cli *cli);
/* In modules; starling-web serves their output. */
extern const struct sl_cli_command sl_cli_policy, sl_cli_neighbors, sl_cli_vip, sl_cli_bfd,
    sl_cli_authority;

/* Options of all commands, at the end of each command's list. sl_cli_next_option() handles them. */
#define SL_CLI_OPTIONS                                                                       \
    {"socket", required_argument, NULL, 's'}, {"json", no_argument, NULL, 'j'},              \
        {"config", required_argument, NULL, 'c'}, {"timeout", required_argument, NULL, 't'}, \
        {"help", no_argument, NULL, 'h'},                                                    \
    {                                                                                        \
        NULL, 0, NULL, 0                                                                     \
    }

/* Returns the letter of the command's next own option; -1 at the end. An unknown option ends the
   process as wrong usage. Before the command is known, the caller handles --help. */
int sl_cli_next_option(struct sl_cli *cli, int argc, char **argv);

/* Returns a command's options, including the common ones; for NULL, those before the command. */
const struct option *sl_cli_options(const struct sl_cli_command *command);

/* Parses the command line of a command without own options or arguments. Anything else ends the
 * process as wrong usage. */
void sl_cli_no_arguments(struct sl_cli *cli, int argc, char **argv);

/* Parses a duration in the syntax of the configuration file. Exits with a usage error unless it is
 * positive and at most max_ns. */
uint64_t sl_cli_parse_duration(const struct sl_cli *cli, const char *option, const char *text,
                               uint64_t max_ns);

/* Prints the options and exit codes that all commands share. */
void sl_cli_print_common_help(FILE *out);

void sl_cli_print_help(const struct sl_cli_command *command);

/* Flushes standard output. Returns SL_CLI_OK, or an exit code after printing an error. Endless
 * answers call it after each line, so that they stop when the reader has gone. */
int sl_cli_flush(const struct sl_cli *cli);

/* Closes the socket. Returns the exit code for main(): `code`, or a failure if writing to standard
 * output failed. */
int sl_cli_end(struct sl_cli *cli, int code);

/* The functions below return SL_CLI_OK, or an exit code after printing an error with advice. Those
 * that send a request open the socket if it is closed, and free `arguments`, which may be NULL. The
 * caller frees the JSON that it gets, also after a failure. */
int sl_cli_open(struct sl_cli *cli);

/* Gets the answer's last line. `result` may be NULL. */
int sl_cli_ask(struct sl_cli *cli, const char *request, json_t *arguments, json_t **result);

/* Gets the answer's items as an array. */
int sl_cli_list(struct sl_cli *cli, const char *request, json_t *arguments, json_t **items);

/* Like sl_cli_list(), but a refusal only sets client.refusal. `items` may be NULL. */
int sl_cli_try(struct sl_cli *cli, const char *request, json_t *arguments, json_t **items);

int sl_cli_ask_info(struct sl_cli *cli, struct sl_node_info *info);

/* These two take an answer line by line. sl_cli_receive() frees the line that *line had before.
 * *more: the new one is an item. */
int sl_cli_send(struct sl_cli *cli, const char *request, json_t *arguments);
int sl_cli_receive(struct sl_cli *cli, json_t **line, bool *more);

/* Waits for the next line of an endless answer. Raises SIGPIPE if the reader of standard output
 * has gone. Returns false after `timeout_ms`; -1 waits for ever. */
bool sl_cli_await(const struct sl_cli *cli, int timeout_ms);

/* Prints an array as the field `name` of an object, as sl_cli_print_json() does. */
int sl_cli_print_list(const struct sl_cli *cli, const char *name, json_t *items);

/* Prints an object with the schema's version first, and frees it. */
int sl_cli_print_json(const struct sl_cli *cli, json_t *value, size_t flags);

/* Prints an object without the schema's version, for formats that others define, and frees it. */
int sl_cli_print_bare_json(const struct sl_cli *cli, json_t *value, size_t flags);
