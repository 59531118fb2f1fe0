/* SPDX-License-Identifier: BSD-3-Clause */
/* Payload input from arguments and files. */
#include "ports/programs/cli/payload.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "ports/os/plain_text.h"
#include "ports/programs/cli/fail.h"

bool sl_payload_is_printable(const void *bytes, size_t count)
{
    uint32_t code;
    for (size_t at = 0, consumed; at < count; at += consumed) {
        consumed = sl_utf8_decode((const char *)bytes + at, &code);
        if (consumed == 0 || (code != '\t' && code != '\n' && sl_character_is_unsafe(code)))
            return false;
    }
    return true;
}

static int read_file(const struct sl_cli *cli, const char *path, char *out, size_t capacity,
                     size_t *count)
{
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    *count = file != NULL ? fread(out, 1, capacity, file) : 0;
    bool failed = file == NULL || ferror(file);
    int error = errno;
    if (file != NULL)
        fclose(file);
    return failed ? sl_cli_fail(cli, SL_CLI_USAGE, "cannot read '%s': %s", path, strerror(error))
                  : SL_CLI_OK;
}

int sl_payload_read(const struct sl_cli *cli, const struct sl_payload_source *from, char *out,
                    size_t *count)
{
    int code = SL_CLI_OK;
    if (from->literal != NULL && from->path != NULL)
        sl_cli_usage(cli, "cannot use both '%.80s' and --file as the %s", from->literal,
                     from->what);
    *count = from->literal != NULL ? strlen(from->literal) : 0;
    if (from->path != NULL)
        code = read_file(cli, from->path, out, from->max_bytes + 1, count);
    if (*count > from->max_bytes)
        sl_cli_usage(cli, "the %s is longer than %zu bytes", from->what, from->max_bytes);
    if (from->literal != NULL)
        memcpy(out, from->literal, *count);
    return code;
}

const char *sl_payload_extract_negative_arg(int *argc, char **argv)
{
    for (int i = 1; i < *argc && strcmp(argv[i], "--") != 0; i++) {
        const char *word = argv[i];
        if (word[0] != '-' || !isdigit((unsigned char)word[1]))
            continue;
        memmove(&argv[i], &argv[i + 1], (size_t)(*argc - i) * sizeof(*argv));
        (*argc)--;
        return word;
    }
    return NULL;
}
