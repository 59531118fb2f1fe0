// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// A fake struct sl_node_access that serves canned data and records commands.
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "lib/host/engine.h"
#include "lib/host/node_access.h"
#include "lib/host/service.h"
#include "lib/host/tags.h"
#include "lib/host/user_event.h"
#include "lib/host/word.h"
#include "lib/modules/aggregate/aggregate.h"
#include "lib/modules/authority/node_authority.h"
#include "lib/modules/bfd/node_bfd.h"
#include "lib/modules/fastprobe/fast_neighbors.h"
#include "ports/os/loop.h"
#include "tests/unit/fake_kv.h"

class FakeNode
{
  public:
    FakeNode()
    {
        node_.context = this;
        node_.info = [](void *c, struct sl_node_info *info) { return self(c)->info(info); };
        node_.stats = [](void *c, struct sl_node_stats *stats) { return self(c)->stats(stats); };
        node_.histogram = [](void *, sl_node_histogram which, sl_histogram *into) {
            sl_histogram_record_n(into, 100, which + 1);
            sl_histogram_record_n(into, 2047, 3);
        };
        node_.refused = [](void *c, enum sl_drop reason, struct sl_endpoint *from,
                           uint16_t *key_id) {
            *key_id = self(c)->refused_key_id;
            *from = self(c)->refused[reason];
            return (int)sl_endpoint_is_set(from);
        };
        node_.members = [](void *c, uint64_t after, struct sl_member_info *out, uint32_t count) {
            return self(c)->page(after, out, count);
        };
        node_.search = [](void *c, const sl_member_query *query, sl_member_info *out,
                          uint32_t count) { return self(c)->page(query->after_id, out, count); };
        node_.changes = [](void *, uint64_t since, bool *slices) {
            std::fill_n(slices, SL_SLICES, true);
            return since + 1;
        };
        node_.event = [](void *c, struct sl_event_cursor *cursor, struct sl_feed_event *out) {
            return self(c)->read_event(cursor, out);
        };
        node_.count_unread = [](void *c, uint64_t messages) { self(c)->unread += messages; };
        node_.join = [](void *c, const char *const *seeds, uint32_t count) {
            return self(c)->join(seeds, count);
        };
        node_.seeds = [](void *c, struct sl_node_seed *out) {
            const std::vector<struct sl_node_seed> &states = self(c)->seed_states;
            std::copy(states.begin(), states.end(), out);
            return (int)states.size();
        };
        next_stats.engine.state_synchronized = 1;
        node_.submit = [](void *c, const struct sl_command *command) {
            return self(c)->submit(*command);
        };
        node_.announce = [](void *c, const struct sl_service_command *service,
                            sl_command_done_fn done, void *context) {
            const struct sl_command command = {.run = sl_service_announce,
                                               .arguments = service,
                                               .bytes = sizeof(*service),
                                               .done = done,
                                               .context = context,
                                               .token = 0};
            return self(c)->submit(command);
        };
        node_.get = [](void *c, uint64_t originator, const char *key, size_t key_bytes,
                       struct sl_kv_item *out) {
            FakeNode *node = self(c);
            const int error = node->kv.get(originator != 0 ? originator : node->members[0].id,
                                           {key, key_bytes}, out);
            node->fill_originator_names(out, error == 0);
            return error;
        };
        node_.state = [](void *c, const struct sl_kv_query *query, struct sl_kv_item *out,
                         uint32_t count) {
            return self(c)->fill_originator_names(out, self(c)->kv.list(*query, out, count));
        };
        // Each page has one member.
        const auto scan_page = [](void *c, struct sl_aggregate *scan) {
            FakeNode *node = self(c);
            if (scan->member_count == 0)
                node->aggregated.push_back(std::string(scan->key, scan->key_bytes) + "@" +
                                           scan->zone);
            if (scan->member_count == node->aggregate_members)
                return 0;
            if (scan->member_count++ < node->aggregate_values.size())
                scan->values[scan->value_count++] = node->aggregate_values[scan->member_count - 1];
            scan->non_integer_count = node->aggregate_non_integers;
            return 1;
        };
        node_.watch = [](void *c, const struct sl_watch_config *config,
                         struct sl_subscriber **out) {
            return self(c)->kv.watch(config->query, out);
        };
        node_.watched = [](void *c, struct sl_subscriber *watch, struct sl_change *out,
                           char (*members)[SL_NAME_BYTES_MAX + 1], unsigned) {
            const int count = self(c)->kv.watched(watch, out);
            struct sl_kv_item item = {};
            item.originator_id = count > 0 ? out->member_id : 0;
            self(c)->fill_originator_names(&item, count);
            if (members != nullptr)
                strcpy(members[0], item.originator_name);
            return count;
        };
        node_.unwatch = [](void *c, struct sl_subscriber *w) { self(c)->kv.unwatch(w); };
        node_.keys = [](void *c, struct sl_node_keys *out) {
            *out = self(c)->keys;
            return 0;
        };
        const auto list_policies = [](void *c, uint64_t *after, struct sl_policy *out,
                                      uint32_t count) {
            const std::vector<struct sl_policy> &policies = self(c)->policies;
            uint32_t copied = 0;
            for (; *after < policies.size() && copied < count; (*after)++)
                out[copied++] = policies[*after];
            return self(c)->authority_status != 0 ? self(c)->authority_status : (int)copied;
        };
        const auto read_authority = [](void *c, struct sl_node_authority *out) {
            *out = self(c)->authority;
            return self(c)->authority_status;
        };
        const auto list_sessions = [](void *c, uint64_t *after, struct sl_node_bfd *out,
                                      uint32_t count) {
            const std::vector<struct sl_node_bfd> &sessions = self(c)->bfd;
            uint32_t copied = 0;
            for (; *after < sessions.size() && copied < count; (*after)++)
                out[copied++] = sessions[*after];
            return sessions.empty() ? -EOPNOTSUPP : (int)copied;
        };
        const auto list_neighbors = [](void *c, struct sl_node_neighbor *out) {
            const std::vector<struct sl_node_neighbor> &all = self(c)->neighbors;
            std::copy(all.begin(), all.end(), out);
            return all.empty() ? -EOPNOTSUPP : (int)all.size();
        };
        SL_NODE_EXPOSE(&node_, aggregate, scan_page);
        SL_NODE_EXPOSE(&node_, authority, list_policies, read_authority);
        SL_NODE_EXPOSE(&node_, bfd, list_sessions);
        SL_NODE_EXPOSE(&node_, fastprobe, list_neighbors);
        node_.capture = [](void *c, struct sl_capture **out) {
            *out = static_cast<struct sl_capture *>(c);
            return self(c)->capture_status;
        };
        node_.captured = [](void *c, struct sl_capture *) { return self(c)->next_packet(); };
        node_.capture_end = [](void *, struct sl_capture *) {};
        node_.reload = [](void *c, bool, sl_node_reloaded_fn done, void *context) {
            if (self(c)->reload_status == 0)
                done(context, &self(c)->reloaded);
            return self(c)->reload_status;
        };
        source_.fd = -1;
        source_.run_on_wakeup = true;
        source_.due_ns = UINT64_MAX;
        source_.context = this;
        source_.run = [](struct sl_source *source, short) { self(source->context)->deliver(); };
    }

