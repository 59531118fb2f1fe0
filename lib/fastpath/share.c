/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/fastpath/share.h"

uint32_t sl_sender_quota_add(struct sl_sender_quotas *shares, uint64_t id, uint64_t now_ns,
                             uint32_t bytes)
{
    const uint32_t second = sl_sender_quota_window(now_ns);
    struct sl_sender_quota *share = sl_sender_quota_bucket(shares, id);
    if (share->second == second && share->id != id && share->bytes > bytes) {
        share->bytes -= bytes;
        return 0;
    }
    if (share->second != second || share->id != id)
        *share = (struct sl_sender_quota){.id = id, .second = second};
    return share->bytes += bytes;
}

bool sl_sender_quota_charge(struct sl_sender_quotas *shares, uint64_t id, uint64_t now_ns,
                            uint32_t bytes, uint64_t bandwidth_limit)
{
    if (sl_sender_quota_add(shares, id, now_ns, bytes) * 16ull <=
        bandwidth_limit * SL_TRAFFIC(ONE_SENDER).share)
        return false;
    shares->over_second = sl_sender_quota_window(now_ns);
    return true;
}
