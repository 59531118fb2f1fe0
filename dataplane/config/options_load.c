/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/config/options_load.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "dataplane/config/config_file.h"
#include "dataplane/config/config_module.h"
#include "dataplane/config/option_value.h"
#include "dataplane/config/options_check.h"
#include "lib/api/macros.h"
#include "lib/api/profile.h"
#include "lib/base/version.h"
#include "lib/options/protocol_options.h"
#include "ports/os/opener.h"

/* ---- the example and the help ---- */

static bool is_knob(const struct sl_option *o)
{
    return o->fallback == NULL && o->example == NULL;
}

static void format_default(const struct sl_option *o, const char *profile, char *out,
                           size_t out_bytes)
{
    if (!is_knob(o)) {
        snprintf(out, out_bytes, "%s", o->example != NULL ? o->example : o->fallback);
        return;
    }
    struct sl_options options;
    sl_profile_load(&options.config, profile);
    sl_config_scale(&options.config);
    sl_option_format(o, &options, out, out_bytes);
}

static const char *const forms[] = {
    [SL_OPTION_SIZE] = "Bytes.",
    [SL_OPTION_MEMORY] = "Bytes.",
    [SL_OPTION_RATE] = "Bytes per second.",
    [SL_OPTION_RATE_LIMIT] = "Bytes per second, or none.",
    [SL_OPTION_DURATION] = "A duration.",
    [SL_OPTION_PORT] = "KIND:DEVICE[,OPTION=VALUE...].",
    [SL_OPTION_PREFIX4] = "ADDRESS/BITS.",
    [SL_OPTION_PREFIX6] = "ADDRESS/BITS.",
    [SL_OPTION_GATEWAY4] = "An address.",
    [SL_OPTION_GATEWAY6] = "An address.",
    [SL_OPTION_ADVERTISE4] = "ADDRESS[:PORT].",
    [SL_OPTION_ADVERTISE6] = "ADDRESS[:PORT].",
    [SL_OPTION_SEEDS] = "A list.",
    [SL_OPTION_CPUS] = "A list.",
    [SL_OPTION_MODE] = "Octal permission bits.",
    [SL_OPTION_LIST] = "A list.",
};

void sl_option_print_help(const struct sl_option *o, FILE *out)
{
    fprintf(out, "\n# %s\n# ", o->help);
    switch (o->type) {
    case SL_OPTION_CHOICE:
    case SL_OPTION_WORD:
        fprintf(out, "One of %s.", o->choices);
        break;
    case SL_OPTION_STRING:
    case SL_OPTION_TAGS:
        fprintf(out, "Up to %" PRIu64 " bytes.", o->most);
        break;
    case SL_OPTION_NUMBER:
        if (is_knob(o))
            fprintf(out, "A number.");
        else
            fprintf(out, "A number from %" PRIu64 " to %" PRIu64 ".", o->least, o->most);
        break;
    default:
        fputs(forms[o->type], out);
    }
}

/* The example shows the value of the profile lan, and those of the other profiles where they
 * differ. */
static void print_profiles(const struct sl_option *o, FILE *out)
{
    char lan[64], wan[64], fast[64], metered[64];
    if (!is_knob(o))
        return;
    format_default(o, "lan", lan, sizeof(lan));
    format_default(o, "wan", wan, sizeof(wan));
    format_default(o, "fast", fast, sizeof(fast));
    format_default(o, "metered", metered, sizeof(metered));
    if (strcmp(lan, wan) != 0 || strcmp(lan, fast) != 0)
        fprintf(out, " Profile wan: %s, fast: %s.", wan, fast);
    if (strcmp(wan, metered) != 0)
        fprintf(out, " Profile metered: %s.", metered);
}

static void print_key(const struct sl_option *o, FILE *out)
{
    char value[256];
    format_default(o, "lan", value, sizeof(value));
    sl_option_print_help(o, out);
    print_profiles(o, out);
    if (o->example != NULL && o->fallback == NULL)
        fprintf(out, " Required.");
    fprintf(out, "\n%s%s =%s%s\n", o->example != NULL ? "" : "# ", o->key,
            value[0] != '\0' ? " " : "", value);
}

