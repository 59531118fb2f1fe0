/* SPDX-License-Identifier: BSD-3-Clause */
/* This node's state word and ALIVE record. Only this node increments its own incarnation. */
#include <errno.h>
#include <string.h>

#include "lib/base/bandwidth.h"
#include "lib/base/macros.h"
#include "lib/gossip/member/member_state.h"
#include "lib/store/view/cold_claim.h"
#include "lib/wire/record_prefix.h"

bool sl_self_has_endpoint(const struct sl_engine *e, const struct sl_endpoint *endpoint)
{
    const struct sl_config *config = &e->config;
    return sl_endpoint_is_set(endpoint) &&
           (sl_endpoint_equal(endpoint, &config->v4) || sl_endpoint_equal(endpoint, &config->v6) ||
            sl_endpoint_equal(endpoint, &config->bound_v4) ||
            sl_endpoint_equal(endpoint, &config->bound_v6) ||
            sl_ip_and_port_equal(endpoint, &config->second) ||
            sl_ip_and_port_equal(endpoint, &config->bound_second));
}

/* Encode the optional fields of this node's ALIVE record and return their length. */
static uint8_t write_extension_fields(struct sl_engine *e, uint8_t service_field)
{
    char *fields = e->member->fields;
    uint8_t bytes = sl_fields_write_second_endpoint(fields, &e->config.second);
    bytes += sl_fields_write_key_info(fields + bytes, &e->config.keys);
    bytes += sl_fields_write_tag_info(fields + bytes, &e->member->tags);
    bytes += sl_fields_write_setup_info(fields + bytes, &e->config.setup);
    bytes += sl_fields_write_failed_tags(fields + bytes, &e->checks.failed_tags);
    if (SL_ABILITIES != 0) {
        const char abilities[] = {SL_FIELD_ABILITIES, 1, SL_ABILITIES};
        memcpy(fields + bytes, abilities, sizeof(abilities));
        bytes += sizeof(abilities);
    }
    bytes += sl_fields_write_flag(fields + bytes, SL_FIELD_NO_STORE, e->config.max_kv_keys == 0);
    bytes += sl_fields_write_flag(fields + bytes, SL_FIELD_UNREACHABLE, e->member->is_unreachable);
    bytes += sl_fields_write_flag(fields + bytes, SL_FIELD_CONGESTED, e->member->is_congested);
    bytes += sl_fields_write_flag(fields + bytes, SL_FIELD_EXPIRED,
                                  e->member->cert_expiry.is_advertised);
    bytes += sl_fields_write_spared(fields + bytes, e->member->cert_expiry.sparing.advertised);
    return bytes + sl_fields_write_flag(fields + bytes, service_field, service_field != 0);
}

static void build_identity(struct sl_engine *e)
{
    struct sl_config *config = &e->config;
    e->member->identity = (struct sl_identity){
        .v4 = config->v4,
        .v6 = config->v6,
        .name = config->name,
        .zone = config->zone,
        .fields = e->member->fields,
        .name_bytes = (uint8_t)strlen(config->name),
        .zone_bytes = (uint8_t)strlen(config->zone),
        .fields_bytes = write_extension_fields(e, e->member->service_field),
    };
}

void sl_self_publish_word(struct sl_engine *e, uint64_t word)
{
    /* The notice comes first, so that no peer can learn of a word that supersedes it. */
    sl_crash_notice_update(e, word);
    e->self_word = word;
    sl_engine_mark_slice_changed(e, e->self_id);
    __atomic_store_n(&sl_view_summary_mutable(e->view)->self_word, word, __ATOMIC_RELAXED);
}

uint64_t sl_self_max_word(const struct sl_engine *e)
{
    return sl_word_max_acceptable(e->member->wall_s + (e->now_ns - e->started_ns) / SL_SECOND_NS);
}

/* Tolerated clock skew between members, in seconds. */
#define CLOCK_SKEW_S 60

static uint64_t max_word_with_margin(const struct sl_engine *e, uint64_t seconds)
{
    return sl_self_max_word(e) - sl_word(seconds, 0, SL_ALIVE);
}

uint64_t sl_self_max_refutable_word(const struct sl_engine *e)
{
    return max_word_with_margin(e, CLOCK_SKEW_S);
}

uint64_t sl_self_max_accusation_word(const struct sl_engine *e)
{
    return max_word_with_margin(e, 2 * CLOCK_SKEW_S);
}

