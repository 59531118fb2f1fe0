/* SPDX-License-Identifier: BSD-3-Clause */
/* Preloaded into a node (hung_disk.h): while the file $HUNG_DISK begins with '1', reads and writes
 * of files on its disk do not return. */
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static const volatile char *state;
static struct stat state_file;

/* The file is mapped, because a node in its sandbox could not open it. */
__attribute__((constructor)) static void map_state(void)
{
    const int fd = open(getenv("HUNG_DISK"), O_RDONLY);
    fstat(fd, &state_file);
    state = mmap(NULL, 1, PROT_READ, MAP_SHARED, fd, 0);
    close(fd);
}

static void wait_for_disk(int fd)
{
    struct stat file;
    while (state != NULL && *state == '1' && fstat(fd, &file) == 0 && S_ISREG(file.st_mode) &&
           file.st_dev == state_file.st_dev)
        poll(NULL, 0, 10);
}

ssize_t hung_read(int fd, void *out, size_t bytes) __asm__("read");
ssize_t hung_read(int fd, void *out, size_t bytes)
{
    wait_for_disk(fd);
    return syscall(SYS_read, fd, out, bytes);
}

ssize_t hung_write(int fd, const void *text, size_t bytes, off_t at) __asm__("pwrite64");
ssize_t hung_write(int fd, const void *text, size_t bytes, off_t at)
{
    wait_for_disk(fd);
    return syscall(SYS_pwrite64, fd, text, bytes, at);
}
