/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs at build time and writes shell functions for candidates.sh that list the options of
 * `starling` and `starlingd`. Options that need a value end in "=". */
#include <stdio.h>

#include "dataplane/config/option_table.h"
#include "ports/programs/cli/commands.h"
#include "ports/programs/cli/member.h"

static void print_case_start(const char *function)
{
    printf("%s() {\n    case $1 in\n", function);
}

static void print_case_end(void)
{
    puts("    esac\n}");
}

static void print_options(const struct sl_cli_command *command)
{
    printf("    '%s') echo '", command != NULL ? command->name : "");
    for (const struct option *o = sl_cli_long_options(command); o->name != NULL; o++)
        printf("--%s%s ", o->name, o->has_arg == required_argument ? "=" : "");
    puts("' ;;");
}

static void print_argument_completions(const struct sl_cli_command *command)
{
    if (command->complete == NULL)
        return;
    printf("    %s) echo '", command->name);
    for (size_t i = 0; command->complete(i) != NULL; i++)
        printf("%s ", command->complete(i));
    puts("' ;;");
}

/* Prints the values that an option of `starling members` accepts. */
static void print_option_values(const char *option, const char *(*word)(size_t index))
{
    printf("    %s) echo '", option);
    for (size_t i = 0; word(i) != NULL; i++)
        printf("%s ", word(i));
    puts("' ;;");
}

/* Prints which members to complete. Each pattern matches COMMAND:FIRST_ARGUMENT. */
static void print_member_statuses(const struct sl_cli_command *command)
{
    if (command->members != NULL)
        printf("    '%s':*) echo '%s' ;;\n", command->name, command->members);
    for (size_t i = 0; command->action_members != NULL && command->complete(i) != NULL; i++) {
        if (command->action_members(i) != NULL)
            printf("    '%s':%s) echo '%s' ;;\n", command->name, command->complete(i),
                   command->action_members(i));
    }
}

static void print_commands(void)
{
    printf("__starling_commands() {\n    printf '%%s\\n' help");
    for (size_t i = 0; sl_cli_command_by_index(i) != NULL; i++)
        printf(" '%s'", sl_cli_command_by_index(i)->name);
    puts("\n}");
}

static void print_cli_completions(void)
{
    print_case_start("__starling_options");
    print_options(NULL);
    for (size_t i = 0; sl_cli_command_by_index(i) != NULL; i++)
        print_options(sl_cli_command_by_index(i));
    print_case_end();
    print_commands();
    print_case_start("__starling_words");
    for (size_t i = 0; sl_cli_command_by_index(i) != NULL; i++)
        print_argument_completions(sl_cli_command_by_index(i));
    print_case_end();
    print_case_start("__starling_values");
    print_option_values("--status", sl_member_status_name_by_index);
    print_option_values("--sort", sl_member_sort_field_by_index);
    print_case_end();
    print_case_start("__starling_statuses");
    for (size_t i = 0; sl_cli_command_by_index(i) != NULL; i++)
        print_member_statuses(sl_cli_command_by_index(i));
    print_case_end();
}

static void print_choices(const struct sl_option *option)
{
    if (option->choices == NULL)
        return;
    printf("    --%s.%s) echo '", option->section, option->key);
    for (const char *at = option->choices; *at != '\0'; at++)
        putchar(*at == '|' ? ' ' : *at);
    puts("' ;;");
}

static void print_daemon_completions(void)
{
    printf("__starlingd_options() {\n    echo '--config= --check --list-options --print-config "
           "--help --version ");
    for (uint32_t i = 0; i < sl_option_count(); i++)
        printf("--%s.%s= ", sl_option_by_index(i)->section, sl_option_by_index(i)->key);
    puts("'\n}");
    print_case_start("__starlingd_choices");
    for (uint32_t i = 0; i < sl_option_count(); i++)
        print_choices(sl_option_by_index(i));
    print_case_end();
}

int main(void)
{
    print_cli_completions();
    print_daemon_completions();
    return fflush(stdout) == 0 ? 0 : 1;
}
