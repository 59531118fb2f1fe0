/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/reload.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "dataplane/config/option_value.h"
#include "dataplane/config/options_load.h"
#include "dataplane/daemon/module.h"
#include "lib/base/macros.h"
#include "lib/host/certificates.h"
#include "ports/os/files/credential_file.h"
#include "ports/os/log_event.h"

static bool is_reloadable(const struct sl_reload *reload, const struct sl_option *option)
{
    SL_MODULES_WITH (sl_daemon_modules, can_reload, m) {
        if (m->can_reload(reload, option))
            return true;
    }
    return (strcmp(option->section, "log") == 0 && strcmp(option->key, "level") == 0) ||
           (strcmp(option->section, "join") == 0 && strcmp(option->key, "seeds") == 0) ||
           (strcmp(option->section, "node") == 0 && strcmp(option->key, "tags") == 0);
}

void sl_reload_append_option(char names[SL_NODE_KEYS_TEXT_BYTES], const char *section,
                             const char *key)
{
    size_t used = strlen(names);
    snprintf(names + used, SL_NODE_KEYS_TEXT_BYTES - used, "%s%s.%s", used > 0 ? ", " : "", section,
             key);
}

void sl_reload_report_error(struct sl_reload *reload, const char *format, ...)
{
    char text[sizeof(reload->result.error)];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (reload->result.error[0] == '\0')
        strcpy(reload->result.error, text);
    SL_LOG(SL_LOG_WARNING, "reload: %s", text);
}

static bool is_auto_family(const struct sl_options *o, bool is_v6)
{
    return o->auto_address || (is_v6 ? o->v6.is_auto : o->v4.is_auto);
}

/*
 * Return true if the option is an automatically selected address. Such an address follows the
 * host's, so a change needs no restart.
 */
static bool is_auto_address(const struct sl_reload *reload, const struct sl_option *option)
{
    const bool is_v6 = option->type == SL_OPTION_PREFIX6;
    return (is_v6 || option->type == SL_OPTION_PREFIX4) && strcmp(option->section, "port") == 0 &&
           is_auto_family(reload->options, is_v6) && is_auto_family(reload->fresh, is_v6);
}

/* Return true if the option is unset and its default may depend on another, such as max_members. */
static bool is_derived_default(const struct sl_reload *reload, uint32_t row)
{
    const char *section = sl_option_by_index(row)->section;
    return reload->options->origin[row] == 0 && reload->fresh->origin[row] == 0 &&
           (strcmp(section, "protocol") == 0 || strcmp(section, "eal") == 0);
}

/* List the changed options that take effect only after a restart. */
static void list_restart_options(const struct sl_reload *reload,
                                 char waiting[SL_NODE_KEYS_TEXT_BYTES])
{
    for (uint32_t i = 0; i < sl_option_count(); i++) {
        const struct sl_option *option = sl_option_by_index(i);
        if (!is_reloadable(reload, option) && !is_auto_address(reload, option) &&
            !is_derived_default(reload, i) &&
            !sl_option_is_equal(option, reload->options, reload->fresh))
            sl_reload_append_option(waiting, option->section, option->key);
    }
}

static void apply_log_level(struct sl_reload *reload, const struct sl_options *fresh)
{
    if (reload->options->log_level == fresh->log_level)
        return;
    reload->options->log_level = fresh->log_level;
    sl_log_set_level((enum sl_log_level)fresh->log_level);
    sl_reload_append_option(reload->result.applied, "log", "level");
}

static void apply_seeds(struct sl_reload *reload, const struct sl_options *fresh)
{
    struct sl_options *o = reload->options;
    if (o->seed_count == fresh->seed_count && memcmp(o->seeds, fresh->seeds, sizeof(o->seeds)) == 0)
        return;
    o->seed_count = fresh->seed_count;
    memcpy(o->seeds, fresh->seeds, sizeof(o->seeds));
    const int error = sl_joiner_update_seeds(reload->joiner, NULL, 0);
    sl_reload_append_option(error == 0 ? reload->result.applied : reload->result.waiting, "join",
                            "seeds");
}

