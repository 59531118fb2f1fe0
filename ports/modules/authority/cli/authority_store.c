/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks a store's options before the store is contacted. */
#include "lib/base/macros.h"
#include "ports/modules/authority/cli/authority.h"
#include "ports/os/files/text_file.h"
#include "ports/programs/cli/fail.h"

static int check_files(const struct sl_cli *cli, const struct sl_authority_store *store)
{
    const struct {
        const char *option, *path;
    } files[] = {{"--ca", store->ca},
                 {"--certificate", store->certificate},
                 {"--key", store->key},
                 {"--password-file", store->password_file}};
    for (size_t i = 0; i < SL_COUNT_OF(files); i++) {
        char reason[SL_TEXT_FILE_ERRBUF_SIZE];
        if (files[i].path[0] != '\0' &&
            sl_text_file_check(files[i].path, SL_PEM_FILE_BYTES, reason, sizeof(reason)) != 0)
            return sl_cli_fail(cli, SL_CLI_REFUSED, "cannot read %s: %s; check %s", files[i].path,
                               reason, files[i].option);
    }
    return SL_CLI_OK;
}

int sl_authority_check_store(const struct sl_cli *cli, const struct sl_authority_store *store)
{
    if (store->url[0] == '\0')
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "no policy store is configured; pass --store, or set authority.store");
    if (sl_store_file_path_from_url(store->url) != NULL)
        return SL_CLI_OK;
    if ((store->certificate[0] == '\0') != (store->key[0] == '\0'))
        sl_cli_usage(cli, "--certificate and --key must be used together");
    if ((store->user[0] == '\0') != (store->password_file[0] == '\0'))
        sl_cli_usage(cli, "--user and --password-file must be used together");
    return check_files(cli, store);
}
