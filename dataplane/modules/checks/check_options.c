/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/checks/check_options.h"

#include <string.h>

#include "dataplane/config/config_module.h"
#include "dataplane/config/named_section.h"
#include "dataplane/config/option_value.h"
#include "dataplane/config/options_check.h"
#include "lib/base/macros.h"
#include "lib/host/failed_tags.h"

#define DURATION_NS_MIN (SL_SECOND_NS / 20)
#define DURATION_NS_MAX (3600 * SL_SECOND_NS)
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

#define OPTION(key, type, field, min, max, choices, fallback, help) \
    SL_OPTION("check", key, type, checks.all[0].field, min, max, choices, fallback, NULL, help)

static const struct sl_option keys[SL_CHECK_KEYS] = {
    OPTION("pid_file", STRING, pid_file, 0, 255, NULL, "",
           "PID file of a process that must be running. The check fails as soon as the process "
           "exits."),
    OPTION("tcp", STRING, tcp, 0, 255, NULL, "", "HOST:PORT that must accept a TCP connection."),
    OPTION("http", STRING, http, 0, 255, NULL, "", "URL that must return a 2xx or 3xx status."),
    OPTION("host", STRING, host, 0, 255, NULL, "",
           "With http, the name to use in the Host header and for TLS. The check still connects to "
           "the host in the URL."),
    OPTION("ca_file", STRING, ca_file, 0, 255, NULL, "",
           "With an https URL, a PEM file of the certificates to trust instead of the system's."),
    OPTION("tls_verify", CHOICE, skips_tls_verify, 0, 0, "yes|no", "yes",
           "With an https URL, whether to verify the server's certificate and name."),
    OPTION("command", STRING, command, 0, 255, NULL, "",
           "Shell command that must exit with status 0."),
    OPTION("user", NAME, user, 0, 63, NULL, "",
           "User to run the check as. See CHECKS in starlingd(8) for the default."),
    OPTION("interval", DURATION, interval_ns, 0, UINT64_MAX, NULL, "1s",
           "Interval between runs of the check, from 50ms to 1h."),
    OPTION("timeout", DURATION, timeout_ns, 0, UINT64_MAX, NULL, "1s",
           "Time limit for one run of the check, from 50ms to 1h. A run that takes longer is "
           "killed and counts as a failure. The default is the interval, and at least 1s."),
    OPTION("rise", NUMBER, rise, 1, 100, NULL, "2",
           "Number of consecutive successful runs before a failing check is considered healthy."),
    OPTION("fall", NUMBER, fall, 1, 100, NULL, "3",
           "Number of consecutive failed runs before the check is considered failing."),
    OPTION("on_failure", CHOICE, only_impairs, 0, 0, "release|impair", "release",
           "What a failure does to groups: release them, or move them only to a better candidate. "
           "Never use impair for a check that tests whether this node is the primary."),
    OPTION(
        "scope", CHOICE, is_group_only, 0, 0, "node|group", "node",
        "What a failure affects: the whole node, or only the failover groups that list the check."),
    OPTION("tag", NAME, tag, 0, SL_CHECK_TAG_SIZE - 1, NULL, "",
           "Key of one of node.tags. A failure then removes the node only from the pools and lists "
           "that select this tag."),
};

static struct sl_option option_for_check(uint32_t key, uint32_t index)
{
    struct sl_option option = keys[key];
    option.offset += index * sizeof(struct sl_check_config);
    return option;
}

static const struct sl_named_section section = {SL_CHECK_KEYS, option_for_check};

int sl_check_find(const struct sl_check_options *checks, const char *name)
{
    for (uint32_t i = 0; i < checks->count; i++) {
        if (strcmp(checks->all[i].name, name) == 0)
            return (int)i;
    }
    return -1;
}

const char *sl_check_find_undefined(const struct sl_check_options *checks,
                                    const struct sl_check_list *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (sl_check_find(checks, list->names[i]) < 0)
            return list->names[i];
    }
    return NULL;
}