    // Delivers this node's events and results to a loop, as an engine's thread does.
    void attach(struct sl_loop *loop)
    {
        if (sl_loop_add(loop, &source_) != 0)
            abort();
        kv.wake = wake_ = &loop->wake;
    }

    const struct sl_node_access *node() const
    {
        return &node_;
    }

    // Simulates engine shutdown by completing all pending commands with this status.
    void end(int status)
    {
        for (const std::function<void(int)> &result : results_)
            result(status);
        results_.clear();
    }

    void add_member(const char *name, enum sl_status status, uint64_t id = 0)
    {
        struct sl_member_info m = {};
        const uint8_t address[4] = {10, 0, 0, (uint8_t)(members.size() + 1)};
        m.id = id != 0 ? id : 0x1000 + members.size();
        m.word = sl_word(1700000000, 2, status);
        m.v4 = sl_endpoint_v4(address, 7947);
        m.status = (uint8_t)status;
        m.self = members.empty();
        snprintf(m.name, sizeof(m.name), "%s", name);
        snprintf(m.zone, sizeof(m.zone), members.size() % 2 ? "west" : "east");
        snprintf(m.tags, sizeof(m.tags), "role=%s", name);
        members.push_back(m);
    }

    void add_seed(const char *text, uint32_t state, uint32_t addresses, const char *failure = "")
    {
        struct sl_node_seed seed = {};
        snprintf(seed.text, sizeof(seed.text), "%s", text);
        snprintf(seed.reason, sizeof(seed.reason), "%s", failure);
        seed.state = state;
        seed.addresses = addresses;
        seed_states.push_back(seed);
    }

