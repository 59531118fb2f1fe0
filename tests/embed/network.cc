/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/embed/network.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>

static const uint64_t MS = 1000000;

Host::Host(Network &network, const std::string &host_name, uint8_t number)
    : name(host_name), options{}, network_(network), prng_{number}
{
    const uint8_t ip[4] = {192, 0, 2, number};
    endpoint = sl_endpoint_v4(ip, SL_UDP_PORT);
    options.size_bytes = sizeof(options);
    options.cluster = "test";
    options.name = name.c_str();
    options.profile = "fast";
    options.is_insecure = 1;
    options.v4 = endpoint;
    options.unix_time_ns = 1800000000 * (1000 * MS) + number * MS;
    options.random = [](void *context, void *bytes, size_t count) {
        for (size_t i = 0; i < count; i++)
            static_cast<uint8_t *>(bytes)[i] =
                (uint8_t)sl_prng_next(&static_cast<Host *>(context)->prng_);
    };
    options.context = this;
    options.send = [](void *context, const void *frame, size_t bytes,
                      const struct sl_endpoint *to) {
        static_cast<Host *>(context)->Send(frame, bytes, to);
    };
    options.event = [](void *context, const struct sl_node_event *event) {
        std::string payload(reinterpret_cast<const char *>(event->payload), event->payload_bytes);
        static_cast<Host *>(context)->events.push_back(
            {static_cast<enum sl_event_type>(event->type), event->name, event->detail, payload,
             event->time_ns, event->is_sender_verified, event->term});
    };
    network_.hosts_.push_back(this);
}

Host::~Host()
{
    Kill();
    network_.hosts_.erase(std::find(network_.hosts_.begin(), network_.hosts_.end(), this));
}

void Host::Start(const std::vector<Host *> &seeds)
{
    char errbuf[SL_ERRBUF_SIZE] = "";
    std::vector<struct sl_endpoint> endpoints;
    for (const Host *seed : seeds)
        endpoints.push_back(seed->endpoint);
    const std::string limit = "max_members=" + std::to_string(max_members);
    std::vector<const char *> settings = {limit.c_str()};
    for (const char *const *at = options.settings; at != nullptr && *at != nullptr; at++)
        settings.push_back(*at);
    settings.push_back(nullptr);
    struct sl_node_options all = options;
    all.settings = settings.data();
    ASSERT_EQ(0, sl_node_create(&all, network_.now_ns, &node, errbuf)) << errbuf;
    ASSERT_EQ(0, sl_node_join(node, network_.now_ns, endpoints.data(), (unsigned)endpoints.size()));
}

void Host::HoldMemory()
{
    options.retire = [](void *context, struct sl_retire_ticket *ticket) {
        static_cast<Host *>(context)->held_.push_back(ticket);
    };
}

void Host::ReleaseMemory()
{
    for (struct sl_retire_ticket *ticket : held_)
        sl_retire_done(ticket);
    held_.clear();
}

void Host::Kill()
{
    ReleaseMemory();
    if (node != nullptr)
        sl_node_destroy(node);
    node = nullptr;
}

void Host::Send(const void *frame, size_t bytes, const struct sl_endpoint *to)
{
    const uint8_t *first = static_cast<const uint8_t *>(frame);
    if (network_.frames_.size() > 100000) { /* Stop a runaway sender before memory runs out. */
        ADD_FAILURE() << name << " sends without end";
        std::abort();
    }
    if (!network_.is_plane_down[to->plane])
        network_.frames_.push_back({network_.now_ns + MS,
                                    this,
                                    to->plane == 0 ? endpoint : options.second,
                                    *to,
                                    {first, first + bytes}});
}

bool Host::Sees(const Host &other) const
{
    return sl_node_is_up(node, sl_node_member_id(node, other.name.c_str()));
}

unsigned Host::Count(enum sl_event_type type, const std::string &member) const
{
    return (unsigned)std::count_if(events.begin(), events.end(), [&](const RecordedEvent &seen) {
        return seen.type == type && seen.name == member;
    });
}

void Network::Step()
{
    uint8_t buffer[SL_FRAME_BYTES_MAX];
    now_ns += MS;
    while (!frames_.empty() && frames_.front().at_ns <= now_ns) {
        const Frame frame = frames_.front();
        frames_.pop_front();
        if (filter && !filter(frame.to, frame.bytes))
            continue;
        for (Host *host : hosts_) {
            const sl_endpoint &at = frame.to.plane == 0 ? host->endpoint : host->options.second;
            if (host->node == nullptr || !sl_endpoint_equal(&at, &frame.to) ||
                blocked_links.count({frame.sender, host}) != 0 ||
                rx_blocked.count({host, frame.to.plane}) != 0)
                continue;
            std::copy(frame.bytes.begin(), frame.bytes.end(), buffer);
            sl_node_receive(host->node, now_ns - host->behind_ns, buffer, frame.bytes.size(),
                            sizeof(buffer), &frame.from);
        }
    }
    for (Host *host : hosts_) {
        const uint64_t own_ns = now_ns - host->behind_ns;
        if (host->node != nullptr && sl_node_deadline(host->node) <= own_ns)
            sl_node_poll(host->node, own_ns);
    }
}

void Network::Run(uint64_t ms)
{
    while (ms-- > 0)
        Step();
}

void Network::FastForward(uint64_t ms)
{
    const uint64_t end_ns = now_ns + ms * MS;
    while (now_ns < end_ns) {
        uint64_t due_ns = frames_.empty() ? end_ns : now_ns;
        for (const Host *host : hosts_) {
            if (host->node != nullptr)
                due_ns = std::min(due_ns, sl_node_deadline(host->node));
        }
        if (due_ns > now_ns)
            now_ns += (due_ns - now_ns - 1) / MS * MS;
        Step();
    }
}

bool Network::Until(const std::function<bool()> &condition, uint64_t timeout_ms)
{
    for (; timeout_ms > 0 && !condition(); timeout_ms--)
        Step();
    return timeout_ms > 0;
}

std::vector<std::unique_ptr<Host>> Cluster(Network &network, unsigned count)
{
    std::vector<std::unique_ptr<Host>> hosts;
    for (unsigned i = 0; i < count; i++) {
        hosts.push_back(
            std::make_unique<Host>(network, std::string(1, (char)('a' + i)), (uint8_t)(i + 1)));
        hosts[i]->Start(i == 0 ? std::vector<Host *>{} : std::vector<Host *>{hosts[0].get()});
    }
    EXPECT_TRUE(network.Until([&] {
        for (const auto &one : hosts)
            for (const auto &other : hosts)
                if (!one->Sees(*other))
                    return false;
        return true;
    }));
    return hosts;
}
