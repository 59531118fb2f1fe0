/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/member/cert_expiry.h"

#include <errno.h>
#include <stdio.h>

#include "lib/base/macros.h"
#include "lib/crypto/sign/signature.h"
#include "lib/gossip/member/member_state.h"
#include "lib/store/view/cold_claim.h"

#define SLOTS_PER_STEP 256
#define DAY_S          86400

/*
 * Certificates that expire within this many seconds already count when deciding whether most
 * certificates have expired (a mass expiry). A batch of certificates expires moments apart, so this
 * detects the mass expiry at the first one, before half of the cluster is excluded.
 */
#define BATCH_S 600

/*
 * For this long after its join, a node cannot tell a new member from one that is restarting along
 * with it. The time must cover the restart of a whole cluster.
 */
#define STARTUP_S 600

/*
 * Seconds that a member may take to join and to announce whom it spares. Until then, its silence is
 * no dissent. The time also covers clock skew. A higher value prolongs disagreements.
 */
#define JOIN_S 120

/* Seconds that a starting node waits for any reply. It cannot serve a group sooner in any case. */
#define FIRST_REPLY_S 3

static uint64_t wall_s(const struct sl_engine *e)
{
    return sl_engine_wall_us(e) / SL_SECOND_US;
}

static bool is_valid_at(const struct sl_certificate *certificate, uint64_t now_s)
{
    return now_s >= certificate->from_s && now_s <= certificate->until_s;
}

static bool span_contains(struct sl_expiry_span span, uint32_t until_s)
{
    return !sl_expiry_span_is_empty(span) && until_s >= span.first_s && until_s <= span.last_s;
}

static struct sl_expiry_span span_union(struct sl_expiry_span a, struct sl_expiry_span b)
{
    if (sl_expiry_span_is_empty(a) || sl_expiry_span_is_empty(b))
        return sl_expiry_span_is_empty(a) ? b : a;
    return (struct sl_expiry_span){SL_MIN(a.first_s, b.first_s), SL_MAX(a.last_s, b.last_s)};
}

static bool read_certificate(const struct sl_engine *e, uint32_t slot, struct sl_certificate *out)
{
    const struct sl_cold *cold = sl_view_cold_record(e->view, slot);
    if (cold == NULL || cold->tail_bytes != SL_TAIL_BYTES_MAX)
        return false;
    /* For this node, read the signing state, because the view's copy can lag behind a renewal. */
    const uint8_t *tail = slot == e->self_slot ? e->member->signing.tail : sl_cold_public_key(cold);
    return sl_certificate_read(tail + SL_PUBLIC_KEY_BYTES, out);
}

static void set_expired(struct sl_engine *e, uint32_t slot, bool is_expired)
{
    if (e->is_expired[slot] == is_expired)
        return;
    __atomic_store_n(&e->is_expired[slot], is_expired, __ATOMIC_RELAXED);
    sl_engine_mark_member_dirty(e, slot);
}

static void schedule_scan(struct sl_cert_expiry *expiry, uint64_t due_s)
{
    if (due_s < expiry->due_s)
        expiry->due_s = due_s;
}

/* Return true if this node has just started, and the certificate was invalid even then. */
static bool has_missed_expiry(const struct sl_engine *e, const struct sl_certificate *certificate)
{
    const bool is_starting = e->now_ns < e->member->cert_expiry.startup_end_ns;
    return is_starting && !is_valid_at(certificate, e->member->wall_s);
}

void sl_cert_expiry_create(struct sl_engine *e, struct sl_arena *arena)
{
    /*
     * Allocate even without a certificate, because hosts may size the arena with placeholder
     * credentials that lack one.
     */
    const uint32_t count = e->evidence.keeps_signatures ? e->config.max_members : 0;
    bool *flags = sl_arena_alloc(arena, count, sizeof(*flags));
    if (!e->evidence.is_certified)
        return;
    struct sl_cert_expiry *expiry = &e->member->cert_expiry;
    e->is_expired = flags;
    expiry->status.until_s = e->config.credentials->certificate.until_s;
}

static void publish_spared(struct sl_cert_expiry *expiry)
{
    const struct sl_sparing *sparing = &expiry->sparing;
    const struct sl_expiry_span span = span_union(sparing->advertised, sparing->inherited);
    __atomic_store_n(&expiry->status.spared.first_s, span.first_s, __ATOMIC_RELAXED);
    __atomic_store_n(&expiry->status.spared.last_s, span.last_s, __ATOMIC_RELAXED);
}

