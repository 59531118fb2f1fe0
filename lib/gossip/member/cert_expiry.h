/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Excludes members whose certificates are not valid at this node's time.
 *
 * Expiry is a local status and not a condition for merging an ALIVE record. An expired member stays
 * in the view, is probed, and exchanges lease frames. Otherwise clock skew would act as a
 * partition, in which views never converge and a group with `require_quorum = no` gets an owner on
 * each side.
 *
 * A mass expiry, in which most certificates are invalid, excludes nobody. The members that it has
 * spared stay in service while the others renew. Each node announces which certificates it spares,
 * so that nodes that start later do the same.
 *
 * Engine thread only, except where noted.
 */
#include "lib/base/arena.h"
#include "lib/host/certificates.h"

__BEGIN_DECLS

struct sl_record;

/* Certificates are counted by the binary logarithm of the time since they expired. */
#define SL_CERT_AGE_CLASSES 32

/* A scan first counts all certificates, to detect a mass expiry, and then applies their dates. */
enum sl_cert_scan { SL_CERT_SCAN_IDLE, SL_CERT_SCAN_COUNT, SL_CERT_SCAN_APPLY };

struct sl_cert_tally {
    uint32_t total, invalid, expiring;
};

/* What the cluster knew about this node's name when it joined. */
enum sl_cert_history {
    SL_CERT_HISTORY_NONE,       /* no record of an earlier run has arrived */
    SL_CERT_HISTORY_IN_SERVICE, /* an earlier run was not excluded */
    SL_CERT_HISTORY_EXCLUDED,
};

/* What one scan has found out about the spared certificates. */
struct sl_sparing_tally {
    /* Live members with a valid certificate that announce a span, and those that have none. */
    uint32_t supporters, dissenters;
    struct sl_expiry_span supported; /* the union of the supporters' spans, except this node's */
    struct sl_expiry_span spared;    /* the certificates that the scan has left in service */
    bool has_live_spared;
    bool has_other_members;
};

/* The memory of a mass expiry. */
struct sl_sparing {
    struct sl_expiry_span spared;     /* the result of the last complete scan */
    struct sl_expiry_span advertised; /* SL_FIELD_SPARED in this node's claim; covers the others */
    struct sl_expiry_span inherited;  /* advertised by the previous run; kept only during startup */
    uint32_t began_s;                 /* the start of the latest `spared` that was not empty */
    struct sl_sparing_tally tally;
};

struct sl_cert_expiry {
    struct sl_certificate_status status; /* other threads load its fields relaxed */
    uint64_t scan_s, due_s;              /* Unix times of the latest scan and of the next one */
    enum sl_cert_scan scan;
    uint32_t next_slot;
    struct sl_cert_tally live, live_or_dead;
    uint32_t by_age[SL_CERT_AGE_CLASSES]; /* the invalid certificates in live_or_dead */
    uint64_t startup_end_ns;              /* until then, unknown expired members may be admitted */
    enum sl_cert_history history;
    struct sl_sparing sparing;
    bool are_most_invalid; /* the result of the latest count */
    bool has_witness;      /* the join found a member that will not admit this node as a newcomer */
    bool is_advertised;    /* this node's claim has SL_FIELD_EXPIRED */
};

/**
 * Allocate the per-member expiry flags if signing is enabled. They are used only if this node has a
 * certificate.
 */
void sl_cert_expiry_create(struct sl_engine *e, struct sl_arena *arena);

/** Member observer that reevaluates the certificate of a member that has changed. */
void sl_cert_expiry_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);

/** Learn from a record about this node whether its last run was in service, and whom it spared. */
void sl_cert_expiry_handle_own_record(struct sl_engine *e, const struct sl_record *record);

/** Return true if this node's certificate has expired, and it has no record of an earlier run. */
bool sl_cert_expiry_lacks_history(const struct sl_engine *e);

/**
 * Check the next batch of member certificates, if a scan is due. Return true if the scan is
 * unfinished.
 */
bool sl_cert_expiry_poll(struct sl_engine *e);

/** Return true and count a drop if member @p id is excluded for an invalid certificate. */
bool sl_cert_expiry_rejects_member(struct sl_engine *e, uint64_t id);

/**
 * Return true if the ALIVE record @p claim has an expired key that the member in @p slot has
 * replaced.
 */
bool sl_cert_expiry_is_superseded(const struct sl_engine *e, uint32_t slot,
                                  const struct sl_record *claim);

__END_DECLS
