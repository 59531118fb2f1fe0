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
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/version.h"
#include "ports/os/clocks.h"
#include "ports/os/files/key_file.h"
#include "ports/os/packet_decryptor.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/fail.h"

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

static void append_padded(struct block *block, const void *data, size_t bytes)
{
    memcpy(block->data + block->bytes, data, bytes);
    block->bytes += (uint32_t)bytes;
    while (block->bytes % 4 != 0)
        block->data[block->bytes++] = 0;
}

static void append_u32(struct block *block, uint32_t number)
{
    append_padded(block, &number, sizeof(number));
}

static void append_option(struct block *block, uint16_t type, const void *value, size_t bytes)
{
    const uint16_t head[] = {type, (uint16_t)bytes};
    append_padded(block, head, sizeof(head));
    append_padded(block, value, bytes);
}

static void init_block(struct block *block, uint32_t type)
{
    block->bytes = 0;
    append_u32(block, type);
    append_u32(block, 0); /* block length, filled in by write_block() */
}

static bool write_block(struct block *block, FILE *out)
{
    append_u32(block, 0); /* opt_endofopt */
    append_u32(block, block->bytes + 4);
    memcpy(block->data + 4, &block->bytes, sizeof(block->bytes));
    return fwrite(block->data, block->bytes, 1, out) == 1;
}

/* Write the section header and one interface block. Returns false and sets errno on failure. */
static bool pcapng_write_header(FILE *out, const char *port, const char *node)
{
    char program[64];
    snprintf(program, sizeof(program), "starling %s", sl_build_version);
    static const uint8_t nanoseconds = 9;
    static const uint16_t version[] = {1, 0}, ethernet[] = {1, 0};
    struct block block;
    init_block(&block, SECTION_HEADER);
    append_u32(&block, 0x1a2b3c4d); /* byte-order magic */
    append_padded(&block, version, sizeof(version));
    append_u32(&block, UINT32_MAX); /* section length: unspecified */
    append_u32(&block, UINT32_MAX);
    append_option(&block, SECTION_PROGRAM, program, strlen(program));
    if (!write_block(&block, out))
        return false;
    init_block(&block, INTERFACE);
    append_padded(&block, ethernet, sizeof(ethernet));
    append_u32(&block, 0); /* snap length: unlimited */
    append_option(&block, INTERFACE_NAME, port, strlen(port));
    append_option(&block, INTERFACE_DESCRIPTION, node, strlen(node));
    append_option(&block, INTERFACE_TIME_UNIT, &nanoseconds, sizeof(nanoseconds));
    return write_block(&block, out);
}