void sl_self_publish_max_word(struct sl_engine *e)
{
    __atomic_store_n(&e->fast.word_max, sl_self_max_word(e), __ATOMIC_RELAXED);
}

static void publish_addresses(struct sl_engine *e)
{
    e->fast.self_v4 = e->config.v4;
    e->fast.self_v6 = e->config.v6;
    e->fast.self_second = e->config.second;
    e->fast.bound_v4 = e->config.bound_v4;
    e->fast.bound_v6 = e->config.bound_v6;
    e->fast.bound_second = e->config.bound_second;
}

void sl_self_create(struct sl_engine *e, uint64_t wall_s)
{
    const bool is_permissive = e->evidence.keeps_signatures && !e->evidence.is_signed;
    e->member->wall_s = SL_MAX(wall_s, SL_GENERATION_EPOCH_S);
    uint64_t generation = wall_s == 0 ? 1 : wall_s;
    generation = SL_MIN(generation, SL_GENERATION_START_MAX);
    build_identity(e);
    e->self_id =
        sl_member_id(&e->cluster, e->member->identity.name, e->member->identity.name_bytes);
    sl_self_publish_word(e, sl_word(generation, 0, SL_ALIVE));
    e->self_slot = SL_SLOT_NONE;
    if (e->evidence.keeps_signatures)
        sl_signing_sign_claim(e);
    int error = sl_view_add(e->view, e->self_id, e->self_word, &e->member->identity, &e->self_slot);
    SL_ASSERT(error == 0);
    sl_zones_assign_member(
        &e->zones, e->self_slot,
        sl_engine_intern_zone(e, e->member->identity.zone, e->member->identity.zone_bytes));
    e->fast = (struct sl_fast){
        .view = e->view,
        .summary = sl_view_summary(e->view),
        .self_id = e->self_id,
        .initial_word = e->self_word,
        .paths = e->planes != NULL ? &e->planes->paths : NULL,
        .cluster_id = e->cluster.id,
        .signed_update_if_equal =
            SL_RECORDS_UPDATE_IF_EQUAL | (is_permissive ? 1u << SL_RECORD_ALIVE : 0),
        .requires_pair_key = e->evidence.is_signed && e->config.keys.count > 0,
        .boot_salt = sl_random_next(&e->random),
        .frame_bytes = e->config.frame_bytes,
        .unreachable_zones = e->fast.unreachable_zones,
        .pmtu_bytes = e->fast.pmtu_bytes,
        .zone_of_slot = e->zones.of_slot,
        .bandwidth_limit = sl_budget_current_limit(e),
        .word_max = sl_self_max_word(e),
        .piggyback_bytes_per_second = e->config.bandwidth_limit / 16 * SL_TRAFFIC(PIGGYBACK).share,
        .state_bandwidth_limit = e->config.state_bandwidth_limit,
        .message_bandwidth_limit = e->config.message_bandwidth_limit != SL_BANDWIDTH_UNLIMITED
                                       ? e->config.message_bandwidth_limit
                                       : 0,
    };
    memcpy(e->fast.stores, e->stores, sizeof(e->fast.stores));
    publish_addresses(e);
}

void sl_self_disseminate(struct sl_engine *e)
{
    sl_gossip_disseminate(e, e->self_slot, SL_RECORD_ALIVE, SL_CLASS_REFUTATION, 0);
}

/*
 * The previous holder of this name was declared dead, but may still return. The older node wins a
 * name conflict, so backdate this node's initial state word to one generation before the dead
 * member's.
 */
static void inherit_name_precedence(struct sl_engine *e, uint64_t dead_word)
{
    uint64_t generation = sl_word_generation(dead_word);
    if (generation <= 1 || generation > sl_word_generation(e->fast.initial_word))
        return;
    __atomic_store_n(&e->fast.initial_word, sl_word(generation - 1, 0, SL_ALIVE), __ATOMIC_RELAXED);
}

void sl_self_handle_dead(struct sl_engine *e, uint64_t word)
{
    if (e->phase == SL_PHASE_JOINING)
        inherit_name_precedence(e, word);
}

/*
 * Gossip this node's new ALIVE record. If it replaces a refutation that is still being gossiped,
 * keep that traffic class.
 */
static void disseminate_update(struct sl_engine *e)
{
    enum sl_class traffic = SL_CLASS_MEMBERSHIP;
    if (sl_rumors_item_traffic_class(&e->gossip->rumors, e->self_slot) == SL_CLASS_REFUTATION)
        traffic = SL_CLASS_REFUTATION;
    sl_gossip_disseminate(e, e->self_slot, SL_RECORD_ALIVE, traffic, 0);
}

