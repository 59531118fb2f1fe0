/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/lab/modules/bfd/bfd_speaker.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "lib/base/ip_address.h"
#include "tests/unit/give_up.h"

namespace lab
{
namespace
{
constexpr uint32_t SESSIONS = 256;
constexpr uint16_t PORT = 3784, SOURCE_PORT = 49152;

void require(bool good, const char *what)
{
    if (!good)
        give_up(std::string(what) + ": " + strerror(errno));
}

/* Opens a socket in another network namespace. A socket stays in its original namespace. */
int socket_in(const std::string &name_of_namespace, int family)
{
    int made = -1;
    std::thread([&] {
        int space = open(("/run/netns/" + name_of_namespace).c_str(), O_RDONLY | O_CLOEXEC);
        if (space >= 0 && setns(space, CLONE_NEWNET) == 0)
            made = socket(family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        close(space);
    }).join();
    require(made >= 0, "socket");
    return made;
}

void set_option(int fd, int level, int option, int value)
{
    require(setsockopt(fd, level, option, &value, sizeof(value)) == 0, "setsockopt");
}

void bind_to(int fd, bool is_v6, uint16_t port)
{
    sockaddr_in v4 = {};
    sockaddr_in6 v6 = {};
    v4.sin_family = AF_INET;
    v6.sin6_family = AF_INET6;
    v4.sin_port = v6.sin6_port = htons(port);
    if (is_v6)
        set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1);
    int error = is_v6 ? bind(fd, reinterpret_cast<sockaddr *>(&v6), sizeof(v6))
                      : bind(fd, reinterpret_cast<sockaddr *>(&v4), sizeof(v4));
    require(error == 0, "bind");
}

void read_address(uint8_t out[16], const std::string &text)
{
    uint8_t v4[4];
    if (inet_pton(AF_INET, text.c_str(), v4) == 1)
        memcpy(out, sl_endpoint_v4(v4, 0).ip, 16);
    else
        require(inet_pton(AF_INET6, text.c_str(), out) == 1, "address");
}
} // namespace

BfdSpeaker::BfdSpeaker(const std::string &space) : memory(nullptr, std::free)
{
    require(sl_loop_open(&loop) == 0, "loop");
    for (int i = 0; i < 2; i++) {
        sockets[i].source.fd = socket_in(space, i != 0 ? AF_INET6 : AF_INET);
        senders[i] = socket_in(space, i != 0 ? AF_INET6 : AF_INET);
        open(i != 0);
    }
    sl_bfd_host host = {};
    host.context = this;
    host.alloc_buffer = [](void *context, sl_buffer *out) {
        auto *self = static_cast<BfdSpeaker *>(context);
        *out = {self->buffer, sizeof(self->buffer), nullptr, 0};
        return true;
    };
    host.send = [](void *context, sl_buffer *out, uint32_t length, const sl_bfd_path *path,
                   uint16_t) {
        static_cast<BfdSpeaker *>(context)->send(out->bytes, length, *path);
    };
    host.changed = [](void *context, const struct sl_bfd_status *status) {
        auto *self = static_cast<BfdSpeaker *>(context);
        uint8_t &state = self->states[status->discriminator];
        self->down_count += state == SL_BFD_UP && status->state != SL_BFD_UP;
        state = status->state;
        self->changed.push_back(status->discriminator);
        sl_wake_signal(&self->loop.wake);
    };
    sl_arena arena = sl_arena_for_sizing();
    sl_bfd_sessions_create(&arena, SESSIONS, &host, {0, 0});
    memory.reset(static_cast<uint8_t *>(aligned_alloc(SL_CACHE_LINE, arena.used_bytes)));
    memset(memory.get(), 0, arena.used_bytes);
    arena = {memory.get(), arena.used_bytes, 0};
    table = sl_bfd_sessions_create(&arena, SESSIONS, &host, {now(), 0});
    thread = std::thread([this] { run(); });
}

BfdSpeaker::~BfdSpeaker()
{
    {
        std::lock_guard<std::mutex> guard(mutex);
        is_over = true;
    }
    thread.join();
    sl_loop_close(&loop);
    for (int i = 0; i < 2; i++) {
        close(sockets[i].source.fd);
        close(senders[i]);
    }
}

void BfdSpeaker::open(bool is_v6)
{
    Socket &in = sockets[is_v6];
    in.speaker = this;
    in.is_v6 = is_v6;
    in.source.events = POLLIN;
    in.source.due_ns = UINT64_MAX;
    in.source.run = [](sl_source *source, short) {
        auto *socket = reinterpret_cast<Socket *>(source);
        socket->speaker->read(*socket);
    };
    if (is_v6) {
        set_option(in.source.fd, IPPROTO_IPV6, IPV6_RECVHOPLIMIT, 1);
        set_option(senders[1], IPPROTO_IPV6, IPV6_UNICAST_HOPS, SL_BFD_TTL_DIRECT);
    } else {
        set_option(in.source.fd, IPPROTO_IP, IP_RECVTTL, 1);
        set_option(senders[0], IPPROTO_IP, IP_TTL, SL_BFD_TTL_DIRECT);
    }
    bind_to(in.source.fd, is_v6, PORT);
    bind_to(senders[is_v6], is_v6, SOURCE_PORT);
    require(sl_loop_add(&loop, &in.source) == 0, "loop");
}

/* Ignores the packet's destination address and interface: test sessions bind to neither. */
void BfdSpeaker::read(const Socket &from)
{
    uint8_t bytes[256], control[256];
    sockaddr_in6 address;
    iovec part = {bytes, sizeof(bytes)};
    for (;;) {
        msghdr message = {&address, sizeof(address), &part, 1, control, sizeof(control), 0};
        ssize_t length = recvmsg(from.source.fd, &message, 0);
        if (length < 0)
            return;
        int ttl = 0;
        for (cmsghdr *c = CMSG_FIRSTHDR(&message); c != nullptr; c = CMSG_NXTHDR(&message, c))
            memcpy(&ttl, CMSG_DATA(c), sizeof(ttl));
        sl_bfd_path path = {};
        if (from.is_v6)
            memcpy(path.remote, &address.sin6_addr, 16);
        else
            memcpy(path.remote,
                   sl_endpoint_v4(reinterpret_cast<uint8_t *>(
                                      &reinterpret_cast<sockaddr_in *>(&address)->sin_addr),
                                  0)
                       .ip,
                   16);
        sl_bfd_receive(table, bytes, static_cast<uint32_t>(length), &path,
                       static_cast<uint8_t>(ttl), now());
    }
}

void BfdSpeaker::send(const uint8_t *bytes, size_t length, const sl_bfd_path &path)
{
    sl_endpoint to = sl_endpoint_v6(path.remote, PORT);
    bool is_v6 = !sl_endpoint_is_v4(&to);
    sockaddr_in6 v6 = {};
    sockaddr_in v4 = {};
    v6.sin6_family = AF_INET6;
    v4.sin_family = AF_INET;
    v6.sin6_port = v4.sin_port = htons(PORT);
    memcpy(&v6.sin6_addr, to.ip, 16);
    memcpy(&v4.sin_addr, to.ip + 12, 4);
    /* Send errors count as packet loss: the peer may not be listening yet. */
    (void)sendto(senders[is_v6], bytes, length, 0,
                 is_v6 ? reinterpret_cast<sockaddr *>(&v6) : reinterpret_cast<sockaddr *>(&v4),
                 is_v6 ? sizeof(v6) : sizeof(v4));
}

void BfdSpeaker::run()
{
    for (;;) {
        {
            std::lock_guard<std::mutex> guard(mutex);
            if (is_over)
                return;
            sl_loop_run_once(&loop, 0);
            if (sl_bfd_deadline_ns(table) <= now())
                sl_bfd_run_timers(table, now());
        }
        usleep(500); /* like an idle lcore */
    }
}

sl_bfd_config BfdSpeaker::neighbor(const std::string &address, uint32_t discriminator)
{
    sl_bfd_config config = {};
    read_address(config.path.remote, address);
    config.discriminator = discriminator;
    config.min_tx_us = config.min_rx_us = 50000;
    config.detect_multiplier = BFD_MULTIPLIER;
    config.min_ttl = SL_BFD_TTL_DIRECT;
    return config;
}

void BfdSpeaker::set(const sl_bfd_config &config)
{
    std::lock_guard<std::mutex> guard(mutex);
    EXPECT_EQ(sl_bfd_add_or_update_session(table, &config, now()), 0);
}

struct sl_bfd_status BfdSpeaker::status(uint32_t discriminator)
{
    std::lock_guard<std::mutex> guard(mutex);
    const struct sl_bfd_status *found = sl_bfd_status(table, discriminator);
    return found != nullptr ? *found : (struct sl_bfd_status){};
}

size_t BfdSpeaker::up()
{
    std::lock_guard<std::mutex> guard(mutex);
    return static_cast<size_t>(std::count_if(
        states.begin(), states.end(), [](const auto &one) { return one.second == SL_BFD_UP; }));
}

size_t BfdSpeaker::downs()
{
    std::lock_guard<std::mutex> guard(mutex);
    return down_count;
}

size_t BfdSpeaker::handed_over()
{
    std::lock_guard<std::mutex> guard(mutex);
    return states.size();
}

/* The callbacks run in the event loop, with the mutex held. */
void BfdSpeaker::serve(const std::string &socket_path)
{
    std::lock_guard<std::mutex> guard(mutex);
    ops.context = this;
    ops.set = [](void *context, const sl_bfd_config *config) {
        auto *self = static_cast<BfdSpeaker *>(context);
        sl_bfd_config anywhere = *config; /* read() does not know where a packet came in */
        memset(anywhere.path.local, 0, sizeof(anywhere.path.local));
        anywhere.path.interface = 0;
        self->states[config->discriminator]; /* down, if it is new */
        return sl_bfd_add_or_update_session(self->table, &anywhere, now());
    };
    ops.remove = [](void *context, uint32_t discriminator) {
        auto *self = static_cast<BfdSpeaker *>(context);
        sl_bfd_remove_session(self->table, discriminator, now());
        self->states.erase(discriminator);
    };
    ops.status = [](void *context, uint32_t discriminator, struct sl_bfd_status *out) {
        auto *self = static_cast<BfdSpeaker *>(context);
        const struct sl_bfd_status *found = sl_bfd_status(self->table, discriminator);
        if (found != nullptr)
            *out = *found;
        return found != nullptr;
    };
    ops.next_changed = [](void *context, uint32_t *discriminator) {
        auto *self = static_cast<BfdSpeaker *>(context);
        if (self->changed.empty())
            return false;
        *discriminator = self->changed.front();
        self->changed.pop_front();
        return true;
    };
    path = socket_path;
    sl_bfdd *bfdd = nullptr; /* the loop closes it */
    require(sl_bfdd_open(&bfdd, &loop, path.c_str(), -1, &ops) == 0, "bfdd");
}
} // namespace lab
