/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Option parsing, control requests, and JSON output shared by all `starling` commands. A struct
 * sl_cli must be used by only one thread. Usage errors and --help exit the process.
 */
#include <getopt.h>
#include <jansson.h>
#include <stdint.h>

#include "ports/management/control/client.h"
#include "ports/management/control/reports.h"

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
    SL_CLI_REFUSED = 1,     /* the command failed or the daemon rejected it */
    SL_CLI_USAGE = 2,       /* invalid options or arguments */
    SL_CLI_UNREACHABLE = 3, /* the daemon is not running or not responding */
};

struct sl_cli {
    const struct sl_cli_command *command; /* NULL until the command name is parsed */
    const char *socket;
    bool has_socket_option; /* --socket was given, and overrides --config */
    const char *config;     /* the argument of --config, or NULL */
    const char *key_file;   /* security.key_file in `config`, or NULL */
    /*
     * Sets `socket` and `key_file` from the configuration file `config`. This is a callback because
     * the configuration parser is part of the daemon's code.
     */
    void (*load_config)(struct sl_cli *cli);
    bool json;
    bool is_output_public; /* the output goes to unauthenticated HTTP clients */
    uint32_t timeout_ms;
    /* If not NULL, errors are stored here (SL_CLI_FAILURE_BYTES) instead of being printed. */
    char *failure;
    struct sl_control_client client;
};

struct sl_cli_command {
    const char *name; /* one word, or two as in "kv get" */
    const char *arguments, *summary;
    enum sl_cli_group group;
    const char *help;     /* description, actions, and options; may be empty */
    const char *examples; /* indented command lines */
    /*
     * Return a command-specific message for an errno value from the daemon. If the callback or its
     * result is NULL, a generic message is used.
     */
    const char *(*refusal)(int error);
    /* Long options, ending with SL_CLI_OPTIONS. NULL if the command has only the global options. */
    const struct option *options;
    const char *short_options; /* in the syntax of getopt(); may be NULL */
    /*
     * Shell completion for the first argument. `complete` returns the candidate with the given
     * index, or NULL past the end. `members` completes the names of members that have the listed
     * statuses, such as "dead left" or "any". Both may be NULL.
     */
    const char *(*complete)(size_t number);
    const char *members;
    /* Like `members`, for the argument after candidate `number` of `complete`. May be NULL. */
    const char *(*action_members)(size_t number);
    int (*run)(struct sl_cli *cli, int argc, char **argv); /* returns an sl_cli_exit */
};

extern const struct sl_cli_command sl_cli_members, sl_cli_info, sl_cli_stats, sl_cli_events,
    sl_cli_join, sl_cli_leave, sl_cli_remove, sl_cli_tags, sl_cli_kv_get, sl_cli_kv_set,
    sl_cli_kv_delete, sl_cli_kv_sync, sl_cli_kv_list, sl_cli_kv_watch, sl_cli_event, sl_cli_message,
    sl_cli_health, sl_cli_drain, sl_cli_maintenance, sl_cli_resume, sl_cli_keygen, sl_cli_keyring,
    sl_cli_cert, sl_cli_capture, sl_cli_reload, sl_cli_top, sl_cli_rtt, sl_cli_query;

/* Defined in dataplane/doctor/, because they parse the daemon's configuration. */
extern const struct sl_cli_command sl_cli_doctor;
extern void (*const sl_cli_config_loader)(struct sl_cli *cli);
/* Defined by modules, and declared here because starling-web serves their output. */
extern const struct sl_cli_command sl_cli_policy, sl_cli_neighbors, sl_cli_group, sl_cli_bfd;

/* Global options, handled by sl_cli_next_option(). Every option table must end with them. */
#define SL_CLI_OPTIONS                                                                       \
    {"socket", required_argument, NULL, 's'}, {"json", no_argument, NULL, 'j'},              \
        {"config", required_argument, NULL, 'c'}, {"timeout", required_argument, NULL, 't'}, \
        {"help", no_argument, NULL, 'h'}, {NULL, 0, NULL, 0}

