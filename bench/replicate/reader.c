/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/replicate/reader.h"

#include <err.h>
#include <inttypes.h>
#include <stdlib.h>

/* Progress reports per window. More keep the writer busier, but each costs a packet. */
#define REPORTS_PER_WINDOW 2
/* Round trips per clock sample. Only the fastest is used, as in NTP's clock filter (RFC 5905). */
#define CLOCK_ROUND_TRIPS  32
/* Minimum time over which the drift is estimated. */
#define DRIFT_BASELINE_NS  SL_SECOND_NS
/* Time for creating the keys, which is slow if the two pollers compete with other processes. */
#define FILL_MS_MAX        300000
/* Time for delivering the last request, which has no reply. */
#define LINGER_NS          (SL_SECOND_NS / 2)

static int64_t predict_offset_ns(const struct bench_reader *reader, uint64_t at_ns)
{
    return reader->clock.offset_ns +
           (int64_t)(reader->clock_drift * (double)(at_ns - reader->clock.at_ns));
}

static void consume_update(struct bench_reader *reader, const struct sl_change *change,
                           uint64_t writer_now_ns)
{
    struct bench_update update;
    reader->delivered += change->type == SL_CHANGE_DELETE;
    if (change->value_bytes != sizeof(update))
        return;
    memcpy(&update, change->value, sizeof(update));
    reader->serial = SL_MAX(reader->serial, update.serial);
    if (reader->latency_ns == NULL || update.request != reader->request_number)
        return;
    reader->delivered++;
    sl_histogram_record(reader->latency_ns, writer_now_ns - SL_MIN(update.due_ns, writer_now_ns));
}

static void handle_changes(void *context, const struct sl_change *changes, unsigned count)
{
    struct bench_reader *reader = context;
    const uint64_t now_ns = bench_now_ns();
    const uint64_t writer_now_ns = now_ns + (uint64_t)predict_offset_ns(reader, now_ns);
    for (const struct sl_change *change = changes; change < changes + count; change++) {
        if (change->name_bytes == sizeof(struct bench_update_key))
            consume_update(reader, change, writer_now_ns);
        else if (change->type == SL_CHANGE_SNAPSHOT_BEGIN && reader->latency_ns != NULL)
            errx(1, "the subscription overflowed, so updates would count twice; lower --loads");
        else
            bench_change_read(change, BENCH_REPLY_KEY, &reader->reply, sizeof(reader->reply));
    }
}

/* Return true if a report was due. */
static bool report_progress(struct bench_reader *reader)
{
    if (reader->serial < reader->published_serial + reader->window / REPORTS_PER_WINDOW)
        return false;
    if (bench_replica_publish(reader->replica, BENCH_PROGRESS_KEY, &reader->serial,
                              sizeof(reader->serial)))
        reader->published_serial = reader->serial;
    return true;
}

/* Send a request, and consume updates until its reply arrives. Return false after a timeout. */
static bool try_request(struct bench_reader *reader, struct bench_request request,
                        uint64_t timeout_ns)
{
    const uint64_t end_ns = bench_now_ns() + timeout_ns;
    request.number = ++reader->request_number;
    request.window = reader->window;
    for (bool is_sent = false; reader->reply.number != request.number;) {
        if (bench_now_ns() >= end_ns)
            return false;
        is_sent = is_sent || bench_replica_publish(reader->replica, BENCH_REQUEST_KEY, &request,
                                                   sizeof(request));
        const bool had_work = request.rate == 0 && report_progress(reader);
        bench_replica_poll(reader->replica, had_work ? 0 : end_ns, handle_changes, reader);
    }
    return true;
}

static void run_request(struct bench_reader *reader, struct bench_request request)
{
    if (!try_request(reader, request,
                     (BENCH_PEER_TIMEOUT_S + request.trial_ms / 1000) * SL_SECOND_NS))
        errx(1, "no reply from the writer for %d s; check the link, its --peer, and --key-file",
             BENCH_PEER_TIMEOUT_S);
}

/* Cristian's algorithm: the writer read its clock at some time during the round trip. */
static struct bench_clock_sample sample_clock(struct bench_reader *reader)
{
    struct bench_clock_sample best = {.error_ns = UINT64_MAX};
    for (int i = 0; i < CLOCK_ROUND_TRIPS; i++) {
        const uint64_t start_ns = bench_now_ns();
        run_request(reader, (struct bench_request){.type = BENCH_REQUEST_TIME});
        const uint64_t half_ns = (bench_now_ns() - start_ns) / 2, at_ns = start_ns + half_ns;
        if (half_ns < best.error_ns)
            best = (struct bench_clock_sample){at_ns, (int64_t)(reader->reply.now_ns - at_ns),
                                               half_ns};
    }
    return best;
}

/* Update the offset and the drift. Return how wrong the previous estimate can have been. */
static uint64_t synchronize_clock(struct bench_reader *reader)
{
    const struct bench_clock_sample previous = reader->clock, next = sample_clock(reader);
    const uint64_t miss_ns =
        (uint64_t)llabs(next.offset_ns - predict_offset_ns(reader, next.at_ns));
    reader->clock = next;
    reader->clock_drift = (double)(next.offset_ns - reader->first_clock.offset_ns) /
                          (double)(next.at_ns - reader->first_clock.at_ns);
    return SL_MAX(previous.error_ns, next.error_ns + miss_ns);
}

void bench_reader_prepare(struct bench_reader *reader)
{
    const uint32_t keys = reader->replica->keys;
    run_request(reader, (struct bench_request){.type = BENCH_REQUEST_TIME});
    if (reader->reply.keys != keys) {
        bench_reader_finish(reader);
        errx(1, "the writer has --keys %u: expected %u, as on the reader", reader->reply.keys,
             keys);
    }
    run_request(reader,
                (struct bench_request){.type = BENCH_REQUEST_FILL, .trial_ms = FILL_MS_MAX});
    if (reader->reply.accepted != keys)
        errx(1, "the writer created only %" PRIu64 " of %u keys; lower --keys",
             reader->reply.accepted, keys);
    if (reader->shares_clock)
        return;
    reader->first_clock = sample_clock(reader);
    const uint64_t end_ns = bench_now_ns() + DRIFT_BASELINE_NS;
    while (bench_now_ns() < end_ns)
        bench_replica_poll(reader->replica, end_ns, handle_changes, reader);
    synchronize_clock(reader);
}

struct bench_delivery bench_reader_run_trial(struct bench_reader *reader,
                                             struct bench_request request,
                                             struct sl_histogram *latency_ns)
{
    const struct bench_usage start = bench_replica_usage_start(reader->replica, request.uses_queue);
    const uint64_t start_ns = bench_now_ns(), trial_ns = request.trial_ms * (SL_SECOND_NS / 1000);
    reader->delivered = 0;
    reader->latency_ns = latency_ns;
    run_request(reader, request);
    reader->latency_ns = NULL;
    struct bench_delivery result = {
        .accepted = reader->reply.accepted,
        .rejected = reader->reply.rejected,
        .delivered = reader->delivered,
        .elapsed_ns = RTE_MAX(bench_now_ns() - start_ns, trial_ns),
        .reader = bench_replica_usage_since(reader->replica, start),
    };
    run_request(reader, (struct bench_request){.type = BENCH_REQUEST_USAGE});
    result.writer = reader->reply.usage;
    if (!reader->shares_clock)
        result.clock_error_ns = synchronize_clock(reader);
    return result;
}

void bench_reader_finish(struct bench_reader *reader)
{
    try_request(reader, (struct bench_request){.type = BENCH_REQUEST_EXIT}, LINGER_NS);
}
