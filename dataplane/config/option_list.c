/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "dataplane/config/option_private.h"
#include "lib/wire/identity.h"
#include "ports/os/plain_text.h"

/* The next word of a list separated by commas or blanks; NULL at the end. */
static const char *next_word(const char **text, size_t *length)
{
    const char *word = *text + strspn(*text, ", \t");
    *length = strcspn(word, ", \t");
    *text = word + *length;
    return *length > 0 ? word : NULL;
}

int sl_option_parse_tags(const char *text, char *field, char *why, size_t why_bytes)
{
    field[0] = '\0';
    return sl_tags_add(field, text, why, why_bytes);
}

int sl_option_parse_seeds(const char *text, struct sl_options *options, char *why, size_t why_bytes)
{
    const char *word;
    size_t length;
    options->seed_count = 0;
    while ((word = next_word(&text, &length)) != NULL) {
        char copy[SL_SEED_BYTES_MAX + 2];
        struct sl_seed seed;
        if (options->seed_count == SL_SEEDS_MAX)
            return sl_option_refuse(why, why_bytes, "more than %d seeds", SL_SEEDS_MAX);
        /* One byte too many is kept, so that a word too long is refused and not cut. */
        snprintf(copy, sizeof(copy), "%.*s", (int)length, word);
        int error = sl_seed_parse(copy, SL_UDP_PORT, &seed, why, why_bytes);
        if (error)
            return error;
        memcpy(options->seeds[options->seed_count++], seed.text, sizeof(seed.text));
    }
    return 0;
}

static int take_name(char name[SL_NAME_BYTES_MAX + 1], const char *word, size_t length, char *why,
                     size_t why_bytes)
{
    if (!sl_name_is_valid(word, length))
        return sl_option_refuse(why, why_bytes, "'%.*s' cannot be a member's name",
                                length < 64 ? (int)length : 64, word);
    memcpy(name, word, length);
    return 0;
}

static int parse_names(const char *text, char (*names)[SL_NAME_BYTES_MAX + 1], uint32_t *count,
                       uint32_t most, char *why, size_t why_bytes)
{
    const char *word;
    size_t length;
    int error = 0;
    *count = 0;
    while (error == 0 && (word = next_word(&text, &length)) != NULL) {
        if (*count == most)
            return sl_option_refuse(why, why_bytes, "more than %u members", most);
        error = take_name(names[(*count)++], word, length, why, why_bytes);
    }
    return error;
}

int sl_option_parse_names(const char *text, struct sl_near_config *near, char *why,
                          size_t why_bytes)
{
    return parse_names(text, near->names, &near->name_count, SL_NEAR_MAX, why, why_bytes);
}

int sl_option_parse_witnesses(const char *text, struct sl_owner_witnesses *w, char *why,
                              size_t why_bytes)
{
    return parse_names(text, w->names, &w->count, SL_OWNER_WITNESSES_MAX, why, why_bytes);
}

#define FIRST_PRIORITY 100
#define PRIORITY_MAX   255

int sl_option_parse_candidates(const char *text, struct sl_owner_group *g, char *why,
                               size_t why_bytes)
{
    const char *word;
    size_t length;
    int error = 0;
    while (error == 0 && (word = next_word(&text, &length)) != NULL) {
        const char *colon = memrchr(word, ':', length), *end = colon != NULL ? colon + 1 : text;
        uint64_t priority = FIRST_PRIORITY - g->candidate_count;
        if (g->candidate_count == SL_OWNER_CANDIDATES_MAX)
            return sl_option_refuse(why, why_bytes, "more than %d candidates",
                                    SL_OWNER_CANDIDATES_MAX);
        if (colon != NULL &&
            (!sl_digits_parse(&end, &priority) || end != text || priority > PRIORITY_MAX))
            return sl_option_refuse(why, why_bytes,
                                    "write NAME or NAME:PRIORITY, with a priority of 0 to %d",
                                    PRIORITY_MAX);
        struct sl_owner_candidate *one = &g->candidates[g->candidate_count++];
        one->priority = (uint32_t)priority;
        error = take_name(one->name, word, colon != NULL ? (size_t)(colon - word) : length, why,
                          why_bytes);
    }
    return error;
}

int sl_option_parse_uplinks(const char *text, struct sl_options_uplinks *u, char *why,
                            size_t why_bytes)
{
    const char *word;
    size_t length;
    while ((word = next_word(&text, &length)) != NULL) {
        if (u->count == SL_GROUP_UPLINKS || length >= sizeof(u->names[0]))
            return sl_option_refuse(why, why_bytes, "write up to %d interfaces, such as eth0, eth1",
                                    SL_GROUP_UPLINKS);
        memcpy(u->names[u->count++], word, length);
    }
    return 0;
}

static int add_cpus(struct sl_options *options, uint64_t first, uint64_t last)
{
    for (uint64_t cpu = first; cpu <= last; cpu++) {
        for (uint32_t i = 0; i < options->cpu_count; i++) {
            if (options->cpus[i] == cpu)
                return -EINVAL;
        }
        if (options->cpu_count == SL_WORKERS_MAX + 1)
            return -EINVAL;
        options->cpus[options->cpu_count++] = (uint16_t)cpu;
    }
    return 0;
}

int sl_option_parse_cpus(const char *text, struct sl_options *options, char *why, size_t why_bytes)
{
    const char *word;
    size_t length;
    options->cpu_count = 0;
    while ((word = next_word(&text, &length)) != NULL) {
        uint64_t first, last;
        bool good = sl_digits_parse(&word, &first);
        last = first;
        if (good && *word == '-') {
            word++;
            good = sl_digits_parse(&word, &last);
        }
        if (!good || word != text || last < first || last > 1023 ||
            add_cpus(options, first, last) != 0)
            return sl_option_refuse(why, why_bytes,
                                    "write up to %d different CPUs below 1024, such as 2,4-7",
                                    SL_WORKERS_MAX + 1);
    }
    return 0;
}
