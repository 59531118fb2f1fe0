/* SPDX-License-Identifier: BSD-3-Clause */
/* What an agent looks after: its key file, the frames that it refuses, and a join that fails. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "lib/gossip/node/core.h"
#include "ports/agent/agent_private.h"

/* A joiner has asked four times by then. */
#define SILENCE_NS (3 * SL_SECOND_NS)
/* Time between two lines about one kind of drops, because anybody can cause these. */
#define QUIET_NS   (60 * SL_SECOND_NS)

static int open_file(void *path)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    return fd < 0 ? -errno : fd;
}

/* The disk thread's job. */
static int look_at_file(void *agent)
{
    struct sl_agent *a = agent;
    return sl_key_follower_look(&a->key_file, sl_loop_now_ns(), &a->file_keys, a->file_why);
}

int sl_agent_watch_keys(struct sl_agent *a, const char *path, char keys[SL_KEY_FILE_BYTES],
                        char *why)
{
    /* The program may change its working folder. Links stay, because they may be replaced. */
    char folder[PATH_MAX];
    const bool is_relative = path[0] != '/' && getcwd(folder, sizeof(folder)) != NULL;
    if (snprintf(a->key_path, PATH_MAX, "%s%s%s", is_relative ? folder : "", is_relative ? "/" : "",
                 path) >= PATH_MAX)
        return -ENAMETOOLONG;
    a->key_file = (struct sl_key_follower){.open = open_file,
                                           .context = a->key_path,
                                           .path = a->key_path,
                                           .user = sl_key_user_of_process()};
    int rc = sl_key_follower_read(&a->key_file, &a->file_keys, a->file_why);
    if (rc != 0)
        return sl_refuse(-rc, why, SL_ERRBUF_SIZE, "%s", a->file_why);
    sl_key_file_print(&a->file_keys, keys);
    a->disk = (struct sl_disk_thread){.job = look_at_file, .context = a};
    rc = sl_disk_thread_open(&a->disk);
    a->has_disk_thread = rc == 0;
    return rc;
}

static void follow_keys(struct sl_agent *a)
{
    char keys[SL_KEY_FILE_BYTES];
    int rc = -EINPROGRESS;
    const bool hangs = sl_disk_thread_take(&a->disk, &rc) && a->disk.began_ns != 0;
    if (rc == 0 &&
        (a->file_error != 0 || !sl_key_ring_equal(&a->file_keys, a->node->sealing->node.ring))) {
        sl_key_file_print(&a->file_keys, keys);
        rc = sl_node_set_keys(a->node, keys, a->file_why);
        explicit_bzero(keys, sizeof(keys));
        if (rc == 0)
            SL_LOG(SL_LOG_NOTICE, "key file %s has changed: this node seals with %04x", a->key_path,
                   a->file_keys.keys[0].id);
    }
    if (rc != 0 && rc != -EINPROGRESS && rc != -EAGAIN && rc != a->file_error)
        SL_LOG(SL_LOG_WARNING, "%s; this node keeps its keys",
               hangs ? "key file: its file system does not answer" : a->file_why);
    if (rc != -EINPROGRESS)
        a->file_error = rc;
    if (a->disk.began_ns == 0)
        sl_disk_thread_begin(&a->disk);
}

static void watch_certificates(struct sl_agent *a)
{
    const struct sl_engine *e = a->node->engine;
    const struct sl_certificate_status status = sl_engine_certificate_status(e);
    char warning[SL_CERTIFICATE_WARNING_BYTES] = "";
    if (sl_certificate_format_warning(status.until_s, sl_engine_wall_us(e) / 1000000, warning) &&
        strcmp(warning, a->certificate_warning) != 0)
        SL_LOG(SL_LOG_WARNING,
               "%s; sign another with `starling cert sign`, and pass it to "
               "sl_node_set_certificate() (Go: SetCertificate)",
               warning);
    if (status.is_mass_expiry && !a->is_mass_expiry)
        SL_LOG(SL_LOG_ERROR, "%s; %s", SL_MASS_EXPIRY_TEXT, SL_MASS_EXPIRY_ADVICE);
    memcpy(a->certificate_warning, warning, sizeof(warning));
    a->is_mass_expiry = status.is_mass_expiry;
}

