/* SPDX-License-Identifier: BSD-3-Clause */
/* Any bytes as what a member says of its keys, with an offer that is opened and surveyed. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/rotation/rotation.h"
#include "tests/fuzz/fuzz.h"

static const struct sl_aead *aead(void)
{
    static void *memory; /* never freed, but found by LeakSanitizer */
    static struct sl_aead one;
    if (memory == NULL) {
        memory = aligned_alloc(64, sl_aead_memory_bytes());
        SL_ASSERT(memory != NULL && sl_aead_init(&one, SL_SUITE_AES_128_GCM, memory) == 0);
    }
    return &one;
}

static void check_same(const struct sl_key_note *note, const uint8_t *data)
{
    uint8_t written[SL_KEY_NOTE_BYTES_MAX];
    uint32_t length = sl_key_note_write(note, written);
    SL_ASSERT(length <= sizeof(written) && memcmp(written, data, length) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t secret[SL_SECRET_BYTES] = {1};
    const struct sl_group_key older = sl_group_key_make(SL_SUITE_AES_128_GCM, secret);
    struct sl_key_ring ring = {0};
    struct sl_rotation rotation = {0};
    struct sl_rotation_survey survey;
    struct sl_key_note note;
    struct sl_group_key key;
    SL_ASSERT(sl_key_ring_install(&ring, &older) == 0);
    if (!sl_key_note_read(&note, data, size))
        return 0;
    check_same(&note, data);
    rotation.target = note.target;
    sl_rotation_survey_begin(&survey, &rotation, &ring, 1);
    (void)sl_rotation_survey_add(&survey, 2, true, &note);
    enum sl_rotation_step step = sl_rotation_next(&rotation, &survey, 1);
    SL_ASSERT(step != SL_ROTATION_INSTALL || survey.offer.under == older.id);
    note.offer.under = older.id; /* so that the offer is opened */
    if (sl_key_offer_open(&note.offer, aead(), 7, &older, sl_key_target_id(note.target), &key))
        SL_ASSERT(key.id == sl_key_target_id(note.target));
    return 0;
}
