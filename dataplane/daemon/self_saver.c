/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/self_saver.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "dataplane/config/state_path.h"
#include "lib/base/macros.h"
#include "lib/host/certificates.h"
#include "lib/host/engine.h"
#include "lib/host/word.h"
#include "lib/text/lines.h"
#include "ports/os/clocks.h"
#include "ports/os/dns/seed.h"
#include "ports/os/files/saved_file.h"
#include "ports/os/files/text_file.h"
#include "ports/os/log.h"
#include "ports/os/loop.h"
#include "ports/os/plain_text.h"

/* ---- File format ---- */

/* Far above SL_SELF_TEXT_BYTES, because each crash during a write may leave another copy. */
#define FILE_BYTES_MAX 65536

#define LINE_BYTES 128
#define ALL_LEFT   "members none"
#define SELF_LEFT  "left"

/* Record a service state, with the effect that sl_service_announce() has. */
static void apply_service(struct sl_self_state *stored, enum sl_service service, uint64_t for_s,
                          uint64_t until_s)
{
    const struct sl_saved_period period = {true, for_s, until_s}, none = {};
    stored->window = service == SL_SERVICE_MAINTENANCE ? period : none;
    if (service != SL_SERVICE_MAINTENANCE)
        stored->drain = service == SL_SERVICE_DRAINING ? period : none;
}

/* Return true if the line is a valid service line. */
static bool parse_service_line(struct sl_self_state *stored, const char *line)
{
    char name[16];
    uint64_t for_s = 0, until_s = 0;
    int fields = sscanf(line, "service %15s %" SCNu64 " %" SCNu64, name, &for_s, &until_s);
    for (uint32_t s = 0; s < SL_SERVICE_UNHEALTHY && (fields == 1 || fields == 3); s++) {
        bool needs_end = s == SL_SERVICE_MAINTENANCE;
        if (strcmp(name, sl_service_name((enum sl_service)s)) != 0 || (needs_end && for_s == 0))
            continue;
        apply_service(stored, s, for_s, until_s);
        return true;
    }
    return false;
}

static void parse_spared_line(struct sl_self_state *stored, const char *line)
{
    struct sl_expiry_span span;
    if (sscanf(line, "spared %" SCNu32 " %" SCNu32, &span.first_s, &span.last_s) == 2)
        stored->spared = span;
}

static void parse_member_line(struct sl_self_state *stored, const char *line)
{
    char text[LINE_BYTES], errbuf[256];
    struct sl_seed seed;
    if (sscanf(line, "member %127s", text) != 1 ||
        sl_seed_parse(text, 0, &seed, errbuf, sizeof(errbuf)) != 0 || !seed.numeric)
        return;
    if (stored->member_count == SL_FORMER_PEERS_MAX) {
        memmove(stored->members, stored->members + 1,
                (SL_FORMER_PEERS_MAX - 1) * sizeof(stored->members[0]));
        stored->member_count--;
    }
    stored->members[stored->member_count++] = seed.endpoint;
}

/*
 * Parse the file, skipping unknown lines. A crash may leave parts of older contents, so service
 * lines apply in order and an unterminated line is ignored. Return false if there is no service
 * line, which every version of the file has.
 */
static bool parse_state(const char *text, size_t bytes, struct sl_self_state *stored)
{
    bool has_service = false;
    struct sl_lines at = {.next = text, .end = text + bytes};
    while (sl_lines_next_entry(&at) && (at.next < at.end || at.end[-1] == '\n')) {
        char line[LINE_BYTES];
        if (snprintf(line, sizeof(line), "%.*s", (int)at.bytes, at.text) >= (int)sizeof(line))
            continue;
        has_service |= parse_service_line(stored, line);
        parse_spared_line(stored, line);
        parse_member_line(stored, line);
        stored->had_peers |= stored->member_count > 0 || strcmp(line, ALL_LEFT) == 0;
        stored->has_left |= strcmp(line, SELF_LEFT) == 0;
    }
    return has_service;
}

static int format_service_line(char *out, enum sl_service service, struct sl_saved_period period)
{
    const char *name = sl_service_name(service);
    if (period.for_s == 0)
        return snprintf(out, LINE_BYTES, "service %s\n", name);
    return snprintf(out, LINE_BYTES, "service %s %" PRIu64 " %" PRIu64 "\n", name, period.for_s,
                    period.until_s);
}

