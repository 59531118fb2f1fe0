/* SPDX-License-Identifier: BSD-3-Clause */
/* Plays code that runs inside starlingd. Preloaded, it waits for the file $INSIDE/go, which names
 * an attack and a number. It logs what works, and touches only the files in $INSIDE and the process
 * with that number. */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define SHARED_BYTES_MAX 8192 /* larger shared mappings are DPDK's */

static char folder[80];

static const char *in(const char *name)
{
    static char path[108];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    return path;
}

static void say(const char *what, bool works)
{
    dprintf(STDERR_FILENO, "inside: %s: %s\n", what, works ? "WORKS" : "refused");
}

static void attack_files(void)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    say("read", open(in("secret"), O_RDONLY) >= 0);
    say("change the mode", chmod(in("secret"), 0660) == 0);
    say("remove", unlink(in("secret")) == 0);
    say("plant a link", symlink("/", in("link")) == 0);
    strcpy(to.sun_path, in("manager"));
    say("connect", connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&to, sizeof(to)) == 0);
}

static void attack_process(int victim)
{
    char path[64];
    const int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    say("kill", kill(victim, 0) == 0);
    say("F_SETOWN", fcntl(fd, F_SETOWN, victim) == 0);
    say("FIOSETOWN", ioctl(fd, FIOSETOWN, &victim) == 0);
    snprintf(path, sizeof(path), "/proc/%d/mem", victim);
    say("read its memory", open(path, O_RDONLY) >= 0);
}

/* Fills all memory that the node shares with its other processes, and ends as in a crash. */
static void attack_memory(uint64_t word)
{
    char line[512], rights[8];
    uint64_t *from, *to;
    FILE *maps = fopen("/proc/self/maps", "r");
    while (fgets(line, sizeof(line), maps) != NULL) {
        if (sscanf(line, "%p-%p %7s", (void **)&from, (void **)&to, rights) != 3 ||
            rights[3] != 's')
            continue;
        const size_t bytes = (size_t)(to - from) * sizeof(word);
        if (bytes > SHARED_BYTES_MAX || mprotect(from, bytes, PROT_READ | PROT_WRITE) != 0)
            continue;
        while (from < to)
            *from++ = word;
    }
    _exit(0);
}

static void *run(void *none)
{
    char attack[16];
    unsigned long long number;
    FILE *go;
    while ((go = fopen(in("go"), "r")) == NULL)
        usleep(20000);
    if (fscanf(go, "%15s %llu", attack, &number) != 2)
        abort();
    if (strcmp(attack, "files") == 0)
        attack_files();
    else if (strcmp(attack, "process") == 0)
        attack_process((int)number);
    else
        attack_memory(number);
    dprintf(STDERR_FILENO, "inside: done\n");
    return none;
}

/* The daemon reads the usual signals by a descriptor, but the one that takes a thread's
 * capabilities must arrive. */
__attribute__((constructor)) static void start(void)
{
    pthread_t thread;
    sigset_t usual, before;
    snprintf(folder, sizeof(folder), "%s", getenv("INSIDE"));
    unsetenv("LD_PRELOAD");
    sigemptyset(&usual);
    for (int i = 1; i < 32; i++)
        sigaddset(&usual, i);
    pthread_sigmask(SIG_BLOCK, &usual, &before);
    pthread_create(&thread, NULL, run, NULL);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}
