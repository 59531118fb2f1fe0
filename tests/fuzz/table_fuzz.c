/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes the tables and the relay trees of seven engines, which last for thousands of actions:
 * writes, time, network faults, stalls, restarts, moves, and forgeries. The first two bytes select
 * the features (enum mode and enum table_mode), and each further four are one action.
 *
 * A member that is not a candidate must never change a table, or be sent a part of it. Within two
 * minutes of the last fault, each table must have one owner and equal, verified copies, and
 * acknowledge a new write. Meanwhile, a hostile candidate has stopped, but any other hostile member
 * continues its attacks. Once it has stopped too, all nodes must have each other's keys.
 */
#include "tests/fuzz/table_cluster.h"

#include <errno.h>

#include "lib/host/service.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/log_forgery.h"
#include "tests/fuzz/log_invariants.h"

#define ACTION_BYTES  4
#define DETAILS_BYTES 256
#define FAULTS_NS     (120 * SL_SECOND_NS) /* the input is cut off after this time */
#define REPAIR_NS     (120 * SL_SECOND_NS)
#define POLL_NS       (100 * SL_MILLISECOND_NS)
#define NEW_KEY       "new"
#define NO_NODE       NODES

/*
 * Make the input a sequence that follows from a seed. An action thus has a fixed size, and removing
 * one does not change the others. Of 8 bytes, `zero_count` are 0, which forges what is expected.
 */
static void expand_input(uint64_t seed, uint64_t zero_count)
{
    static uint8_t details[DETAILS_BYTES];
    struct sl_prng prng = {seed};
    for (uint32_t i = 0; i < DETAILS_BYTES; i++) {
        const uint64_t random = sl_prng_next(&prng);
        details[i] = random % 8 < zero_count ? 0 : (uint8_t)(random >> 8);
    }
    set_input(details, DETAILS_BYTES);
}

static uint32_t consume_table_index(void)
{
    return (uint32_t)consume(1) % count_tables();
}

static uint32_t consume_candidate(void)
{
    const uint32_t honest_count = count_honest_candidates();
    const uint32_t index = (uint32_t)consume(1) % (honest_count + is_candidate(HOSTILE));
    return index < honest_count ? index : HOSTILE;
}

static uint32_t consume_node(void)
{
    return (uint32_t)consume(1) % NODES;
}

/* ---- honest work ---- */

static void wait_briefly(uint64_t choice)
{
    run_for((1 + choice) * SL_MILLISECOND_NS / 32);
}

static void wait_long(uint64_t choice)
{
    run_for((1 + choice) * 4 * SL_MILLISECOND_NS);
}

/* Every candidate tries, so that both of two owners write. */
static void write_tables(uint64_t choice)
{
    const uint32_t index = consume_table_index();
    for (uint32_t number = 0; number < NODES; number++) {
        struct node *node = &run.nodes[number];
        if (!is_candidate(number) || is_stalled(node))
            continue;
        for (uint64_t count = 1 + choice % 32; count > 0; count--)
            write_table_key(node->engine, run.now_ns, table_of(number, index));
        step(node, NULL);
    }
}

/* The longest bursts exceed the allowed lag, and the memory that may await a slow reader. */
static void write_burst(uint64_t choice)
{
    const uint32_t index = consume_table_index();
    const bool is_long = choice >= 248;
    const uint64_t seed = consume(8), batch_count = is_long ? 400 : choice / 8;
    run.nodes[consume_candidate()].has_reader |= is_long && choice & 1;
    for (uint64_t i = 0; i < batch_count; i++) {
        expand_input(seed + i, 0);
        for (uint32_t number = 0; number < NODES; number++) {
            struct node *node = &run.nodes[number];
            while (is_candidate(number) && !is_stalled(node) && has_input() &&
                   read_status(number, index).term != 0)
                write_table_key(node->engine, run.now_ns, table_of(number, index));
            node->deadline_ns = run.now_ns;
        }
    }
}

static void write_own_keys(uint64_t choice)
{
    struct node *node = &run.nodes[consume_node()];
    if (is_stalled(node))
        return;
    change_keys(node, choice);
    step(node, NULL);
}