static bool has_section(const char *name)
{
    return sl_section_instance_name(name, "check") != NULL;
}

static void derive_default_timeout(struct sl_check_config *c, const uint32_t lines[SL_CHECK_KEYS])
{
    for (uint32_t key = 0; key < SL_CHECK_KEYS; key++) {
        if (strcmp(keys[key].key, "timeout") == 0 && lines[key] == 0)
            c->timeout_ns = SL_MAX(c->interval_ns, SL_SECOND_NS);
    }
}

static int parse_entry(struct sl_options *o, const struct sl_config_entry *entry, char *errbuf,
                       size_t size)
{
    const char *name = sl_section_instance_name(entry->section, "check");
    const size_t length = strspn(name, NAME_CHARACTERS);
    if (length == 0 || length >= SL_CHECK_NAME_SIZE || name[length] != '\0')
        return sl_option_format_error(errbuf, size,
                                      "invalid name: use 1 to %d letters, digits, or -_.",
                                      SL_CHECK_NAME_SIZE - 1);
    if (sl_check_find(&o->checks, name) < 0) {
        if (o->checks.count == SL_CHECKS_MAX)
            return sl_option_format_error(errbuf, size, "too many checks: at most %d",
                                          SL_CHECKS_MAX);
        strcpy(o->checks.all[o->checks.count].name, name);
        sl_section_set_defaults(&section, o, o->checks.count++);
    }
    if (entry->key == NULL)
        return 0;
    const uint32_t index = (uint32_t)sl_check_find(&o->checks, name);
    const int rc =
        sl_section_parse(&section, o, index, o->checks.lines[index], entry, errbuf, size);
    derive_default_timeout(&o->checks.all[index], o->checks.lines[index]);
    return rc;
}

static bool is_http_url(const char *url)
{
    if (strncmp(url, "http://", 7) != 0 && strncmp(url, "https://", 8) != 0)
        return false;
    const char *authority = strchr(url, '/') + 2;
    const char *at = memrchr(authority, '@', strcspn(authority, "/?#"));
    return strcspn(at != NULL ? at + 1 : authority, ":/?# ") > 0;
}

bool sl_check_is_listed(const struct sl_check_list *list, const char *name)
{
    bool is_found = false;
    for (uint32_t i = 0; i < list->count; i++)
        is_found |= strcmp(list->names[i], name) == 0;
    return is_found;
}

static bool is_used_by_vip_group(const struct sl_options *o, const char *name)
{
    for (uint32_t group = 0; group < o->failover.group_count; group++) {
        if (sl_check_is_listed(&o->groups[group].checks, name))
            return true;
    }
    return false;
}

static int validate_check(const struct sl_options *o, const struct sl_check_config *c, char *errbuf,
                          size_t size)
{
    struct sl_seed target;
    if (!!c->pid_file[0] + !!c->tcp[0] + !!c->http[0] + !!c->command[0] != 1)
        return sl_option_format_error(errbuf, size,
                                      "set exactly one of pid_file, tcp, http, and command");
    if (c->pid_file[0] != '\0' && c->pid_file[0] != '/')
        return sl_option_format_error(
            errbuf, size, "pid_file = %.60s: expected an absolute path, such as /run/nginx.pid",
            c->pid_file);
    if (c->pid_file[0] != '\0' && c->user[0] != '\0')
        return sl_option_format_error(errbuf, size,
                                      "user = %s: has no effect with pid_file; remove it", c->user);
    if (c->tcp[0] != '\0' &&
        (sl_seed_parse(c->tcp, 0, &target, errbuf, size) != 0 || target.port == 0))
        return sl_option_format_error(
            errbuf, size, "tcp = %.60s: expected HOST:PORT, such as 127.0.0.1:80 or [::1]:80",
            c->tcp);
    /* The message omits the URL, which may contain a password. */
    if (c->http[0] != '\0' && !is_http_url(c->http))
        return sl_option_format_error(errbuf, size,
                                      "http: expected a URL, such as http://127.0.0.1/health");
    if (c->interval_ns < DURATION_NS_MIN || c->interval_ns > DURATION_NS_MAX)
        return sl_option_format_error(errbuf, size, "interval: must be between 50ms and 1h");
    if (c->timeout_ns < DURATION_NS_MIN || c->timeout_ns > DURATION_NS_MAX)
        return sl_option_format_error(errbuf, size, "timeout: must be between 50ms and 1h");
    if (c->is_group_only && !is_used_by_vip_group(o, c->name))
        return sl_option_format_error(errbuf, size,
                                      "scope = group: no group lists this check; add it to "
                                      "'checks' in a [group NAME] section");
    if (!c->is_group_only && o->config.max_kv_keys == 0)
        return sl_option_format_error(
            errbuf, size,
            "cannot announce check results with protocol.max_kv_keys = 0; set it above 0");
    return 0;
}