/*
 * Handle global options and return the next command-specific one, or -1 at the end, like
 * getopt_long(). Exits on an unknown option. While cli->command is NULL, the caller must handle
 * --help.
 */
int sl_cli_next_option(struct sl_cli *cli, int argc, char **argv);

/* Return a command's option table, or the top-level options if `command` is NULL. */
const struct option *sl_cli_long_options(const struct sl_cli_command *command);

/* Parse the global options, and exit with a usage error if there is any other argument. */
void sl_cli_expect_no_arguments(struct sl_cli *cli, int argc, char **argv);

/*
 * Return the key file that --config names, or else the default one. Call this after parsing the
 * options. A systemd credential has no path here, and is a usage error.
 */
const char *sl_cli_default_key_file(const struct sl_cli *cli);

/* Parses a duration in the syntax of the configuration file. Exits with a usage error unless it is
 * positive and at most max_ns. */
uint64_t sl_cli_parse_duration(const struct sl_cli *cli, const char *option, const char *text,
                               uint64_t max_ns);

/* Prints the options and exit codes that all commands share. */
void sl_cli_print_common_help(FILE *out);

void sl_cli_print_help(const struct sl_cli_command *command);

/*
 * Flush standard output. Returns SL_CLI_OK, or an exit code after printing an error. Streaming
 * commands call this after each line so that they stop when the pipe is closed.
 */
int sl_cli_flush(const struct sl_cli *cli);

/*
 * Close the socket and return the exit code for main(). If `code` is SL_CLI_OK but standard output
 * cannot be flushed, return a failure instead.
 */
int sl_cli_close(struct sl_cli *cli, int code);

/*
 * The functions below that return an int return SL_CLI_OK, or an exit code after printing an error.
 * Those that send a request connect first if necessary, and free `arguments`, which may be NULL.
 * The caller must free any returned JSON, even on failure.
 */
int sl_cli_connect(struct sl_cli *cli);

/* Send a request and store the final line of the reply in *result, unless `result` is NULL. */
int sl_cli_request(struct sl_cli *cli, const char *request, json_t *arguments, json_t **result);

/* Send a request and collect the items of the reply in a new array. */
int sl_cli_request_list(struct sl_cli *cli, const char *request, json_t *arguments, json_t **items);

/*
 * Like sl_cli_request_list(), but a rejected request is not an error; it only sets client.refusal.
 * `items` may be NULL.
 */
int sl_cli_try_request(struct sl_cli *cli, const char *request, json_t *arguments, json_t **items);

int sl_cli_fetch_info(struct sl_cli *cli, struct sl_node_info *info);

/*
 * Send a request, then read the reply line by line. sl_cli_receive() frees the previous *line, and
 * sets *more unless the new line is the final one.
 */
int sl_cli_send(struct sl_cli *cli, const char *request, json_t *arguments);
int sl_cli_receive(struct sl_cli *cli, json_t **line, bool *more);

/*
 * Wait for the next line of a streaming reply. Returns false after `timeout_ms`; pass -1 to wait
 * indefinitely. Raises SIGPIPE if standard output is a closed pipe.
 */
bool sl_cli_wait_for_reply(const struct sl_cli *cli, int timeout_ms);

/*
 * Print an object whose field `name` is the array `items`. Unlike sl_cli_print_json(), this does
 * not free its argument.
 */
int sl_cli_print_list(const struct sl_cli *cli, const char *name, json_t *items);

/* Print an object, preceded by a "schema" version field, and free it. */
int sl_cli_print_json(const struct sl_cli *cli, json_t *value, size_t flags);

/* Print an object without the "schema" field, for externally defined formats, and free it. */
int sl_cli_print_bare_json(const struct sl_cli *cli, json_t *value, size_t flags);