static void run_command(uint64_t choice)
{
    struct node *node = &run.nodes[consume_candidate()];
    struct sl_owner_move move = {.group = consume_table_index()};
    const struct sl_service_command service = {.for_ns = (1 + consume(1)) * 10 * SL_MILLISECOND_NS,
                                               .service = choice & 1 ? SL_SERVICE_DRAINING
                                                                     : SL_SERVICE_MAINTENANCE,
                                               .guard = choice & 2 ? SL_GUARD_ON : SL_GUARD_OFF};
    sprintf(move.to, "n%u", consume_candidate());
    if (is_stalled(node))
        return;
    if (choice < 160)
        (void)sl_ownership_move(node->engine, run.now_ns, &move, sizeof(move));
    else if (choice < 224)
        (void)sl_service_announce(node->engine, run.now_ns, &service, sizeof(service));
    else if (choice < 244)
        (void)sl_ownership_report_snapshot(node->engine, run.now_ns, NULL, 0);
    else
        (void)sl_engine_leave(node->engine, run.now_ns);
    step(node, NULL);
}

/* ---- faults ---- */

static void break_network(uint64_t choice)
{
    const uint32_t number = choice & 1 ? consume_candidate() : consume_node();
    if (choice < 128) {
        for (uint32_t other = 0; other < NODES; other++)
            run.blocked_paths |= 1ull << (number * NODES + other) | 1ull
                                                                        << (other * NODES + number);
    } else if (choice < 176) {
        run.blocked_paths |= 1ull << (number * NODES + consume_candidate());
    } else if (choice < 240) {
        run.loss_sixteenths = choice / 2 % 8;
    } else {
        run.has_small_mtu = true;
    }
}

static void stall_node(uint64_t choice)
{
    struct node *node = &run.nodes[choice & 1 ? consume_node() : consume_candidate()];
    if (choice & 2)
        node->has_reader = true;
    else
        node->stalled_until_ns = run.now_ns + choice * 10 * SL_MILLISECOND_NS;
}

static void restart_node(uint64_t choice)
{
    const uint32_t number = choice & 1 ? consume_node() : consume_candidate();
    restart(number, choice & 2 ? choice / 32 : 0);
    attach_application(number);
}

static void end_faults(uint64_t choice)
{
    (void)choice;
    run.blocked_paths = run.loss_sixteenths = 0;
    run.has_small_mtu = false;
    for (uint32_t number = 0; number < NODES; number++) {
        end_grace_periods(&run.nodes[number]);
        if (run.nodes[number].engine->phase == SL_PHASE_LEFT) {
            restart(number, 0);
            attach_application(number);
        }
    }
}

/* ---- forgeries ---- */

/* Deliver a frame that must leave the table exactly as it is. */
static void deliver_in_vain(const struct frame *f, const struct sl_table *table)
{
    static struct sl_table before;
    step(&run.nodes[f->to], NULL);
    memcpy(&before, table, sizeof(before));
    deliver(*f);
    SL_ASSERT(memcmp(&before, table, sizeof(before)) == 0);
}

struct table_attack {
    uint32_t from, to;
    uint32_t role; /* the candidate from which the records would fit */
    uint32_t index;
};

static uint32_t write_table_record(const struct table_attack *attack, uint64_t choice, uint8_t *out)
{
    const struct sl_engine *e = run.nodes[attack->to].engine;
    const struct sl_table *table = table_of(attack->to, attack->index);
    if (choice & 1)
        return write_report(e, table, &table->peers[candidate_index(attack->role)], out);
    return choice % 16 == 2 ? write_runs(table, out) : write_data(e, table, out);
}

/* Send a report or data, on request with a damaged byte. */
static void send_table_forgery(const struct table_attack *attack, uint64_t choice)
{
    struct frame f = begin_frame(attack->from, attack->to, SL_RECORD_STREAM);
    uint8_t *record = f.bytes + SL_HEADER_BYTES;
    const uint32_t bytes = write_table_record(attack, choice, record);
    f.length_bytes += bytes;
    if (choice >= 240) {
        const uint64_t at = 1 + consume(2) % (bytes - 1);
        record[at] ^= (uint8_t)(1 + consume(1));
    }
    if (attack->from == HOSTILE ? is_candidate(HOSTILE) : !(run.mode & SIGNED))
        deliver(f);
    else
        deliver_in_vain(&f, table_of(attack->to, attack->index));
}

/* Without signing, a key holder that spoofs a candidate is as strong as that candidate. */
static bool may_spoof_candidates(void)
{
    return run.mode & SIGNED || is_candidate(HOSTILE);
}