/* A starting node holds on to the span of its previous run, because the members may start later. */
static void inherit_spared(struct sl_cert_expiry *expiry, struct sl_expiry_span span)
{
    if (sl_expiry_span_is_empty(span))
        return;
    expiry->sparing.inherited = span_union(expiry->sparing.inherited, span);
    publish_spared(expiry);
    schedule_scan(expiry, 0);
}

int sl_engine_restore_spared(struct sl_engine *e, uint64_t now_ns, const void *span, uint32_t bytes)
{
    (void)now_ns;
    if (bytes != sizeof(struct sl_expiry_span))
        return -EINVAL;
    if (e->is_expired != NULL)
        inherit_spared(&e->member->cert_expiry, *(const struct sl_expiry_span *)span);
    return 0;
}

void sl_cert_expiry_handle_own_record(struct sl_engine *e, const struct sl_record *record)
{
    struct sl_cert_expiry *expiry = &e->member->cert_expiry;
    if (!sl_join_awaits_view(e->join_state))
        return;
    if (e->is_expired != NULL && record->type == SL_RECORD_ALIVE && record->signature != NULL)
        inherit_spared(expiry, sl_identity_spared(&record->identity));
    if (expiry->history == SL_CERT_HISTORY_EXCLUDED)
        return;
    const bool was_excluded = record->type == SL_RECORD_ALIVE &&
                              sl_identity_has_field(&record->identity, SL_FIELD_EXPIRED);
    expiry->history = was_excluded ? SL_CERT_HISTORY_EXCLUDED : SL_CERT_HISTORY_IN_SERVICE;
}

bool sl_cert_expiry_lacks_history(const struct sl_engine *e)
{
    const struct sl_cert_expiry *expiry = &e->member->cert_expiry;
    return e->is_expired != NULL && expiry->history == SL_CERT_HISTORY_NONE &&
           wall_s(e) > expiry->status.until_s;
}

/* Return true if has_missed_expiry() is false on the member with this word, for this node. */
static bool is_witness(const struct sl_engine *e, uint64_t word)
{
    const uint64_t started_s = sl_word_generation(word);
    return sl_word_is_live(word) && (started_s <= e->member->cert_expiry.status.until_s ||
                                     started_s + STARTUP_S <= wall_s(e));
}

void sl_cert_expiry_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    struct sl_cert_expiry *expiry = &e->member->cert_expiry;
    struct sl_certificate certificate;
    if (e->is_expired == NULL)
        return;
    if (e->phase == SL_PHASE_JOINING && slot != e->self_slot && is_witness(e, word))
        expiry->has_witness = true;
    /*
     * If some certificates are invalid, rescan soon, because this change may affect whether they
     * are the majority (a mass expiry), or remain spared.
     */
    if (expiry->live_or_dead.invalid > 0 || !sl_expiry_span_is_empty(expiry->sparing.spared))
        schedule_scan(expiry, expiry->scan_s + 1);
    if (word == 0 || !read_certificate(e, slot, &certificate)) {
        set_expired(e, slot, false);
    } else if (is_valid_at(&certificate, wall_s(e))) {
        set_expired(e, slot, false);
        schedule_scan(expiry, certificate.until_s + 1ull);
    } else {
        /*
         * Exclude a new member immediately. Known members wait for the scan, which does not exclude
         * them if most of the cluster's certificates have expired.
         */
        if (previous == 0)
            set_expired(e, slot, true);
        /* A joiner is about to fetch the member's keys, and rejects them until the scan. */
        schedule_scan(expiry, e->phase == SL_PHASE_JOINING ? 0 : expiry->scan_s + 1);
    }
}

/* ---- the members that a mass expiry has spared ---- */

/*
 * Count whether a member spares expired certificates. Only members with a valid certificate have a
 * say, so that an expired one cannot readmit itself.
 */
