/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/kernel_file.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static FILE *open_file(const char *root, const char *path)
{
    char whole[PATH_MAX];
    snprintf(whole, sizeof(whole), "%s%s", root, path);
    return fopen(whole, "re");
}

bool sl_kernel_file_read(const char *root, const char *path, char *out, size_t out_bytes)
{
    FILE *file = open_file(root, path);
    out[0] = '\0';
    if (file == NULL)
        return false;
    size_t bytes = fread(out, 1, out_bytes - 1, file);
    bool is_read = ferror(file) == 0;
    fclose(file);
    if (bytes > 0 && out[bytes - 1] == '\n')
        bytes--;
    out[bytes] = '\0';
    return is_read;
}

uint64_t sl_kernel_file_number(const char *root, const char *path, const char *field)
{
    uint64_t number = UINT64_MAX;
    char line[256];
    FILE *file = open_file(root, path);
    while (file != NULL && number == UINT64_MAX && fgets(line, sizeof(line), file) != NULL) {
        char *end, *at = line + strlen(field);
        if (strncmp(line, field, strlen(field)) != 0)
            continue;
        uint64_t value = strtoull(at, &end, 10);
        if (end != at)
            number = value;
    }
    if (file != NULL)
        fclose(file);
    return number;
}
