/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/reload.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dataplane/config/option_value.h"
#include "dataplane/config/options_load.h"
#include "dataplane/daemon/module.h"
#include "lib/api/certificates.h"
#include "lib/api/macros.h"
#include "ports/os/credential_file.h"
#include "ports/os/log_event.h"

static bool is_reloadable(const struct sl_reload *r, const struct sl_option *o)
{
    SL_MODULES_WITH (sl_daemon_modules, can_reload, m) {
        if (m->can_reload(r, o))
            return true;
    }
    return (strcmp(o->section, "log") == 0 && strcmp(o->key, "level") == 0) ||
           (strcmp(o->section, "join") == 0 && strcmp(o->key, "seeds") == 0) ||
           (strcmp(o->section, "node") == 0 && strcmp(o->key, "tags") == 0);
}

void sl_reload_append_option(char names[SL_NODE_KEYS_TEXT_BYTES], const char *section,
                             const char *key)
{
    size_t used = strlen(names);
    snprintf(names + used, SL_NODE_KEYS_TEXT_BYTES - used, "%s%s.%s", used > 0 ? ", " : "", section,
             key);
}

/*
 * Return true if the option is an automatically selected address. Such an address follows the
 * host's, so a change needs no restart.
 */
static bool is_auto_address(const struct sl_reload *r, const struct sl_option *o)
{
    return (o->type == SL_OPTION_PREFIX4 || o->type == SL_OPTION_PREFIX6) &&
           strcmp(o->section, "port") == 0 && r->options->auto_address && r->fresh->auto_address;
}

/* Return true if the option is unset and its default may depend on another, such as max_members. */
static bool is_derived_default(const struct sl_reload *r, uint32_t row)
{
    const char *section = sl_option_at(row)->section;
    return r->options->origin[row] == 0 && r->fresh->origin[row] == 0 &&
           (strcmp(section, "protocol") == 0 || strcmp(section, "eal") == 0);
}

/* List the changed options that take effect only after a restart. */
static void list_restart_options(const struct sl_reload *r, char waiting[SL_NODE_KEYS_TEXT_BYTES])
{
    for (uint32_t i = 0; i < sl_option_count(); i++) {
        const struct sl_option *o = sl_option_at(i);
        if (!is_reloadable(r, o) && !is_auto_address(r, o) && !is_derived_default(r, i) &&
            !sl_option_is_equal(o, r->options, r->fresh))
            sl_reload_append_option(waiting, o->section, o->key);
    }
}

static void apply_log_level(struct sl_reload *r, const struct sl_options *fresh)
{
    if (r->options->log_level == fresh->log_level)
        return;
    r->options->log_level = fresh->log_level;
    sl_log_set_level((enum sl_log_level)fresh->log_level);
    sl_reload_append_option(r->result.applied, "log", "level");
}

static void apply_seeds(struct sl_reload *r, const struct sl_options *fresh)
{
    struct sl_options *o = r->options;
    if (o->seed_count == fresh->seed_count && memcmp(o->seeds, fresh->seeds, sizeof(o->seeds)) == 0)
        return;
    o->seed_count = fresh->seed_count;
    memcpy(o->seeds, fresh->seeds, sizeof(o->seeds));
    const int error = sl_joiner_update_seeds(r->joiner, NULL, 0);
    sl_reload_append_option(error == 0 ? r->result.applied : r->result.waiting, "join", "seeds");
}

static void end_reload(struct sl_reload *r)
{
    sl_node_reloaded_fn done = r->done;
    free(r->fresh);
    r->fresh = NULL;
    r->done = NULL;
    sl_service_report_reload(r->service, false);
    if (done != NULL)
        done(r->done_context, &r->result);
    if (r->again)
        sl_reload(r);
}

static void apply_remaining_options(struct sl_reload *r)
{
    const struct sl_node_reloaded *result = &r->result;
    static const struct sl_log_event event = {.id = SL_LOG_ID_RELOAD};
    apply_seeds(r, r->fresh);
    apply_log_level(r, r->fresh);
    sl_log_event_line(SL_LOG_NOTICE, &event, "reload: reread %s; applied: %s%s%s",
                      r->options->file[0] != '\0' ? r->options->file : r->options->certificate,
                      result->applied[0] != '\0' ? result->applied : "nothing",
                      result->waiting[0] != '\0' ? "; needs a restart: " : "", result->waiting);
    end_reload(r);
}

void sl_reload_continue(struct sl_reload *r)
{
    const struct sl_daemon_module *m;
    while ((m = sl_daemon_modules[r->next_module]) != NULL && m->reload == NULL)
        r->next_module++;
    if (m == NULL) {
        apply_remaining_options(r);
        return;
    }
    r->next_module++;
    m->reload(r);
}

