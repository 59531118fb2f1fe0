/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/cksum.h"

const uint8_t SL_CKSUM_MASKS[2 * SL_CKSUM_CHUNK_BYTES] = {
    [SL_CKSUM_CHUNK_BYTES... 2 * SL_CKSUM_CHUNK_BYTES - 1] = 0xff,
};
