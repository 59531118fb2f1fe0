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
/* Time for repairs before copies that differ are compared again. */
#define COMPARE_RETRY_NS   (SL_SECOND_NS / 4)
/* Time for delivering the last request, which has no reply. */
#define LINGER_NS          (SL_SECOND_NS / 2)

static uint32_t count_peers(const struct bench_reader *reader)
{
    return reader->replica->nodes - 1;
}

static int64_t predict_offset_ns(const struct bench_reader *reader, uint64_t at_ns)
{
    return reader->clock.offset_ns +
           (int64_t)(reader->clock_drift * (double)(at_ns - reader->clock.at_ns));
}

/* Each writer has its own share of the window, because the others may have finished. */
static void record_progress(struct bench_reader *reader, const struct bench_update *update)
{
    const uint64_t step = reader->window / reader->writers / REPORTS_PER_WINDOW;
    reader->serials[update->writer] = SL_MAX(reader->serials[update->writer], update->serial);
    reader->is_report_due |= update->serial >= reader->published_serials[update->writer] + step;
}

static void consume_update(struct bench_reader *reader, const struct sl_change *change,
                           uint64_t writer_now_ns)
{
    struct bench_update update;
    reader->delivered += change->type == SL_CHANGE_DELETE;
    if (change->value_bytes != sizeof(update))
        return;
    memcpy(&update, change->value, sizeof(update));
    if (update.writer < reader->writers)
        record_progress(reader, &update);
    if (reader->latency_ns == NULL || update.request != reader->trial_number)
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
        if (change->key_bytes == sizeof(struct bench_update_key))
            consume_update(reader, change, writer_now_ns);
        else if (change->type == SL_CHANGE_SNAPSHOT_BEGIN && reader->latency_ns != NULL)
            errx(1, "the subscription overflowed, so updates would count twice; lower --loads");
        else
            bench_replica_read_reply(reader->replica, change);
    }
}

/* Return true if a report was due. */
static bool report_progress(struct bench_reader *reader)
{
    const size_t bytes = reader->writers * sizeof(reader->serials[0]);
    if (!reader->is_report_due)
        return false;
    if (bench_replica_publish(reader->replica, BENCH_PROGRESS_KEY, reader->serials, bytes)) {
        memcpy(reader->published_serials, reader->serials, bytes);
        reader->is_report_due = false;
    }
    return true;
}