static void tally_sparing(struct sl_engine *e, uint32_t slot,
                          const struct sl_certificate *certificate)
{
    struct sl_cert_expiry *expiry = &e->member->cert_expiry;
    struct sl_sparing_tally *tally = &expiry->sparing.tally;
    const uint64_t word = sl_view_slot_word(e->view, slot), started_s = sl_word_generation(word);
    tally->has_other_members |= slot != e->self_slot;
    if (!sl_word_is_live(word) || !is_valid_at(certificate, expiry->scan_s) ||
        sl_engine_slot_is_revoked(e, slot))
        return;
    const struct sl_identity identity = sl_cold_identity(sl_view_cold_record(e->view, slot));
    const struct sl_expiry_span span = sl_identity_spared(&identity);
    tally->supporters += !sl_expiry_span_is_empty(span);
    if (slot == e->self_slot)
        return;
    if (!sl_expiry_span_is_empty(span))
        tally->supported = span_union(tally->supported, span);
    else if (started_s <= expiry->sparing.began_s || started_s + JOIN_S <= expiry->scan_s)
        tally->dissenters++;
    else
        schedule_scan(expiry, started_s + JOIN_S);
}

/*
 * Return true if this node has spared the certificate before, and the cluster does not disagree. It
 * disagrees if only this node saw a mass expiry, because of a partition or a wrong clock.
 */
static bool remains_spared(const struct sl_sparing *sparing, uint32_t until_s)
{
    return span_contains(sparing->spared, until_s) &&
           sparing->tally.dissenters <= sparing->tally.supporters;
}

/* Return true if the certificate was spared before this node started. */
static bool was_spared_earlier(const struct sl_sparing *sparing, uint32_t until_s)
{
    const struct sl_sparing_tally *tally = &sparing->tally;
    return (span_contains(tally->supported, until_s) && tally->dissenters < tally->supporters) ||
           (span_contains(sparing->inherited, until_s) && tally->dissenters <= tally->supporters);
}

/*
 * Remember an expired certificate that stays in service, also if its member has stopped for a
 * restart. A node that knows no other member has no evidence of a mass expiry.
 */
static void record_spared(struct sl_engine *e, uint32_t slot, uint32_t until_s)
{
    struct sl_sparing_tally *tally = &e->member->cert_expiry.sparing.tally;
    if (!tally->has_other_members || sl_engine_slot_is_revoked(e, slot))
        return;
    tally->spared = span_union(tally->spared, (struct sl_expiry_span){until_s, until_s});
    tally->has_live_spared |= sl_word_is_live(sl_view_slot_word(e->view, slot));
}

/*
 * Every member gossips each change of its span. Round the span outward and never narrow it, so that
 * a batch of expiries and its renewal cost only a few updates.
 */
static void advertise_spared(struct sl_engine *e)
{
    struct sl_cert_expiry *expiry = &e->member->cert_expiry;
    const struct sl_expiry_span spared =
        span_union(expiry->sparing.spared, expiry->sparing.inherited);
    const struct sl_expiry_span old = expiry->sparing.advertised;
    struct sl_expiry_span span = {0};
    if (!sl_expiry_span_is_empty(spared)) {
        const uint64_t end_s = (spared.last_s / BATCH_S + 1ull) * BATCH_S - 1;
        span = span_union(old, (struct sl_expiry_span){spared.first_s / BATCH_S * BATCH_S,
                                                       (uint32_t)SL_MIN(end_s, UINT32_MAX)});
    }
    if ((span.first_s == old.first_s && span.last_s == old.last_s) || e->phase >= SL_PHASE_LEAVING)
        return;
    if (!sl_self_advertise_spared(e, span))
        schedule_scan(expiry, expiry->scan_s + 1);
}

/* ---- the scan ---- */

static void add_to_tally(struct sl_cert_tally *tally, const struct sl_certificate *certificate,
                         uint64_t now_s)
{
    tally->total++;
    if (!is_valid_at(certificate, now_s))
        tally->invalid++;
    else if (now_s + BATCH_S > certificate->until_s)
        tally->expiring++;
}

static bool are_most_certs_expired(const struct sl_cert_tally *tally)
{
    return tally->invalid > 0 && tally->invalid + tally->expiring > tally->total / 2;
}

static uint32_t age_class(const struct sl_certificate *certificate, uint64_t now_s)
{
    const uint64_t age_s = now_s > certificate->until_s ? now_s - certificate->until_s : 0;
    return 31 - (uint32_t)__builtin_clz((uint32_t)(age_s / BATCH_S) | 1);
}

/*
 * Return true if the certificate expired long before most invalid ones. Its member was then
 * excluded before the mass expiry began, whatever it claims. A batch can span two adjacent classes.
 */
