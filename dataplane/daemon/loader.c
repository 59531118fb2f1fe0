/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/loader.h"

#include <linux/capability.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "ports/os/broker.h"
#include "ports/os/children.h"
#include "ports/os/process.h"

/* Shorter than the timeout of `starling reload`, so that the user learns the cause. */
#define TIMEOUT_NS (4 * SL_SECOND_NS)
/* Polling interval for a result that arrives while the previous one is being applied. */
#define RETRY_NS   (SL_SECOND_NS / 10)

static struct sl_child loader;
static struct sl_source source;

/* Pointers within the options stay valid, because fork() preserves the address of reload->files. */
static void run_loader(const struct sl_child *child)
{
    struct sl_reload *reload = child->context;
    (void)sl_privilege_drop_except(child->capabilities);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    sl_reload_load(reload);
    _exit(!sl_mailbox_post(&child->status, &reload->files, sizeof(reload->files)));
}

static int start_loader(struct sl_reload *reload)
{
    (void)reload;
    source.events = POLLIN;
    source.due_ns = sl_loop_now_ns() + TIMEOUT_NS;
    return sl_broker_start_child(&loader);
}

/* Apply even a late or repeated result, because the check runner has applied it too. */
static void poll_loader(struct sl_source *s, short ready)
{
    struct sl_reload *reload = loader.context;
    const bool is_busy = reload->state == SL_RELOAD_APPLYING;
    s->events = is_busy ? 0 : POLLIN;
    s->due_ns = is_busy ? sl_loop_now_ns() + RETRY_NS : UINT64_MAX;
    if (ready & POLLHUP)
        s->fd = -1;
    else if (ready == 0)
        sl_reload_stop_waiting(reload,
                               "reading the configuration timed out; check its file system and "
                               "starling-broker; the reload continues when they respond");
    else if (!is_busy && sl_mailbox_read(&loader.status, &reload->files, sizeof(reload->files)))
        sl_reload_apply(reload);
}

int sl_loader_init(struct sl_reload *reload)
{
    reload->start_loader = start_loader;
    loader = (struct sl_child){.name = "starling-load",
                               .run = run_loader,
                               .context = reload,
                               .capabilities = SL_CAP_BIT(DAC_OVERRIDE),
                               .is_loader = true,
                               .status_bytes = sizeof(reload->files)};
    return sl_children_add(&loader);
}

int sl_loader_open(struct sl_loop *loop)
{
    source = (struct sl_source){.fd = loader.status.reader.bell,
                                .events = POLLIN,
                                .due_ns = UINT64_MAX,
                                .run = poll_loader};
    return sl_loop_add(loop, &source);
}
