/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/programs/notice/program.h"

#include <dlfcn.h>
#include <libgen.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/macros.h"

/*
 * Return the directory of the shared library or executable that contains this code. Return NULL if
 * another user could have chosen its contents.
 */
static const char *find_own_directory(char buffer[PATH_MAX])
{
    Dl_info info;
    struct link_map *object;
    struct stat status;
    const bool is_shared =
        dladdr1(SL_NOTICE_PROGRAM, &info, (void **)&object, RTLD_DL_LINKMAP) != 0 &&
        object->l_name[0] != '\0';
    const char *file = is_shared ? object->l_name : "/proc/self/exe";
    if (getauxval(AT_SECURE) != 0 || realpath(file, buffer) == NULL)
        return NULL;
    const char *directory = dirname(buffer);
    return stat(directory, &status) == 0 && (status.st_mode & S_IWOTH) == 0 ? directory : NULL;
}

/* A nearby copy serves build trees, relocated installations, and statically linked programs. */
const char *sl_notice_find_program(char path[PATH_MAX])
{
    static const char *const nearby[] = {SL_NOTICE_PROGRAM, SL_NOTICE_SUBDIR "/" SL_NOTICE_PROGRAM};
    char buffer[PATH_MAX];
    const char *chosen = secure_getenv("STARLING_NOTICE");
    if (chosen != NULL)
        return chosen;
    const char *directory = find_own_directory(buffer);
    for (size_t i = 0; directory != NULL && i < SL_COUNT_OF(nearby); i++) {
        if (snprintf(path, PATH_MAX, "%s/%s", directory, nearby[i]) < PATH_MAX &&
            access(path, X_OK) == 0)
            return path;
    }
    return SL_LIBDIR "/" SL_NOTICE_SUBDIR "/" SL_NOTICE_PROGRAM;
}
