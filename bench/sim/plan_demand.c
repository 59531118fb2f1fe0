/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the operator's demand for `starling-sim plan`. */
#include <err.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bench/sim/arguments.h"
#include "bench/sim/plan.h"
#include "bench/sim/words.h"
#include "ports/os/plain_text.h"

static const char usage[] =
    "usage: starling-sim plan --members N [--zones N] [--rtt TIME] [--loss SHARE] [--pause TIME]\n"
    "                         [--budget BYTES/s] [--detect TIME] [--out DIR] [--json]\n"
    "       starling-sim plan --from-config FILE [OPTION...]\n"
    "\n"
    "  Says which profile and which knobs suit a cluster, with figures of simulated members, and\n"
    "  draws starling-plan.svg into DIR (the working folder; needs gnuplot). Exits with 0 if\n"
    "  something meets the demands, 1 if nothing does, 2 for wrong usage.\n"
    "\n"
    "  --members N         members in all zones together\n"
    "  --zones N           failure domains (1)\n"
    "  --rtt TIME          round trip between two zones, or within the only one (1ms)\n"
    "  --loss SHARE        share of all packets that is lost (1%)\n"
    "  --pause TIME        longest time for which a healthy member stands still (500ms)\n"
    "  --budget BYTES/s    most that a member may send and receive in any second (100KB/s)\n"
    "  --detect TIME       wanted time from a crash until the others know, 99 times in 100\n"
    "  --from-config FILE  whether a node's own configuration meets them; members, pause and\n"
    "                      budget are by default what it is made for\n"
    "  --json              one JSON object; draws only with --out\n";

#define MS 1000000ull
#define S  1000000000ull

#define RTT_LEAST_NS  (10 * 1000ull)
#define RTT_MOST_NS   (1 * S)
#define PAUSE_MOST_NS (60 * S)
#define LOSS_MOST     (SIM_MILLION / 2)
/* The range of byte caps that sl_config_check() accepts. */
#define BUDGET_LEAST  (4 * SL_FRAME_BYTES_MIN)
#define BUDGET_MOST   (1u << 31)

static bool take_count(const char *text, uint64_t least, uint64_t most, uint32_t *value)
{
    uint64_t count;
    if (!sl_digits_parse(&text, &count) || *text != '\0' || count < least || count > most)
        return false;
    *value = (uint32_t)count;
    return true;
}

static bool take_time(const char *text, uint64_t least_ns, uint64_t most_ns, uint64_t *ns)
{
    return sl_quantity_parse(text, sl_time_units, ns) && *ns >= least_ns && *ns <= most_ns;
}

static bool take_members(const char *text, struct sim_demand *d)
{
    return take_count(text, 2, SL_MEMBERS_MAX, &d->members);
}

static bool take_zones(const char *text, struct sim_demand *d)
{
    return take_count(text, 1, SIM_ZONES_MAX, &d->zones);
}

static bool take_rtt(const char *text, struct sim_demand *d)
{
    return take_time(text, RTT_LEAST_NS, RTT_MOST_NS, &d->rtt_ns);
}

static bool take_loss(const char *text, struct sim_demand *d)
{
    return sim_word_share(text, &d->loss_millionths) && d->loss_millionths <= LOSS_MOST;
}

static bool take_pause(const char *text, struct sim_demand *d)
{
    return take_time(text, 0, PAUSE_MOST_NS, &d->pause_ns);
}

static bool take_detect(const char *text, struct sim_demand *d)
{
    return take_time(text, 1 * MS, 3600 * S, &d->detect_ns);
}

/* "/s" may be left out. */
static bool take_budget(const char *text, struct sim_demand *d)
{
    char bytes[32];
    uint64_t value;
    size_t length = strlen(text);
    if (length > 2 && strcmp(text + length - 2, "/s") == 0)
        length -= 2;
    if (length >= sizeof(bytes))
        return false;
    memcpy(bytes, text, length);
    bytes[length] = '\0';
    if (!sl_quantity_parse(bytes, sl_size_units, &value) || value < BUDGET_LEAST ||
        value > BUDGET_MOST)
        return false;
    d->budget_bytes = (uint32_t)value;
    return true;
}

