/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/os/process_name.h"

#include <stdio.h>
#include <string.h>

#include "ports/os/character.h"

struct sl_process_name sl_process_name(pid_t pid)
{
    struct sl_process_name name = {.text = "another process"};
    char path[32], program[17] = ""; /* the kernel keeps 15 characters */
    if (pid == 0)
        return name;
    snprintf(path, sizeof(path), "/proc/%d/comm", (int)pid);
    FILE *file = fopen(path, "re");
    bool has_program = file != NULL && fgets(program, sizeof(program), file) != NULL;
    if (file != NULL)
        fclose(file);
    program[strcspn(program, "\n")] = '\0';
    sl_character_clean(program, sizeof(program), program);
    snprintf(name.text, sizeof(name.text), has_program ? "process %d (%s)" : "process %d", (int)pid,
             program);
    return name;
}