int sl_engine_announce(struct sl_engine *e, uint64_t now_ns)
{
    if (e->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    uint64_t raised = sl_word_refute(e->self_word);
    if (!sl_word_is_acceptable(raised))
        return -EOVERFLOW;
    sl_self_publish_word(e, raised);
    sl_view_advance_word(e->view, e->self_slot, raised);
    sl_recent_changes_record(e);
    if (sl_join_owns_name(e->join_state))
        disseminate_update(e);
    return 0;
}

/* Publish the fields in a new incarnation. Return false if there is no space for the record. */
static bool advertise_fields(struct sl_engine *e, uint8_t service_field)
{
    struct sl_identity changed = e->member->identity;
    changed.fields_bytes = write_extension_fields(e, service_field);
    /* Workers may read the record at any time, so store a signed one only once it is re-signed. */
    if (!e->evidence.keeps_signatures && sl_view_set_identity(e->view, e->self_slot, &changed) != 0)
        return false;
    e->member->identity = changed;
    e->member->service_field = service_field;
    e->member->failed_tags = e->checks.failed_tags;
    if (sl_engine_announce(e, e->now_ns) == 0 && e->evidence.keeps_signatures)
        sl_signing_sign_claim(e);
    return true;
}

bool sl_self_advertise_service(struct sl_engine *e, uint8_t service_field)
{
    if (service_field == e->member->service_field &&
        memcmp(&e->checks.failed_tags, &e->member->failed_tags, sizeof(struct sl_failed_tags)) == 0)
        return true;
    /*
     * Run a gossip round now, so that the ALIVE record goes out no later than the service key. The
     * host may shut down right away.
     */
    sl_timer_set(&e->timers, &e->gossip->gossip_timer, e->now_ns);
    const bool is_advertised = advertise_fields(e, service_field);
    sl_engine_mark_changed(e, e->self_id);
    return is_advertised;
}

static bool advertise_flag(struct sl_engine *e, bool *flag, bool value)
{
    const bool before = *flag;
    *flag = value;
    if (advertise_fields(e, e->member->service_field))
        return true;
    *flag = before;
    (void)write_extension_fields(e, e->member->service_field);
    return false;
}

bool sl_self_advertise_unreachable(struct sl_engine *e, bool is_unreachable)
{
    return advertise_flag(e, &e->member->is_unreachable, is_unreachable);
}

bool sl_self_advertise_congested(struct sl_engine *e, bool is_congested)
{
    return advertise_flag(e, &e->member->is_congested, is_congested);
}

bool sl_self_advertise_expired(struct sl_engine *e, bool is_expired)
{
    return advertise_flag(e, &e->member->cert_expiry.is_advertised, is_expired);
}

bool sl_self_advertise_spared(struct sl_engine *e, struct sl_expiry_span span)
{
    struct sl_expiry_span *advertised = &e->member->cert_expiry.sparing.advertised;
    const struct sl_expiry_span before = *advertised;
    *advertised = span;
    if (advertise_fields(e, e->member->service_field))
        return true;
    *advertised = before;
    (void)write_extension_fields(e, e->member->service_field);
    return false;
}

bool sl_self_advertise_keys(struct sl_engine *e, const struct sl_key_info *info)
{
    const struct sl_key_info before = e->config.keys;
    e->config.keys = *info;
    if (advertise_fields(e, e->member->service_field))
        return true;
    e->config.keys = before;
    (void)write_extension_fields(e, e->member->service_field); /* restore the old encoded fields */
    return false;
}

bool sl_self_advertise_tags(struct sl_engine *e, const struct sl_tag_info *info)
{
    const struct sl_tag_info before = e->member->tags;
    e->member->tags = *info;
    if (advertise_fields(e, e->member->service_field))
        return true;
    e->member->tags = before;
    (void)write_extension_fields(e, e->member->service_field);
    return false;
}

void sl_self_advertise_addresses(struct sl_engine *e)
{
    e->member->has_pending_addresses =
        e->phase < SL_PHASE_LEAVING && !advertise_fields(e, e->member->service_field);
}

int sl_engine_set_addresses(struct sl_engine *e, uint64_t now_ns, const void *addresses,
                            uint32_t bytes)
{
    const struct sl_engine_addresses *to = addresses;
    struct sl_config *config = &e->config;
    if (bytes != sizeof(*to) || (!sl_endpoint_is_set(&to->v4) && !sl_endpoint_is_set(&to->v6)) ||
        sl_endpoint_is_set(&to->second) != (e->planes != NULL))
        return -EINVAL;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    /* The port has already moved, so keep the new addresses even if they cannot be announced. */
    config->v4 = to->v4;
    config->v6 = to->v6;
    config->second = to->second;
    config->bound_v4 = to->bound_v4;
    config->bound_v6 = to->bound_v6;
    config->bound_second = to->bound_second;
    publish_addresses(e);
    /* Recheck which members are up, because this node's address families may have changed. */
    sl_engine_mark_member_dirty(e, SL_SLOT_NONE);
    if (e->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    build_identity(e);
    sl_self_advertise_addresses(e);
    return e->member->has_pending_addresses ? -ENOBUFS : 0;
}

/* ---- Member records and sync requests ---- */

uint32_t sl_claim_write(struct sl_engine *e, uint8_t *out, uint32_t capacity, uint32_t slot,
                        uint8_t record_type, uint64_t accuser_id)
{
    if (e->evidence.keeps_signatures && slot == e->self_slot)
        sl_signing_sign_claim(e);
    uint64_t id = sl_view_slot_id(e->view, slot);
    uint64_t word = sl_view_slot_word(e->view, slot);
    if (record_type == SL_RECORD_ALIVE)
        return sl_cold_write_claim(sl_view_cold_record(e->view, slot), out, capacity, id, word);
    if (record_type == SL_RECORD_LEFT)
        return sl_cold_write_left(sl_view_cold_record(e->view, slot), out, capacity, id, word);
    return sl_record_write_accusation(out, capacity, id, word, accuser_id);
}

uint32_t sl_request_send(struct sl_engine *e, struct sl_buffer *buffer, uint32_t length_bytes,
                         uint32_t pad_to_bytes, const struct sl_endpoint *to)
{
    pad_to_bytes = SL_MIN(pad_to_bytes, sl_pmtu_min_bytes(e));
    if (pad_to_bytes >= length_bytes + 4) {
        sl_record_write_pad(buffer->bytes + length_bytes, pad_to_bytes - length_bytes);
        length_bytes = pad_to_bytes;
    }
    sl_engine_send(e, buffer, length_bytes, SL_CLASS_BULK, to, 1);
    return length_bytes;
}

uint32_t sl_request_alloc(struct sl_engine *e, struct sl_buffer *buffer, uint32_t number,
                          const struct sl_sync_body *body, bool with_claim)
{
    uint32_t length;
    bool is_state = body->kind != SL_STORE_MEMBERS;
    bool is_suppressed = sl_engine_is_restricted_by_revocation(e) &&
                         (is_state ? body->kind != SL_STORE_POLICIES : body->salt != 0);
    enum sl_frame_type type = is_state ? SL_FRAME_STATE_REQUEST : SL_FRAME_SYNC_REQUEST;
    if (is_suppressed || !sl_engine_alloc_frame(e, type, number, buffer, &length))
        return 0;
    sl_sync_body_write(buffer->bytes, body);
    if (with_claim)
        length += sl_claim_write(e, buffer->bytes + length, e->config.frame_bytes - length,
                                 e->self_slot, SL_RECORD_ALIVE, 0);
    return length;
}

bool sl_request_range(struct sl_engine *e, const struct sl_endpoint *to, uint64_t first_id,
                      uint64_t last_id, uint32_t number, bool with_claim, uint32_t pad_to_bytes)
{
    struct sl_buffer buffer;
    struct sl_sync_body body = {
        first_id,        last_id, 0, sl_view_summary(e->view)->live_count, sl_pmtu_min_bytes(e),
        SL_STORE_MEMBERS};
    uint32_t length = sl_request_alloc(e, &buffer, number, &body, with_claim);
    if (length == 0)
        return false;
    (void)sl_request_send(e, &buffer, length, pad_to_bytes, to);
    return true;
}

void sl_self_send_claim(struct sl_engine *e, const struct sl_endpoint *to)
{
    if (sl_endpoint_is_set(to) && sl_budget_allows_member_sync(e, SL_CLAIM_REQUEST_BYTES) &&
        sl_addr_limiter_admit_ping(&e->addr_limiter, to, e->now_ns, false))
        (void)sl_request_range(e, to, e->self_id, e->self_id, 0, true, SL_CLAIM_REQUEST_BYTES);
}