/* Send a request, and consume updates until all peers reply. Return false after a timeout. */
static bool try_request(struct bench_reader *reader, struct bench_request request,
                        uint64_t timeout_ns)
{
    const uint64_t end_ns = bench_now_ns() + timeout_ns;
    request.number = ++reader->request_number;
    request.window = reader->window;
    request.peers = count_peers(reader);
    request.writers = reader->writers;
    bool is_sent = false;
    while (!bench_replica_has_replies(reader->replica, request.peers, request.number)) {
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
        errx(1,
             "no reply from a writer for %d s; check the link, its --peer, --key-file, and --sign",
             BENCH_PEER_TIMEOUT_S);
}

/* Return the sum of the counts in the latest replies. */
static struct bench_reply sum_replies(const struct bench_reader *reader)
{
    struct bench_reply sum = {0};
    for (uint32_t peer = 0; peer < count_peers(reader); peer++) {
        const struct bench_reply *reply = &reader->replica->replies[peer];
        sum.accepted += reply->accepted;
        sum.rejected += reply->rejected;
        sum.usage.cpu_ns += reply->usage.cpu_ns;
        sum.usage.sent_bytes += reply->usage.sent_bytes;
    }
    return sum;
}

static void poll_for(struct bench_reader *reader, uint64_t duration_ns)
{
    const uint64_t end_ns = bench_now_ns() + duration_ns;
    while (bench_now_ns() < end_ns)
        bench_replica_poll(reader->replica, end_ns, handle_changes, reader);
}

static void await_last_updates(struct bench_reader *reader)
{
    const uint64_t end_ns = bench_now_ns() + BENCH_PEER_TIMEOUT_S * SL_SECOND_NS;
    for (uint32_t writer = 0; writer < reader->writers; writer++) {
        while (reader->serials[writer] < reader->replica->replies[writer].last_serial) {
            if (bench_now_ns() >= end_ns)
                errx(1, "the last update of writer %u is missing after %d s; lower --loads", writer,
                     BENCH_PEER_TIMEOUT_S);
            bench_replica_poll(reader->replica, end_ns, handle_changes, reader);
        }
    }
}

/* Cristian's algorithm: the writer read its clock at some time during the round trip. */
static struct bench_clock_sample sample_clock(struct bench_reader *reader)
{
    const struct bench_reply *reply = &reader->replica->replies[0];
    struct bench_clock_sample best = {.error_ns = UINT64_MAX};
    for (int i = 0; i < CLOCK_ROUND_TRIPS; i++) {
        const uint64_t start_ns = bench_now_ns();
        run_request(reader, (struct bench_request){.type = BENCH_REQUEST_TIME});
        const uint64_t half_ns = (bench_now_ns() - start_ns) / 2, at_ns = start_ns + half_ns;
        if (half_ns < best.error_ns)
            best = (struct bench_clock_sample){at_ns, (int64_t)(reply->now_ns - at_ns), half_ns};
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
    if (reader->replica->replies[0].keys != keys) {
        bench_reader_finish(reader);
        errx(1, "the writer has --keys %" PRIu64 ": expected %u, as on the reader",
             reader->replica->replies[0].keys, keys);
    }
    run_request(reader,
                (struct bench_request){.type = BENCH_REQUEST_FILL, .trial_ms = FILL_MS_MAX});
    bench_reader_compare_copies(reader);
    if (reader->shares_clock)
        return;
    reader->first_clock = sample_clock(reader);
    poll_for(reader, DRIFT_BASELINE_NS);
    synchronize_clock(reader);
}

struct bench_delivery bench_reader_run_trial(struct bench_reader *reader,
                                             struct bench_request request,
                                             struct sl_histogram *latency_ns)
{
    const struct bench_usage start = bench_replica_usage_start(reader->replica, request.uses_queue);
    const uint64_t start_ns = bench_now_ns(), trial_ns = request.trial_ms * (SL_SECOND_NS / 1000);
    reader->delivered = 0;
    reader->trial_number = reader->request_number + 1;
    reader->latency_ns = latency_ns;
    run_request(reader, request);
    await_last_updates(reader);
    run_request(reader, (struct bench_request){.type = BENCH_REQUEST_USAGE});
    reader->latency_ns = NULL;
    const struct bench_reply sum = sum_replies(reader);
    struct bench_delivery result = {
        .accepted = sum.accepted,
        .rejected = sum.rejected,
        .delivered = reader->delivered,
        .elapsed_ns = RTE_MAX(bench_now_ns() - start_ns, trial_ns),
        .peers = sum.usage,
        .reader = bench_replica_usage_since(reader->replica, start),
    };
    if (!reader->shares_clock)
        result.clock_error_ns = synchronize_clock(reader);
    return result;
}

/* Return the reply of a peer whose copy differs from the reader's, or NULL. */
static const struct bench_reply *find_other_copy(const struct bench_reader *reader,
                                                 struct bench_digest own)
{
    for (uint32_t peer = 0; peer < count_peers(reader); peer++) {
        const struct bench_reply *reply = &reader->replica->replies[peer];
        if (reply->digest.keys != own.keys || reply->digest.hash != own.hash)
            return reply;
    }
    return NULL;
}

uint64_t bench_reader_compare_copies(struct bench_reader *reader)
{
    const uint64_t end_ns = bench_now_ns() + BENCH_PEER_TIMEOUT_S * SL_SECOND_NS;
    for (;;) {
        run_request(reader, (struct bench_request){.type = BENCH_REQUEST_DIGEST});
        const struct bench_digest own =
            bench_replica_digest(reader->replica, handle_changes, reader);
        const struct bench_reply *other = find_other_copy(reader, own);
        if (other == NULL)
            return own.keys;
        if (bench_now_ns() >= end_ns)
            errx(1,
                 "the copies of the reader (%" PRIu64 " keys) and peer %u (%" PRIu64
                 " keys) still differ after %d s; report this as a bug",
                 own.keys, other->peer, other->digest.keys, BENCH_PEER_TIMEOUT_S);
        poll_for(reader, COMPARE_RETRY_NS);
    }
}

static bool has_whole_table(const struct bench_replica *replica)
{
    struct sl_table_status status = {.size_bytes = sizeof(status)};
    return sl_table_get_status(replica->node, 0, &status) == 0 && status.keys == replica->keys &&
           status.copies[BENCH_READER_CANDIDATE].state == SL_COPY_VERIFIED;
}

uint64_t bench_reader_measure_refill(struct bench_reader *reader)
{
    const uint64_t start_ns = bench_now_ns(),
                   end_ns = start_ns + BENCH_PEER_TIMEOUT_S * SL_SECOND_NS;
    bench_replica_restart(reader->replica);
    while (!has_whole_table(reader->replica)) {
        if (bench_now_ns() >= end_ns)
            errx(1, "the restarted standby has no verified copy after %d s; lower --keys",
                 BENCH_PEER_TIMEOUT_S);
        bench_replica_poll(reader->replica, end_ns, handle_changes, reader);
    }
    return bench_now_ns() - start_ns;
}

void bench_reader_finish(struct bench_reader *reader)
{
    try_request(reader, (struct bench_request){.type = BENCH_REQUEST_EXIT}, LINGER_NS);
}