/* Format the contents of the state file into `out`, and return their length. */
static size_t format_state(const struct sl_self_state *stored, char out[SL_SELF_TEXT_BYTES])
{
    int used = 0;
    if (stored->drain.is_set)
        used += format_service_line(out, SL_SERVICE_DRAINING, stored->drain);
    if (stored->window.is_set)
        used += format_service_line(out + used, SL_SERVICE_MAINTENANCE, stored->window);
    if (used == 0)
        used = format_service_line(out, SL_SERVICE_SERVING, (struct sl_saved_period){});
    if (!sl_expiry_span_is_empty(stored->spared))
        used += snprintf(out + used, SL_SELF_TEXT_BYTES - (size_t)used,
                         "spared %" PRIu32 " %" PRIu32 "\n", stored->spared.first_s,
                         stored->spared.last_s);
    for (uint32_t i = 0; i < stored->member_count; i++)
        used += snprintf(out + used, SL_SELF_TEXT_BYTES - (size_t)used, "member %s\n",
                         sl_endpoint_text(&stored->members[i]).text);
    if (stored->had_peers && stored->member_count == 0)
        used += snprintf(out + used, SL_SELF_TEXT_BYTES - (size_t)used, ALL_LEFT "\n");
    if (stored->has_left && !stored->had_peers)
        used += snprintf(out + used, SL_SELF_TEXT_BYTES - (size_t)used, SELF_LEFT "\n");
    return (size_t)used;
}

/*
 * Return the command that continues the period at `now_s`, or SERVING if it is over. Cap the
 * remaining time at the announced duration, in case the clock was set back.
 */
static struct sl_service_command remainder_of(struct sl_saved_period period,
                                              enum sl_service service, uint64_t now_s)
{
    uint64_t left_s = period.until_s > now_s ? period.until_s - now_s : 0;
    left_s = SL_MIN(left_s, period.for_s);
    left_s = SL_MIN(left_s, SL_MAINTENANCE_NS_MAX / SL_SECOND_NS);
    if (!period.is_set || (period.for_s != 0 && left_s == 0))
        return (struct sl_service_command){.service = SL_SERVICE_SERVING};
    return (struct sl_service_command){.service = service, .for_ns = left_s * SL_SECOND_NS};
}

/* What remains of the saved periods. */
struct remainders {
    struct sl_service_command drain, window;
};

static struct remainders remainders_at(const struct sl_self_state *stored, uint64_t now_s)
{
    return (struct remainders){remainder_of(stored->drain, SL_SERVICE_DRAINING, now_s),
                               remainder_of(stored->window, SL_SERVICE_MAINTENANCE, now_s)};
}

static const char *effective_service_name(const struct remainders *left)
{
    const bool has_window = left->window.service == SL_SERVICE_MAINTENANCE;
    return sl_service_name(has_window ? SL_SERVICE_MAINTENANCE : left->drain.service);
}

/* ---- saving and reading ---- */

/* Delay before the next periodic save, after a failed write or once the member list is full. */
#define WRITE_BACKOFF_NS (10 * SL_SECOND_NS)

static uint64_t now_s(void)
{
    return sl_time_ns(CLOCK_REALTIME) / SL_SECOND_NS;
}

/* Raise an alarm if a restart would lose the current service state. */
static void update_save_alarm(const struct sl_self_saver *saver)
{
    const uint64_t at_s = now_s();
    const struct remainders now = remainders_at(&saver->current, at_s);
    const struct remainders next = remainders_at(&saver->saved, at_s);
    if (memcmp(&now, &next, sizeof(now)) == 0)
        sl_alarms_clear(saver->alarms, SL_ALARM_SAVE_FAILED, "service");
    else
        sl_alarms_raise(saver->alarms, SL_ALARM_SAVE_FAILED, "service", 0,
                        "give the node a writable directory (see STATE_DIRECTORY in starlingd(8)), "
                        "or set the node's state manually after each restart",
                        "this node will revert to %s after a restart because it cannot save its "
                        "current state, %s: %s: %s",
                        effective_service_name(&next), effective_service_name(&now), saver->path,
                        sl_saved_file_strerror(saver->error));
}

/* Write the snapshot in saver->writing to the state file. Runs on the disk thread. */
static int write_state_file(void *context)
{
    const struct sl_self_saver *saver = context;
    char text[SL_SELF_TEXT_BYTES];
    size_t bytes = format_state(&saver->writing, text);
    return saver->fd < 0 ? saver->fd : sl_saved_file_write(saver->fd, text, bytes);
}

static void start_save(struct sl_self_saver *saver)
{
    saver->is_dirty = saver->disk.began_ns != 0;
    if (saver->is_dirty)
        return;
    saver->writing = saver->current;
    sl_disk_thread_submit(&saver->disk);
}