static void report_result(struct sl_reload *reload)
{
    sl_node_reloaded_fn done = reload->done;
    reload->done = NULL;
    reload->is_forced = false;
    sl_service_report_reload(reload->service, false);
    if (done != NULL)
        done(reload->done_context, &reload->result);
}

static void end_reload(struct sl_reload *reload)
{
    reload->state = SL_RELOAD_IDLE;
    report_result(reload);
    if (reload->again)
        sl_reload(reload);
}

static void apply_remaining_options(struct sl_reload *reload)
{
    const struct sl_node_reloaded *result = &reload->result;
    static const struct sl_log_event event = {.id = SL_LOG_ID_RELOAD};
    apply_seeds(reload, reload->fresh);
    apply_log_level(reload, reload->fresh);
    sl_log_event_line(SL_LOG_NOTICE, &event, "reload: reread %s; applied: %s%s%s",
                      reload->options->file[0] != '\0' ? reload->options->file
                                                       : reload->options->certificate,
                      result->applied[0] != '\0' ? result->applied : "nothing",
                      result->waiting[0] != '\0' ? "; needs a restart: " : "", result->waiting);
    end_reload(reload);
}

void sl_reload_continue(struct sl_reload *reload)
{
    const struct sl_daemon_module *m;
    while ((m = sl_daemon_modules[reload->next_module]) != NULL && m->reload == NULL)
        reload->next_module++;
    if (m == NULL) {
        apply_remaining_options(reload);
        return;
    }
    reload->next_module++;
    m->reload(reload);
}

static void on_tags_applied(void *context, uint64_t token, int result)
{
    struct sl_reload *reload = context;
    (void)token;
    if (result == 0) {
        memcpy(reload->options->tags, reload->fresh->tags, sizeof(reload->fresh->tags));
        sl_reload_append_option(reload->result.applied, "node", "tags");
    } else {
        sl_reload_report_error(reload, "cannot apply the tags: %s; reload again",
                               strerror(-result));
    }
    sl_reload_continue(reload);
}

static void apply_tags(struct sl_reload *reload)
{
    struct sl_tags_change change;
    if (strcmp(reload->options->tags, reload->fresh->tags) == 0) {
        sl_reload_continue(reload);
        return;
    }
    memcpy(change.before, reload->options->tags, sizeof(change.before));
    memcpy(change.after, reload->fresh->tags, sizeof(change.after));
    struct sl_command command = {.run = sl_tags_reconfigure,
                                 .arguments = &change,
                                 .bytes = sizeof(change),
                                 .done = on_tags_applied,
                                 .context = reload};
    int rc = reload->node->submit(reload->node->context, &command);
    if (rc != 0)
        on_tags_applied(reload, 0, rc);
}

static bool has_certificate(const struct sl_options *o)
{
    return o->signing_mode != SL_SIGNING_MODE_OFF && o->authority[0] != '\0';
}

static void on_certificate_applied(void *context, uint64_t token, int result)
{
    struct sl_reload *reload = context;
    (void)token;
    if (result == 0) {
        sl_reload_append_option(reload->result.applied, "security", "cert_file");
    } else if (result != -EALREADY) {
        if (reload->result.error[0] == '\0')
            snprintf(reload->result.error, sizeof(reload->result.error), "%.160s: %s",
                     reload->options->certificate, sl_certificate_strerror(result));
        SL_LOG(SL_LOG_WARNING, "reload: keeping the current certificate: %s", reload->result.error);
    }
    apply_tags(reload);
}

static void apply_certificate(struct sl_reload *reload)
{
    const struct sl_credential *file = &reload->files.certificate;
    if (!has_certificate(reload->options)) {
        apply_tags(reload);
        return;
    }
    const struct sl_command command = {.run = sl_engine_set_certificate,
                                       .arguments = &file->certificate,
                                       .bytes = sizeof(file->certificate),
                                       .done = on_certificate_applied,
                                       .context = reload};
    int rc = -EINVAL;
    strcpy(reload->result.error, reload->files.certificate_error);
    if (reload->result.error[0] == '\0')
        rc = sl_certificate_check_renewal(reload->options->certificate, file,
                                          &reload->options->config, reload->result.error,
                                          sizeof(reload->result.error));
    if (rc == 0)
        rc = reload->node->submit(reload->node->context, &command);
    if (rc != 0)
        on_certificate_applied(reload, 0, rc);
}

