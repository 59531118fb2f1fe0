/* SPDX-License-Identifier: BSD-3-Clause */
/* The [authority] section of the configuration. */
#include "dataplane/config/config_module.h"
#include "dataplane/config/options_check.h"
#include "lib/base/macros.h"
#include "ports/modules/authority/store.h"

/* Define a string option in struct sl_authority_store. */
#define STORE(key, field, fallback, help)               \
    SL_OPTION("authority", key, STRING, store.field, 0, \
              sizeof(((struct sl_options *)0)->store.field) - 1, NULL, fallback, NULL, help)

static const struct sl_option options[] = {
    STORE("store", url, "",
          "Location of the authority's policy records: https://HOST:PORT[,...] for etcd, or "
          "file:/PATH for a local file. Three members per zone read from etcd and gossip the "
          "records to the rest. If this is empty, the node receives the records only through "
          "gossip. Requires security.authority_key_file."),
    STORE("prefix", prefix, SL_ETCD_PREFIX,
          "Key prefix in etcd. The cluster name is appended to it."),
    STORE("ca_file", ca, "",
          "CA bundle for verifying the TLS certificates of the etcd servers. Defaults to the "
          "system trust store."),
    STORE("client_cert_file", certificate, "", "TLS client certificate, if etcd requires one."),
    STORE("client_key_file", key, "", "Private key of the TLS client certificate."),
    STORE("user", user, "", "User name, if etcd requires authentication."),
    STORE("password_file", password_file, "", "File that contains the password of the etcd user."),
    SL_OPTION("authority", "cache_file", STRING, policies_file, 0, 255, NULL, "policy.saved", NULL,
              "File that caches policy records, so that they survive a restart while the store is "
              "unreachable. A relative path is in the state directory; see STATE_DIRECTORY in "
              "starlingd(8). Each node needs its own file. Leave it empty to disable the cache."),
    SL_OPTION("authority", "on_revoked", CHOICE, on_revoked, 0, 0, "drain|exit", "drain", NULL,
              "Action to take when this node is revoked. `drain` keeps the node drained until the "
              "revocation is lifted. `exit` drains the node and then exits with status 5 after 10 "
              "seconds, or after 1 minute if the node has just started."),
    SL_AUTHORITY_OPTIONS(SL_OPTION_SHARED),
};

static int check_options(const struct sl_option_check *c)
{
    const struct sl_options *o = c->options;
    if (o->store.url[0] == '\0')
        return 0;
    if (!sl_store_url_is_valid(o->store.url))
        return sl_option_report_invalid(
            c, "authority", "store",
            "expected file:/PATH or a comma-separated list of https://HOST:PORT");
    if (o->authority[0] == '\0')
        return sl_option_report_invalid(
            c, "authority", "store",
            "policy records cannot be verified without the authority's public "
            "key; set [security] authority_key_file");
    if ((o->store.user[0] == '\0') != (o->store.password_file[0] == '\0'))
        return sl_option_report_invalid(c, "authority", "user",
                                        "user and password_file must be set together");
    return 0;
}

const struct sl_config_module sl_authority_config_module = {
    .options = options,
    .option_count = SL_COUNT_OF(options),
    .check = check_options,
};
