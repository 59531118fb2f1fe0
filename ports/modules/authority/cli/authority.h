/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The key and the store for writing facts. Options name them; the node supplies the defaults. */
#include "ports/cli/cli.h"
#include "ports/modules/authority/writer.h"

#define SL_AUTHORITY_OPTIONS                                                                 \
    {"authority", required_argument, NULL, 'a'}, {"store", required_argument, NULL, 'S'},    \
        {"cluster", required_argument, NULL, 'N'}, {"prefix", required_argument, NULL, 'p'}, \
        {"ca", required_argument, NULL, 'A'}, {"certificate", required_argument, NULL, 'C'}, \
        {"key", required_argument, NULL, 'k'}, {"user", required_argument, NULL, 'u'},       \
    {                                                                                        \
        "password-file", required_argument, NULL, 'P'                                        \
    }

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

extern const struct sl_cli_command sl_cli_revoke, sl_cli_unrevoke;

struct sl_authority_wish {
    const char *authority; /* the private key's file */
    struct sl_authority_store store;
};

/* Takes one of SL_AUTHORITY_OPTIONS. Returns false for any other option. */
bool sl_authority_take_option(const struct sl_cli *cli, int letter, struct sl_authority_wish *wish);

/* A `refusal` function for struct sl_cli_command: explains that the node knows no authority. */
const char *sl_authority_refusal(int error);

/* Fills in the options that were not given, and writes facts. */
struct sl_cli_writer {
    struct sl_authority_wish *wish;
    struct sl_private_key key;
    struct sl_writer writer;
    bool has_node; /* a node answered; none is needed with complete options */
    struct sl_node_authority node;
};

/* signs: the private key is needed. SL_CLI_OK, or an exit code after printing an error. */
int sl_cli_writer_open(struct sl_cli *cli, struct sl_cli_writer *writer,
                       struct sl_authority_wish *wish, bool signs);
void sl_cli_writer_close(struct sl_cli_writer *writer);

/* Returns whether the store is the one that the node reads, for the node's own cluster. */
bool sl_cli_writer_uses_node(const struct sl_cli_writer *writer);

/* Checks that the store's options are complete and its files readable. Returns SL_CLI_OK or an exit
 * code; inconsistent options end the process as wrong usage. */
int sl_authority_check_store(const struct sl_cli *cli, const struct sl_authority_store *store);

/* Writes the fact. Returns SL_CLI_OK, or an exit code after printing an error. */
int sl_cli_writer_put(const struct sl_cli *cli, struct sl_cli_writer *writer,
                      struct sl_policy *policy);