/* Return false, with the reason in reload->files.error, if the reload must change nothing. */
static bool load_options(struct sl_reload *reload)
{
    char *errbuf = reload->files.error;
    const size_t size = sizeof(reload->files.error);
    if (reload->options->file[0] == '\0' && !has_certificate(reload->options)) {
        snprintf(errbuf, size,
                 "there is no configuration file to read; start the node with --config FILE");
        return false;
    }
    const int rc = sl_options_load(reload->fresh, reload->argc, reload->argv, stderr, errbuf, size);
    if (reload->options->file[0] != '\0' && reload->fresh->file[0] == '\0') {
        snprintf(errbuf, size, SL_OPTIONS_FILE " is missing; restore it, and reload again");
        return false;
    }
    bool is_valid = rc == SL_OPTIONS_RUN;
    SL_MODULES_WITH (sl_daemon_modules, load, m)
        is_valid = is_valid && m->load(reload);
    return is_valid;
}

void sl_reload_load(struct sl_reload *reload)
{
    struct sl_reload_files *files = &reload->files;
    reload->fresh = &files->options;
    if (!load_options(reload))
        return;
    files->error[0] = files->certificate_error[0] = '\0';
    /* A new path of the certificate takes effect only after a restart. */
    if (has_certificate(reload->options))
        (void)sl_certificate_reload(reload->options->certificate, &files->certificate,
                                    files->certificate_error, sizeof(files->certificate_error));
    SL_MODULES_WITH (sl_daemon_modules, commit, m)
        m->commit(reload);
}

static void set_failure(struct sl_reload *reload, const char *error)
{
    static const struct sl_log_event failed = {.id = SL_LOG_ID_RELOAD_FAILED};
    static_assert(sizeof(reload->result.error) >= SL_OPTIONS_ERRBUF_SIZE,
                  "error buffer is too small");
    reload->result = (struct sl_node_reloaded){.applied = ""};
    strcpy(reload->result.error, error);
    sl_log_event_line(SL_LOG_ERROR, &failed, "reload: no changes applied: %s", error);
}

void sl_reload_apply(struct sl_reload *reload)
{
    if (reload->files.error[0] != '\0') {
        set_failure(reload, reload->files.error);
        end_reload(reload);
        return;
    }
    reload->state = SL_RELOAD_APPLYING;
    reload->fresh = &reload->files.options;
    reload->result = (struct sl_node_reloaded){.applied = ""};
    reload->next_module = 0;
    list_restart_options(reload, reload->result.waiting);
    SL_MODULES_WITH (sl_daemon_modules, begin_reload, m)
        m->begin_reload(reload);
    apply_certificate(reload);
}

void sl_reload_stop_waiting(struct sl_reload *reload, const char *error)
{
    if (reload->state != SL_RELOAD_LOADING)
        return;
    set_failure(reload, error);
    report_result(reload);
}

void sl_reload(struct sl_reload *reload)
{
    reload->again = reload->state != SL_RELOAD_IDLE;
    if (reload->again)
        return;
    reload->state = SL_RELOAD_LOADING;
    sl_service_report_reload(reload->service, true);
    if (reload->start_loader(reload) != 0) {
        set_failure(reload,
                    "starling-broker is not responding; reload again, or restart starlingd");
        end_reload(reload);
    }
}

int sl_reload_with_callback(struct sl_reload *reload, bool is_forced, sl_node_reloaded_fn done,
                            void *done_context)
{
    if (reload->state != SL_RELOAD_IDLE)
        return -EINPROGRESS;
    reload->is_forced = is_forced;
    reload->done = done;
    reload->done_context = done_context;
    sl_reload(reload);
    return 0;
}