void sl_options_print_example(FILE *out)
{
    const char *section = "";
    fputs("# Configuration of starlingd, as `starlingd --print-config` writes it: every key, with "
          "its\n"
          "# default where it begins with '#'.\n"
          "#\n"
          "# Durations are whole numbers with a unit: ns, us, ms, s, m, h. Bytes may have one: KB, "
          "MB,\n"
          "# KiB, MiB. A '#' at the start of a line or after a blank begins a comment. A flag wins "
          "over\n"
          "# this file: --protocol.max_pause=1s.\n",
          out);
    for (uint32_t i = 0; i < sl_option_count(); i++) {
        const struct sl_option *o = sl_option_at(i);
        if (strcmp(section, o->section) != 0)
            fprintf(out, "\n[%s]\n", o->section);
        section = o->section;
        print_key(o, out);
    }
    SL_MODULES_WITH (sl_config_modules, print_section, m)
        m->print_section(out);
}

static void print_help(FILE *out)
{
    fputs(
        "Usage: starlingd [--config FILE] [--SECTION.KEY=VALUE ...]\n\n"
        "Runs one node of a Starling cluster until SIGTERM or SIGINT, then leaves the cluster.\n"
        "SIGHUP: reads the configuration again.\n\n"
        "  --config FILE     configuration file (default " SL_OPTIONS_FILE ", if there)\n"
        "  --check           check the configuration and its key files, and exit\n"
        "  --print-config    write a documented configuration file and exit\n"
        "  --version, -V     write the version and exit\n"
        "  --help, -h        write this and exit\n\n"
        "Every key of the file is a flag as well, and the flag wins; --KEY is enough if only one\n"
        "section has the key:\n\n",
        out);
    for (uint32_t i = 0; i < sl_option_count(); i++) {
        const struct sl_option *o = sl_option_at(i);
        char value[256], flag[128];
        format_default(o, "lan", value, sizeof(value));
        snprintf(flag, sizeof(flag), "--%s.%s", o->section, o->key);
        fprintf(out, "  %-36s %s", flag, o->help);
        if (o->example == NULL && value[0] != '\0')
            fprintf(out, " (%s)", value);
        fputc('\n', out);
    }
    fputs("\nExit codes: 0 stopped as asked, 1 could not start or had to stop, 2 bad flag or "
          "configuration,\n4 another process of this machine has the address or the port, 5 "
          "revoked by the authority.\n",
          out);
}

/* ---- loading ---- */

/* The values as text, before any is parsed: the profile must come first, even if it is given
 * last. */
struct loader {
    struct sl_options *options;
    char *text[SL_OPTIONS_KEYS];
    uint32_t line[SL_OPTIONS_KEYS]; /* in the file; 0 = not there */
    const char *config;
    bool only_checks;
    char *why;
    size_t why_bytes;
};

static int __attribute__((format(printf, 2, 3))) refuse(struct loader *l, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(l->why, l->why_bytes, format, arguments);
    va_end(arguments);
    return -EINVAL;
}

static int refuse_argument(struct loader *l, const char *argument)
{
    char shown[64];
    snprintf(shown, sizeof(shown), "%s", argument);
    sl_port_spec_redact(shown);
    return refuse(l, "starlingd: unexpected argument '%.60s'; `starlingd --help` shows how", shown);
}

static int keep(struct loader *l, int row, const char *value, uint32_t origin)
{
    l->text[row] = strdup(value);
    if (l->text[row] == NULL) {
        refuse(l, "starlingd: no memory for the configuration");
        return -ENOMEM;
    }
    l->options->origin[row] = origin;
    return 0;
}

static int take_entry(void *argument, const struct sl_config_entry *entry, char *why,
                      size_t why_bytes)
{
    struct loader *l = argument;
    SL_MODULES_WITH (sl_config_modules, has_section, m) {
        if (m->has_section(entry->section))
            return m->take_entry(l->options, entry, why, why_bytes);
    }
    int row = sl_option_find(entry->section, entry->key);
    if (row < 0) {
        char hint[192];
        sl_option_suggest(entry->section, entry->key, hint, sizeof(hint));
        snprintf(why, why_bytes, "%s:%u: unknown key '%.60s' in [%s]%s", l->config, entry->line,
                 entry->key, entry->section, hint);
        return -EINVAL;
    }
    if (l->line[row] != 0) {
        snprintf(why, why_bytes,
                 "%s:%u: duplicate key '%s' in [%s]: line %u sets it already; keep one", l->config,
                 entry->line, entry->key, entry->section, l->line[row]);
        return -EINVAL;
    }
    l->line[row] = entry->line;
    if (l->options->origin[row] == SL_ORIGIN_FLAG)
        return 0;
    return keep(l, row, entry->value, entry->line);
}