static bool predates_mass_expiry(const struct sl_cert_expiry *expiry,
                                 const struct sl_certificate *certificate)
{
    uint32_t later = 0;
    for (uint32_t i = 0; i + 1 < age_class(certificate, expiry->scan_s); i++)
        later += expiry->by_age[i];
    return later > expiry->live_or_dead.invalid / 2;
}

/*
 * An exclusion lasts until the member renews, so a partition must not end a mass expiry by hiding
 * part of the majority. Dead members therefore count in a second tally. Those that are already
 * excluded cannot start a mass expiry, or decommissioned hosts would eventually trigger one.
 */
static void tally_member_certificate(struct sl_engine *e, uint32_t slot,
                                     const struct sl_certificate *certificate)
{
    struct sl_cert_expiry *expiry = &e->member->cert_expiry;
    const uint64_t word = sl_view_slot_word(e->view, slot);
    const bool is_retired = e->is_expired[slot] && !expiry->are_most_invalid;
    if (sl_word_is_live(word))
        add_to_tally(&expiry->live, certificate, expiry->scan_s);
    else if (sl_word_status(word) != SL_DEAD || is_retired)
        return;
    add_to_tally(&expiry->live_or_dead, certificate, expiry->scan_s);
    if (!is_valid_at(certificate, expiry->scan_s))
        expiry->by_age[age_class(certificate, expiry->scan_s)]++;
}

/* Return true if the cluster excludes this node, which has started with an expired certificate. */
static bool is_excluded_by_peers(const struct sl_cert_expiry *expiry)
{
    return expiry->history == SL_CERT_HISTORY_EXCLUDED ||
           (expiry->history == SL_CERT_HISTORY_NONE && expiry->has_witness);
}

/*
 * Return true if this node must wait for its join to learn whether it is excluded. One that no
 * member answers may be the only survivor, so it stays in service until it learns otherwise.
 */
static bool awaits_own_history(const struct sl_engine *e)
{
    const bool is_alone = (e->join_state == SL_JOIN_IDLE || e->join_state == SL_JOIN_DISCOVER) &&
                          wall_s(e) >= e->member->wall_s + FIRST_REPLY_S;
    return e->phase < SL_PHASE_MEMBER && e->is_expired[e->self_slot] && !is_alone;
}

/*
 * Reconstruct whether a member is in service, if its certificate expired before this node started.
 */
static bool was_kept_in_service(const struct sl_engine *e, uint32_t slot,
                                const struct sl_certificate *certificate)
{
    const struct sl_cert_expiry *expiry = &e->member->cert_expiry;
    if (slot == e->self_slot && (awaits_own_history(e) || is_excluded_by_peers(expiry)))
        return false;
    if (sl_member_has_field(e, slot, SL_FIELD_EXPIRED))
        return false;
    if (was_spared_earlier(&expiry->sparing, certificate->until_s))
        return true;
    return expiry->are_most_invalid ? !predates_mass_expiry(expiry, certificate)
                                    : remains_spared(&expiry->sparing, certificate->until_s);
}

/* Tell nodes that start later whether this node is excluded. */
static void advertise_own_status(struct sl_engine *e)
{
    struct sl_cert_expiry *expiry = &e->member->cert_expiry;
    const bool is_expired = e->is_expired[e->self_slot];
    if (is_expired == expiry->is_advertised || e->phase >= SL_PHASE_LEAVING)
        return;
    const bool is_decided = e->phase == SL_PHASE_MEMBER || is_excluded_by_peers(expiry);
    if (!is_decided || !sl_self_advertise_expired(e, is_expired))
        schedule_scan(expiry, expiry->scan_s + 1);
}