static const char *const advice[SL_DROP_COUNT] = {
    [SL_DROP_KEY_UNKNOWN] = "give all members the same key file",
    [SL_DROP_NOT_SEALED] = "give all members the same key file",
    [SL_DROP_CLUSTER_OTHER] = "compare the cluster's name there and here",
    [SL_DROP_DUPLICATE_NODE] = "give each node a name of its own",
    [SL_DROP_FRAME_VERSION] = "run the same release at all members",
    [SL_DROP_CLAIM_UNSIGNED] = "let all members sign, under one authority",
    [SL_DROP_MEMBERS_FULL] = "raise max_members at all members",
    [SL_DROP_STATE_FULL] = "set fewer keys, or raise max_members at all members",
    [SL_DROP_TX_FULL] = "the kernel refuses to send: see routes, firewall and the seeds' family",
};

static void log_drops(struct sl_agent *a, enum sl_drop reason, uint64_t now_ns)
{
    struct sl_node_own *own = a->node->own;
    const uint64_t count = own->counters.drops[reason] + a->node->engine->counters.drops[reason];
    struct sl_endpoint from = {.port = 0};
    uint16_t key_id;
    if (advice[reason] == NULL || count == a->drops[reason] || now_ns < a->quiet_ns[reason])
        return;
    const bool has_sender = sl_refused_take(&own->lane.refused[reason], &from, &key_id);
    SL_LOG(SL_LOG_WARNING, "dropped%s%s: %s; %s", has_sender ? " from " : "",
           sl_endpoint_text(&from).text, sl_drop_text(reason), advice[reason]);
    a->drops[reason] = count;
    a->quiet_ns[reason] = now_ns + QUIET_NS;
}

static int explain_silence(struct sl_agent *a, uint64_t now_ns)
{
    char key[16] = "no key";
    if (a->node->sealing != NULL)
        snprintf(key, sizeof(key), "key %04x", a->node->sealing->node.ring->keys[0].id);
    if (a->node->engine->phase == SL_PHASE_ALONE)
        return sl_refuse(EHOSTUNREACH, a->join_why, SL_ERRBUF_SIZE,
                         "DNS has given no address for any seed, such as '%.80s'; correct the name",
                         a->seeds[0]);
    if (a->node->engine->stats.key_mismatch != 0 || now_ns < a->quiet_ns[SL_DROP_KEY_UNKNOWN])
        return sl_refuse(ENOKEY, a->join_why, SL_ERRBUF_SIZE,
                         "no seed answers, and frames come in under a key that this node lacks (it "
                         "has %s); give it a member's key file",
                         key);
    return sl_refuse(
        EHOSTUNREACH, a->join_why, SL_ERRBUF_SIZE,
        "no seed answers: none runs, a firewall drops UDP, they have another key or cluster name "
        "(this node has %s and '%s'), or the seed has this node's name and IP address",
        key, a->node->engine->config.cluster_name);
}

/* A node that is one of several seeds logs their silence even after it has
 * bootstrapped. A node whose name is taken asks seldom, so that reason stays until it has joined.
 */
static void watch_join(struct sl_agent *a, uint64_t now_ns)
{
    uint64_t accepted = 0;
    for (int traffic = 0; traffic < SL_CLASS_COUNT; traffic++)
        accepted += a->node->own->counters.rx_frames[traffic];
    if (accepted != a->accepted)
        a->accepted_ns = now_ns;
    a->accepted = accepted;
    if (a->join_error == -EEXIST || a->join_error == -EKEYREJECTED)
        return;
    const bool seeks =
        a->node->engine->phase < SL_PHASE_MEMBER || (accepted == 0 && a->joiner.passed_count > 1);
    const int error =
        seeks && now_ns >= a->accepted_ns + SILENCE_NS ? explain_silence(a, now_ns) : 0;
    if (error != 0 && error != a->join_error)
        SL_LOG(SL_LOG_ERROR, "%s", a->join_why);
    a->join_error = error;
}

