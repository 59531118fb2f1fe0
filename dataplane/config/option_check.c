/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/config/option_check.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "dataplane/config/machine_address.h"
#include "dataplane/config/option_table.h"
#include "dataplane/config/options_port.h"
#include "dataplane/modules/lease/group_check.h"
#include "lib/api/profile.h"
#include "lib/wire/identity.h"
#include "ports/modules/authority/store.h"

/* "WHERE: [section] key: sentence" */
int sl_option_check_refuse(const struct sl_option_check *c, const char *section, const char *key,
                           const char *format, ...)
{
    char where[PATH_MAX + 16], sentence[256];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(sentence, sizeof(sentence), format, arguments);
    va_end(arguments);
    sl_options_where(c->options, section, key, where, sizeof(where));
    snprintf(c->why, c->why_bytes, "%s: [%s] %s: %s", where,
             sl_options_section(c->options, section), key, sentence);
    return -EINVAL;
}

/* Whether this is a placeholder host name. A machine may get its real name after its services have
 * started. */
static bool is_nobodys_name(const char *host)
{
    return strcmp(host, "localhost") == 0 || strncmp(host, "localhost.", 10) == 0 ||
           strcmp(host, "(none)") == 0;
}

static int fill_name(const struct sl_option_check *c)
{
    struct sl_config *config = &c->options->config;
    if (config->name[0] != '\0')
        return 0;
    char host[256] = "";
    if (gethostname(host, sizeof(host) - 1) != 0 || host[0] == '\0' ||
        strlen(host) >= sizeof(config->name))
        return sl_option_check_refuse(c, "node", "name",
                                      "the host name cannot be used; set a name of 1 to %d bytes",
                                      SL_NAME_BYTES_MAX);
    memcpy(config->name, host, strlen(host) + 1);
    c->options->lacks_name = is_nobodys_name(host);
    return 0;
}

/* Refuses blanks at the start or end, because names that differ only in them look equal. */
static int check_blanks(const struct sl_option_check *c, const char *section, const char *key,
                        const char *text)
{
    size_t bytes = strlen(text);
    if (bytes == 0 || (text[0] != ' ' && text[bytes - 1] != ' '))
        return 0;
    return sl_option_check_refuse(
        c, section, key, "'%s' begins or ends with a blank, which nobody sees; leave it out", text);
}

/* Checks name and zone by the rules that other nodes will apply. */
static int check_identity(const struct sl_option_check *c)
{
    const struct sl_config *config = &c->options->config;
    struct sl_identity identity = {
        .v4 = config->v4,
        .v6 = config->v6,
        .name = config->name,
        .name_bytes = (uint8_t)strlen(config->name),
    };
    if (!sl_identity_is_valid(&identity))
        return sl_option_check_refuse(
            c, "node", "name",
            "other nodes refuse this name: it must be UTF-8 without control characters");
    identity.zone = config->zone;
    identity.zone_bytes = (uint8_t)strlen(config->zone);
    if (!sl_identity_is_valid(&identity))
        return sl_option_check_refuse(
            c, "node", "zone",
            "other nodes refuse this zone: it must be UTF-8 without control characters");
    int error = check_blanks(c, "node", "name", config->name);
    if (error == 0)
        error = check_blanks(c, "node", "zone", config->zone);
    return error ? error : check_blanks(c, "cluster", "name", config->cluster_name);
}

/* The default of max_member_keys may exceed max_keys: the lower limit then holds for each
 * member. */
static int check_state(const struct sl_option_check *c)
{
    const struct sl_config *config = &c->options->config;
    int row = sl_option_find("protocol", "max_member_keys");
    if (c->options->origin[row] == 0 || config->max_keys == 0 ||
        config->max_member_keys <= config->max_keys)
        return 0;
    return sl_option_check_refuse(
        c, "protocol", "max_member_keys",
        "%u is more than all members may have together, max_keys %u; correct one of them",
        config->max_member_keys, config->max_keys);
}

static int check_authority(const struct sl_option_check *c)
{
    const struct sl_options *o = c->options;
    if (o->store.place[0] == '\0')
        return 0;
    if (!sl_store_is_valid(o->store.place))
        return sl_option_check_refuse(
            c, "authority", "store",
            "this is neither file:/PATH nor https://HOST:PORT, or several of these with "
            "commas between them");
    if (o->authority[0] == '\0')
        return sl_option_check_refuse(
            c, "authority", "store",
            "its facts count only with the authority's signature; name the file with its "
            "public key in [security] authority");
    if ((o->store.user[0] == '\0') != (o->store.password_file[0] == '\0'))
        return sl_option_check_refuse(c, "authority", "user",
                                      "a user and a password_file need each other");
    return 0;
}

static int check_neighbours(const struct sl_option_check *c)
{
    struct sl_options *o = c->options;
    const char *tag = o->near.tag, *equals = strchr(tag, '=');
    if (tag[0] != '\0' && (equals == NULL || equals == tag || equals - tag > SL_TAG_KEY_BYTES_MAX))
        return sl_option_check_refuse(c, "neighbours", "tag", "'%s' is no tag; write key=value",
                                      tag);
    if (o->near.name_count > 0 || o->near.own_zone != 0 || tag[0] != '\0')
        o->config.near = &o->near;
    o->near.lanes = o->workers + 1;
    return 0;
}