static void on_tags_applied(void *context, uint64_t token, int result)
{
    struct sl_reload *r = context;
    (void)token;
    if (result == 0) {
        memcpy(r->options->tags, r->fresh->tags, sizeof(r->fresh->tags));
        sl_reload_append_option(r->result.applied, "node", "tags");
    } else {
        snprintf(r->result.error, sizeof(r->result.error),
                 "cannot apply the tags: %s; reload again", strerror(-result));
        SL_LOG(SL_LOG_WARNING, "reload: %s", r->result.error);
    }
    sl_reload_continue(r);
}

static void apply_tags(struct sl_reload *r)
{
    struct sl_tags_change change;
    if (strcmp(r->options->tags, r->fresh->tags) == 0) {
        sl_reload_continue(r);
        return;
    }
    memcpy(change.before, r->options->tags, sizeof(change.before));
    memcpy(change.after, r->fresh->tags, sizeof(change.after));
    struct sl_command command = {.run = sl_tags_reconfigure,
                                 .arguments = &change,
                                 .bytes = sizeof(change),
                                 .done = on_tags_applied,
                                 .context = r};
    int rc = r->node->submit(r->node->context, &command);
    if (rc != 0)
        on_tags_applied(r, 0, rc);
}

static bool has_certificate(const struct sl_options *o)
{
    return o->config.credentials != NULL && o->config.credentials->has_authority;
}

static void on_certificate_applied(void *context, uint64_t token, int result)
{
    struct sl_reload *r = context;
    (void)token;
    if (result == 0) {
        sl_reload_append_option(r->result.applied, "security", "cert_file");
    } else if (result != -EALREADY) {
        if (r->result.error[0] == '\0')
            snprintf(r->result.error, sizeof(r->result.error), "%.160s: %s",
                     r->options->certificate, sl_certificate_strerror(result));
        SL_LOG(SL_LOG_WARNING, "reload: keeping the current certificate: %s", r->result.error);
    }
    apply_tags(r);
}

/*
 * Reread the certificate and pass it to the engine. A new path has no effect, because the
 * privileged broker opens only the paths registered at startup.
 */
static void reload_certificate(struct sl_reload *r)
{
    struct sl_certificate certificate;
    if (!has_certificate(r->options)) {
        apply_tags(r);
        return;
    }
    const struct sl_command command = {.run = sl_engine_set_certificate,
                                       .arguments = &certificate,
                                       .bytes = sizeof(certificate),
                                       .done = on_certificate_applied,
                                       .context = r};
    int rc = sl_certificate_reload(r->options->certificate, &r->options->config, &certificate,
                                   r->result.error, sizeof(r->result.error));
    if (rc == 0)
        rc = r->node->submit(r->node->context, &command);
    if (rc != 0)
        on_certificate_applied(r, 0, rc);
}

/* Returns an sl_options_result or -errno, with the reason in `errbuf`. */
static int load_new_options(struct sl_reload *r, char errbuf[SL_OPTIONS_ERRBUF_SIZE])
{
    if (r->options->file[0] == '\0' && !has_certificate(r->options)) {
        snprintf(errbuf, SL_OPTIONS_ERRBUF_SIZE,
                 "there is no configuration file to read; start the node with --config FILE");
        return -ENOENT;
    }
    r->fresh = calloc(1, sizeof(*r->fresh));
    if (r->fresh == NULL) {
        snprintf(errbuf, SL_OPTIONS_ERRBUF_SIZE, "out of memory");
        return -ENOMEM;
    }
    return sl_options_load(r->fresh, r->argc, r->argv, stderr, errbuf, SL_OPTIONS_ERRBUF_SIZE);
}

static bool modules_accept_reload(struct sl_reload *r)
{
    SL_MODULES_WITH (sl_daemon_modules, accepts_reload, m) {
        if (!m->accepts_reload(r))
            return false;
    }
    return true;
}

void sl_reload(struct sl_reload *r)
{
    static const struct sl_log_event failed = {.id = SL_LOG_ID_RELOAD_FAILED};
    r->again = r->fresh != NULL;
    if (r->again)
        return;
    r->result = (struct sl_node_reloaded){.applied = ""};
    sl_service_report_reload(r->service, true);
    _Static_assert(sizeof(r->result.error) >= SL_OPTIONS_ERRBUF_SIZE, "error buffer is too small");
    if (load_new_options(r, r->result.error) == SL_OPTIONS_RUN && modules_accept_reload(r)) {
        r->result.error[0] = '\0';
        r->next_module = 0;
        list_restart_options(r, r->result.waiting);
        reload_certificate(r);
        return;
    }
    sl_log_event_line(SL_LOG_ERROR, &failed, "reload: no changes applied: %s", r->result.error);
    end_reload(r);
}

int sl_reload_with_callback(struct sl_reload *r, sl_node_reloaded_fn done, void *done_context)
{
    if (r->fresh != NULL)
        return -EINPROGRESS;
    r->done = done;
    r->done_context = done_context;
    sl_reload(r);
    return 0;
}