    void add_event(enum sl_event_type type, const char *name)
    {
        std::lock_guard<std::mutex> lock(mutex_);
        struct sl_feed_event e = {};
        e.sequence = ++last_sequence_;
        e.time_ns = 1700000000123456789;
        e.type = type;
        e.id = 0xabcdef;
        if (!sl_event_is_zone_reachability(type)) {
            e.word = sl_word(1700000000, 1, SL_SUSPECT);
            e.accuser_id = 0x77;
            snprintf(e.accuser, sizeof(e.accuser), "%s", accuser.c_str());
        }
        snprintf(e.name, sizeof(e.name), "%s", name);
        push(e);
    }

    // Skips a sequence number, so that clients see a lost event.
    void skip_event()
    {
        std::lock_guard<std::mutex> lock(mutex_);
        last_sequence_++;
    }

    // Adds a prepared event and assigns its sequence number.
    void add_event(struct sl_feed_event e)
    {
        std::lock_guard<std::mutex> lock(mutex_);
        e.sequence = ++last_sequence_;
        push(e);
    }

    // Adds a member whose ID is derived from its name, so that it can originate kv items.
    void add_originator(const char *name, enum sl_status status = SL_ALIVE)
    {
        add_member(name, status, FakeKv::owner_id(name));
    }

    // Set these fields before starting a server. Read the recorded ones only after it has stopped.
    FakeKv kv;
    std::string accuser = "witness"; // accuser named in events
    std::vector<struct sl_member_info> members;
    std::vector<struct sl_alarm> alarms;
    std::vector<std::string> seeds;
    std::vector<struct sl_node_seed> seed_states;
    std::string tags = "unset";
    size_t event_capacity = 4096;
    uint64_t unread = 0;
    struct sl_node_stats next_stats = {};
    bool plain_stats = false; // return next_stats without the synthetic values
    uint64_t stats_reads = 0;
    std::map<enum sl_drop, struct sl_endpoint> refused; // senders of refused frames
    uint16_t refused_key_id = 0;
    std::atomic<int> join_status{0}, leave_status{0}, info_status{0}, update_status{0};
    std::atomic<int> members_status{0}, remove_status{0};
    std::vector<std::string> removed; // names of removed members
    std::vector<std::string> sent;    // user events, as name followed by payload
    struct sl_service_command service = {};
    struct sl_node_keys keys = {};
    std::vector<struct sl_policy> policies;
    std::vector<struct sl_node_bfd> bfd; // empty if BFD is disabled
    std::vector<struct sl_node_neighbor> neighbors;
    std::vector<std::vector<uint8_t>> packets; // returned to a capturing client
    uint32_t packets_lost = 0;                 // loss count reported with each packet
    int capture_status = 0;
    struct sl_node_authority authority = {};
    int authority_status = 0;
    uint64_t revocation = 0; // of this node
    struct sl_node_reloaded reloaded = {};
    int reload_status = 0;
    uint32_t phase = SL_PHASE_MEMBER;
    std::string reason;
    // The result of every aggregate request, and the requests so far, as "key@zone".
    uint32_t aggregate_members = 0, aggregate_non_integers = 0;
    std::vector<int64_t> aggregate_values;
    std::vector<std::string> aggregated;
    std::atomic<int> submit_status{0}; // if nonzero, every command fails with this error
    std::atomic<bool> holds_results{false};
    std::atomic<uint32_t> submitted{0};
    // member page requests: maximum size and count
    std::atomic<uint32_t> largest_page{0}, pages{0};