/* "section.key", or a key that only one section has; [port.b] does not count. */
static int find_flag(struct loader *l, const char *name)
{
    char section[64], hint[128];
    const char *dot = strrchr(name, '.');
    int found = -1;

    if (dot != NULL) {
        snprintf(section, sizeof(section), "%.*s", (int)(dot - name), name);
        found = sl_option_find(section, dot + 1);
        sl_option_suggest_flag(section, dot + 1, hint, sizeof(hint));
        return found >= 0 ? found : refuse(l, "starlingd: unknown flag --%.60s%s", name, hint);
    }
    for (uint32_t i = 0; i < sl_option_count(); i++) {
        if (strcmp(sl_option_at(i)->key, name) != 0 ||
            strcmp(sl_option_at(i)->section, "port.b") == 0)
            continue;
        if (found >= 0)
            return refuse(l, "starlingd: flag --%s is ambiguous; write --%s.%s or --%s.%s", name,
                          sl_option_at((uint32_t)found)->section, name, sl_option_at(i)->section,
                          name);
        found = (int)i;
    }
    sl_option_suggest_flag(NULL, name, hint, sizeof(hint));
    return found >= 0 ? found : refuse(l, "starlingd: unknown flag --%.60s%s", name, hint);
}

/* Takes --name=value or --name value; returns how many arguments that were. */
static int take_flag(struct loader *l, char *const argv[])
{
    char name[128];
    size_t length = strcspn(argv[0] + 2, "=");
    const char *value = argv[0][2 + length] == '=' ? argv[0] + 3 + length : argv[1];
    int used = argv[0][2 + length] == '=' ? 1 : 2;

    snprintf(name, sizeof(name), "%.*s", (int)length, argv[0] + 2);
    int row = strcmp(name, "config") == 0 ? 0 : find_flag(l, name);
    if (row < 0)
        return row;
    if (value == NULL)
        return refuse(l, "starlingd: --%s needs a value", name);
    if (strcmp(name, "config") == 0) {
        l->config = value;
        return used;
    }
    if (l->options->origin[row] == SL_ORIGIN_FLAG)
        return refuse(l, "starlingd: --%s is given twice; keep one", name);
    int error = keep(l, row, value, SL_ORIGIN_FLAG);
    return error ? error : used;
}

static void print_version(FILE *out)
{
    fprintf(out, "starlingd %s\n", sl_build_version);
}

/* Prints nothing before all flags have been accepted. */
static int take_flags(struct loader *l, int argc, char *const argv[], FILE *out)
{
    void (*print)(FILE *) = NULL;
    for (int i = 1, used; i < argc; i += used) {
        const char *flag = argv[i];
        used = 1;
        if (strcmp(flag, "--help") == 0 || strcmp(flag, "-h") == 0)
            print = print_help;
        else if (strcmp(flag, "--print-config") == 0)
            print = sl_options_print_example;
        else if (strcmp(flag, "--version") == 0 || strcmp(flag, "-V") == 0)
            print = print_version;
        else if (strcmp(flag, "--check") == 0)
            l->only_checks = true;
        else if (strncmp(flag, "--", 2) != 0 || flag[2] == '\0')
            return refuse_argument(l, flag);
        else if ((used = take_flag(l, argv + i)) < 0)
            return used;
    }
    if (print == NULL)
        return SL_OPTIONS_RUN;
    print(out);
    return SL_OPTIONS_ANSWERED;
}

