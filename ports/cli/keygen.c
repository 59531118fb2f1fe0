/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/text.h"
#include "ports/os/key_file.h"

static enum sl_suite parse_suite(const struct sl_cli *cli, const char *text)
{
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++) {
        if (strcasecmp(text, sl_suite_name((enum sl_suite)suite)) == 0)
            return (enum sl_suite)suite;
    }
    sl_cli_usage(cli, "--suite '%.80s' is not one of AES-128-GCM, AES-256-GCM, ChaCha20-Poly1305",
                 text);
}

static int fail(const struct sl_cli *cli, const char *path, int error)
{
    if (error == -EEXIST)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "%s: the file exists, and is left as it is; to change the keys of a "
                           "running cluster, see `starling help keyring`",
                           path);
    if (error == -ENOENT)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "%s: there is no such folder; make it (install -d -m 700 ...)", path);
    return sl_cli_fail(cli, SL_CLI_REFUSED, "%s: %s", path, strerror(-error));
}

static const struct option options[] = {{"suite", required_argument, NULL, 'u'}, SL_CLI_OPTIONS};

static int run(struct sl_cli *cli, int argc, char **argv)
{
    enum sl_suite suite = SL_SUITE_AES_128_GCM;
    struct sl_group_key key;
    char clean[SL_TEXT_CLEAN_BYTES], id[8];
    while (sl_cli_next_option(cli, argc, argv) != -1)
        suite = parse_suite(cli, optarg);
    if (argc - optind > 1)
        sl_cli_usage(cli, "unexpected argument '%.80s'", argv[optind + 1]);
    const char *path = optind < argc ? argv[optind] : SL_KEY_FILE;
    if (optind == argc) /* systemd creates the same folder for the daemon */
        (void)mkdir(SL_KEY_FOLDER, 0700);
    int error = sl_key_file_create(path, suite, &key);
    snprintf(id, sizeof(id), "%04x", key.id);
    explicit_bzero(&key, sizeof(key));
    if (error != 0)
        return fail(cli, path, error);
    if (cli->json)
        return sl_cli_print_json(cli,
                                 json_pack("{s:o, s:s}", "file", sl_text_json(path), "key", id), 0);
    sl_text_sanitize(clean, sizeof(clean), path);
    printf("Key %s (%s) is in %s, which only you can read.\n"
           "Copy the file to every member of the cluster, over a secure channel.\n",
           id, sl_suite_name(suite), clean);
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_keygen = {
    .name = "keygen",
    .arguments = "[FILE]",
    .summary = "Makes a new key for a cluster, in a file (" SL_KEY_FILE ").",
    .help = "  --suite NAME   AES-128-GCM (default), AES-256-GCM, or ChaCha20-Poly1305 for\n"
            "                 processors without AES instructions\n",
    .options = options,
    .run = run,
};
