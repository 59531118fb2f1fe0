/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `starling capture`: write a node's packets in pcapng format (draft-ietf-opsawg-pcapng). DPDK's
 * pcapng library is not used because it needs mbufs, and therefore an initialized EAL.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/version.h"
#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/text.h"
#include "ports/control/protocol.h"
#include "ports/os/clocks.h"
#include "ports/os/key_file.h"
#include "ports/os/packet_decryptor.h"
#include "ports/os/plain_text.h"

/* ---- pcapng writer ---- */

/* Block types and option codes. */
enum {
    SECTION_HEADER = 0x0a0d0d0a, /* section 4.1 of the pcapng draft */
    INTERFACE = 1,               /* section 4.2 */
    PACKET = 6,                  /* section 4.3 (Enhanced Packet Block) */
    SECTION_PROGRAM = 4,
    INTERFACE_NAME = 2,
    INTERFACE_DESCRIPTION = 3,
    INTERFACE_TIME_UNIT = 9,
    PACKET_FLAGS = 2,
    PACKET_LOST = 4,
    PACKET_QUEUE = 6,
};

/* A pcapng block under construction, in host byte order. */
struct block {
    uint32_t bytes;
    uint8_t data[SL_PACKET_BYTES_MAX + 1024];
};

static void append_padded(struct block *b, const void *data, size_t bytes)
{
    memcpy(b->data + b->bytes, data, bytes);
    b->bytes += (uint32_t)bytes;
    while (b->bytes % 4 != 0)
        b->data[b->bytes++] = 0;
}

static void append_u32(struct block *b, uint32_t number)
{
    append_padded(b, &number, sizeof(number));
}

static void append_option(struct block *b, uint16_t type, const void *value, size_t bytes)
{
    const uint16_t head[] = {type, (uint16_t)bytes};
    append_padded(b, head, sizeof(head));
    append_padded(b, value, bytes);
}

static void init_block(struct block *b, uint32_t type)
{
    b->bytes = 0;
    append_u32(b, type);
    append_u32(b, 0); /* block length, filled in by write_block() */
}

static bool write_block(struct block *b, FILE *out)
{
    append_u32(b, 0); /* opt_endofopt */
    append_u32(b, b->bytes + 4);
    memcpy(b->data + 4, &b->bytes, sizeof(b->bytes));
    return fwrite(b->data, b->bytes, 1, out) == 1;
}

/* Write the section header and one interface block. Returns false and sets errno on failure. */
static bool pcapng_write_header(FILE *out, const char *port, const char *node)
{
    char program[64];
    snprintf(program, sizeof(program), "starling %s", sl_build_version);
    static const uint8_t nanoseconds = 9;
    static const uint16_t version[] = {1, 0}, ethernet[] = {1, 0};
    struct block b;
    init_block(&b, SECTION_HEADER);
    append_u32(&b, 0x1a2b3c4d); /* byte-order magic */
    append_padded(&b, version, sizeof(version));
    append_u32(&b, UINT32_MAX); /* section length: unspecified */
    append_u32(&b, UINT32_MAX);
    append_option(&b, SECTION_PROGRAM, program, strlen(program));
    if (!write_block(&b, out))
        return false;
    init_block(&b, INTERFACE);
    append_padded(&b, ethernet, sizeof(ethernet));
    append_u32(&b, 0); /* snap length: unlimited */
    append_option(&b, INTERFACE_NAME, port, strlen(port));
    append_option(&b, INTERFACE_DESCRIPTION, node, strlen(node));
    append_option(&b, INTERFACE_TIME_UNIT, &nanoseconds, sizeof(nanoseconds));
    return write_block(&b, out);
}

static bool pcapng_write_packet(FILE *out, const struct sl_node_packet *packet)
{
    const uint32_t direction = packet->is_sent ? 2 : 1, queue = packet->worker;
    const uint64_t lost = packet->lost;
    struct block b;
    init_block(&b, PACKET);
    append_u32(&b, 0); /* interface ID */
    append_u32(&b, (uint32_t)(packet->time_ns >> 32));
    append_u32(&b, (uint32_t)packet->time_ns);
    append_u32(&b, packet->bytes);
    append_u32(&b, packet->whole_bytes);
    append_padded(&b, packet->data, packet->bytes);
    append_option(&b, PACKET_FLAGS, &direction, sizeof(direction));
    if (lost > 0)
        append_option(&b, PACKET_LOST, &lost, sizeof(lost));
    append_option(&b, PACKET_QUEUE, &queue, sizeof(queue));
    return write_block(&b, out);
}

/* ---- Command ---- */