static void read_state_file(struct sl_self_saver *saver, bool starts_drained)
{
    char text[FILE_BYTES_MAX], reason[SL_TEXT_FILE_ERRBUF_SIZE];
    const ssize_t bytes = sl_text_file_read(saver->fd, text, sizeof(text), reason, sizeof(reason));
    const char *problem = NULL;
    if (bytes < 0)
        problem = saver->fd < 0 ? sl_saved_file_strerror(saver->fd) : reason;
    else if (bytes > 0 && !parse_state(text, (size_t)bytes, &saver->saved))
        problem = "the file is damaged, or is not UTF-8 text";
    if (bytes <= 0 || problem != NULL)
        saver->saved.drain.is_set = starts_drained;
    if (problem != NULL && access(saver->path, F_OK) == 0)
        SL_LOG(SL_LOG_WARNING, "%s: %s; if this node was draining, run `starling drain`",
               saver->path, problem);
    saver->current = saver->saved;
}

/* ---- Service state changes (drain, maintenance, resume) ---- */

/*
 * A pending service state change, such as a drain. It waits first for the engine to apply it and
 * then for the state file to be written.
 */
struct sl_announcement {
    struct sl_self_saver *saver;
    struct sl_service_command service;
    sl_command_done_fn done;
    void *context;
    struct sl_announcement *next;
};

static void complete_announcements(struct sl_announcement *list, int result)
{
    for (struct sl_announcement *a; (a = list) != NULL; free(a)) {
        list = a->next;
        a->done(a->context, 0, result);
    }
}

static void on_service_state_applied(void *context, uint64_t token, int result)
{
    struct sl_announcement *a = context;
    struct sl_self_saver *saver = a->saver;
    uint64_t for_s = (a->service.for_ns + 999999999u) / SL_SECOND_NS;
    (void)token;
    if (result != 0) {
        complete_announcements(a, result);
        return;
    }
    if (a->service.service == SL_SERVICE_MAINTENANCE && for_s == 0) {
        apply_service(&saver->current, SL_SERVICE_DRAINING, 0, 0);
        for_s = SL_MAINTENANCE_NS_DEFAULT / SL_SECOND_NS;
    }
    apply_service(&saver->current, a->service.service, for_s, now_s() + for_s);
    a->next = saver->waiting;
    saver->waiting = a;
    start_save(saver);
}

void sl_self_saver_collect_write_result(struct sl_self_saver *saver)
{
    if (!sl_disk_thread_poll_result(&saver->disk, &saver->error))
        return;
    const bool has_ended = saver->disk.began_ns == 0;
    if (saver->error == 0)
        saver->saved = saver->writing;
    if (saver->error != 0 || saver->current.member_count == SL_FORMER_PEERS_MAX)
        saver->due_ns = sl_loop_now_ns() + WRITE_BACKOFF_NS;
    if (has_ended && saver->is_dirty) {
        start_save(saver);
        return;
    }
    update_save_alarm(saver);
    struct sl_announcement *waiting = saver->waiting;
    saver->waiting = NULL;
    complete_announcements(waiting, 0);
}

int sl_self_saver_announce_service_state(struct sl_self_saver *saver,
                                         const struct sl_service_command *service,
                                         sl_command_done_fn done, void *context)
{
    struct sl_announcement *a = malloc(sizeof(*a));
    if (a == NULL)
        return -ENOMEM;
    *a = (struct sl_announcement){saver, *service, done, context, NULL};
    const struct sl_command command = {.run = sl_service_announce,
                                       .arguments = service,
                                       .bytes = sizeof(*service),
                                       .done = on_service_state_applied,
                                       .context = a};
    int error = saver->node->submit(saver->node->context, &command);
    if (error != 0)
        free(a);
    return error;
}

static int restore_period(const struct sl_self_saver *saver, const struct sl_service_command *left)
{
    const struct sl_command command = {
        .run = sl_service_announce, .arguments = left, .bytes = sizeof(*left)};
    return left->service != SL_SERVICE_SERVING ? saver->node->submit(saver->node->context, &command)
                                               : 0;
}

static int restore_service_state(const struct sl_self_saver *saver)
{
    const struct remainders left = remainders_at(&saver->current, now_s());
    if (left.drain.service == SL_SERVICE_SERVING && left.window.service == SL_SERVICE_SERVING)
        return 0;
    SL_LOG(SL_LOG_NOTICE,
           "this node starts in the %s state, as set by %s or node.start_drained; run `starling "
           "resume` to return the node to service",
           effective_service_name(&left), saver->path);
    const int error = restore_period(saver, &left.drain);
    return error != 0 ? error : restore_period(saver, &left.window);
}

