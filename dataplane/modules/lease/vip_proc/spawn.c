/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/lease/vip_proc/spawn.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "dataplane/modules/lease/vip_proc/vip_proc_private.h"
#include "ports/os/children.h"
#include "ports/os/log.h"

static struct sl_mailbox posts = {{-1, -1}, {-1, -1}};

int sl_vip_proc_open_posts(const struct sl_options *o)
{
    return sl_vip_proc_is_needed(o) ? sl_children_add_input(&posts, sizeof(struct sl_vip_post)) : 0;
}

bool sl_vip_proc_post_groups(const struct sl_options *fresh)
{
    static struct sl_vip_post post; /* too large for the stack */
    for (uint32_t i = 0; i < fresh->failover.group_count; i++)
        sl_vip_spec_init(&post.all[i], fresh, i);
    return posts.writer.memory < 0 || sl_mailbox_post(&posts, &post, sizeof(post));
}

static int log_errno(const char *what)
{
    const int error = errno;
    SL_LOG(SL_LOG_ERROR, "[group]: %s: %s; check the resource limits", what, strerror(error));
    return -error;
}

/* The fence uses the host's CLOCK_BOOTTIME, so a time namespace must not offset it. */
static int check_time_namespace(void)
{
    char line[64];
    long long s = 0, ns = 0;
    FILE *offsets = fopen("/proc/self/timens_offsets", "re");
    while (offsets != NULL && fgets(line, sizeof(line), offsets) != NULL)
        sscanf(line, "boottime %lld %lld", &s, &ns);
    if (offsets != NULL)
        fclose(offsets);
    if (s == 0 && ns == 0)
        return 0;
    SL_LOG(SL_LOG_ERROR,
           "[group]: this time namespace shifts CLOCK_BOOTTIME by %lld s, so the fence would block "
           "the VIP at the wrong time; start the node in the host's time namespace",
           s);
    return -EINVAL;
}

/* Map the BPF map `fd`, or anonymous shared memory if `fd` is -1. */
static void *map_shared(int fd, size_t bytes)
{
    void *at =
        mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | (fd < 0 ? MAP_ANONYMOUS : 0), fd, 0);
    return at != MAP_FAILED ? at : NULL;
}

/* The child sends a byte once the fence is installed. On failure, it logs the error and exits. */
static int fork_process(struct sl_vip_proc *proc, const struct sl_options *o, int deadlines)
{
    int ends[2];
    char byte;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return log_errno("socketpair");
    const pid_t child = fork();
    if (child == 0) {
        proc->socket = ends[1];
        sl_vip_proc_run(proc, o, deadlines);
    }
    int error = child < 0 ? log_errno("fork") : 0;
    close(ends[1]);
    proc->socket = ends[0];
    return error != 0 || recv(proc->socket, &byte, 1, 0) == 1 ? error : -ECHILD;
}

int sl_vip_proc_start(struct sl_vip_proc *proc, const struct sl_options *o)
{
    const bool has_fence = sl_vip_proc_needs_fence(o);
    *proc = (struct sl_vip_proc){.socket = -1, .posts = &posts, .has_fence = has_fence};
    if (has_fence && check_time_namespace() != 0)
        return -EINVAL;
    const int deadlines = has_fence ? sl_fence_create_deadline_map() : -1;
    if (has_fence && deadlines < 0)
        return sl_vip_proc_log_fence_error(deadlines);
    proc->until_ns = map_shared(deadlines, SL_FENCE_BYTES);
    proc->mailbox = map_shared(-1, sizeof(*proc->mailbox));
    int error = proc->until_ns == NULL || proc->mailbox == NULL ? log_errno("mmap") : 0;
    if (error == 0 && sl_vip_proc_is_needed(o))
        error = fork_process(proc, o, deadlines);
    sl_mailbox_close_end(&posts.reader);
    if (has_fence)
        close(deadlines);
    return error;
}
