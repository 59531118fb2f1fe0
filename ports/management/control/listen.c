/* SPDX-License-Identifier: BSD-3-Clause */
/* Creation of the control socket file, and client authorization. */
#include "ports/management/control/listen.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/acl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "ports/os/broker.h"
#include "ports/os/files/lock_file.h"
#include "ports/os/local_peer.h"
#include "ports/os/log.h"
#include "ports/os/socket_file.h"

/* ---- Rights ---- */

bool sl_control_user_is_admin(const struct sl_control_rights *rights, uid_t user,
                              const gid_t *groups, size_t count)
{
    bool is_admin = false;
    for (size_t i = 0; i < count; i++)
        is_admin |= groups[i] == rights->admins && rights->admins != (gid_t)-1;
    return user == 0 || user == rights->owner || is_admin;
}

/* Checks the peer's supplementary groups. If they cannot be read, the peer counts as having
 * none. */
static bool has_supplementary_admin_group(const struct sl_control_rights *rights, uid_t user,
                                          int fd)
{
    socklen_t bytes = 0;
    /*
     * Query the size of the group list. This call fails if there are groups, but still sets
     * `bytes`.
     */
    getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &bytes);
    gid_t *groups = malloc(bytes + sizeof(*groups));
    bool has_groups =
        groups != NULL && getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups, &bytes) == 0;
    bool allowed =
        sl_control_user_is_admin(rights, user, groups, has_groups ? bytes / sizeof(*groups) : 0);
    free(groups);
    return allowed;
}

bool sl_control_peer_is_admin(const struct sl_control_rights *rights, int fd)
{
    const struct ucred peer = sl_local_peer_credentials(fd);
    return sl_control_user_is_admin(rights, peer.uid, &peer.gid, 1) ||
           has_supplementary_admin_group(rights, peer.uid, fd);
}

/* ---- Socket and its file ---- */

#define BACKLOG         256
#define READ_GROUP      "starling-read" /* also used in the starling-web systemd unit */
#define LOCK_TIMEOUT_MS 5000
#define PATH_BYTES      sizeof(((struct sl_control_listener *)0)->path)
#define LOCK_BYTES      (PATH_BYTES + 8)

static int log_failure(const char *path, const char *what, int error)
{
    SL_LOG(SL_LOG_ERROR,
           "control socket %s: cannot %s: %s; choose another path with [control] socket", path,
           what, strerror(error));
    return -error;
}

static int log_group_failure(const struct sl_control_socket_config *config, int error)
{
    SL_LOG(SL_LOG_ERROR,
           "control socket %s: cannot change its group to '%s': %s; run as root or as a member of "
           "that group, or change [control] group",
           config->path, config->group, strerror(error));
    return -error;
}

/* Like getgrnam(), whose static result the other threads of an application may be using. */
static bool look_up_group(const char *name, gid_t *id)
{
    struct group entry, *found = NULL;
    int error = ERANGE;
    for (size_t bytes = 4096; error == ERANGE; bytes *= 2) {
        char *buffer = malloc(bytes);
        error = buffer != NULL ? getgrnam_r(name, &entry, buffer, bytes, &found) : ENOMEM;
        free(buffer);
    }
    if (found != NULL)
        *id = entry.gr_gid;
    return found != NULL;
}

/* Resolve `name`, the value of option `key`, to a GID. An empty name yields -1. */
static int find_group(const char *path, const char *key, const char *name, gid_t *group)
{
    char *end;
    *group = (gid_t)-1;
    if (*name == '\0')
        return 0;
    *group = (gid_t)strtoul(name, &end, 10);
    if (look_up_group(name, group) || (*end == '\0' && isdigit((unsigned char)name[0])))
        return 0;
    SL_LOG(SL_LOG_ERROR,
           "control socket %s: no group '%s' on this host; create it (groupadd), or change "
           "[control] %s",
           path, name, key);
    return -EINVAL;
}

static int find_groups(const struct sl_control_socket_config *config, gid_t *group, gid_t *admins)
{
    const int error = find_group(config->path, "group", config->group, group);
    return error != 0 ? error
                      : find_group(config->path, "admin_group", config->admin_group, admins);
}

int sl_control_socket_validate(const struct sl_control_socket_config *config)
{
    char path[PATH_BYTES];
    struct stat file;
    gid_t group, admins;
    snprintf(path, sizeof(path), "%s", config->path);
    if (lstat(path, &file) == 0 && !S_ISSOCK(file.st_mode))
        return log_failure(path, "replace a file that is not a socket", EEXIST);
    /* The parent of the socket's directory must exist, because startup creates only one level. */
    if (access(dirname(dirname(path)), F_OK) != 0)
        return log_failure(config->path, "create its directory", errno);
    return find_groups(config, &group, &admins);
}

