/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A process as messages name it: "process 12 (starlingd)". */
#include <sys/types.h>

__BEGIN_DECLS

struct sl_process_name {
    char text[48];
};

/* Pid 0 yields "another process": the kernel gives no id for a process in another container. */
struct sl_process_name sl_process_name(pid_t pid);

__END_DECLS