static int read_file(struct loader *l)
{
    if (l->config == NULL && access(SL_OPTIONS_FILE, F_OK) != 0 &&
        !sl_opener_has(sl_opener_file, SL_OPTIONS_FILE))
        return 0;
    if (l->config == NULL)
        l->config = SL_OPTIONS_FILE;
    if (strlen(l->config) >= sizeof(l->options->file))
        return refuse(l, "starlingd: the file name after --config is too long");
    memcpy(l->options->file, l->config, strlen(l->config) + 1);
    return sl_config_file_read(l->config, take_entry, l, l->why, l->why_bytes);
}

static int refuse_value(struct loader *l, const struct sl_option *o, const char *text,
                        const char *reason)
{
    char where[PATH_MAX + 16], shown[64];
    sl_options_where(l->options, o->section, o->key, where, sizeof(where));
    snprintf(shown, sizeof(shown), "%s", text);
    sl_port_spec_redact(shown);
    return refuse(l, "%s: [%s] %s = %.60s: %s", where, o->section, o->key, shown, reason);
}

static int understand(struct loader *l, uint32_t row)
{
    const struct sl_option *o = sl_option_at(row);
    const char *text = l->text[row] != NULL ? l->text[row] : o->fallback;
    char reason[256];

    if (text == NULL && o->example != NULL && l->config == NULL)
        return refuse(l,
                      "starlingd: missing --%s.%s=%s; add it, or write " SL_OPTIONS_FILE
                      ", or name another file with --config: `starlingd --print-config` writes one",
                      o->section, o->key, o->example);
    if (text == NULL && o->example != NULL)
        return refuse(l, "%s: missing key '%s' in [%s]; add '%s = %s' there or --%s.%s=%s",
                      l->config, o->key, o->section, o->key, o->example, o->section, o->key,
                      o->example);
    if (text == NULL || sl_option_parse(o, text, l->options, reason, sizeof(reason)) == 0)
        return 0;
    return refuse_value(l, o, text, reason);
}

static int apply_protocol_options(struct loader *l)
{
    const char *values[SL_PROTOCOL_OPTION_COUNT];
    enum sl_protocol_option failed;
    char reason[256];
    for (enum sl_protocol_option i = 0; i < SL_PROTOCOL_OPTION_COUNT; i++)
        values[i] = l->text[sl_option_find("protocol", sl_protocol_option_name(i))];
    if (sl_protocol_options_apply(&l->options->config, values, &failed, reason, sizeof(reason)) ==
        0)
        return 0;
    const int row = sl_option_find("protocol", sl_protocol_option_name(failed));
    return refuse_value(l, sl_option_at((uint32_t)row), values[failed], reason);
}

/* A megabyte has room for the tables and the state of this many members that sign. */
#define MEMBERS_PER_MB 700

static int understand_all(struct loader *l)
{
    struct sl_config *config = &l->options->config;
    int error = understand(l, (uint32_t)sl_option_find("cluster", "profile"));
    if (error == 0)
        error = sl_profile_load(config, l->options->profile);
    if (error == 0)
        error = apply_protocol_options(l);
    for (uint32_t row = 0; error == 0 && row < sl_option_count(); row++) {
        if (strcmp(sl_option_at(row)->section, "protocol") != 0)
            error = understand(l, row);
    }
    if (l->text[sl_option_find("eal", "memory")] == NULL &&
        config->max_members > SL_MEMBERS_DEFAULT)
        l->options->memory_mb += config->max_members / MEMBERS_PER_MB;
    return error;
}

int sl_options_load(struct sl_options *options, int argc, char *const argv[], FILE *out, char *why,
                    size_t why_bytes)
{
    struct loader l = {.options = options, .why = why, .why_bytes = why_bytes};
    memset(options, 0, sizeof(*options));
    int result = take_flags(&l, argc, argv, out);
    if (result == SL_OPTIONS_RUN)
        result = read_file(&l);
    if (result == SL_OPTIONS_RUN)
        result = understand_all(&l);
    if (result == SL_OPTIONS_RUN)
        result = sl_options_check(options, why, why_bytes);
    for (uint32_t row = 0; row < sl_option_count(); row++)
        free(l.text[row]);
    if (result < 0) { /* one line, whatever bytes were quoted */
        for (char *at = why; *at != '\0'; at++) {
            if (iscntrl((unsigned char)*at))
                *at = '?';
        }
    }
    return result == SL_OPTIONS_RUN && l.only_checks ? SL_OPTIONS_CHECK : result;
}