/*
 * Give READ_GROUP, if it exists, the same permissions as the socket file's group. Its members can
 * then connect without being admins. Permissions for a second group require an ACL; see acl(5).
 */
static void add_read_group_acl(const struct sl_control_socket_config *config, const char *name)
{
    static const char *const permissions[] = {"---", "--x", "-w-", "-wx",
                                              "r--", "r-x", "rw-", "rwx"};
    gid_t readers;
    const char *group = permissions[config->mode >> 3 & 7];
    char text[64];
    if (!look_up_group(READ_GROUP, &readers))
        return;
    snprintf(text, sizeof(text), "u::%s,g::%s,g:%u:%s,m::%s,o::%s",
             permissions[config->mode >> 6 & 7], group, readers, group, group,
             permissions[config->mode & 7]);
    acl_t acl = acl_from_text(text);
    if (acl == NULL || acl_set_file(name, ACL_TYPE_ACCESS, acl) != 0)
        SL_LOG(SL_LOG_NOTICE,
               "control socket %s: cannot grant access to the group " READ_GROUP
               ": %s; if starling-web needs access, set [control] socket to a path on a file "
               "system with ACLs",
               config->path, strerror(errno));
    acl_free(acl);
}

/*
 * Set the group and mode of the socket file that `fd` refers to. The directory's owner could have
 * swapped the file since bind(), so first verify that it is a socket of this user, with one link
 * and no listener.
 */
static int set_file_permissions(const struct sl_control_socket_config *config, gid_t group, int fd,
                                struct stat *file)
{
    char name[32];
    snprintf(name, sizeof(name), "/proc/self/fd/%d", fd);
    const int probe_fd = sl_socket_file_connect(name, SOCK_STREAM);
    if (probe_fd >= 0)
        sl_local_peer_close(probe_fd);
    if (probe_fd == -ENOENT)
        return log_failure(config->path, "set its permissions because /proc is unavailable",
                           ENOENT);
    if ((probe_fd != -ECONNREFUSED && probe_fd != -EACCES) || fstat(fd, file) != 0 ||
        file->st_uid != geteuid() || file->st_nlink != 1)
        return log_failure(config->path, "use a file that another process has replaced", EEXIST);
    if (group != (gid_t)-1 && chown(name, (uid_t)-1, group) != 0)
        return log_group_failure(config, errno);
    if (chmod(name, config->mode) != 0 || fstat(fd, file) != 0)
        return log_failure(config->path, "set its mode", errno);
    add_read_group_acl(config, name);
    return 0;
}

/*
 * Bind, set the file's permissions, and listen. Call fchmod() first, because bind() creates the
 * file with the socket's mode. Call listen() last, so that no client connects before the group is
 * set.
 */
static int bind_and_listen(struct sl_control_listener *listener,
                           const struct sl_control_socket_config *config)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    strcpy(address.sun_path, listener->path);
    struct stat file = {.st_ino = 0};
    gid_t group, admins;
    int error = find_groups(config, &group, &admins);
    if (error)
        return error;
    if (fchmod(listener->fd, config->mode) != 0 ||
        bind(listener->fd, (struct sockaddr *)&address, sizeof(address)) != 0)
        return log_failure(listener->path, "bind", errno);
    const int found = sl_socket_file_open_path_job(listener->path, NULL);
    if (found < 0)
        return log_failure(listener->path, "reopen its file", -found);
    error = set_file_permissions(config, group, found, &file);
    close(found);
    if (error == 0 && sl_local_peer_listen(listener->fd, BACKLOG) != 0)
        error = log_failure(listener->path, "listen", errno);
    if (error != 0 && error != -EEXIST)
        unlink(listener->path);
    listener->device = file.st_dev;
    listener->inode = file.st_ino;
    /* Only a group that was named gets write access: other users may share the primary group. */
    listener->rights = (struct sl_control_rights){.owner = geteuid(),
                                                  .admins = admins != (gid_t)-1 ? admins : group};
    return error;
}

/*
 * Create the socket's directory if it is missing. Check first, because changing the umask affects
 * other threads. The directory is never removed, since a container that mounted it would keep the
 * deleted one. Return 0 or -errno.
 */
static int make_directory(const struct sl_control_listener *listener)
{
    char path[PATH_BYTES];
    const char *directory = dirname(strcpy(path, listener->path));
    if (access(directory, F_OK) == 0)
        return 0;
    mode_t mask = umask(0022);
    const int failure = mkdir(directory, 0755) == 0 ? 0 : errno;
    umask(mask);
    if (failure != 0 && failure != EEXIST)
        return log_failure(listener->path, "create its directory", failure);
    return 0;
}

