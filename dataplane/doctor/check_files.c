/* SPDX-License-Identifier: BSD-3-Clause */
/* Files that the configuration names, read as the node reads them. */
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "dataplane/doctor/checks_private.h"
#include "ports/os/credential_file.h"
#include "ports/os/key_file.h"

void sl_check_configuration(const struct sl_doctor *d, struct sl_findings *f)
{
    if (d->is_embedded)
        return;
    if ((d->has & SL_HAS_OPTIONS) == 0)
        sl_finding_add(f, SL_LOG_ERROR, "%s", d->refusal);
    else if (d->options.lacks_name)
        sl_finding_add(
            f, SL_LOG_ERROR,
            "this machine has no host name of its own, only '%s', so the node waits for one; set "
            "node.name, or the host name (hostnamectl)",
            d->options.config.name);
}

void sl_check_key_file(const struct sl_doctor *d, struct sl_findings *f)
{
    const struct sl_key_user user = sl_key_user_of_process();
    struct sl_key_ring ring = {0};
    char why[SL_KEY_FILE_WHY];
    const bool is_credential = strchr(d->options.key_file, '/') == NULL; /* only systemd has it */
    if (d->options.security == SL_SECURITY_OFF)
        sl_finding_add(f, SL_LOG_NOTICE,
                       "security.mode is off, so anybody on the network can speak as a member; "
                       "make a key (`starling keygen`), and set it to sealed on all nodes");
    else if (!is_credential && sl_key_file_load(d->options.key_file, &user, &ring, why) != 0)
        sl_finding_add(f, SL_LOG_ERROR, "%s", why);
    explicit_bzero(&ring, sizeof(ring));
}

void sl_check_credentials(const struct sl_doctor *d, struct sl_findings *f)
{
    const struct sl_options *o = &d->options;
    const struct sl_credential_names paths = {o->node_key, o->authority, o->certificate};
    struct sl_node_credentials credentials;
    char why[SL_CREDENTIAL_WHY];
    if (o->origin_policy != SL_ORIGIN_POLICY_OFF &&
        sl_node_credentials_load(&paths, &o->config, (uint64_t)time(NULL), &credentials, why,
                                 sizeof(why)) != 0)
        sl_finding_add(f, SL_LOG_ERROR, "%s", why);
    explicit_bzero(&credentials, sizeof(credentials));
}

/* Checks the socket's present mode, or the configured mode if there is no socket yet. */
void sl_check_control_socket(const struct sl_doctor *d, struct sl_findings *f)
{
    const char *path = d->options.control_socket;
    struct stat file;
    bool is_there = stat(path, &file) == 0;
    if (is_there && !S_ISSOCK(file.st_mode)) {
        sl_finding_add(f, SL_LOG_ERROR,
                       "control.socket %s: there is a file that is no socket; move it away, or "
                       "choose another path",
                       path);
        return;
    }
    uint32_t mode = is_there ? file.st_mode & 0777 : d->options.control_mode;
    if ((mode & 2) != 0) /* connecting needs the right to write */
        sl_finding_add(f, SL_LOG_NOTICE,
                       "control socket %s: every user of this machine may read the node's state "
                       "(mode %04o); set control.mode = 0660 and control.group",
                       path, mode);
}
