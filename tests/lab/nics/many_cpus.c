/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Preloaded into a program, this imitates a host with 1,024 CPUs, of which the program may use two
 * in every three. No other set takes more characters to write as a list of ranges.
 */
#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <unistd.h>

/* DPDK takes this file as proof that a CPU exists. */
int access(const char *name, int type)
{
    return strstr(name, "/topology/core_id") != NULL ? 0 : faccessat(AT_FDCWD, name, type, 0);
}

int sched_getaffinity(pid_t, size_t cpusetsize, cpu_set_t *cpuset)
{
    CPU_ZERO_S(cpusetsize, cpuset);
    for (size_t cpu = 0; cpu < CPU_SETSIZE; cpu++) {
        if (cpu % 3 != 2)
            CPU_SET_S(cpu, cpusetsize, cpuset);
    }
    return 0;
}