/*
 * Acquire the socket's lock file, so that two nodes that start at once cannot remove each other's
 * socket between bind() and listen(). Return the lock's descriptor, or -errno. -EPERM means that
 * another user owns the lock file; the caller then continues without a lock.
 */
static int lock_socket(const struct sl_control_listener *listener, char name[LOCK_BYTES])
{
    snprintf(name, LOCK_BYTES, "%s.lock", listener->path);
    struct sl_process_name holder;
    int fd = sl_lock_file_acquire(name, LOCK_TIMEOUT_MS, &holder);
    if (fd == -EBUSY)
        SL_LOG(SL_LOG_ERROR,
               "control socket %s: %s has held %s for %d s; stop that process, or choose another "
               "path with [control] socket",
               listener->path, holder.text, name, LOCK_TIMEOUT_MS / 1000);
    else if (fd < 0 && fd != -EPERM)
        return log_failure(listener->path, "lock it", -fd);
    return fd;
}

int sl_control_listen(struct sl_control_listener *listener,
                      const struct sl_control_socket_config *config)
{
    const char *path = config->path;
    memset(listener, 0, sizeof(*listener));
    listener->fd = -1;
    if (*path == '\0' || strlen(path) >= sizeof(listener->path))
        return log_failure(path, "bind to the path", ENAMETOOLONG);
    memcpy(listener->path, path, strlen(path) + 1);
    char name[LOCK_BYTES];
    int error = make_directory(listener);
    int lock = error == 0 ? lock_socket(listener, name) : error;
    if (lock < 0 && lock != -EPERM)
        return lock;
    char errbuf[SL_SOCKET_FILE_ERRBUF_SIZE];
    error = sl_socket_file_remove_stale(path, errbuf);
    if (error != 0) {
        SL_LOG(SL_LOG_ERROR,
               "control socket %s: %s; clear the path, or choose another with [control] socket",
               path, errbuf);
    } else {
        listener->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        error = listener->fd < 0 ? log_failure(path, "create a socket", errno)
                                 : bind_and_listen(listener, config);
    }
    if (lock >= 0)
        sl_lock_file_release(name, lock);
    if (error) {
        if (listener->fd >= 0)
            close(listener->fd);
        listener->fd = -1;
    }
    return error;
}

/* ---- Operations that a sandboxed node delegates to the broker ---- */

static int create_socket_job(const char *path, const void *config)
{
    struct sl_control_listener fresh;
    const int error = sl_control_listen(&fresh, config);
    (void)path;
    return error != 0 ? error : fresh.fd;
}

void sl_control_register_broker_jobs(const struct sl_control_socket_config *config)
{
    sl_broker_add_job(sl_socket_file_open_path_job, config->path, NULL);
    sl_broker_add_job(create_socket_job, config->path, config);
    sl_broker_add_job(sl_socket_file_remove, config->path, NULL);
}

static int stat_socket_file(const char *path, struct stat *file)
{
    if (lstat(path, file) == 0)
        return 0;
    const int fd =
        errno == EACCES ? sl_broker_run_job(sl_socket_file_open_path_job, path, NULL) : -errno;
    if (fd < 0)
        return fd;
    fstat(fd, file);
    return close(fd);
}

bool sl_control_listener_is_reachable(const struct sl_control_listener *listener)
{
    struct stat file;
    return stat_socket_file(listener->path, &file) == 0 && file.st_dev == listener->device &&
           file.st_ino == listener->inode;
}

int sl_control_listener_reopen(struct sl_control_listener *listener,
                               const struct sl_control_socket_config *config)
{
    struct stat file = {.st_ino = 0};
    const int fd = sl_broker_run_job(create_socket_job, listener->path, config);
    if (fd < 0)
        return fd;
    /* Call listen() again, so that SO_PEERCRED shows clients this process instead of the broker. */
    (void)listen(fd, BACKLOG);
    (void)stat_socket_file(listener->path, &file);
    close(listener->fd);
    listener->fd = fd;
    listener->device = file.st_dev;
    listener->inode = file.st_ino;
    return 0;
}

void sl_control_listener_close(struct sl_control_listener *listener)
{
    if (listener->fd < 0)
        return;
    if (sl_control_listener_is_reachable(listener))
        (void)sl_broker_run_job(sl_socket_file_remove, listener->path, NULL);
    close(listener->fd);
    listener->fd = -1;
}
