/* SPDX-License-Identifier: BSD-3-Clause */
/* Preload library that adds the seconds in the file $CLOCK_STEP, an int64_t, to the wall clock. */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const int64_t *step_s = MAP_FAILED;
static int (*next_clock_gettime)(clockid_t, struct timespec *);

/* Map the file at startup, because the sandbox forbids opening it later. */
static void __attribute__((constructor)) map_step(void)
{
    const char *path = getenv("CLOCK_STEP");
    const int fd = path != NULL ? open(path, O_RDONLY) : -1;
    *(void **)&next_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
    if (fd < 0)
        return;
    step_s = mmap(NULL, sizeof(*step_s), PROT_READ, MAP_SHARED, fd, 0);
    close(fd);
}

int clock_gettime(clockid_t clock, struct timespec *now)
{
    if (next_clock_gettime == NULL) /* called by an earlier constructor */
        return (int)syscall(SYS_clock_gettime, clock, now);
    const int rc = next_clock_gettime(clock, now);
    if (step_s != MAP_FAILED && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE))
        now->tv_sec += __atomic_load_n(step_s, __ATOMIC_RELAXED);
    return rc;
}

time_t time(time_t *out)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (out != NULL)
        *out = now.tv_sec;
    return now.tv_sec;
}