struct capture {
    struct sl_cli *cli;
    const char *path; /* output file, or "-" for standard output */
    FILE *out;
    int signal_fd;
    uint64_t duration_ns;                  /* 0 to capture until interrupted */
    uint64_t end_ns;                       /* CLOCK_MONOTONIC time at which the capture stops */
    const char *key_file;                  /* NULL unless --decrypt was given */
    struct sl_packet_decryptor *decryptor; /* packet decryptor, or NULL without --decrypt */
    uint64_t packets, lost, undecrypted;
};

/* Buffer for a packet of maximum size. */
union packet {
    struct sl_node_packet head;
    uint8_t bytes[sizeof(struct sl_node_packet) + SL_PACKET_BYTES_MAX];
};

static bool output_is_stdout(const struct capture *c)
{
    return strcmp(c->path, "-") == 0;
}

/*
 * Wait for a packet. Returns false if the capture should stop because of the time limit, a signal,
 * or an output error.
 */
static bool await_packet(struct capture *c)
{
    struct pollfd fds[] = {{.fd = c->cli->client.fd, .events = POLLIN},
                           {.fd = c->signal_fd, .events = POLLIN},
                           {.fd = fileno(c->out)}};
    int ready = poll(fds, 3, 0);
    if (ready == 0) {
        /* Flush before blocking, so that a program reading the output sees packets immediately. */
        if (fflush(c->out) != 0)
            return false;
        uint64_t now_ns = sl_time_ns(CLOCK_MONOTONIC);
        uint64_t left_ms = c->end_ns > now_ns ? (c->end_ns - now_ns) / 1000000 + 1 : 0;
        ready = poll(fds, 3, left_ms > INT32_MAX ? -1 : (int)left_ms);
    }
    bool should_stop = fds[1].revents != 0 || (fds[2].revents & POLLERR) != 0;
    return ready > 0 && !should_stop && sl_time_ns(CLOCK_MONOTONIC) < c->end_ns;
}

static int fail_write(const struct capture *c)
{
    return sl_cli_fail(c->cli, SL_CLI_REFUSED,
                       "cannot write to %s: %s; choose another file with --output",
                       output_is_stdout(c) ? "standard output" : c->path, strerror(errno));
}

/* Read exactly `bytes` bytes from the daemon. Returns 0 or a negative errno value. */
static int recv_exact(const struct capture *c, void *out, size_t bytes)
{
    const ssize_t got = bytes > 0 ? recv(c->cli->client.fd, out, bytes, MSG_WAITALL) : 0;
    return got == (ssize_t)bytes ? 0 : got < 0 && errno == EAGAIN ? -ETIMEDOUT : -ECONNRESET;
}

static int receive_packet(const struct capture *c, struct sl_node_packet *packet)
{
    int error = recv_exact(c, packet, offsetof(struct sl_node_packet, data));
    if (error == 0)
        error = packet->bytes <= SL_PACKET_BYTES_MAX ? recv_exact(c, packet->data, packet->bytes)
                                                     : -EPROTO;
    return error != 0 ? sl_cli_fail_connection(c->cli, error) : SL_CLI_OK;
}

static int capture_loop(struct capture *c)
{
    int code = SL_CLI_OK;
    while (code == SL_CLI_OK && await_packet(c)) {
        union packet packet;
        code = receive_packet(c, &packet.head);
        if (code != SL_CLI_OK)
            continue;
        c->packets++;
        c->lost += packet.head.lost;
        if (c->decryptor != NULL && !sl_packet_decrypt(c->decryptor, packet.head.data,
                                                       packet.head.bytes, packet.head.time_ns))
            c->undecrypted++;
        if (!pcapng_write_packet(c->out, &packet.head))
            code = fail_write(c);
    }
    return code == SL_CLI_OK && (fflush(c->out) != 0 || ferror(c->out)) ? fail_write(c) : code;
}

/*
 * Open the output file. This happens after the daemon accepts the request, so that a rejected
 * request does not truncate an existing file. The mode is 0600 because packets may contain secrets.
 */
