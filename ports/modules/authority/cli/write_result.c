/* SPDX-License-Identifier: BSD-3-Clause */
/* Prints the result of a policy write, with warnings about likely mistakes. */
#include "ports/modules/authority/cli/write_result.h"

#include <stdio.h>

#include "ports/modules/authority/policy_file.h"
#include "ports/programs/cli/text.h"

static int print_json(const struct sl_cli *cli, const struct sl_writer *writer,
                      const struct sl_policy *policy, const struct sl_member_name_lookup *member)
{
    bool has_replaced = writer->replaced < SL_POLICY_OPERATIONS;
    /*
     * time_ns is the time of the write. Subtract it from the timestamp of a node's event to measure
     * the propagation delay.
     */
    json_t *object = json_pack(
        "{s:o, s:I, s:b, s:o}", "record", sl_policy_to_json(policy), "time_ns",
        (json_int_t)writer->sent_ns, "is_first", writer->is_first, "replaced",
        has_replaced ? json_string(sl_policy_operation_name(writer->replaced)) : json_null());
    if (member != NULL) {
        json_object_set_new(object, "is_member", json_boolean(member->is_known));
        json_object_set_new(object, "closest_member",
                            member->closest[0] != '\0' ? sl_json_from_text(member->closest)
                                                       : json_null());
    }
    return sl_cli_print_json(cli, object, 0);
}

static void warn_unknown_member(const struct sl_member_name_lookup *member)
{
    char clean[SL_TEXT_CLEAN_BYTES];
    sl_text_sanitize(clean, sizeof(clean), member->closest);
    if (clean[0] != '\0')
        printf("Warning: no known member has this name; did you mean '%s'?\n", clean);
    else if (!member->is_known)
        puts("Warning: no known member has this name; check `starling members`.");
}

int sl_cli_print_policy_result(const struct sl_cli *cli, const struct sl_cli_writer *writer,
                               const struct sl_policy *policy, const char *done,
                               const struct sl_member_name_lookup *member)
{
    const struct sl_authority_store *store = &writer->args->store;
    char cluster[SL_TEXT_CLEAN_BYTES];
    if (cli->json)
        return print_json(cli, &writer->writer, policy, member);
    printf("%s (revision %llu of %s).\n", done, (unsigned long long)policy->revision, store->url);
    if (member != NULL)
        warn_unknown_member(member);
    if (policy->operation == SL_POLICY_ALLOW && writer->writer.replaced != SL_POLICY_REVOKE)
        puts("The member was not revoked in this store.");
    if (policy->operation == SL_POLICY_ALLOW && policy->from_s != 0)
        puts("Certificates from before the revocation stay invalid; issue a new one with `starling "
             "cert sign`.");
    if (policy->until_s == SL_POLICY_UNSET_S && writer->writer.replaced == SL_POLICY_OPERATIONS)
        puts("The key had no value in this store; `starling policy` lists all keys.");
    sl_text_sanitize(cluster, sizeof(cluster), store->cluster);
    if (writer->writer.is_first)
        printf(
            "This is the first policy record for cluster '%s' in this store. If you expected "
            "others, check --store, --cluster, and --prefix, or run `starling policy restore`.\n",
            cluster);
    return SL_CLI_OK;
}
