/* SPDX-License-Identifier: BSD-3-Clause */
/* Shared setup for commands that write policy records. */
#include "ports/modules/authority/cli/authority.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/hex.h"
#include "lib/base/macros.h"
#include "ports/os/files/credential_file.h"
#include "ports/programs/cli/fail.h"

/* ---- options ---- */

bool sl_authority_parse_option(const struct sl_cli *cli, int opt, struct sl_authority_args *args)
{
    const struct {
        int opt;
        char *field;
        size_t bytes;
    } fields[] = {
        {'S', args->store.url, sizeof(args->store.url)},
        {'N', args->store.cluster, sizeof(args->store.cluster)},
        {'p', args->store.prefix, sizeof(args->store.prefix)},
        {'A', args->store.ca, sizeof(args->store.ca)},
        {'C', args->store.certificate, sizeof(args->store.certificate)},
        {'k', args->store.key, sizeof(args->store.key)},
        {'u', args->store.user, sizeof(args->store.user)},
        {'P', args->store.password_file, sizeof(args->store.password_file)},
    };
    if (opt == 'a')
        args->authority = optarg;
    if (opt == 'N')
        sl_cli_check_name(cli, "--cluster", optarg);
    if (opt == 'S' && !sl_store_url_is_valid(optarg))
        sl_cli_usage(cli, "invalid --store '%.80s': expected file:/PATH or https://HOST:PORT[,...]",
                     optarg);
    for (size_t i = 0; i < SL_COUNT_OF(fields); i++) {
        if (opt != fields[i].opt)
            continue;
        if (optarg[0] == '\0' || strlen(optarg) >= fields[i].bytes)
            sl_cli_usage(cli, "invalid value '%.80s': expected 1 to %zu bytes", optarg,
                         fields[i].bytes - 1);
        strcpy(fields[i].field, optarg);
        return true;
    }
    return opt == 'a';
}

/* ---- Defaults from the local node ---- */

static void set_if_empty(char *field, const char *known)
{
    if (field[0] == '\0')
        strcpy(field, known);
}

/*
 * Fill in omitted store options from the node's settings (`known`). The node could be compromised,
 * so never let it choose a file that this command writes or sends, or a server that receives a
 * password.
 */
static int apply_store_defaults(const struct sl_cli *cli, struct sl_authority_store *store,
                                const struct sl_authority_store *known)
{
    if (store->url[0] == '\0' &&
        (sl_store_file_path_from_url(known->url) != NULL || store->user[0] != '\0'))
        return sl_cli_fail(
            cli, SL_CLI_REFUSED,
            "--store is required for a file store or with --user, because the node is not trusted "
            "to supply the store's location; pass the value of authority.store");
    set_if_empty(store->cluster, known->cluster);
    set_if_empty(store->prefix, known->prefix);
    set_if_empty(store->prefix, SL_ETCD_PREFIX);
    set_if_empty(store->url, known->url);
    if (strcmp(store->url, known->url) == 0)
        set_if_empty(store->ca, known->ca);
    return SL_CLI_OK;
}

const char *sl_authority_describe_error(int error)
{
    return error == EOPNOTSUPP ? "no authority is configured; set security.authority_key_file"
                               : NULL;
}

static void parse_public_key(const json_t *json, const char *name, uint8_t out[SL_PUBLIC_KEY_BYTES])
{
    const char *digits = sl_json_get_text(json, name);
    if (!sl_hex_decode(digits, strlen(digits), out, SL_PUBLIC_KEY_BYTES))
        memset(out, 0, SL_PUBLIC_KEY_BYTES);
}

/* Parse the fields of the `authority` reply that a writer needs. */
static void parse_authority_reply(const json_t *json, struct sl_node_authority *node)
{
    SL_JSON_COPY(node->store.url, json, "store");
    SL_JSON_COPY(node->store.cluster, json, "cluster");
    SL_JSON_COPY(node->store.prefix, json, "prefix");
    SL_JSON_COPY(node->store.ca, json, "ca");
    parse_public_key(json, "authority", node->store.authority.first);
    parse_public_key(json, "second_authority", node->store.authority.second);
    node->status.revision = sl_json_get_u64(json, "revision");
    node->status.bytes_max = (uint32_t)sl_json_get_u64(json, "max_record_bytes");
}

/*
 * Query the local node for its store settings. A failure is ignored if the options name both the
 * store and the cluster.
 */
static int fetch_node_defaults(struct sl_cli *cli, const struct sl_authority_args *args,
                               struct sl_cli_writer *writer)
{
    json_auto_t *reply = NULL;
    int error = sl_control_client_open(&cli->client, cli->socket, cli->timeout_ms);
    if (error == 0)
        error = sl_control_transact(&cli->client, "authority", NULL, NULL, &reply);
    sl_control_client_close(&cli->client);
    writer->has_node = error == 0 && cli->client.refusal == 0;
    if (writer->has_node)
        parse_authority_reply(reply, &writer->node);
    if (writer->has_node || (args->store.url[0] != '\0' && args->store.cluster[0] != '\0'))
        return SL_CLI_OK;
    if (error == -ENOENT || error == -ECONNREFUSED)
        return sl_cli_fail(cli, SL_CLI_UNREACHABLE,
                           "cannot get the default settings from a daemon at %s; pass --store, "
                           "--cluster and, for https, --ca, or run this command on a member",
                           cli->socket);
    return error != 0 ? sl_cli_fail_connection(cli, error) : sl_cli_fail_refused(cli);
}