  private:
    // Fills in the originator name of each item. Returns `count`.
    int fill_originator_names(struct sl_kv_item *items, int count)
    {
        struct sl_member_info originator = {};
        for (int i = 0; i < count; i++) {
            if (node_.members(this, items[i].originator_id - 1, &originator, 1) == 1 &&
                originator.id == items[i].originator_id)
                strcpy(items[i].originator_name, originator.name);
        }
        return count;
    }

    void push(const struct sl_feed_event &e)
    {
        events_.push_back(e);
        if (events_.size() > event_capacity)
            events_.pop_front();
        sl_wake_signal(wake_);
    }

    const struct sl_node_packet *next_packet()
    {
        if (packets_sent_ == packets.size())
            return nullptr;
        const std::vector<uint8_t> &data = packets[packets_sent_++];
        packet_.resize(sizeof(struct sl_node_packet) + data.size());
        auto *packet = reinterpret_cast<struct sl_node_packet *>(packet_.data());
        *packet = {};
        packet->time_ns = 1700000000000000000 + packets_sent_;
        packet->lost = packets_lost;
        packet->bytes = packet->whole_bytes = (uint16_t)data.size();
        memcpy(packet->data, data.data(), data.size());
        return packet;
    }

    int submit(const struct sl_command &command)
    {
        const char *arguments = static_cast<const char *>(command.arguments);
        int result = leave_status;
        if (submit_status != 0)
            return submit_status;
        if (command.run == sl_tags_replace) {
            tags.assign(arguments, command.bytes);
            result = update_status;
        } else if (command.run == sl_kv_write_batch) {
            // The engine may apply only a part of a batch.
            const auto *first = static_cast<const struct sl_kv_write *>(command.arguments);
            memcpy(&kv.writes.emplace_back(), first, sl_kv_write_bytes(first));
            result = 1;
        } else if (command.run == sl_kv_set || command.run == sl_kv_delete) {
            struct sl_kv_write write = {};
            memcpy(&write, arguments, command.bytes);
            if (command.run == sl_kv_set)
                kv.writes.push_back(write);
            else
                kv.deleted.emplace_back(write.bytes, write.key_bytes);
            result = kv.write_status;
        } else if (command.run == sl_user_event_send) {
            struct sl_user_event event = {};
            memcpy(&event, arguments, command.bytes);
            sent.emplace_back(event.bytes, event.name_bytes + event.payload_bytes);
            result = kv.write_status;
        } else if (command.run == sl_service_announce) {
            memcpy(&service, arguments, sizeof(service));
            result = kv.write_status;
        } else if (command.run != sl_command_leave) {
            removed.emplace_back(arguments, command.bytes);
            result = remove_status;
        }
        results_.push_back([command, result](int end) {
            command.done(command.context, command.token, end != 0 ? end : result);
        });
        submitted++;
        sl_wake_signal(wake_);
        return 0;
    }

    void deliver()
    {
        while (!results_.empty() && !holds_results) {
            std::function<void(int)> result = results_.front();
            results_.pop_front();
            result(0);
        }
    }

    static FakeNode *self(void *context)
    {
        return static_cast<FakeNode *>(context);
    }

    // Derives `status` and `up` as a real node does.
    struct sl_member_info with_derived_status(struct sl_member_info m) const
    {
        if (m.revoked)
            m.status = SL_STATUS_REVOKED;
        m.up = m.status <= SL_STATUS_SUSPECT && (m.self || phase != SL_PHASE_JOINING);
        return m;
    }

    void count(const struct sl_member_info &m, struct sl_node_info *info) const
    {
        info->members_by_status[with_derived_status(m).status]++;
    }

