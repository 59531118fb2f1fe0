/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Certificate expiry and renewal in a running engine. */
#include <stddef.h>
#include <sys/cdefs.h>

#include "lib/host/credentials.h"
#include "lib/host/expiry_span.h"

__BEGIN_DECLS

struct sl_engine;

/** Warn this many seconds before expiry, which suits operators who renew once a month. */
#define SL_CERTIFICATE_WARNING_S (30u * 86400)

#define SL_CERTIFICATE_WARNING_BYTES 64

struct sl_certificate_status {
    uint32_t until_s; /**< Unix time when this node's certificate expires, or 0 without one. */
    /** Most members' certificates appear expired, or did so and some have not been renewed. */
    bool is_mass_expiry;
    struct sl_expiry_span
        spared; /**< What to pass to sl_engine_restore_spared() in the next run. */
};

/** Return the expiry status of this node's and the members' certificates. Thread-safe. */
struct sl_certificate_status sl_engine_certificate_status(const struct sl_engine *engine);

/**
 * Return whether the member in @p slot is excluded because its certificate is not valid at this
 * time. Thread-safe.
 */
bool sl_engine_is_cert_expired(const struct sl_engine *engine, uint32_t slot);

/**
 * Return true if this node has received a signed record although it does not sign, or a certificate
 * although it has no authority key. Thread-safe.
 */
bool sl_engine_is_unsigned_among_signers(const struct sl_engine *engine);

/**
 * Return true if peers may be rejecting this node: it lacks the signature or certificate that they
 * have, and no PING has carried its current state word. Engine thread only.
 */
bool sl_engine_awaits_admission(const struct sl_engine *engine);

/**
 * Return true if this node is searching for its cluster, and has lately rejected the claim of an
 * established member that replied, for lack of a valid signature or certificate. Thread-safe.
 */
bool sl_engine_has_rejected_member(const struct sl_engine *engine);

/** Return true if peers keep refusing this node's signing key, or its lack of one. Thread-safe. */
bool sl_engine_is_rejected(const struct sl_engine *engine);

/** Describe in @p text an expiry that is near or past. Return false if no warning is due. */
bool sl_certificate_format_warning(uint32_t until_s, uint64_t now_s,
                                   char text[SL_CERTIFICATE_WARNING_BYTES]);

/**
 * Engine command: replace this node's certificate and announce it in a new ALIVE record.
 *
 * @param certificate
 *   A struct sl_certificate that has passed sl_certificate_check_renewal().
 * @return
 *   0 on success, or a negative errno value:
 *   - -EALREADY: The node already uses this certificate.
 *   - -EKEYEXPIRED: The certificate is not valid at the node's current time.
 *   - Any error of sl_engine_announce().
 */
int sl_engine_set_certificate(struct sl_engine *engine, uint64_t now_ns, const void *certificate,
                              uint32_t bytes);

/**
 * Engine command: keep sparing the members that the previous run spared in a mass expiry, even if
 * no other member remembers it. Submit it before the join.
 *
 * @param span
 *   A struct sl_expiry_span, from sl_certificate_status::spared.
 * @return
 *   0 on success, or -EINVAL if @p bytes is not its size.
 */
int sl_engine_restore_spared(struct sl_engine *engine, uint64_t now_ns, const void *span,
                             uint32_t bytes);

/** Explain an error of sl_engine_set_certificate(). The string is static. */
const char *sl_certificate_strerror(int rc);

__END_DECLS
