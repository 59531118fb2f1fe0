/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/text/utf8.h"

#include "lib/base/macros.h"

struct range {
    uint32_t first, last;
};

/*
 * The tables are sorted, and follow Unicode 17. libc has no general categories, and its other
 * classes depend on the locale.
 */

/* Categories Cc, Cf, Zl, and Zp, and the property Default_Ignorable_Code_Point. */
static const struct range invisible[] = {
    {0x0000, 0x001f},   /* C0 control characters */
    {0x007f, 0x009f},   /* DEL and C1 control characters */
    {0x00ad, 0x00ad},   /* soft hyphen */
    {0x034f, 0x034f},   /* combining grapheme joiner */
    {0x0600, 0x0605},   /* Arabic number signs */
    {0x061c, 0x061c},   /* Arabic letter mark */
    {0x06dd, 0x06dd},   /* Arabic end of ayah */
    {0x070f, 0x070f},   /* Syriac abbreviation mark */
    {0x0890, 0x0891},   /* Arabic currency marks */
    {0x08e2, 0x08e2},   /* Arabic disputed end of ayah */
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
    {0x110bd, 0x110bd}, /* Kaithi number sign */
    {0x110cd, 0x110cd}, /* Kaithi number sign above */
    {0x13430, 0x1343f}, /* hieroglyph format controls */
    {0x1bca0, 0x1bca3}, /* shorthand format controls */
    {0x1d173, 0x1d17a}, /* musical beams and slurs */
    {0xe0000, 0xe0fff}, /* tags, more variation selectors */
};

/* Categories Ps, Pe, Pi, and Pf, and the property Quotation_Mark, except for ASCII. */
static const struct range quotes_and_brackets[] = {
    {0x00ab, 0x00ab}, {0x00bb, 0x00bb}, {0x0f3a, 0x0f3d}, {0x169b, 0x169c}, {0x2018, 0x201f},
    {0x2039, 0x203a}, {0x2045, 0x2046}, {0x207d, 0x207e}, {0x208d, 0x208e}, {0x2308, 0x230b},
    {0x2329, 0x232a}, {0x2768, 0x2775}, {0x27c5, 0x27c6}, {0x27e6, 0x27ef}, {0x2983, 0x2998},
    {0x29d8, 0x29db}, {0x29fc, 0x29fd}, {0x2e02, 0x2e05}, {0x2e09, 0x2e0a}, {0x2e0c, 0x2e0d},
    {0x2e1c, 0x2e1d}, {0x2e20, 0x2e29}, {0x2e42, 0x2e42}, {0x2e55, 0x2e5c}, {0x3008, 0x3011},
    {0x3014, 0x301b}, {0x301d, 0x301f}, {0xfd3e, 0xfd3f}, {0xfe17, 0xfe18}, {0xfe35, 0xfe44},
    {0xfe47, 0xfe48}, {0xfe59, 0xfe5e}, {0xff02, 0xff02}, {0xff07, 0xff09}, {0xff3b, 0xff3b},
    {0xff3d, 0xff3d}, {0xff5b, 0xff5b}, {0xff5d, 0xff5d}, {0xff5f, 0xff60}, {0xff62, 0xff63},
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

static bool is_in_ranges(uint32_t code, const struct range *ranges, size_t count)
{
    for (size_t i = 0; i < count && code >= ranges[i].first; i++) {
        if (code <= ranges[i].last)
            return true;
    }
    return false;
}

bool sl_character_is_invisible(uint32_t code)
{
    return is_in_ranges(code, invisible, SL_COUNT_OF(invisible));
}

bool sl_character_is_typographic_delimiter(uint32_t code)
{
    return is_in_ranges(code, quotes_and_brackets, SL_COUNT_OF(quotes_and_brackets));
}