static bool take_config(const char *text, struct sim_demand *d)
{
    d->config = text;
    return access(text, R_OK) == 0;
}

static bool take_folder(const char *text, struct sim_demand *d)
{
    d->folder = text;
    return access(text, W_OK) == 0;
}

static const struct {
    const char *name;
    bool (*take)(const char *text, struct sim_demand *d);
    const char *expected;
} options[] = {
    {"--members", take_members, "a whole number from 2 on, because one member has no others"},
    {"--zones", take_zones, "1 to 16; more zones change the figures little"},
    {"--rtt", take_rtt, "10us to 1s, because no profile's probes wait longer for an answer"},
    {"--loss", take_loss, "a share such as 1% or 0.5%, at most 50%"},
    {"--pause", take_pause, "a time such as 500ms, at most 60s: what is silent for longer is down"},
    {"--budget", take_budget, "bytes a second such as 50KB/s, at least 2304: four short frames"},
    {"--detect", take_detect, "a time such as 2s"},
    {"--from-config", take_config, "a starlingd.conf that can be read"},
    {"--out", take_folder, "a folder in which files can be made"},
};
#define OPTIONS (sizeof(options) / sizeof(options[0]))

static void take(struct sim_demand *d, const char *name, const char *value)
{
    for (size_t i = 0; i < OPTIONS; i++) {
        if (strcmp(name, options[i].name) != 0)
            continue;
        if (value == NULL)
            sim_argument_refuse("plan", "%s: no value, expected %s", name, options[i].expected);
        if (!options[i].take(value, d))
            sim_argument_refuse("plan", "%s %s: expected %s", name, value, options[i].expected);
        return;
    }
    sim_argument_refuse("plan", "'%s', expected an option and its value, such as --members 6000",
                        name);
}

/* Takes members, pause and budget from the configuration, unless options gave them. */
static void ask_config(struct sim_demand *d, struct sl_options *config)
{
    char why[SL_OPTIONS_WHY];
    char *arguments[] = {(char *)"starlingd", (char *)"--config", (char *)d->config, NULL};
    if (sl_options_load(config, 3, arguments, stdout, why, sizeof(why)) != 0) {
        warnx("%s", why);
        exit(2);
    }
    const struct sl_config *c = &config->config;
    if (d->members == 0)
        d->members = c->max_members;
    if (d->pause_ns == UINT64_MAX)
        d->pause_ns = c->max_pause_ns;
    if (d->budget_bytes == 0)
        d->budget_bytes = c->byte_cap;
}

void sim_demand_read(struct sim_demand *d, int argc, char **argv, struct sl_options *config)
{
    sim_argument_help(argc, argv, usage);
    *d = (struct sim_demand){
        .zones = 1, .rtt_ns = 1 * MS, .loss_millionths = SIM_MILLION / 100, .pause_ns = UINT64_MAX};
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--json") == 0) {
            d->json = true;
            continue;
        }
        take(d, argv[i], i + 1 < argc ? argv[i + 1] : NULL);
        i++;
    }
    if (d->config != NULL)
        ask_config(d, config);
    if (d->members == 0)
        sim_argument_refuse("plan", "expected --members N, or --from-config FILE");
    if (d->zones > d->members)
        sim_argument_refuse("plan", "--zones %u: more than members, expected at most %u", d->zones,
                            d->members);
    if (d->pause_ns == UINT64_MAX)
        d->pause_ns = 500 * MS;
    if (d->budget_bytes == 0)
        d->budget_bytes = 100000;
    if (d->folder == NULL && !d->json)
        d->folder = ".";
}