/* The engine also joins if it has refused all claims in its seed's view. */
static bool has_refused_all(const struct sl_engine *e)
{
    return !e->is_seed && sl_view_summary(e->view)->live_count <= 1 &&
           e->counters.drops[SL_DROP_CLAIM_UNSIGNED] > 0;
}

static void log_join(const struct sl_agent *a, const struct sl_node_event *event)
{
    const char *cluster = a->node->engine->config.cluster_name;
    if (sl_endpoint_is_set(&event->endpoint))
        SL_LOG(SL_LOG_NOTICE, "joined cluster '%s' through %s", cluster,
               sl_endpoint_text(&event->endpoint).text);
    else
        SL_LOG(SL_LOG_NOTICE, "bootstrapped cluster '%s' as its first member", cluster);
}

static void log_reachability(struct sl_agent *a)
{
    const struct sl_config *c = &a->node->engine->config;
    const bool is_unreachable = a->node->engine->stats.unreachable != 0;
    if (is_unreachable && !a->is_unreachable)
        SL_LOG(SL_LOG_ERROR,
               "other members cannot reach this node at %s, so it gets no traffic; correct the "
               "advertised address, or allow inbound UDP in the firewall",
               sl_endpoint_text(sl_endpoint_is_set(&c->v4) ? &c->v4 : &c->v6).text);
    else if (!is_unreachable && a->is_unreachable)
        SL_LOG(SL_LOG_NOTICE, "this node no longer reports itself as unreachable");
    a->is_unreachable = is_unreachable;
}

void sl_agent_watch_event(struct sl_agent *a, const struct sl_node_event *event)
{
    if (event->type == SL_EVENT_SELF_JOINED)
        log_join(a, event);
    if (event->type == SL_EVENT_SELF_JOINED && sl_endpoint_is_set(&event->endpoint) &&
        has_refused_all(a->node->engine)) {
        a->join_error =
            sl_refuse(EKEYREJECTED, a->join_why, SL_ERRBUF_SIZE,
                      "this node accepts no member's claim; %s", advice[SL_DROP_CLAIM_UNSIGNED]);
        SL_LOG(SL_LOG_ERROR, "%s", a->join_why);
    } else if (event->type == SL_EVENT_SELF_JOINED ||
               (a->join_error == -EKEYREJECTED && !has_refused_all(a->node->engine))) {
        a->join_error = 0;
    } else if (event->type == SL_EVENT_ISOLATED) {
        SL_LOG(SL_LOG_ERROR, "no other member answers; see this machine's network and firewall");
    } else if (event->type == SL_EVENT_CONFLICT_YIELD) {
        a->join_error =
            sl_refuse(EEXIST, a->join_why, SL_ERRBUF_SIZE,
                      "the member at %s has the name '%s'; end it, or give this node another name",
                      sl_endpoint_text(&event->endpoint).text, a->node->engine->config.name);
        SL_LOG(SL_LOG_ERROR, "%s", a->join_why);
    }
}

void sl_agent_watch(struct sl_agent *a, uint64_t now_ns)
{
    if (a->node->engine->phase >= SL_PHASE_LEAVING || sl_guard_is_off(&a->node->guard))
        return;
    if (a->has_disk_thread)
        follow_keys(a);
    watch_certificates(a);
    for (enum sl_drop reason = 0; reason < SL_DROP_COUNT; reason++)
        log_drops(a, reason, now_ns);
    watch_join(a, now_ns);
    log_reachability(a);
    sl_joiner_note_alone(&a->joiner, sl_view_summary(a->node->engine->view)->live_count <= 1);
}