/* ---- Saved member addresses ---- */

static bool is_live_peer(const struct sl_member_info *m)
{
    return !m->self && !m->revoked && sl_word_is_live(m->word);
}

/* Return the member's endpoint on `plane`, or an unset endpoint if this node cannot use any. */
static struct sl_endpoint member_endpoint(const struct sl_self_saver *saver,
                                          const struct sl_member_info *m, uint32_t plane)
{
    struct sl_endpoint endpoint = {.port = 0};
    if (plane != 0)
        return m->paths[plane] != SL_PATH_NONE ? m->second : endpoint;
    if (saver->has_v4 && sl_endpoint_is_set(&m->v4))
        endpoint = m->v4;
    else if (saver->has_v6)
        endpoint = m->v6;
    return endpoint;
}

/* Return the saved member at this index, or NULL if it is not in the view. */
static const struct sl_member_info *find_saved_member(const struct sl_self_saver *saver, uint32_t i)
{
    static struct sl_member_info m; /* too large for the stack */
    if (saver->member_ids[i] == 0 ||
        saver->node->members(saver->node->context, saver->member_ids[i] - 1, &m, 1) != 1)
        return NULL;
    return m.id == saver->member_ids[i] ? &m : NULL;
}

static bool is_saved_member_live(const struct sl_self_saver *saver, uint32_t i)
{
    const struct sl_member_info *m = find_saved_member(saver, i);
    if (m == NULL || !is_live_peer(m))
        return false;
    const struct sl_endpoint endpoint = member_endpoint(saver, m, saver->current.members[i].plane);
    return sl_endpoint_is_set(&endpoint);
}

/* Update the addresses of saved members that have moved, and return true if there were any. */
static bool update_moved_members(struct sl_self_saver *saver)
{
    bool has_changed = false;
    for (uint32_t i = 0; i < saver->current.member_count; i++) {
        struct sl_endpoint *saved = &saver->current.members[i];
        const struct sl_member_info *m = find_saved_member(saver, i);
        if (m == NULL)
            continue;
        const struct sl_endpoint endpoint = member_endpoint(saver, m, saved->plane);
        if (sl_endpoint_is_set(&endpoint) && !sl_ip_and_port_equal(saved, &endpoint)) {
            *saved = endpoint;
            has_changed = true;
        }
    }
    return has_changed;
}

/*
 * Remove saved members that have left and been reaped, and return true if there were any. A stop is
 * a leave too, so removing them sooner would empty the list of the last node in a shutdown.
 */
static bool remove_departed_members(struct sl_self_saver *saver)
{
    const uint32_t count = saver->current.member_count;
    saver->current.member_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_member_info *m = find_saved_member(saver, i);
        if (m == NULL && saver->has_member_left[i])
            continue;
        saver->has_member_left[saver->current.member_count] =
            m != NULL && sl_word_status(m->word) == SL_LEFT;
        saver->member_ids[saver->current.member_count] = saver->member_ids[i];
        saver->current.members[saver->current.member_count++] = saver->current.members[i];
    }
    return saver->current.member_count != count;
}

static bool is_member_saved(const struct sl_self_saver *saver, uint64_t id, uint32_t plane)
{
    bool found = false;
    for (uint32_t i = 0; i < saver->current.member_count; i++)
        found |= saver->member_ids[i] == id && saver->current.members[i].plane == plane;
    return found;
}

/*
 * Return the slot that holds the address, a free slot, or the slot of a member that is not live.
 * Return SL_FORMER_PEERS_MAX if there is none.
 */
static uint32_t find_saved_member_slot(const struct sl_self_saver *saver,
                                       const struct sl_endpoint *endpoint)
{
    uint32_t slot = saver->current.member_count;
    for (uint32_t i = 0; i < saver->current.member_count; i++) {
        if (sl_ip_and_port_equal(&saver->current.members[i], endpoint))
            return i;
        if (slot == SL_FORMER_PEERS_MAX && !is_saved_member_live(saver, i))
            slot = i;
    }
    return slot;
}

/*
 * Save live members, and return true if the addresses changed. A dead member's address stays until
 * a live member replaces it, because an isolated node sees no live members. The scan starts at this
 * node's ID, so that different nodes save different members.
 */
