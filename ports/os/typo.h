/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Typing errors: compares an unknown word with a known one, for suggestions. */
#include <stdint.h>

/* Levenshtein's distance; UINT32_MAX if a word has 64 bytes or more. */
uint32_t sl_typo_distance(const char *a, const char *b);

/* The largest distance that counts as a typing error: a third of the word, two letters in short
 * ones. */
uint32_t sl_typo_tolerance(const char *word);
