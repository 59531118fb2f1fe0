// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// Messages that FRR's bfdd sends.
#include <cstring>
#include <vector>

#include "lib/base/bytes.h"
#include "ports/modules/bfd/message.h"

namespace
{
using Bytes = std::vector<uint8_t>;

inline Bytes message(uint8_t version, uint16_t type, uint16_t id, Bytes body)
{
    Bytes out(8);
    out[0] = version;
    sl_be16_store(&out[2], type);
    sl_be16_store(&out[4], id);
    sl_be16_store(&out[6], static_cast<uint16_t>(8 + body.size()));
    out.insert(out.end(), body.begin(), body.end());
    return out;
}

// The session message of bfdd 8.4.4 for a neighbor over IPv4; newer versions send 348 bytes.
inline Bytes session(uint32_t discriminator, uint8_t neighbor = 1, size_t bytes = 132)
{
    Bytes body(bytes);
    const uint8_t addresses[] = {10, 9, 0, 2}, remote[] = {10, 9, 0, neighbor};
    memcpy(&body[4], addresses, 4);
    memcpy(&body[20], remote, 4);
    sl_be32_store(&body[36], discriminator);
    sl_be32_store(&body[40], 50000);
    sl_be32_store(&body[44], 60000);
    body[60] = 255;
    body[61] = 3;
    sl_be32_store(&body[64], 7);
    return body;
}

inline int read(const Bytes &bytes, struct sl_bfdd_message *out)
{
    return sl_bfdd_message_read(bytes.data(), bytes.size(), out);
}
} // namespace