/* sl_config_check() names the knob in its first word. */
static int check_protocol(const struct sl_option_check *c)
{
    char sentence[256];
    if (sl_config_check(&c->options->config, sentence, sizeof(sentence)) == 0)
        return 0;
    for (uint32_t i = 0; i < sl_option_count; i++) {
        const struct sl_option *o = &sl_option_table[i];
        size_t length = strlen(o->key);
        bool is_knob = strcmp(o->section, "protocol") == 0 ||
                       strcmp(o->section, "authority") == 0 ||
                       strcmp(o->section, "neighbours") == 0;
        if (is_knob && strncmp(sentence, o->key, length) == 0 &&
            (sentence[length] == ' ' || strncmp(sentence + length, "_ns ", 4) == 0))
            return sl_option_check_refuse(c, o->section, o->key, "%s", sentence);
    }
    return sl_option_check_refuse(c, "protocol", "max_members", "%s", sentence);
}

static int check_tags(const struct sl_option_check *c)
{
    const struct sl_options *o = c->options;
    uint32_t count = 1;
    for (const char *at = o->tags; *at != '\0'; at++)
        count += *at == '\n' && at[1] != '\0';
    if (count > SL_TAGS_NAMED_MAX)
        return sl_option_check_refuse(
            c, "node", "tags",
            "%u tags, but a node may have %u; set further ones with `starling set tag/KEY VALUE`",
            count, SL_TAGS_NAMED_MAX);
    if (o->tags[0] == '\0' || o->config.max_keys != 0)
        return 0;
    return sl_option_check_refuse(
        c, "node", "tags",
        "tags are soft state, which this node keeps none of; leave them out, or set "
        "protocol.max_keys above 0");
}

/* At a reload the node is another user than the one who runs the program, and may not even see it.
 */
static bool is_program(const char *path)
{
    struct stat file;
    return stat(path, &file) == 0 ? S_ISREG(file.st_mode) && (file.st_mode & 0111) != 0
                                  : errno == EACCES;
}

/* A name without a slash is looked up as execvp() does it. */
static int check_hook(const struct sl_option_check *c)
{
    const char *program = c->options->hook_program, *folders = getenv("PATH");
    char path[PATH_MAX];
    bool is_name = strchr(program, '/') == NULL, is_found = program[0] == '\0';
    if (!is_name)
        is_found = is_program(program);
    while (is_name && !is_found && folders != NULL) {
        int bytes = (int)strcspn(folders, ":");
        snprintf(path, sizeof(path), "%.*s/%s", bytes, folders, program);
        is_found = is_program(path);
        folders = folders[bytes] != '\0' ? folders + bytes + 1 : NULL;
    }
    if (is_found)
        return 0;
    return sl_option_check_refuse(
        c, "hook", "program",
        "'%s' cannot be run; name a program's file, not a line of shell, and make it "
        "executable (chmod +x)",
        program);
}

#define BFD_INTERVAL_MIN_NS 1000000ull
#define BFD_INTERVAL_MAX_NS 60000000000ull

static bool is_bfd_interval(uint64_t ns)
{
    return ns >= BFD_INTERVAL_MIN_NS && ns <= BFD_INTERVAL_MAX_NS;
}

static int check_bfd(const struct sl_option_check *c)
{
    const struct sl_options *o = c->options;
    const struct sl_options_bfd *bfd = &o->bfd;
    const struct sl_port_spec *port =
        sl_options_has_planes(o) && o->port.kind == SL_PORT_UDP ? &o->second.port : &o->port;
    if (port->kind == SL_PORT_UDP && (bfd->peers.count > 0 || bfd->bfdd[0] != '\0'))
        return sl_option_check_refuse(
            c, "bfd", bfd->peers.count > 0 ? "peers" : "bfdd",
            "BFD packets need an interface and an address of the node's own, such as "
            "port.spec = af_packet:eth1");
    if ((o->port.is_shared || o->second.port.is_shared) && bfd->bfdd[0] != '\0')
        return sl_option_check_refuse(
            c, "bfd", "bfdd",
            "its packets are for the kernel's address, and a shared port leaves them to "
            "the kernel; set port.spec = af_packet:%s",
            o->port.is_shared ? o->port.device : o->second.port.device);
    for (uint32_t i = 0; i < bfd->peers.count; i++) {
        if (!sl_port_check_is_neighbour(o, &bfd->peers.all[i]))
            return sl_option_check_refuse(
                c, "bfd", "peers",
                "entry %u is not a neighbour's address in a network of the port; sessions "
                "over several hops are for FRR's bfdd",
                i + 1);
    }
    if (!is_bfd_interval(bfd->interval_ns))
        return sl_option_check_refuse(c, "bfd", "interval", "must be within 1ms and 60s");
    if (bfd->echo_interval_ns != 0 && !is_bfd_interval(bfd->echo_interval_ns))
        return sl_option_check_refuse(c, "bfd", "echo_interval", "must be 0 or within 1ms and 60s");
    if (bfd->auth != 0 && bfd->password_file[0] == '\0')
        return sl_option_check_refuse(c, "bfd", "auth", "authentication needs a password_file");
    return 0;
}

int sl_options_check(struct sl_options *options, char *why, size_t why_bytes)
{
    struct sl_option_check c = {.options = options, .why = why, .why_bytes = why_bytes};
    int error = fill_name(&c);
    if (error == 0)
        error = sl_port_check(&c);
    if (error == 0)
        error = check_identity(&c);
    if (error == 0)
        error = check_tags(&c);
    if (error == 0)
        error = check_state(&c);
    if (error == 0)
        error = check_authority(&c);
    if (error == 0)
        error = check_bfd(&c);
    if (error == 0)
        error = check_neighbours(&c);
    if (error == 0)
        error = check_hook(&c);
    if (error == 0)
        error = sl_groups_check(options, why, why_bytes);
    return error ? error : check_protocol(&c);
}
