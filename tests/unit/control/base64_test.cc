// SPDX-License-Identifier: BSD-3-Clause
#include "ports/management/control/json.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <string>

static std::string encode(const std::string &bytes)
{
    json_t *string = sl_json_encode_base64(bytes.data(), bytes.size());
    std::string text = json_string_value(string);
    json_decref(string);
    return text;
}

static ptrdiff_t decode(const std::string &text, std::string &bytes, size_t size = 256)
{
    bytes.assign(size, '?');
    json_t *string = json_stringn_nocheck(text.data(), text.size());
    ptrdiff_t n = sl_json_decode_base64(string, bytes.data(), size);
    json_decref(string);
    bytes.resize(n < 0 ? 0 : static_cast<size_t>(n));
    return n;
}

TEST(Base64, WritesAndReadsTheRfcVectors)
{
    const std::pair<const char *, const char *> vectors[] = {{"", ""},
                                                             {"f", "Zg=="},
                                                             {"fo", "Zm8="},
                                                             {"foo", "Zm9v"},
                                                             {"foob", "Zm9vYg=="},
                                                             {"fooba", "Zm9vYmE="},
                                                             {"foobar", "Zm9vYmFy"}};
    for (const auto &[bytes, text] : vectors) {
        std::string back;
        EXPECT_EQ(encode(bytes), text);
        EXPECT_EQ(decode(text, back), static_cast<ptrdiff_t>(strlen(bytes)));
        EXPECT_EQ(back, bytes);
    }
}

TEST(Base64, RoundTripsAtEveryLength)
{
    std::string bytes, back;
    for (int i = 0; i < 256; i++) {
        EXPECT_GE(decode(encode(bytes), back), 0);
        EXPECT_EQ(back, bytes);
        bytes.push_back(static_cast<char>(255 - i));
    }
}

TEST(Base64, MalformedTextIsRefused)
{
    std::string back;
    for (const char *text : {"A", "AA", "AAA", "A===", "====", "AA=A", "AB==", "AAB=", "AA==AAAA",
                             "AA A", "AA\n=", "AA-_", "\xff\xff\xff\xff"})
        EXPECT_EQ(decode(text, back), -EINVAL) << text;
}

TEST(Base64, NothingIsWrittenPastTheBuffer)
{
    std::string back;
    EXPECT_EQ(decode("Zm9vYmFy", back, 5), -EINVAL);
    EXPECT_EQ(decode("Zm9vYmE=", back, 5), 5);
}