    int info(struct sl_node_info *info)
    {
        if (!members.empty())
            info->self = members[0];
        snprintf(info->cluster, sizeof(info->cluster), "test");
        snprintf(info->profile, sizeof(info->profile), "fast");
        snprintf(info->port, sizeof(info->port), "ring");
        snprintf(info->version, sizeof(info->version), "0.1.0");
        snprintf(info->security, sizeof(info->security),
                 "encrypted, key 52e2, AES-128-GCM by nettle");
        info->uptime_ns = 5000000000;
        info->phase = phase;
        for (const struct sl_member_info &m : members)
            count(m, info);
        info->revocation = revocation;
        snprintf(info->revocation_reason, sizeof(info->revocation_reason), "%s", reason.c_str());
        info->max_members = 16384;
        info->view_hash = 0x1234;
        info->last_event = 41;
        for (const struct sl_alarm &t : alarms)
            info->alarms[info->alarm_count++] = t;
        return info_status;
    }

    // Each call advances the time by one second and the counters by fixed amounts.
    int stats(struct sl_node_stats *stats)
    {
        uint64_t n = ++stats_reads;
        *stats = next_stats;
        stats->time_ns = n * 1000000000;
        if (plain_stats)
            return 0;
        stats->counters.rx_frames[SL_CLASS_PROBE] = 100 * n;
        stats->counters.tx_bytes[SL_CLASS_STATE] = 5000 * n;
        stats->counters.drops[SL_DROP_CHECKSUM] = 3 * n;
        stats->counters.view_comparisons = 10 * n;
        stats->counters.view_mismatches = n;
        stats->engine.suspicions_raised = 7;
        stats->engine.health = 2;
        stats->engine.stalls = 3;
        stats->engine.path_rtt_ns = 1500000;
        stats->engine.path_loss_permille = 20;
        stats->engine.false_positives = 2;
        // differs from the histogram
        const uint64_t round_trips[] = {9, 1000, 2000, 3000, 4000, 5000, 9000};
        memcpy(&stats->times[SL_HISTOGRAM_PROBE_RTT], round_trips, sizeof(round_trips));
        stats->worker_count = 1;
        stats->workers[0].polls = 1000 * n;
        stats->workers[0].empty_polls = 750 * n;
        stats->workers[0].busy_ns = 20000000 * n;
        stats->workers[0].cpu = 1;
        return 0;
    }

    // Returns a page of members sorted by ID, regardless of insertion order.
    int page(uint64_t after, struct sl_member_info *out, uint32_t count)
    {
        std::map<uint64_t, const struct sl_member_info *> by_id;
        for (const struct sl_member_info &m : members)
            by_id[m.id] = &m;
        uint32_t copied = 0;
        for (auto at = by_id.upper_bound(after); at != by_id.end() && copied < count; at++)
            out[copied++] = with_derived_status(*at->second);
        pages++;
        largest_page = std::max(largest_page.load(), count);
        return members_status != 0 ? members_status.load() : (int)copied;
    }

    int read_event(struct sl_event_cursor *cursor, struct sl_feed_event *out)
    {
        std::lock_guard<std::mutex> lock(mutex_);
        for (const struct sl_feed_event &e : events_) {
            if (e.sequence <= cursor->sequence)
                continue;
            cursor->lost = e.sequence - cursor->sequence - 1;
            cursor->sequence = e.sequence;
            *out = e;
            return 1;
        }
        return 0;
    }

    int join(const char *const *names, uint32_t count)
    {
        seeds.assign(names, names + count);
        return join_status;
    }

    struct sl_node_access node_ = {};
    std::mutex mutex_;
    std::deque<struct sl_feed_event> events_;
    std::deque<std::function<void(int)>> results_; // pending command completions
    size_t packets_sent_ = 0;
    std::vector<uint8_t> packet_; // storage for the last packet returned
    struct sl_source source_ = {};
    struct sl_wake *wake_ = nullptr;
    uint64_t last_sequence_ = 0;
};