/* Send several records in a row, because data counts only after a report has attracted a copy. */
static void forge_table_records(uint64_t choice)
{
    struct table_attack attack = {.from = HOSTILE};
    attack.to = (uint32_t)consume(1) % count_honest_candidates();
    attack.index = consume_table_index();
    attack.role = consume_candidate();
    if (choice % 4 == 3 && may_spoof_candidates())
        attack.from = attack.role;
    else if (is_candidate(HOSTILE))
        attack.role = HOSTILE;
    if (!(run.mode & ADVERSARY) || attack.role == attack.to || is_stalled(&run.nodes[attack.to]))
        return;
    struct sl_prng prng = {consume(8)};
    for (uint64_t count = 1 + choice / 4 % 4; count > 0; count--) {
        const uint64_t seed = sl_prng_next(&prng);
        expand_input(seed, choice / 16 % 8);
        send_table_forgery(&attack, seed % 256);
        run_for(SL_MILLISECOND_NS / 5);
    }
}

static void forge_log_record(uint64_t choice)
{
    const uint32_t to = consume_node();
    if (run.mode & ADVERSARY && !is_stalled(&run.nodes[to]))
        send_forgery(to, choice);
}

static void flood_log(uint64_t choice)
{
    const uint32_t to = consume_node();
    if (run.mode & ADVERSARY && !is_stalled(&run.nodes[to]))
        flood_store(to, choice);
}

/* ---- actions ---- */

static void check_node(uint32_t number)
{
    check_logs(run.nodes[number].engine);
    for (uint32_t i = 0; is_candidate(number) && i < count_tables(); i++) {
        check_table(table_of(number, i));
        check_subscriber(number, i);
    }
}

/* Checking only now and then keeps the actions fast. */
static void check_candidate(uint64_t choice)
{
    (void)choice;
    check_node(consume_candidate());
}

static void run_action(const uint8_t bytes[ACTION_BYTES])
{
    static const struct {
        void (*run)(uint64_t choice);
        uint32_t weight; /* of 256 */
    } actions[] = {
        {wait_briefly, 60},        {wait_long, 10},        {write_tables, 40}, {write_burst, 1},
        {write_own_keys, 8},       {run_command, 4},       {break_network, 4}, {stall_node, 2},
        {restart_node, 1},         {end_faults, 4},        {flood_log, 1},     {check_candidate, 3},
        {forge_table_records, 88}, {forge_log_record, 30},
    };
    uint32_t i = 0;
    for (uint32_t rest = bytes[0]; rest >= actions[i].weight; i++)
        rest -= actions[i].weight;
    expand_input(sl_be32_load(bytes), 0);
    actions[i].run(bytes[1]);
}

/* ---- repair ---- */

/* Return the honest candidate that may write a table, or NO_NODE unless there is exactly one. */
static uint32_t find_owner(uint32_t index)
{
    uint32_t owner = NO_NODE, count = 0;
    for (uint32_t number = 0; number < count_honest_candidates(); number++) {
        if (read_status(number, index).term != 0) {
            owner = number;
            count++;
        }
    }
    return count == 1 ? owner : NO_NODE;
}

static int write_as_owner(uint32_t owner, uint32_t index, struct sl_kv_write *write)
{
    struct node *node = &run.nodes[owner];
    write->table_id = read_status(owner, index).id;
    write->term = read_status(owner, index).term;
    const int result = sl_kv_write_batch(node->engine, run.now_ns, write, sl_kv_write_bytes(write));
    step(node, NULL);
    return result;
}

static void delete_old_key(uint32_t owner, uint32_t index)
{
    struct sl_kv_item item = {0};
    do {
        if (!read_next_key(owner, read_status(owner, index).id, &item))
            return;
    } while (strcmp(item.key, NEW_KEY) == 0);
    struct sl_kv_write write = {.is_delete = true, .key_bytes = item.key_bytes};
    memcpy(write.bytes, item.key, item.key_bytes);
    (void)write_as_owner(owner, index, &write);
}

/* An operator would raise a quota that is too low. The fuzzer shrinks the table instead. */
static void shrink_for_full_copies(uint32_t owner, uint32_t index)
{
    const struct sl_table_status status = read_status(owner, index);
    for (uint32_t number = 0; number < count_honest_candidates(); number++) {
        const struct sl_table_status own = read_status(number, index);
        if (own.copies[number].state == SL_COPY_NO_SPACE &&
            (status.keys > own.max_keys || status.bytes > own.max_bytes))
            delete_old_key(owner, index);
    }
}

