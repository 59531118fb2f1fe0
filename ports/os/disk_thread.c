/* SPDX-License-Identifier: BSD-3-Clause */
/* Background thread for file I/O. */
#include "ports/os/disk_thread.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "ports/os/log.h"
#include "ports/os/loop.h"

/* Run the job each time the semaphore is posted. A post without a pending job stops the thread. */
static void *disk_thread_main(void *thread)
{
    struct sl_disk_thread *t = thread;
    while (TEMP_FAILURE_RETRY(sem_wait(&t->doorbell)) == 0 &&
           __atomic_load_n(&t->is_busy, __ATOMIC_ACQUIRE)) {
        t->result = t->job(t->context);
        __atomic_store_n(&t->is_busy, false, __ATOMIC_RELEASE);
        sl_wake_signal(t->wake);
    }
    return NULL;
}

int sl_disk_thread_open(struct sl_disk_thread *t)
{
    sem_init(&t->doorbell, 0, 0);
    const int error = pthread_create(&t->thread, NULL, disk_thread_main, t);
    if (error != 0)
        SL_LOG(SL_LOG_ERROR,
               "cannot start the file I/O thread: %s; check the process's resource limits",
               strerror(error));
    return -error;
}

void sl_disk_thread_submit(struct sl_disk_thread *t)
{
    t->began_ns = sl_loop_now_ns();
    __atomic_store_n(&t->is_busy, true, __ATOMIC_RELEASE);
    sem_post(&t->doorbell);
}

bool sl_disk_thread_poll_result(struct sl_disk_thread *t, int *result)
{
    const bool runs = __atomic_load_n(&t->is_busy, __ATOMIC_ACQUIRE);
    if (t->began_ns == 0 || (runs && sl_loop_now_ns() - t->began_ns < SL_DISK_TIMEOUT_NS))
        return false;
    *result = runs ? -ETIMEDOUT : t->result;
    if (!runs)
        t->began_ns = 0;
    return true;
}

void sl_disk_thread_close(struct sl_disk_thread *t)
{
    sem_post(&t->doorbell);
    pthread_join(t->thread, NULL);
}
