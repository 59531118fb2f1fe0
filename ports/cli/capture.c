/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling capture`: writes the packets of a node as pcapng, which Wireshark reads
 * (draft-ietf-opsawg-pcapng). DPDK's own writer needs its packet buffers, and so a process that has
 * started DPDK. */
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
#include "ports/os/packet_broker.h"
#include "ports/os/plain_text.h"

/* ---- writing pcapng ---- */

/* Types of blocks and options, by the sections of the draft. */
enum {
    SECTION_HEADER = 0x0a0d0d0a, /* 4.1 */
    INTERFACE = 1,               /* 4.2 */
    PACKET = 6,                  /* 4.3 */
    SECTION_PROGRAM = 4,
    INTERFACE_NAME = 2,
    INTERFACE_DESCRIPTION = 3,
    INTERFACE_TIME_UNIT = 9,
    PACKET_FLAGS = 2,
    PACKET_LOST = 4,
    PACKET_QUEUE = 6,
};

/* A block under construction. Its numbers are in the machine's byte order. */
struct block {
    uint32_t bytes;
    uint8_t data[SL_PACKET_BYTES_MAX + 1024];
};

static void put(struct block *b, const void *data, size_t bytes)
{
    memcpy(b->data + b->bytes, data, bytes);
    b->bytes += (uint32_t)bytes;
    while (b->bytes % 4 != 0)
        b->data[b->bytes++] = 0;
}

static void put_number(struct block *b, uint32_t number)
{
    put(b, &number, sizeof(number));
}

static void put_option(struct block *b, uint16_t type, const void *value, size_t bytes)
{
    const uint16_t head[] = {type, (uint16_t)bytes};
    put(b, head, sizeof(head));
    put(b, value, bytes);
}

static void begin_block(struct block *b, uint32_t type)
{
    b->bytes = 0;
    put_number(b, type);
    put_number(b, 0); /* its length, once that is known */
}

static bool end(struct block *b, FILE *out)
{
    put_number(b, 0); /* the end of the options */
    put_number(b, b->bytes + 4);
    memcpy(b->data + 4, &b->bytes, sizeof(b->bytes));
    return fwrite(b->data, b->bytes, 1, out) == 1;
}

/* Writes the file's header, with the port as its only interface. Both functions return false and
 * set errno on failure. */
static bool pcapng_begin(FILE *out, const char *port, const char *node)
{
    char program[64];
    snprintf(program, sizeof(program), "starling %s", sl_build_version);
    static const uint8_t nanoseconds = 9;
    static const uint16_t version[] = {1, 0}, ethernet[] = {1, 0};
    struct block b;
    begin_block(&b, SECTION_HEADER);
    put_number(&b, 0x1a2b3c4d); /* shows the byte order */
    put(&b, version, sizeof(version));
    put_number(&b, UINT32_MAX); /* the section's length is not known */
    put_number(&b, UINT32_MAX);
    put_option(&b, SECTION_PROGRAM, program, strlen(program));
    if (!end(&b, out))
        return false;
    begin_block(&b, INTERFACE);
    put(&b, ethernet, sizeof(ethernet));
    put_number(&b, 0); /* packets are whole */
    put_option(&b, INTERFACE_NAME, port, strlen(port));
    put_option(&b, INTERFACE_DESCRIPTION, node, strlen(node));
    put_option(&b, INTERFACE_TIME_UNIT, &nanoseconds, sizeof(nanoseconds));
    return end(&b, out);
}

static bool pcapng_add(FILE *out, const struct sl_node_packet *packet)
{
    const uint32_t direction = packet->is_sent ? 2 : 1, queue = packet->worker;
    const uint64_t lost = packet->lost;
    struct block b;
    begin_block(&b, PACKET);
    put_number(&b, 0); /* the first interface */
    put_number(&b, (uint32_t)(packet->time_ns >> 32));
    put_number(&b, (uint32_t)packet->time_ns);
    put_number(&b, packet->bytes);
    put_number(&b, packet->whole_bytes);
    put(&b, packet->data, packet->bytes);
    put_option(&b, PACKET_FLAGS, &direction, sizeof(direction));
    if (lost > 0)
        put_option(&b, PACKET_LOST, &lost, sizeof(lost));
    put_option(&b, PACKET_QUEUE, &queue, sizeof(queue));
    return end(&b, out);
}

/* ---- the command ---- */

struct capture {
    struct sl_cli *cli;
    const char *path; /* "-": standard output */
    FILE *out;
    int signals;
    uint64_t for_ns;                 /* 0: until it is interrupted */
    uint64_t end_ns;                 /* CLOCK_MONOTONIC */
    const char *key_file;            /* NULL: sealed frames stay as they are */
    struct sl_packet_broker *broker; /* NULL without a key file */
    uint64_t packets, lost, closed;
};

/* A buffer for the longest packet. */
union packet {
    struct sl_node_packet head;
    uint8_t bytes[sizeof(struct sl_node_packet) + SL_PACKET_BYTES_MAX];
};

static bool is_piped(const struct capture *c)
{
    return strcmp(c->path, "-") == 0;
}

/* Waits for a packet. Returns false when the capture ends: by time, a signal, a full disk or a
 * closed pipe. */
static bool await_packet(struct capture *c)
{
    struct pollfd ends[] = {{.fd = c->cli->client.fd, .events = POLLIN},
                            {.fd = c->signals, .events = POLLIN},
                            {.fd = fileno(c->out)}};
    int ready = poll(ends, 3, 0);
    if (ready == 0) {
        if (fflush(c->out) != 0) /* the reader of a pipe gets what there is */
            return false;
        uint64_t at_ns = sl_time_ns(CLOCK_MONOTONIC);
        uint64_t left_ms = c->end_ns > at_ns ? (c->end_ns - at_ns) / 1000000 + 1 : 0;
        ready = poll(ends, 3, left_ms > INT32_MAX ? -1 : (int)left_ms);
    }
    bool is_over = ends[1].revents != 0 || (ends[2].revents & POLLERR) != 0;
    return ready > 0 && !is_over && sl_time_ns(CLOCK_MONOTONIC) < c->end_ns;
}

static int fail_write(const struct capture *c)
{
    return sl_cli_fail(c->cli, SL_CLI_REFUSED,
                       "cannot write to %s: %s; choose another file with --output",
                       is_piped(c) ? "standard output" : c->path, strerror(errno));
}

/* 0 or -errno. */
static int receive(const struct capture *c, void *out, size_t bytes)
{
    const ssize_t got = bytes > 0 ? recv(c->cli->client.fd, out, bytes, MSG_WAITALL) : 0;
    return got == (ssize_t)bytes ? 0 : got < 0 && errno == EAGAIN ? -ETIMEDOUT : -ECONNRESET;
}

static int receive_packet(const struct capture *c, struct sl_node_packet *packet)
{
    int error = receive(c, packet, offsetof(struct sl_node_packet, data));
    if (error == 0)
        error = packet->bytes <= SL_PACKET_BYTES_MAX ? receive(c, packet->data, packet->bytes)
                                                     : -EPROTO;
    return error != 0 ? sl_cli_fail_connection(c->cli, error) : SL_CLI_OK;
}

static int receive_all(struct capture *c)
{
    int code = SL_CLI_OK;
    while (code == SL_CLI_OK && await_packet(c)) {
        union packet packet;
        code = receive_packet(c, &packet.head);
        if (code != SL_CLI_OK)
            continue;
        c->packets++;
        c->lost += packet.head.lost;
        if (c->broker != NULL &&
            !sl_packet_open(c->broker, packet.head.data, packet.head.bytes, packet.head.time_ns))
            c->closed++;
        if (!pcapng_add(c->out, &packet.head))
            code = fail_write(c);
    }
    return code == SL_CLI_OK && (fflush(c->out) != 0 || ferror(c->out)) ? fail_write(c) : code;
}

/* Called only once the node has accepted the capture, so that an older file survives a refusal. The
 * file is private, because it may hold the cluster's secrets. */
static int open_file(struct capture *c)
{
    int fd = is_piped(c) ? dup(STDOUT_FILENO)
                         : open(c->path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    c->out = fd >= 0 ? fdopen(fd, "w") : NULL;
    return c->out != NULL ? SL_CLI_OK : fail_write(c);
}

static int report(const struct capture *c)
{
    if (c->cli->json)
        return sl_cli_print_json(c->cli,
                                 json_pack("{s:o, s:I, s:I, s:I}", "file", sl_text_json(c->path),
                                           "packets", (json_int_t)c->packets, "lost",
                                           (json_int_t)c->lost, "undecrypted",
                                           (json_int_t)c->closed),
                                 0);
    fprintf(stderr, "starling capture: %" PRIu64 " packets", c->packets);
    if (c->lost > 0)
        fprintf(stderr, "; %" PRIu64 " dropped by the capture", c->lost);
    if (c->closed > 0)
        fprintf(stderr,
                "; %" PRIu64 " not decrypted, because their key is not in %s or is a pairwise key "
                "of signing members",
                c->closed, c->key_file);
    fputc('\n', stderr);
    return SL_CLI_OK;
}

/* Asks what the port is, then for its packets. Their socket takes the place of the connection. */
static int begin_capture(struct capture *c, struct sl_node_info *info)
{
    int code = sl_cli_ask_info(c->cli, info);
    if (code == SL_CLI_OK)
        code = sl_cli_ask(c->cli, "capture", NULL, NULL);
    return code != SL_CLI_OK ? code : open_file(c);
}

static int capture(struct capture *c)
{
    struct sl_node_info info;
    int code = begin_capture(c, &info);
    if (code == SL_CLI_OK && !pcapng_begin(c->out, info.port, info.self.name))
        code = fail_write(c);
    if (code == SL_CLI_OK) {
        if (!c->cli->json)
            fputs("starling capture: capturing; press Ctrl-C to stop\n", stderr);
        c->end_ns = c->for_ns != 0 ? sl_time_ns(CLOCK_MONOTONIC) + c->for_ns : UINT64_MAX;
        code = receive_all(c);
    }
    sl_control_client_close(&c->cli->client);
    if (c->out != NULL && fclose(c->out) != 0 && code == SL_CLI_OK)
        code = fail_write(c);
    return code != SL_CLI_OK ? code : report(c);
}

static int capture_open(struct capture *c)
{
    struct sl_packet_broker broker;
    char errbuf[SL_KEY_FILE_WHY];
    if (c->key_file == NULL)
        return capture(c);
    if (sl_packet_broker_begin(&broker, c->key_file, errbuf) != 0)
        return sl_cli_fail(c->cli, SL_CLI_REFUSED, "%s", errbuf);
    c->broker = &broker;
    int code = capture(c);
    sl_packet_broker_end(&broker);
    return code;
}

static const struct option options[] = {{"output", required_argument, NULL, 'w'},
                                        {"for", required_argument, NULL, 'f'},
                                        {"decrypt", optional_argument, NULL, 'd'},
                                        SL_CLI_OPTIONS};

static int run(struct sl_cli *cli, int argc, char **argv)
{
    struct capture c = {.cli = cli, .path = "-"};
    sigset_t ends;
    int letter;
    while ((letter = sl_cli_next_option(cli, argc, argv)) != -1) {
        if (letter == 'w')
            c.path = optarg;
        else if (letter == 'f')
            c.for_ns = sl_cli_parse_duration(cli, "--for", optarg, 365 * SL_CLI_DAY_NS);
        else
            c.key_file = optarg != NULL ? optarg : SL_KEY_FILE;
    }
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%.80s'", argv[optind]);
    if (is_piped(&c) && (cli->json || isatty(STDOUT_FILENO)))
        sl_cli_usage(cli, "cannot write packets here: use --output FILE, or pipe the output to "
                          "`tshark -r -` without --json");
    sigemptyset(&ends);
    sigaddset(&ends, SIGINT);
    sigaddset(&ends, SIGTERM);
    sigprocmask(SIG_BLOCK, &ends, NULL);
    c.signals = signalfd(-1, &ends, SFD_CLOEXEC);
    return capture_open(&c);
}

static const char *refusal(int error)
{
    return error == EBUSY ? "another client is already capturing; wait for it to finish" : NULL;
}

const struct sl_cli_command sl_cli_capture = {
    .name = "capture",
    .group = SL_CLI_GROUP_MONITORING,
    .arguments = "",
    .summary = "Capture this node's packets in pcapng format",
    .help = "Wireshark needs the starling.lua dissector, and does not load it when run as root.\n"
            "Probes between two signing members use pairwise keys and cannot be decrypted.\n"
            "\n"
            "Options:\n"
            "  -w, --output FILE    Write to a file (default: - for standard output).\n"
            "  --for DURATION       Stop after this time (default: run until interrupted).\n"
            "  --decrypt[=FILE]     Decrypt packets with this key file (default:\n"
            "                       " SL_KEY_FILE ").\n",
    .examples = "  starling capture --for 10s -w node1.pcapng\n"
                "  starling capture --decrypt | tshark -X lua_script:starling.lua -r -\n",
    .refusal = refusal,
    .options = options,
    .short_options = "w:",
    .run = run,
};