static bool add_live_members(struct sl_self_saver *saver, uint64_t self_id)
{
    static struct sl_member_info page[2 * SL_FORMER_PEERS_MAX]; /* too large for the stack */
    bool has_changed = false;
    int count = saver->node->members(saver->node->context, self_id, page, SL_FORMER_PEERS_MAX);
    count += saver->node->members(saver->node->context, 0, page + count, SL_FORMER_PEERS_MAX);
    for (int i = 0; i < count * SL_PLANES; i++) {
        const struct sl_member_info *m = &page[i / SL_PLANES];
        const struct sl_endpoint endpoint = member_endpoint(saver, m, (uint32_t)i % SL_PLANES);
        if (!is_live_peer(m) || !sl_endpoint_is_set(&endpoint) ||
            is_member_saved(saver, m->id, endpoint.plane))
            continue;
        uint32_t slot = find_saved_member_slot(saver, &endpoint);
        if (slot == SL_FORMER_PEERS_MAX)
            break;
        has_changed |= slot == saver->current.member_count ||
                       !sl_ip_and_port_equal(&saver->current.members[slot], &endpoint);
        saver->current.member_count += slot == saver->current.member_count;
        saver->current.members[slot] = endpoint;
        saver->current.had_peers = true;
        saver->member_ids[slot] = m->id;
    }
    return has_changed;
}

/* Update the member addresses that are saved for rejoining, and return true if they changed. */
static bool refresh_saved_members(struct sl_self_saver *saver)
{
    static struct sl_node_info info; /* too large for the stack */
    saver->node->info(saver->node->context, &info);
    saver->has_v4 = sl_endpoint_is_set(&info.self.v4);
    saver->has_v6 = sl_endpoint_is_set(&info.self.v6);
    bool has_changed = remove_departed_members(saver);
    has_changed |= update_moved_members(saver);
    has_changed |= add_live_members(saver, info.self.id);
    return has_changed;
}

void sl_self_saver_poll(struct sl_self_saver *saver)
{
    if (!saver->members_erased && sl_loop_now_ns() >= saver->due_ns &&
        (refresh_saved_members(saver) || saver->error != 0))
        start_save(saver);
}

void sl_self_saver_forget_members(struct sl_self_saver *saver)
{
    if (saver->members_erased)
        return;
    saver->members_erased = true;
    saver->current.had_peers = false;
    saver->current.has_left = true;
    saver->current.member_count = 0;
    start_save(saver);
}

/* ---- The certificates that a mass expiry has spared ---- */

void sl_self_saver_set_spared(struct sl_self_saver *saver, struct sl_expiry_span spared)
{
    if (memcmp(&saver->current.spared, &spared, sizeof(spared)) == 0)
        return;
    saver->current.spared = spared;
    start_save(saver);
}

static int restore_spared(const struct sl_self_saver *saver)
{
    const struct sl_command command = {.run = sl_engine_restore_spared,
                                       .arguments = &saver->current.spared,
                                       .bytes = sizeof(saver->current.spared)};
    if (sl_expiry_span_is_empty(saver->current.spared))
        return 0;
    return saver->node->submit(saver->node->context, &command);
}

/* ---- Lifecycle ---- */

static int restore_members(const struct sl_self_saver *saver)
{
    const struct sl_command command = {.run = sl_engine_add_former_peers,
                                       .arguments = saver->current.members,
                                       .bytes = saver->current.member_count *
                                                (uint32_t)sizeof(saver->current.members[0])};
    const struct sl_command disable_rejoin = {.run = sl_engine_disable_rejoin};
    if (saver->current.had_peers)
        return saver->node->submit(saver->node->context, &command);
    return saver->current.has_left ? saver->node->submit(saver->node->context, &disable_rejoin) : 0;
}

int sl_self_saver_open(struct sl_self_saver *saver, const struct sl_options *options,
                       const struct sl_node_access *node, struct sl_alarms *alarms,
                       struct sl_wake *wake)
{
    *saver =
        (struct sl_self_saver){.node = node,
                               .alarms = alarms,
                               .disk = {.job = write_state_file, .context = saver, .wake = wake}};
    sl_state_path_for_node(options, "saved", saver->path);
    saver->fd = sl_saved_file_open(saver->path);
    read_state_file(saver, options->config.start_drained);
    int error = restore_members(saver);
    if (error == 0)
        error = restore_spared(saver);
    if (error == 0)
        error = restore_service_state(saver);
    return error != 0 ? error : sl_disk_thread_open(&saver->disk);
}

void sl_self_saver_close(struct sl_self_saver *saver)
{
    sl_disk_thread_close(&saver->disk);
    saver->writing = saver->current;
    if (saver->is_dirty)
        (void)write_state_file(saver);
    complete_announcements(saver->waiting, 0);
    if (saver->fd >= 0)
        close(saver->fd);
}