static void apply_validity_period(struct sl_engine *e, uint32_t slot,
                                  const struct sl_certificate *certificate)
{
    struct sl_cert_expiry *expiry = &e->member->cert_expiry;
    if (is_valid_at(certificate, expiry->scan_s)) {
        set_expired(e, slot, false);
        schedule_scan(expiry, certificate->until_s + 1ull);
    } else if (expiry->scan_s < certificate->from_s) {
        /*
         * The certificate is not valid yet. Only recheck it later, so that a slow local clock does
         * not exclude a member that has renewed. If most certificates are invalid, the clock is at
         * fault.
         */
        schedule_scan(expiry, certificate->from_s);
        if (expiry->are_most_invalid)
            set_expired(e, slot, false);
    } else if (has_missed_expiry(e, certificate)) {
        set_expired(e, slot, !was_kept_in_service(e, slot, certificate));
    } else if (!expiry->are_most_invalid &&
               (!remains_spared(&expiry->sparing, certificate->until_s) ||
                sl_member_has_field(e, slot, SL_FIELD_EXPIRED))) {
        set_expired(e, slot, true);
    }
    if (expiry->scan_s > certificate->until_s && !e->is_expired[slot])
        record_spared(e, slot, certificate->until_s);
    if (slot == e->self_slot)
        advertise_own_status(e);
}

/*
 * Start a scan if one is due, or if the clock was set back, which can make certificates valid
 * again.
 */
static bool start_scan(struct sl_cert_expiry *expiry, uint64_t now_s)
{
    if (now_s < expiry->due_s && now_s >= expiry->scan_s)
        return false;
    expiry->scan = SL_CERT_SCAN_COUNT;
    expiry->scan_s = now_s;
    expiry->due_s = UINT64_MAX;
    expiry->live = expiry->live_or_dead = (struct sl_cert_tally){0};
    expiry->sparing.tally = (struct sl_sparing_tally){0};
    memset(expiry->by_age, 0, sizeof(expiry->by_age));
    return true;
}

static void finish_count(struct sl_cert_expiry *expiry)
{
    expiry->are_most_invalid =
        are_most_certs_expired(&expiry->live) || are_most_certs_expired(&expiry->live_or_dead);
    expiry->scan = SL_CERT_SCAN_APPLY;
}

static void finish_scan(struct sl_engine *e, struct sl_cert_expiry *expiry)
{
    struct sl_sparing *sparing = &expiry->sparing;
    sparing->spared = sparing->tally.spared;
    if (!sl_expiry_span_is_empty(sparing->spared))
        sparing->began_s = sparing->spared.first_s;
    __atomic_store_n(&expiry->status.is_mass_expiry,
                     expiry->are_most_invalid || sparing->tally.has_live_spared, __ATOMIC_RELAXED);
    if (e->now_ns >= expiry->startup_end_ns)
        sparing->inherited = (struct sl_expiry_span){0};
    else if (!sl_expiry_span_is_empty(sparing->inherited))
        schedule_scan(expiry, expiry->scan_s + JOIN_S);
    advertise_spared(e);
    publish_spared(expiry);
    expiry->scan = SL_CERT_SCAN_IDLE;
}

static void continue_scan(struct sl_engine *e, struct sl_cert_expiry *expiry)
{
    const uint32_t end = sl_view_get_store(e->view)->used_slots;
    for (uint32_t i = 0; i < SLOTS_PER_STEP && expiry->next_slot < end; i++) {
        const uint32_t slot = expiry->next_slot++;
        struct sl_certificate certificate;
        if (!read_certificate(e, slot, &certificate))
            continue;
        if (expiry->scan == SL_CERT_SCAN_COUNT) {
            tally_member_certificate(e, slot, &certificate);
            tally_sparing(e, slot, &certificate);
        } else {
            apply_validity_period(e, slot, &certificate);
        }
    }
    if (expiry->next_slot < end)
        return;
    expiry->next_slot = 0;
    if (expiry->scan == SL_CERT_SCAN_COUNT)
        finish_count(expiry);
    else
        finish_scan(e, expiry);
}

bool sl_cert_expiry_poll(struct sl_engine *e)
{
    struct sl_cert_expiry *expiry = &e->member->cert_expiry;
    if (e->phase < SL_PHASE_MEMBER || expiry->startup_end_ns == 0)
        expiry->startup_end_ns = e->now_ns + STARTUP_S * SL_SECOND_NS;
    /* A node that starts with an expired certificate must not be up before the first scan. */
    if (expiry->scan_s == 0 && wall_s(e) > expiry->status.until_s)
        set_expired(e, e->self_slot, true);
    if (expiry->scan == SL_CERT_SCAN_IDLE && !start_scan(expiry, wall_s(e)))
        return false;
    continue_scan(e, expiry);
    return expiry->scan != SL_CERT_SCAN_IDLE || expiry->due_s == 0;
}

/* ---- queries ---- */