static bool pcapng_write_packet(FILE *out, const struct sl_node_packet *packet)
{
    const uint32_t direction = packet->is_sent ? 2 : 1, queue = packet->worker;
    const uint64_t lost = packet->lost;
    struct block block;
    init_block(&block, PACKET);
    append_u32(&block, 0); /* interface ID */
    append_u32(&block, (uint32_t)(packet->time_ns >> 32));
    append_u32(&block, (uint32_t)packet->time_ns);
    append_u32(&block, packet->bytes);
    append_u32(&block, packet->whole_bytes);
    append_padded(&block, packet->data, packet->bytes);
    append_option(&block, PACKET_FLAGS, &direction, sizeof(direction));
    if (lost > 0)
        append_option(&block, PACKET_LOST, &lost, sizeof(lost));
    append_option(&block, PACKET_QUEUE, &queue, sizeof(queue));
    return write_block(&block, out);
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

static bool output_is_stdout(const struct capture *capture)
{
    return strcmp(capture->path, "-") == 0;
}

/*
 * Wait for a packet. Returns false if the capture should stop because of the time limit, a signal,
 * or an output error.
 */
static bool await_packet(struct capture *capture)
{
    struct pollfd fds[] = {{.fd = capture->cli->client.fd, .events = POLLIN},
                           {.fd = capture->signal_fd, .events = POLLIN},
                           {.fd = fileno(capture->out)}};
    int ready = poll(fds, 3, 0);
    if (ready == 0) {
        /* Flush before blocking, so that a program reading the output sees packets immediately. */
        if (fflush(capture->out) != 0)
            return false;
        uint64_t now_ns = sl_time_ns(CLOCK_MONOTONIC);
        uint64_t left_ms =
            capture->end_ns > now_ns ? (capture->end_ns - now_ns) / SL_MILLISECOND_NS + 1 : 0;
        ready = poll(fds, 3, left_ms > INT32_MAX ? -1 : (int)left_ms);
    }
    bool should_stop = fds[1].revents != 0 || (fds[2].revents & POLLERR) != 0;
    return ready > 0 && !should_stop && sl_time_ns(CLOCK_MONOTONIC) < capture->end_ns;
}

static int fail_write(const struct capture *capture)
{
    return sl_cli_fail(
        capture->cli, SL_CLI_REFUSED, "cannot write to %s: %s; choose another file with --output",
        output_is_stdout(capture) ? "standard output" : capture->path, strerror(errno));
}

/* Read exactly `bytes` bytes from the daemon. Returns 0 or a negative errno value. */
static int recv_exact(const struct capture *capture, void *out, size_t bytes)
{
    const ssize_t got = bytes > 0 ? recv(capture->cli->client.fd, out, bytes, MSG_WAITALL) : 0;
    return got == (ssize_t)bytes ? 0 : got < 0 && errno == EAGAIN ? -ETIMEDOUT : -ECONNRESET;
}

static int receive_packet(const struct capture *capture, struct sl_node_packet *packet)
{
    int error = recv_exact(capture, packet, offsetof(struct sl_node_packet, data));
    if (error == 0)
        error = packet->bytes <= SL_PACKET_BYTES_MAX
                    ? recv_exact(capture, packet->data, packet->bytes)
                    : -EPROTO;
    return error != 0 ? sl_cli_fail_connection(capture->cli, error) : SL_CLI_OK;
}

static int capture_loop(struct capture *capture)
{
    int code = SL_CLI_OK;
    while (code == SL_CLI_OK && await_packet(capture)) {
        union packet packet;
        code = receive_packet(capture, &packet.head);
        if (code != SL_CLI_OK)
            continue;
        capture->packets++;
        capture->lost += packet.head.lost;
        if (capture->decryptor != NULL &&
            !sl_packet_decrypt(capture->decryptor, packet.head.data, packet.head.bytes,
                               packet.head.time_ns))
            capture->undecrypted++;
        if (!pcapng_write_packet(capture->out, &packet.head))
            code = fail_write(capture);
    }
    return code == SL_CLI_OK && (fflush(capture->out) != 0 || ferror(capture->out))
               ? fail_write(capture)
               : code;
}

/*
 * Open the output file with mode 0600, because packets may contain secrets. Call this only after
 * the daemon accepts the capture, so that a rejected request does not truncate an existing file.
 */
static int open_file(struct capture *capture)
{
    int fd = output_is_stdout(capture)
                 ? dup(STDOUT_FILENO)
                 : open(capture->path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    capture->out = fd >= 0 ? fdopen(fd, "w") : NULL;
    return capture->out != NULL ? SL_CLI_OK : fail_write(capture);
}

static int print_summary(const struct capture *capture)
{
    if (capture->cli->json)
        return sl_cli_print_json(
            capture->cli,
            json_pack("{s:o, s:I, s:I, s:I}", "file", sl_json_from_text(capture->path), "packets",
                      (json_int_t)capture->packets, "lost", (json_int_t)capture->lost,
                      "undecrypted", (json_int_t)capture->undecrypted),
            0);
    fprintf(stderr, "starling capture: %" PRIu64 " packets", capture->packets);
    if (capture->lost > 0)
        fprintf(stderr, "; %" PRIu64 " dropped by the capture", capture->lost);
    if (capture->undecrypted > 0)
        fprintf(stderr,
                "; %" PRIu64 " not decrypted, because their key is not in %s or is a pair key "
                "between two members",
                capture->undecrypted, capture->key_file);
    fputc('\n', stderr);
    return SL_CLI_OK;
}

/* Fetch the port name and start the capture. The client's socket then carries packets. */
static int start_capture(struct capture *capture, struct sl_node_info *info)
{
    int code = sl_cli_fetch_info(capture->cli, info);
    if (code == SL_CLI_OK)
        code = sl_cli_request(capture->cli, "capture", NULL, NULL);
    return code != SL_CLI_OK ? code : open_file(capture);
}

static int capture_packets(struct capture *capture)
{
    struct sl_node_info info;
    int code = start_capture(capture, &info);
    if (code == SL_CLI_OK && !pcapng_write_header(capture->out, info.port, info.self.name))
        code = fail_write(capture);
    if (code == SL_CLI_OK) {
        if (!capture->cli->json)
            fputs("starling capture: capturing; press Ctrl-C to stop\n", stderr);
        capture->end_ns = capture->duration_ns != 0
                              ? sl_time_ns(CLOCK_MONOTONIC) + capture->duration_ns
                              : UINT64_MAX;
        code = capture_loop(capture);
    }
    sl_control_client_close(&capture->cli->client);
    if (capture->out != NULL && fclose(capture->out) != 0 && code == SL_CLI_OK)
        code = fail_write(capture);
    return code != SL_CLI_OK ? code : print_summary(capture);
}

static int load_keys_and_capture(struct capture *capture)
{
    struct sl_packet_decryptor decryptor;
    char errbuf[SL_KEY_FILE_ERRBUF_SIZE];
    if (capture->key_file == NULL)
        return capture_packets(capture);
    if (sl_packet_decryptor_init(&decryptor, capture->key_file, errbuf) != 0)
        return sl_cli_fail(capture->cli, SL_CLI_REFUSED, "%s", errbuf);
    capture->decryptor = &decryptor;
    int code = capture_packets(capture);
    sl_packet_decryptor_destroy(&decryptor);
    return code;
}

static const struct option options[] = {{"output", required_argument, NULL, 'w'},
                                        {"for", required_argument, NULL, 'f'},
                                        {"decrypt", optional_argument, NULL, 'd'},
                                        SL_CLI_OPTIONS};

static int run_capture(struct sl_cli *cli, int argc, char **argv)
{
    struct capture capture = {.cli = cli, .path = "-"};
    bool wants_decryption = false;
    sigset_t mask;
    int opt;
    while ((opt = sl_cli_next_option(cli, argc, argv)) != -1) {
        wants_decryption |= opt == 'd';
        if (opt == 'w')
            capture.path = optarg;
        else if (opt == 'f')
            capture.duration_ns = sl_cli_parse_duration(cli, "--for", optarg, 365 * SL_CLI_DAY_NS);
        else
            capture.key_file = optarg;
    }
    if (wants_decryption && capture.key_file == NULL)
        capture.key_file = sl_cli_default_key_file(cli);
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%.80s'", argv[optind]);
    if (output_is_stdout(&capture) && (cli->json || isatty(STDOUT_FILENO)))
        sl_cli_usage(cli, "cannot write packets to a terminal, or to standard output with --json; "
                          "use --output FILE, or omit --json and pipe the output to `tshark -r -`");
    sigemptyset(&mask);
    sigaddset(&mask, SIGINT);
    sigaddset(&mask, SIGTERM);
    sigprocmask(SIG_BLOCK, &mask, NULL);
    capture.signal_fd = signalfd(-1, &mask, SFD_CLOEXEC);
    return load_keys_and_capture(&capture);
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
            "use pair keys and cannot be decrypted.\n\n"
            "Options:\n"
            "  -w, --output FILE    Write to a file (default: - for standard output).\n"
            "  --for DURATION       Stop after this time (default: run until interrupted).\n"
            "  --decrypt[=FILE]     Decrypt packets with this key file (default: that of\n"
            "                       --config, or " SL_KEY_FILE ").\n",
    .examples = "  starling capture --for 10s -w node1.pcapng\n"
                "  starling capture --decrypt | tshark -X lua_script:starling.lua -r -\n",
    .refusal = explain_refusal,
    .options = options,
    .short_options = "w:",
    .run = run_capture,
};
