/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Options and setup shared by the commands that write policy records. The local node supplies
 * defaults for omitted options.
 */
#include "ports/modules/authority/writer.h"
#include "ports/programs/cli/cli.h"

#define SL_AUTHORITY_OPTIONS                                                                 \
    {"authority", required_argument, NULL, 'a'}, {"store", required_argument, NULL, 'S'},    \
        {"cluster", required_argument, NULL, 'N'}, {"prefix", required_argument, NULL, 'p'}, \
        {"ca", required_argument, NULL, 'A'}, {"certificate", required_argument, NULL, 'C'}, \
        {"key", required_argument, NULL, 'k'}, {"user", required_argument, NULL, 'u'},       \
        {"password-file", required_argument, NULL, 'P'}

#define SL_AUTHORITY_HELP                                                                  \
    "  --authority FILE     The authority's private key. Required to sign records.\n"      \
    "  --store URL          file:/PATH, or etcd endpoints as https://HOST:PORT[,...].\n"   \
    "                       Defaults to the node's etcd endpoints unless --user is set.\n" \
    "  --cluster NAME       Cluster name (default: from the node).\n"                      \
    "  --prefix PREFIX      etcd key prefix (default: from the node).\n"                   \
    "  --ca FILE            etcd CA certificate (default: from the node).\n"               \
    "  --certificate FILE   etcd client certificate.\n"                                    \
    "  --key FILE           etcd client key.\n"                                            \
    "  --user NAME          etcd user name.\n"                                             \
    "  --password-file FILE File that contains the etcd password.\n"

struct sl_authority_args {
    const char *authority;      /* path of the private key */
    const char *until, *reason; /* the values of --until and --reason, or NULL */
    struct sl_authority_store store;
};

/* Actions of `starling policy`. `words` are the action's arguments. Each returns an exit code. */
int sl_cli_policy_status(struct sl_cli *cli, struct sl_authority_args *args, char **words);
int sl_cli_policy_revoke(struct sl_cli *cli, struct sl_authority_args *args, char **words);
int sl_cli_policy_unrevoke(struct sl_cli *cli, struct sl_authority_args *args, char **words);

/* Parse one of SL_AUTHORITY_OPTIONS. Return false for any other option. */
bool sl_authority_parse_option(const struct sl_cli *cli, int opt, struct sl_authority_args *args);

/* Error text callback for struct sl_cli_command. Explains that no authority is configured. */
const char *sl_authority_describe_error(int error);

/* A policy writer, with its key and the defaults obtained from the local node. */
struct sl_cli_writer {
    struct sl_authority_args *args;
    struct sl_private_key key;
    struct sl_writer writer;
    bool has_node; /* the local node responded, so `node` is valid */
    struct sl_node_authority node;
};

/*
 * Prepare the writer, loading the private key if `signs` is true. Return SL_CLI_OK, or an exit code
 * after printing an error. Usage errors exit the process.
 */
int sl_cli_writer_open(struct sl_cli *cli, struct sl_cli_writer *writer,
                       struct sl_authority_args *args, bool signs);
void sl_cli_writer_close(struct sl_cli_writer *writer);

/* Returns whether the store is the one that the node reads, for the node's own cluster. */
bool sl_cli_writer_uses_node_store(const struct sl_cli_writer *writer);

/*
 * Check that the store options are complete and their files are readable. Return SL_CLI_OK or an
 * exit code. Exit with a usage error if the options are inconsistent.
 */
int sl_authority_check_store(const struct sl_cli *cli, const struct sl_authority_store *store);

/* Write a policy record. Return SL_CLI_OK, or an exit code after printing an error. */
int sl_cli_writer_put_policy(const struct sl_cli *cli, struct sl_cli_writer *writer,
                             struct sl_policy *policy);
