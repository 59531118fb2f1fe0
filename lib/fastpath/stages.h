/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Burst interface to the fast path: validate headers (admit), decrypt (open), process (act), and
 * encrypt (seal). Each stage skips frames that an earlier one dropped. sl_fast_process_frame() runs
 * all four on a single frame. See host/fast.h for threading.
 */
#include <stdint.h>

#include "lib/fastpath/act.h"

__BEGIN_DECLS

/* Parse and validate the cleartext headers. */
void sl_fast_admit_burst(const struct sl_fast *fast, struct sl_lane *lane, struct sl_frame *frames,
                         uint32_t count);

/*
 * Authenticate and decrypt a burst in place. A lane with keys drops unencrypted frames, and a lane
 * without keys drops encrypted ones.
 */
void sl_fast_decrypt_burst(const struct sl_fast *fast, struct sl_lane *lane, uint64_t now_ns,
                           struct sl_frame *frames, uint32_t count);

/* Stamp the burst's replies and relays with the lane's counter, and encrypt them if enabled. */
void sl_fast_encrypt_burst(struct sl_lane *lane, struct sl_frame *frames, uint32_t count);

__END_DECLS
