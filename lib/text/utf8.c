/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/text/utf8.h"

#include "lib/base/macros.h"

struct range {
    uint32_t first, last;
};

/* Sorted ranges of invisible code points. Combining accents are allowed, because they are visible.
 */
static const struct range invisible[] = {
    {0x0000, 0x001f},   /* C0 control characters */
    {0x007f, 0x009f},   /* DEL and C1 control characters */
    {0x00ad, 0x00ad},   /* soft hyphen */
    {0x034f, 0x034f},   /* combining grapheme joiner */
    {0x061c, 0x061c},   /* Arabic letter mark */
    {0x115f, 0x1160},   /* Hangul fillers */
    {0x17b4, 0x17b5},   /* Khmer inherent vowels */
    {0x180b, 0x180f},   /* Mongolian selectors */
    {0x200b, 0x200f},   /* zero-width space and joiners, direction marks */
    {0x2028, 0x202e},   /* line separators, direction embeddings and overrides */
    {0x2060, 0x206f},   /* word joiner, invisible operators, direction isolates */
    {0x3164, 0x3164},   /* Hangul filler */
    {0xfe00, 0xfe0f},   /* variation selectors */
    {0xfeff, 0xfeff},   /* byte order mark */
    {0xffa0, 0xffa0},   /* Hangul filler */
    {0xfff0, 0xfffb},   /* annotations */
    {0x1d173, 0x1d17a}, /* musical beams and slurs */
    {0xe0000, 0xe0fff}, /* tags, more variation selectors */
};

size_t sl_utf8_next(const char *text, size_t bytes, uint32_t *code)
{
    const unsigned char *at = (const unsigned char *)text;
    *code = at[0];
    if (at[0] < 0x80)
        return 1;
    const size_t length = at[0] < 0xe0 ? 2 : at[0] < 0xf0 ? 3 : 4;
    if (at[0] < 0xc2 || at[0] > 0xf4 || length > bytes)
        return 0;
    const uint32_t min_code = length == 2 ? 0x80 : length == 3 ? 0x800 : 0x10000;
    *code = at[0] & (0x7fu >> length);
    for (size_t i = 1; i < length; i++) {
        if ((at[i] & 0xc0) != 0x80)
            return 0;
        *code = *code << 6 | (at[i] & 0x3fu);
    }
    const bool is_surrogate = *code >= 0xd800 && *code <= 0xdfff;
    return *code < min_code || *code > 0x10ffff || is_surrogate ? 0 : length;
}

bool sl_character_is_invisible(uint32_t code)
{
    for (size_t i = 0; i < SL_COUNT_OF(invisible); i++) {
        if (code >= invisible[i].first && code <= invisible[i].last)
            return true;
    }
    return false;
}
