/* SPDX-License-Identifier: BSD-3-Clause */
/* The section [authority] of the configuration. */
#include "dataplane/config/config_module.h"
#include "dataplane/config/options_check.h"
#include "lib/api/macros.h"
#include "ports/modules/authority/store.h"

/* How to get to the authority's store. */
#define STORE(key, field, fallback, help)               \
    SL_OPTION("authority", key, STRING, store.field, 0, \
              sizeof(((struct sl_options *)0)->store.field) - 1, NULL, fallback, NULL, help)

static const struct sl_option options[] = {
    STORE("store", place, "",
          "Where the authority (security.authority_key_file) keeps its facts: an etcd at "
          "https://HOST:PORT[,...], or file:/PATH on a disk of this machine. Three members of each "
          "zone read an etcd, and gossip brings the facts to the others. Empty: this node leaves "
          "the reading to other members."),
    STORE("prefix", prefix, SL_ETCD_PREFIX,
          "Prefix of the authority's keys in etcd; the cluster's name follows it."),
    STORE("ca_file", ca, "",
          "With https: file of the CA certificates that verify the etcd servers. Empty: the "
          "system's."),
    STORE("client_cert_file", certificate, "",
          "With https: this node's client certificate, if the etcd servers require one."),
    STORE("client_key_file", key, "",
          "With https: the private key of this node's client certificate."),
    STORE("user", user, "", "Name of this node's user in etcd. Empty: it has none."),
    STORE("password_file", password_file, "",
          "File with the password of this node's user in etcd."),
    SL_OPTION(
        "authority", "cache_file", STRING, facts_file, 0, 255, NULL, SL_FACTS_FILE, NULL,
        "File where this node saves the facts that it knows, so that they hold after a restart "
        "while nobody reaches the store. Each node needs its own. Empty: none."),
    SL_OPTION(
        "authority", "on_revoked", CHOICE, on_revoked, 0, 0, "drain|exit", "drain", NULL,
        "What this node does when the authority has revoked it. drain: it drains, and waits until "
        "it is allowed again. stop: it drains, and exits with status 5 after ten seconds (after a "
        "minute if it has just started)."),
    SL_OPTION(
        "authority", "on_stale", CHOICE, config.on_stale, 0, 0, "grace|drain|serve", "grace", NULL,
        "What this node does when no member has reached the authority's store for the time "
        "`stale`. grace: it keeps serving until the time `grace` is over. stop: it stops serving "
        "at once. serve: it keeps serving. Known revocations are enforced in any case."),
    SL_OPTION("authority", "degraded_after", DURATION, config.fresh_ns, 0, UINT64_MAX, NULL, "5s",
              NULL, "How long hard facts count as fresh after the store was last reached."),
    SL_OPTION("authority", "stale_after", DURATION, config.stale_ns, 0, UINT64_MAX, NULL, "60s",
              NULL, "How long after the store was last reached hard facts become stale."),
    SL_OPTION(
        "authority", "grace_period", DURATION, config.grace_ns, 0, UINT64_MAX, NULL, "5m", NULL,
        "With on_stale = grace: how long the node keeps serving after the store was last reached."),
};

static int check(const struct sl_option_check *c)
{
    const struct sl_options *o = c->options;
    if (o->store.place[0] == '\0')
        return 0;
    if (!sl_store_is_valid(o->store.place))
        return sl_check_refuse(
            c, "authority", "store",
            "this is neither file:/PATH nor https://HOST:PORT, or several of these with "
            "commas between them");
    if (o->authority[0] == '\0')
        return sl_check_refuse(
            c, "authority", "store",
            "its facts count only with the authority's signature; name the file with its "
            "public key in [security] authority_key_file");
    if ((o->store.user[0] == '\0') != (o->store.password_file[0] == '\0'))
        return sl_check_refuse(c, "authority", "user",
                               "a user and a password_file need each other");
    return 0;
}

const struct sl_config_module sl_authority_config_module = {
    .options = options,
    .option_count = SL_COUNT_OF(options),
    .check = check,
};