static bool are_copies_equal(uint32_t index)
{
    const uint32_t owner = find_owner(index);
    if (owner == NO_NODE)
        return false;
    shrink_for_full_copies(owner, index);
    const struct sl_table_status status = read_status(owner, index);
    for (uint32_t number = 0; number < count_honest_candidates(); number++) {
        if (read_status(number, index).copies[number].state != SL_COPY_VERIFIED ||
            status.copies[number].state != SL_COPY_VERIFIED ||
            hash_keys(number, status.id) != hash_keys(owner, status.id))
            return false;
    }
    return true;
}

/* Set the key unless the owner has it, making space if necessary. */
static bool is_new_key_acknowledged(uint32_t index)
{
    struct sl_kv_write write = {.key_bytes = sizeof(NEW_KEY) - 1, .bytes = NEW_KEY};
    struct sl_kv_item item;
    const uint32_t owner = find_owner(index);
    if (owner == NO_NODE)
        return false;
    shrink_for_full_copies(owner, index);
    const struct sl_table_status status = read_status(owner, index);
    if (sl_kv_get(sl_table_kv(table_of(owner, index)), status.id, write.bytes, write.key_bytes,
                  run.now_ns, &item))
        return status.acknowledged >= item.version;
    if (write_as_owner(owner, index, &write) == -EDQUOT)
        delete_old_key(owner, index);
    return false;
}

static bool has_keys_of_all_members(uint32_t number)
{
    for (uint32_t writer = 0; writer < HOSTILE; writer++) {
        if (hash_keys(number, id_of(writer)) != hash_keys(writer, id_of(writer)))
            return false;
    }
    return true;
}

/* Let time pass, with a forgery each millisecond unless the hostile member has stopped. */
static void run_under_attack(void)
{
    if (!(run.mode & ADVERSARY) || is_stalled(&run.nodes[HOSTILE])) {
        run_for(POLL_NS);
        return;
    }
    for (uint64_t ns = 0; ns < POLL_NS; ns += SL_MILLISECOND_NS) {
        expand_input(sl_prng_next(&run.prng), 0);
        const uint64_t what = consume(1), choice = consume(1);
        (what < 64 ? forge_table_records : forge_log_record)(choice);
        run_for(SL_MILLISECOND_NS);
    }
}

static void await(bool (*is_met)(uint32_t), uint32_t count)
{
    const uint64_t deadline_ns = run.now_ns + REPAIR_NS;
    for (uint32_t i = 0; i < count; i++) {
        while (!is_met(i)) {
            SL_ASSERT(run.now_ns < deadline_ns);
            run_under_attack();
        }
    }
}

static void heal(void)
{
    for (uint32_t number = 0; number < NODES; number++) {
        run.nodes[number].stalled_until_ns = 0;
        if (sl_engine_is_leaving(run.nodes[number].engine)) {
            restart(number, 0);
            attach_application(number);
        }
    }
    end_faults(0);
    if (is_candidate(HOSTILE))
        run.nodes[HOSTILE].stalled_until_ns = UINT64_MAX;
    await(are_copies_equal, count_tables());
    await(is_new_key_acknowledged, count_tables());
    await(are_copies_equal, count_tables());
    run.nodes[HOSTILE].stalled_until_ns = UINT64_MAX;
    await(has_keys_of_all_members, HOSTILE);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    memset(&run, 0, sizeof(run));
    set_input(data, size);
    run.prng.state = consume(2);
    run.mode = run.prng.state & ~(uint64_t)TINY_STORE;
    run.now_ns = SL_SECOND_NS;
    run.configure = configure_tables;
    run.check_records = check_records;
    for (uint32_t number = 0; number < NODES; number++) {
        start(number, 0);
        attach_application(number);
    }
    run_for(6 * SL_SECOND_NS);
    for (size_t at = 2; at + ACTION_BYTES <= size && run.now_ns < FAULTS_NS; at += ACTION_BYTES)
        run_action(data + at);
    heal();
    for (uint32_t number = 0; number < NODES; number++)
        check_node(number);
    for (uint32_t number = 0; number < NODES; number++)
        free(run.nodes[number].memory);
    return 0;
}