/* ---- the key ---- */

static int load_key(const struct sl_cli *cli, const char *path, struct sl_private_key *out)
{
    struct sl_credential key;
    char errbuf[SL_CREDENTIAL_ERRBUF_SIZE];
    if (path == NULL)
        sl_cli_usage(cli, "missing --authority FILE (the authority's private key)");
    if (access(path, F_OK) != 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "cannot read the authority's key %s: %s; pass the file created by "
                           "`starling cert init-authority`",
                           path, strerror(errno));
    if (!sl_ed25519_init())
        return sl_cli_fail(cli, SL_CLI_REFUSED, "cannot initialize libsodium");
    if (sl_credential_load(path, SL_CREDENTIAL_AUTHORITY_KEY, &key, errbuf, sizeof(errbuf)) != 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", errbuf);
    sl_ed25519_key_from_seed(out, key.seed);
    explicit_bzero(&key, sizeof(key));
    return SL_CLI_OK;
}

static int check_authority_key(const struct sl_cli *cli, const struct sl_cli_writer *writer)
{
    const struct sl_authority_keys *known = &writer->node.store.authority;
    if (!sl_public_key_is_set(known->first) ||
        sl_authority_has_key(known, sl_ed25519_public_key(&writer->key)) ||
        strcmp(writer->node.store.cluster, writer->args->store.cluster) != 0)
        return SL_CLI_OK;
    return sl_cli_fail(cli, SL_CLI_REFUSED,
                       "%s is not the authority key of cluster '%s'; use the private key that "
                       "matches security.authority_key_file",
                       writer->args->authority, writer->node.store.cluster);
}

/* ---- the writer ---- */

bool sl_cli_writer_uses_node_store(const struct sl_cli_writer *writer)
{
    const struct sl_authority_store *store = &writer->args->store;
    return writer->has_node && strcmp(store->url, writer->node.store.url) == 0 &&
           strcmp(store->cluster, writer->node.store.cluster) == 0 &&
           strcmp(store->prefix, writer->node.store.prefix) == 0;
}

int sl_cli_writer_open(struct sl_cli *cli, struct sl_cli_writer *writer,
                       struct sl_authority_args *args, bool signs)
{
    struct sl_authority_store *store = &args->store;
    *writer = (struct sl_cli_writer){.args = args};
    int code = signs ? load_key(cli, args->authority, &writer->key) : SL_CLI_OK;
    if (code == SL_CLI_OK)
        code = fetch_node_defaults(cli, args, writer);
    if (code == SL_CLI_OK)
        code = apply_store_defaults(cli, store, &writer->node.store);
    if (code != SL_CLI_OK)
        return code;
    store->authority = writer->node.store.authority;
    if (signs && !sl_authority_has_key(&store->authority, sl_ed25519_public_key(&writer->key))) {
        memset(&store->authority, 0, sizeof(store->authority));
        memcpy(store->authority.first, sl_ed25519_public_key(&writer->key), SL_PUBLIC_KEY_BYTES);
    }
    code = sl_authority_check_store(cli, store);
    if (code == SL_CLI_OK && signs)
        code = check_authority_key(cli, writer);
    writer->writer = (struct sl_writer){
        .store = store,
        .authority = signs ? &writer->key : NULL,
        /* Use the node's own revision, because the revisions that peers report are unsigned. */
        .known_revision = writer->node.status.revision,
        .timeout_ms = cli->timeout_ms,
        .is_key_verified = sl_cli_writer_uses_node_store(writer),
    };
    return code;
}

void sl_cli_writer_close(struct sl_cli_writer *writer)
{
    explicit_bzero(&writer->key, sizeof(writer->key));
}

/* Members reject a record that does not fit in a frame, so check before it is signed and stored. */
static bool exceeds_record_limit(const struct sl_cli_writer *writer, const struct sl_policy *policy)
{
    size_t bytes = SL_STATE_HEAD_BYTES + SL_POLICY_HEAD_BYTES + SL_STATE_TAIL_BYTES +
                   (size_t)policy->key_bytes + policy->value_bytes;
    return writer->node.status.bytes_max != 0 && bytes > writer->node.status.bytes_max;
}

int sl_cli_writer_put_policy(const struct sl_cli *cli, struct sl_cli_writer *writer,
                             struct sl_policy *policy)
{
    if (exceeds_record_limit(writer, policy))
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "the policy record does not fit in one packet; shorten its value, or "
                           "raise protocol.max_udp_payload on every node");
    if (sl_writer_put_policy(&writer->writer, policy) != 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", writer->writer.errbuf);
    return SL_CLI_OK;
}
