/* SPDX-License-Identifier: BSD-3-Clause */
/* libstarling in an event loop with one UDP socket, which sleeps whenever it has no work. */
#include <err.h>
#include <poll.h>
#include <sys/prctl.h>

#include "bench/replicate/replica.h"
#include "lib/starling/socket.h"
#include "ports/os/plain_text.h"

#define RECEIVE_BUFFER_BYTES (4 << 20) /* as in an agent */
/* Ethernet, IP, and UDP headers. */
#define HEADER_BYTES_V4      42u
#define HEADER_BYTES_V6      62u

static void send_frame(void *context, const void *frame, size_t bytes, const struct sl_endpoint *to)
{
    struct bench_replica *replica = context;
    const struct sockaddr_in6 address = sl_endpoint_to_socket(to);
    if (sendto(replica->socket, frame, bytes, 0, (const struct sockaddr *)&address,
               sizeof(address)) >= 0)
        replica->sent_bytes += bytes + (sl_endpoint_is_v4(to) ? HEADER_BYTES_V4 : HEADER_BYTES_V6);
}

void bench_replica_udp_open(struct bench_replica *replica)
{
    struct sockaddr_in6 address = sl_endpoint_to_socket(&replica->address);
    socklen_t bytes = sizeof(address);
    const int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || bind(fd, (struct sockaddr *)&address, bytes) != 0 ||
        getsockname(fd, (struct sockaddr *)&address, &bytes) != 0)
        err(1, "cannot listen on %s", sl_endpoint_text(&replica->address).text);
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){RECEIVE_BUFFER_BYTES}, sizeof(int));
    /* The default slack would delay each scheduled write by 50 us, which counts as latency. */
    (void)prctl(PR_SET_TIMERSLACK, 1ul);
    replica->socket = fd;
    replica->address = sl_endpoint_from_socket(&address);
    replica->hugepages = false;
}

void bench_replica_udp_create_node(struct bench_replica *replica, struct sl_node_options *options)
{
    char errbuf[SL_ERRBUF_SIZE];
    options->send = send_frame;
    options->context = replica;
    if (sl_node_create(options, bench_now_ns(), &replica->node, errbuf) != 0)
        errx(1, "cannot create the node: %s", errbuf);
}

/* Return true if a frame has arrived. */
static bool receive_frames(struct bench_replica *replica)
{
    uint64_t frame[SL_FRAME_BYTES_MAX / 8];
    for (int i = 0; i < BENCH_REPLICA_BURST; i++) {
        struct sockaddr_in6 address;
        const ssize_t bytes = recvfrom(replica->socket, frame, sizeof(frame), 0,
                                       (struct sockaddr *)&address, &(socklen_t){sizeof(address)});
        if (bytes < 0)
            return i > 0;
        const struct sl_endpoint from = sl_endpoint_from_socket(&address);
        sl_node_receive(replica->node, bench_now_ns(), frame, (size_t)bytes, sizeof(frame), &from);
    }
    return true;
}

void bench_replica_udp_poll(struct bench_replica *replica, uint64_t wake_ns)
{
    const bool has_received = receive_frames(replica);
    const uint64_t now_ns = bench_now_ns(), deadline_ns = sl_node_deadline(replica->node);
    if (deadline_ns <= now_ns) {
        sl_node_poll(replica->node, now_ns);
    } else if (!has_received && wake_ns > now_ns) {
        const uint64_t ns = SL_MIN(wake_ns, deadline_ns) - now_ns;
        const struct timespec timeout = {(time_t)(ns / SL_SECOND_NS), (long)(ns % SL_SECOND_NS)};
        ppoll(&(struct pollfd){.fd = replica->socket, .events = POLLIN}, 1, &timeout, NULL);
    }
}