static int validate_http_options(const struct sl_check_config *c, char *errbuf, size_t size)
{
    const bool has_ca = c->ca_file[0] != '\0';
    if (c->host[0] != '\0' && c->http[0] == '\0')
        return sl_option_format_error(errbuf, size, "host: has no effect without http; remove it");
    if (c->host[strspn(c->host, NAME_CHARACTERS)] != '\0')
        return sl_option_format_error(
            errbuf, size, "host = %.60s: expected a name without a port, such as app.example",
            c->host);
    if ((has_ca || c->skips_tls_verify) && strncmp(c->http, "https://", 8) != 0)
        return sl_option_format_error(errbuf, size, "ca_file and tls_verify require an https URL");
    if (has_ca && c->skips_tls_verify)
        return sl_option_format_error(errbuf, size, "set only one of ca_file and tls_verify = no");
    return 0;
}

static bool has_tag_key(const char *lines, const char *key)
{
    for (const char *at = lines; (at = strstr(at, key)) != NULL; at++) {
        if ((at == lines || at[-1] == '\n') && strcspn(at, "=") == strlen(key))
            return true;
    }
    return false;
}

/* `checked` collects the tags of all checks, because they may all fail at once. */
static int validate_tag(const struct sl_options *o, const struct sl_check_config *c,
                        struct sl_failed_tags *checked, char *errbuf, size_t size)
{
    if (c->tag[0] == '\0')
        return 0;
    if (c->is_group_only)
        return sl_option_format_error(errbuf, size, "set only one of tag and scope = group");
    if (!has_tag_key(o->tags, c->tag))
        return sl_option_format_error(
            errbuf, size, "tag = %s: expected a key from node.tags, such as 'web' for web=80",
            c->tag);
    if (!sl_failed_tags_add(checked, c->tag))
        return sl_option_format_error(errbuf, size, "tag = %s: at most %d tags can have checks",
                                      c->tag, SL_FAILED_TAGS_MAX);
    return 0;
}

static int validate_check_sections(const struct sl_option_check *all)
{
    const struct sl_options *o = all->options;
    char reason[SL_OPTIONS_ERRBUF_SIZE];
    struct sl_failed_tags checked = {.count = 0};
    for (uint32_t i = 0; i < o->checks.count; i++) {
        if (validate_check(o, &o->checks.all[i], reason, sizeof(reason)) != 0 ||
            validate_http_options(&o->checks.all[i], reason, sizeof(reason)) != 0 ||
            validate_tag(o, &o->checks.all[i], &checked, reason, sizeof(reason)) != 0)
            return sl_option_format_error(all->errbuf, all->errbuf_size, "%s: [check %s] %s",
                                          o->file, o->checks.all[i].name, reason);
    }
    return 0;
}

static void print_section(FILE *out)
{
    fputs("\n# A node gets no traffic while a health check fails. Add a section for each check,\n"
          "# with exactly one of pid_file, tcp, http, and command.\n#   [check NAME]\n",
          out);
    sl_section_print(&section, out);
}

const struct sl_config_module sl_checks_config_module = {
    .check = validate_check_sections,
    .has_section = has_section,
    .parse_entry = parse_entry,
    .print_section = print_section,
};
