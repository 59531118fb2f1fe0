/* SPDX-License-Identifier: BSD-3-Clause */
/* Adds a claim field and increments the announced minor version. Replaces lib/wire/identity.c. */
#include "lib/wire/identity.h"

static typeof(sl_fields_write_setup_info) write_setup_info;
#define sl_fields_write_setup_info write_setup_info
#include "lib/wire/identity.c"
#undef sl_fields_write_setup_info

/* Type, length, and a value that is not valid text. */
static const uint8_t new_field[] = {200, 5, 0x00, 0xff, 0x80, 0x0a, 0x01};

uint8_t sl_fields_write_setup_info(char *out, const struct sl_setup_info *info)
{
    struct sl_setup_info next = *info;
    next.version[1]++;
    /* The new field comes first, so that older nodes must skip it to find the version. */
    memcpy(out, new_field, sizeof(new_field));
    return (uint8_t)(sizeof(new_field) + write_setup_info(out + sizeof(new_field), &next));
}

bool later_claim_has_ability(const struct sl_identity *claim)
{
    const uint8_t *field = find_field(claim, SL_FIELD_ABILITIES);
    return field != NULL && field[1] > 0 && (field[2] & SL_ABILITIES) != 0;
}

bool later_claim_has_new_field(const struct sl_identity *claim)
{
    const uint8_t *field = find_field(claim, new_field[0]);
    return field != NULL && field[1] == new_field[1] &&
           memcmp(field, new_field, sizeof(new_field)) == 0;
}