bool sl_engine_is_cert_expired(const struct sl_engine *e, uint32_t slot)
{
    return sl_engine_slot_is_cert_expired(e, slot);
}

bool sl_cert_expiry_rejects_member(struct sl_engine *e, uint64_t id)
{
    const bool is_expired = sl_engine_id_is_cert_expired(e, id);
    if (is_expired)
        sl_engine_count_drop(e, SL_DROP_CERT_EXPIRED);
    return is_expired;
}

bool sl_cert_expiry_is_superseded(const struct sl_engine *e, uint32_t slot,
                                  const struct sl_record *claim)
{
    const struct sl_signed *signed_last = &claim->identity.signed_last;
    struct sl_certificate stored, claimed;
    if (e->is_expired == NULL || signed_last->tail_bytes != SL_TAIL_BYTES_MAX ||
        !sl_certificate_read(signed_last->tail + SL_PUBLIC_KEY_BYTES, &claimed) ||
        wall_s(e) <= claimed.until_s || !read_certificate(e, slot, &stored))
        return false;
    const uint8_t *held_key = sl_cold_public_key(sl_view_cold_record(e->view, slot));
    return memcmp(held_key, signed_last->tail, SL_PUBLIC_KEY_BYTES) != 0 &&
           (wall_s(e) <= stored.until_s || claimed.from_s < stored.from_s);
}

struct sl_certificate_status sl_engine_certificate_status(const struct sl_engine *e)
{
    const struct sl_certificate_status *status = &e->member->cert_expiry.status;
    return (struct sl_certificate_status){
        .until_s = __atomic_load_n(&status->until_s, __ATOMIC_RELAXED),
        .is_mass_expiry = __atomic_load_n(&status->is_mass_expiry, __ATOMIC_RELAXED),
        .spared = {__atomic_load_n(&status->spared.first_s, __ATOMIC_RELAXED),
                   __atomic_load_n(&status->spared.last_s, __ATOMIC_RELAXED)},
    };
}

/* ---- this node's certificate ---- */

bool sl_certificate_format_warning(uint32_t until_s, uint64_t now_s,
                                   char text[SL_CERTIFICATE_WARNING_BYTES])
{
    if (until_s == 0 || now_s + SL_CERTIFICATE_WARNING_S <= until_s)
        return false;
    if (now_s > until_s) {
        snprintf(text, SL_CERTIFICATE_WARNING_BYTES, "this node's certificate has expired");
        return true;
    }
    const unsigned days = (unsigned)((until_s - now_s) / DAY_S + 1);
    snprintf(text, SL_CERTIFICATE_WARNING_BYTES, "this node's certificate expires within %u day%s",
             days, days > 1 ? "s" : "");
    return true;
}

int sl_engine_set_certificate(struct sl_engine *e, uint64_t now_ns, const void *arguments,
                              uint32_t bytes)
{
    const struct sl_certificate *certificate = arguments;
    struct sl_cert_expiry *expiry = &e->member->cert_expiry;
    uint8_t *current = e->member->signing.tail + SL_PUBLIC_KEY_BYTES;
    uint8_t encoded[SL_CERTIFICATE_BYTES];
    SL_ASSERT(bytes == sizeof(*certificate) && e->evidence.is_certified && now_ns >= e->now_ns);
    e->now_ns = now_ns;
    sl_certificate_write(encoded, certificate);
    if (memcmp(current, encoded, sizeof(encoded)) == 0)
        return -EALREADY;
    if (!is_valid_at(certificate, wall_s(e)))
        return -EKEYEXPIRED;
    const int rc = sl_engine_announce(e, now_ns);
    if (rc != 0)
        return rc;
    memcpy(current, encoded, sizeof(encoded));
    /* Invalidate the cached signature of the ALIVE record, because it covers the certificate. */
    e->member->signing.word = 0;
    sl_signing_sign_claim(e);
    __atomic_store_n(&expiry->status.until_s, certificate->until_s, __ATOMIC_RELAXED);
    schedule_scan(expiry, 0);
    return 0;
}

const char *sl_certificate_strerror(int rc)
{
    if (rc == -EKEYEXPIRED)
        return "the certificate has expired or is not valid yet; check this host's clock, or issue "
               "a new certificate with `starling cert sign`";
    return rc == -ESHUTDOWN ? "the node is leaving the cluster" : strerror(-rc);
}
