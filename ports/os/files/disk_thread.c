/* SPDX-License-Identifier: BSD-3-Clause */
/* Background thread for file I/O. */
#include "ports/os/files/disk_thread.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "ports/os/log.h"
#include "ports/os/loop.h"

/* Run the job each time the semaphore is posted. A post without a pending job stops the thread. */
static void *disk_thread_main(void *thread)
{
    struct sl_disk_thread *disk = thread;
    while (TEMP_FAILURE_RETRY(sem_wait(&disk->doorbell)) == 0 &&
           __atomic_load_n(&disk->is_busy, __ATOMIC_ACQUIRE)) {
        disk->result = disk->job(disk->context);
        __atomic_store_n(&disk->is_busy, false, __ATOMIC_RELEASE);
        sl_wake_signal(disk->wake);
    }
    return NULL;
}

int sl_disk_thread_open(struct sl_disk_thread *disk)
{
    sem_init(&disk->doorbell, 0, 0);
    const int error = pthread_create(&disk->thread, NULL, disk_thread_main, disk);
    if (error != 0)
        SL_LOG(SL_LOG_ERROR,
               "cannot start the file I/O thread: %s; check the process's resource limits",
               strerror(error));
    return -error;
}

void sl_disk_thread_submit(struct sl_disk_thread *disk)
{
    disk->began_ns = sl_loop_now_ns();
    __atomic_store_n(&disk->is_busy, true, __ATOMIC_RELEASE);
    sem_post(&disk->doorbell);
}

bool sl_disk_thread_poll_result(struct sl_disk_thread *disk, int *result)
{
    const bool runs = __atomic_load_n(&disk->is_busy, __ATOMIC_ACQUIRE);
    if (disk->began_ns == 0 || (runs && sl_loop_now_ns() - disk->began_ns < SL_DISK_TIMEOUT_NS))
        return false;
    *result = runs ? -ETIMEDOUT : disk->result;
    if (!runs)
        disk->began_ns = 0;
    return true;
}

void sl_disk_thread_close(struct sl_disk_thread *disk)
{
    sem_post(&disk->doorbell);
    pthread_join(disk->thread, NULL);
}
