/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the signature check on a frame's records. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/crypto/sign/check.h"
#include "lib/store/view/view.h"
#include "lib/wire/input.h"
#include "lib/wire/record.h"
#include "tests/fuzz/fuzz.h"

/* Accepts half of all signatures. */
static bool verify(const uint8_t *key, const uint8_t *message, size_t bytes,
                   const uint8_t *signature)
{
    SL_ASSERT(bytes >= SL_SIGNED_HEAD_BYTES && bytes <= SL_SIGNED_BYTES_MAX);
    return ((key[0] ^ message[bytes - 1] ^ signature[0]) & 1) == 0;
}

static void retire(void *host, struct sl_retire_ticket *ticket)
{
    (void)host;
    sl_retire_done(ticket);
}

/* Creates a view with one member whose public key is known. */
static struct sl_view *make_view(void)
{
    static alignas(SL_CACHE_LINE) uint64_t memory[1 << 14];
    static const uint8_t tail[SL_TAIL_BYTES] = {0};
    const uint8_t ip[] = {10, 0, 0, 1};
    const struct sl_view_config config = {.max_members = 16,
                                          .load_percent = 35,
                                          .member_record_bytes = 512,
                                          .keeps_signatures = true,
                                          .retire = retire};
    struct sl_arena arena = {(uint8_t *)memory, sizeof(memory), 0};
    struct sl_view *view = sl_view_create(&arena, &config);
    const uint64_t word = sl_word(1000, 0, SL_ALIVE);
    const struct sl_identity identity = {.v4 = sl_endpoint_v4(ip, SL_UDP_PORT),
                                         .name = "n",
                                         .name_bytes = 1,
                                         .signed_last = {word, tail, SL_TAIL_BYTES}};
    uint32_t slot;
    SL_ASSERT(view != NULL && sl_view_add(view, 5, word, &identity, &slot) == 0);
    return view;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct sl_sign_check check;
    static struct sl_credentials credentials = {.authority.first = {1}};
    if (size < SL_HEADER_BYTES || size > SL_FRAME_BYTES)
        return 0;
    if (check.view == NULL)
        check = (struct sl_sign_check){.view = make_view(), .verify = verify};
    credentials.has_authority = data[0] % 2 == 0;
    check.credentials = &credentials;
    check.is_permissive = data[0] % 4 < 2;
    uint32_t bytes = (uint32_t)size - SL_HEADER_BYTES;
    struct sl_input *input = calloc(1, sizeof(*input) + bytes); /* its exact size */
    SL_ASSERT(input != NULL);
    input->header.type = data[1];
    input->records_bytes = (uint16_t)bytes;
    memcpy(input->records, data + SL_HEADER_BYTES, bytes);
    sl_sign_check_input(&check, 1500000000000000, input);
    SL_ASSERT(input->is_checked && input->records_bytes <= bytes);
    free(input);
    return 0;
}
