/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling cert`: create and inspect key and certificate files, without the daemon. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "lib/base/hex.h"
#include "lib/base/macros.h"
#include "lib/wire/identity.h"
#include "ports/os/files/credential_file.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/text.h"

#define HEX_BYTES (2 * SL_PUBLIC_KEY_BYTES + 1)
#define DAY_S     86400u
#define DAYS_MAX  3650

/* Options of `cert sign`. */
struct request {
    const char *authority, *cluster, *name, *zone, *key;
    uint32_t days;
};

static int save_credential(const struct sl_cli *cli, const char *path,
                           const struct sl_credential *c)
{
    int error = sl_credential_save(path, c);
    if (error == 0)
        return SL_CLI_OK;
    return sl_cli_fail(
        cli, SL_CLI_REFUSED, "%s: %s%s", path, strerror(-error),
        error == -EEXIST
            ? "; choose another file name, because existing files are never overwritten"
            : "");
}

static int load_credential(const struct sl_cli *cli, const char *path, enum sl_credential_kind kind,
                           struct sl_credential *out)
{
    char errbuf[SL_CREDENTIAL_ERRBUF_SIZE];
    int error = sl_credential_load(path, kind, out, errbuf, sizeof(errbuf));
    return error == 0 ? SL_CLI_OK : sl_cli_fail(cli, SL_CLI_REFUSED, "%s", errbuf);
}

/* Prints the file's name and kind, and its public key. */
static int print_public_key(const struct sl_cli *cli, const char *path,
                            enum sl_credential_kind kind, const uint8_t *key)
{
    char hex[HEX_BYTES], clean[SL_TEXT_CLEAN_BYTES];
    sl_hex_encode(hex, key, SL_PUBLIC_KEY_BYTES);
    if (cli->json)
        return sl_cli_print_json(cli,
                                 json_pack("{s:o, s:s, s:s}", "file", sl_json_from_text(path),
                                           "kind", sl_credential_kind_name(kind), "key", hex),
                                 0);
    sl_text_sanitize(clean, sizeof(clean), path);
    printf("%s: %s, with the public key\n%s\n", clean, sl_credential_kind_name(kind), hex);
    return SL_CLI_OK;
}

/* ---- Key generation ---- */

static int generate_key(const struct sl_cli *cli, const char *path, enum sl_credential_kind kind,
                        uint8_t public_key[SL_PUBLIC_KEY_BYTES])
{
    struct sl_credential c = {.kind = kind};
    struct sl_private_key key;
    if (getrandom(c.seed, sizeof(c.seed), 0) != (ssize_t)sizeof(c.seed))
        return sl_cli_fail(cli, SL_CLI_REFUSED, "getrandom: %s", strerror(errno));
    sl_ed25519_key_from_seed(&key, c.seed);
    memcpy(public_key, sl_ed25519_public_key(&key), SL_PUBLIC_KEY_BYTES);
    int code = save_credential(cli, path, &c);
    explicit_bzero(&key, sizeof(key));
    explicit_bzero(&c, sizeof(c));
    return code;
}

static int run_keygen(const struct sl_cli *cli, const char *path, const struct request *request)
{
    uint8_t key[SL_PUBLIC_KEY_BYTES];
    (void)request;
    int code = generate_key(cli, path, SL_CREDENTIAL_NODE_KEY, key);
    return code != SL_CLI_OK ? code : print_public_key(cli, path, SL_CREDENTIAL_NODE_KEY, key);
}

static int run_init_authority(const struct sl_cli *cli, const char *path,
                              const struct request *request)
{
    struct sl_credential public = {.kind = SL_CREDENTIAL_AUTHORITY};
    char public_path[4096];
    (void)request;
    if ((size_t)snprintf(public_path, sizeof(public_path), "%s.pub", path) >= sizeof(public_path))
        return sl_cli_fail(cli, SL_CLI_REFUSED, "the file name is too long");
    int code = generate_key(cli, path, SL_CREDENTIAL_AUTHORITY_KEY, public.key);
    if (code == SL_CLI_OK)
        code = save_credential(cli, public_path, &public);
    return code != SL_CLI_OK ? code : print_public_key(cli, public_path, public.kind, public.key);
}

/* ---- Certificate signing ---- */

static void require_option(const struct sl_cli *cli, const char *value, const char *option)
{
    if (value == NULL)
        sl_cli_usage(cli, "`cert sign` requires %s", option);
}

static void parse_name(const struct sl_cli *cli, char out[SL_NAME_BYTES_MAX + 1], const char *text,
                       const char *option)
{
    sl_cli_check_name(cli, option, text);
    if (!sl_name_is_valid(text, strlen(text)))
        sl_cli_usage(cli, "invalid %s '%.80s': expected 1 to %d bytes", option, text,
                     SL_NAME_BYTES_MAX);
    strcpy(out, text);
}

static void parse_public_key(const struct sl_cli *cli, uint8_t out[SL_PUBLIC_KEY_BYTES],
                             const char *text)
{
    if (!sl_hex_decode(text, strlen(text), out, SL_PUBLIC_KEY_BYTES))
        sl_cli_usage(cli,
                     "invalid --key '%.80s': expected 64 hexadecimal digits, as printed by "
                     "`starling cert show`",
                     text);
}

static int run_sign(const struct sl_cli *cli, const char *path, const struct request *request)
{
    struct sl_credential authority, c = {.kind = SL_CREDENTIAL_CERTIFICATE};
    struct sl_private_key key;
    require_option(cli, request->authority, "--authority FILE");
    require_option(cli, request->cluster, "--cluster NAME");
    require_option(cli, request->name, "--name NAME");
    require_option(cli, request->key, "--key HEX");
    parse_name(cli, c.cluster, request->cluster, "--cluster");
    parse_name(cli, c.name, request->name, "--name");
    parse_name(cli, c.zone, request->zone, "--zone");
    parse_public_key(cli, c.key, request->key);
    int code = load_credential(cli, request->authority, SL_CREDENTIAL_AUTHORITY_KEY, &authority);
    if (code != SL_CLI_OK)
        return code;
    uint32_t now_s = (uint32_t)time(NULL);
    c.certificate.from_s = now_s - SL_CERTIFICATE_BACKDATE_S;
    c.certificate.until_s = now_s + request->days * DAY_S;
    sl_ed25519_key_from_seed(&key, authority.seed);
    sl_credential_sign(&c, &key);
    explicit_bzero(&key, sizeof(key));
    explicit_bzero(&authority, sizeof(authority));
    code = save_credential(cli, path, &c);
    return code != SL_CLI_OK ? code : print_public_key(cli, path, c.kind, c.key);
}

/* ---- `cert show` ---- */

static int show_certificate(const struct sl_cli *cli, const struct sl_credential *c)
{
    char until[SL_TIME_TEXT_BYTES], zone[SL_TEXT_CLEAN_BYTES], name[SL_TEXT_CLEAN_BYTES],
        cluster[SL_TEXT_CLEAN_BYTES], key[HEX_BYTES], signer[HEX_BYTES];
    sl_hex_encode(key, c->key, SL_PUBLIC_KEY_BYTES);
    sl_hex_encode(signer, c->authority, SL_PUBLIC_KEY_BYTES);
    if (cli->json)
        return sl_cli_print_json(
            cli,
            json_pack("{s:o, s:o, s:o, s:s, s:s, s:I, s:I, s:b}", "cluster",
                      sl_json_from_text(c->cluster), "name", sl_json_from_text(c->name), "zone",
                      sl_json_from_text(c->zone), "key", key, "signer", signer, "from",
                      (json_int_t)c->certificate.from_s, "until",
                      (json_int_t)c->certificate.until_s, "signed", sl_credential_is_signed(c)),
            0);
    sl_text_format_time(until, (uint64_t)c->certificate.until_s * SL_SECOND_NS);
    sl_text_sanitize(cluster, sizeof(cluster), c->cluster);
    sl_text_sanitize(name, sizeof(name), c->name);
    sl_text_sanitize(zone, sizeof(zone), c->zone);
    printf("Member '%s' in zone '%s' of cluster '%s', valid until %s%s\n", name, zone, cluster,
           until, sl_credential_is_signed(c) ? "" : "; the signature is invalid");
    printf("key     %s\nsigner  %s\n", key, signer);
    return SL_CLI_OK;
}

static int run_show(const struct sl_cli *cli, const char *path, const struct request *request)
{
    struct sl_credential c;
    struct sl_private_key key;
    char errbuf[SL_CREDENTIAL_ERRBUF_SIZE];
    (void)request;
    for (int kind = 0; kind < SL_CREDENTIAL_KINDS; kind++) {
        if (sl_credential_load(path, (enum sl_credential_kind)kind, &c, errbuf, sizeof(errbuf)) !=
            0)
            continue;
        if (c.kind == SL_CREDENTIAL_CERTIFICATE)
            return show_certificate(cli, &c);
        if (sl_credential_is_private(c.kind)) {
            sl_ed25519_key_from_seed(&key, c.seed);
            memcpy(c.key, sl_ed25519_public_key(&key), sizeof(c.key));
            explicit_bzero(&key, sizeof(key));
            explicit_bzero(c.seed, sizeof(c.seed));
        }
        if (sl_public_key_is_set(c.earlier_key))
            (void)print_public_key(cli, path, c.kind, c.earlier_key);
        return print_public_key(cli, path, c.kind, c.key);
    }
    return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", errbuf);
}

/* ---- Command ---- */

static const struct {
    const char *word;
    int (*run)(const struct sl_cli *cli, const char *path, const struct request *request);
} actions[] = {{"keygen", run_keygen},
               {"init-authority", run_init_authority},
               {"sign", run_sign},
               {"show", run_show}};

static uint32_t parse_days(const struct sl_cli *cli, const char *text)
{
    char *end;
    unsigned long days = strtoul(text, &end, 10);
    if (end == text || *end != '\0' || days == 0 || days > DAYS_MAX)
        sl_cli_usage(cli, "invalid --days '%.80s': expected an integer from 1 to %d", text,
                     DAYS_MAX);
    return (uint32_t)days;
}

static const struct option options[] = {{"authority", required_argument, NULL, 'a'},
                                        {"cluster", required_argument, NULL, 'N'},
                                        {"name", required_argument, NULL, 'n'},
                                        {"zone", required_argument, NULL, 'z'},
                                        {"key", required_argument, NULL, 'k'},
                                        {"days", required_argument, NULL, 'd'},
                                        SL_CLI_OPTIONS};

static void parse_options(struct sl_cli *cli, int argc, char **argv, struct request *request)
{
    int opt;
    while ((opt = sl_cli_next_option(cli, argc, argv)) != -1) {
        const char **text = opt == 'a'   ? &request->authority
                            : opt == 'N' ? &request->cluster
                            : opt == 'n' ? &request->name
                            : opt == 'z' ? &request->zone
                                         : &request->key;
        if (opt == 'd')
            request->days = parse_days(cli, optarg);
        else
            *text = optarg;
    }
}

static int run_cert(struct sl_cli *cli, int argc, char **argv)
{
    struct request request = {.zone = "default", .days = 365};
    parse_options(cli, argc, argv, &request);
    if (argc - optind != 2)
        sl_cli_usage(cli, "expected `cert keygen|init-authority|sign|show FILE`");
    if (!sl_ed25519_init())
        return sl_cli_fail(cli, SL_CLI_REFUSED, "cannot initialize libsodium");
    for (size_t i = 0; i < SL_COUNT_OF(actions); i++) {
        if (strcmp(argv[optind], actions[i].word) == 0)
            return actions[i].run(cli, argv[optind + 1], &request);
    }
    sl_cli_usage(cli,
                 "unknown action '%.80s': expected 'keygen', 'init-authority', 'sign', or 'show'",
                 argv[optind]);
}

static const char *action_name_by_index(size_t i)
{
    return i < SL_COUNT_OF(actions) ? actions[i].word : NULL;
}

const struct sl_cli_command sl_cli_cert = {
    .name = "cert",
    .group = SL_CLI_GROUP_SECURITY,
    .arguments = "ACTION FILE",
    .summary = "Create and inspect signing keys and certificates",
    .help = "Actions:\n"
            "  init-authority       Create an authority's private key in FILE and its public\n"
            "                       key in FILE.pub. Every member needs the public key.\n"
            "  keygen               Create a node's private key.\n"
            "  sign                 Issue a member certificate, using the options below.\n"
            "  show                 Show a certificate or public key. Private keys are never\n"
            "                       printed.\n"
            "\n"
            "Options:\n"
            "  --authority FILE     The authority's private key.\n"
            "  --cluster NAME       The member's cluster.\n"
            "  --name NAME          The member's name.\n"
            "  --zone NAME          The member's zone (default: 'default').\n"
            "  --key HEX            The member's public key, as printed by keygen or show.\n"
            "  --days N             Validity period in days (default: 365).\n",
    .examples = "  starling cert init-authority ca.key\n"
                "  starling cert sign node1.cert --authority ca.key --cluster example --name node1 "
                "--key HEX\n",
    .options = options,
    .complete = action_name_by_index,
    .run = run_cert,
};