static int open_file(struct capture *c)
{
    int fd = output_is_stdout(c) ? dup(STDOUT_FILENO)
                                 : open(c->path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    c->out = fd >= 0 ? fdopen(fd, "w") : NULL;
    return c->out != NULL ? SL_CLI_OK : fail_write(c);
}

static int print_summary(const struct capture *c)
{
    if (c->cli->json)
        return sl_cli_print_json(c->cli,
                                 json_pack("{s:o, s:I, s:I, s:I}", "file",
                                           sl_json_from_text(c->path), "packets",
                                           (json_int_t)c->packets, "lost", (json_int_t)c->lost,
                                           "undecrypted", (json_int_t)c->undecrypted),
                                 0);
    fprintf(stderr, "starling capture: %" PRIu64 " packets", c->packets);
    if (c->lost > 0)
        fprintf(stderr, "; %" PRIu64 " dropped by the capture", c->lost);
    if (c->undecrypted > 0)
        fprintf(stderr,
                "; %" PRIu64 " not decrypted, because their key is not in %s or is a pairwise key "
                "between two members",
                c->undecrypted, c->key_file);
    fputc('\n', stderr);
    return SL_CLI_OK;
}

/* Fetch the port name and start the capture. The client's socket then carries packets. */
static int start_capture(struct capture *c, struct sl_node_info *info)
{
    int code = sl_cli_fetch_info(c->cli, info);
    if (code == SL_CLI_OK)
        code = sl_cli_request(c->cli, "capture", NULL, NULL);
    return code != SL_CLI_OK ? code : open_file(c);
}

static int capture_packets(struct capture *c)
{
    struct sl_node_info info;
    int code = start_capture(c, &info);
    if (code == SL_CLI_OK && !pcapng_write_header(c->out, info.port, info.self.name))
        code = fail_write(c);
    if (code == SL_CLI_OK) {
        if (!c->cli->json)
            fputs("starling capture: capturing; press Ctrl-C to stop\n", stderr);
        c->end_ns = c->duration_ns != 0 ? sl_time_ns(CLOCK_MONOTONIC) + c->duration_ns : UINT64_MAX;
        code = capture_loop(c);
    }
    sl_control_client_close(&c->cli->client);
    if (c->out != NULL && fclose(c->out) != 0 && code == SL_CLI_OK)
        code = fail_write(c);
    return code != SL_CLI_OK ? code : print_summary(c);
}

static int load_keys_and_capture(struct capture *c)
{
    struct sl_packet_decryptor decryptor;
    char errbuf[SL_KEY_FILE_ERRBUF_SIZE];
    if (c->key_file == NULL)
        return capture_packets(c);
    if (sl_packet_decryptor_init(&decryptor, c->key_file, errbuf) != 0)
        return sl_cli_fail(c->cli, SL_CLI_REFUSED, "%s", errbuf);
    c->decryptor = &decryptor;
    int code = capture_packets(c);
    sl_packet_decryptor_destroy(&decryptor);
    return code;
}

static const struct option options[] = {{"output", required_argument, NULL, 'w'},
                                        {"for", required_argument, NULL, 'f'},
                                        {"decrypt", optional_argument, NULL, 'd'},
                                        SL_CLI_OPTIONS};

static int run_capture(struct sl_cli *cli, int argc, char **argv)
{
    struct capture c = {.cli = cli, .path = "-"};
    sigset_t mask;
    int opt;
    while ((opt = sl_cli_next_option(cli, argc, argv)) != -1) {
        if (opt == 'w')
            c.path = optarg;
        else if (opt == 'f')
            c.duration_ns = sl_cli_parse_duration(cli, "--for", optarg, 365 * SL_CLI_DAY_NS);
        else
            c.key_file = optarg != NULL ? optarg : SL_KEY_FILE;
    }
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%.80s'", argv[optind]);
    if (output_is_stdout(&c) && (cli->json || isatty(STDOUT_FILENO)))
        sl_cli_usage(cli, "cannot write packets to a terminal, or to standard output with --json; "
                          "use --output FILE, or omit --json and pipe the output to `tshark -r -`");
    sigemptyset(&mask);
    sigaddset(&mask, SIGINT);
    sigaddset(&mask, SIGTERM);
    sigprocmask(SIG_BLOCK, &mask, NULL);
    c.signal_fd = signalfd(-1, &mask, SFD_CLOEXEC);
    return load_keys_and_capture(&c);
}

static const char *explain_refusal(int error)
{
    return error == EBUSY ? "another client is already capturing; wait for it to finish" : NULL;
}

const struct sl_cli_command sl_cli_capture = {
    .name = "capture",
    .group = SL_CLI_GROUP_MONITORING,
    .arguments = "",
    .summary = "Capture this node's packets in pcapng format",
    .help = "To decode the packets, Wireshark needs the starling.lua dissector, which it does\n"
            "not load when run as root. Probes between two members that both have signing keys\n"
            "use pairwise keys and cannot be decrypted.\n\n"
            "Options:\n"
            "  -w, --output FILE    Write to a file (default: - for standard output).\n"
            "  --for DURATION       Stop after this time (default: run until interrupted).\n"
            "  --decrypt[=FILE]     Decrypt packets with this key file (default:\n"
            "                       " SL_KEY_FILE ").\n",
    .examples = "  starling capture --for 10s -w node1.pcapng\n"
                "  starling capture --decrypt | tshark -X lua_script:starling.lua -r -\n",
    .refusal = explain_refusal,
    .options = options,
    .short_options = "w:",
    .run = run_capture,
};
