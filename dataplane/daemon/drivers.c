/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/drivers.h"

#include <dlfcn.h>
#include <string.h>

#define LIBRARY_PREFIX "/librte_"

static const struct sl_port_spec *limited_to;

void sl_drivers_limit(const struct sl_port_spec *spec)
{
    limited_to = spec;
}

/* `file` is a library's file name without the prefix, such as "net_tap.so.23.0". */
static bool is_driver(const char *file, const char *driver)
{
    return driver != NULL && strncmp(file, driver, strlen(driver)) == 0 &&
           file[strlen(driver)] == '.';
}

/* Only DPDK knows which driver fits a PCI card. A driver's bus is loaded with the driver. */
static bool is_needed(const char *path)
{
    const char *name = strrchr(path, '/');
    if (limited_to == NULL || limited_to->kind == SL_PORT_PCI || name == NULL ||
        strncmp(name, LIBRARY_PREFIX, strlen(LIBRARY_PREFIX)) != 0)
        return true;
    name += strlen(LIBRARY_PREFIX);
    return is_driver(name, "mempool_ring") || is_driver(name, sl_port_spec_driver(limited_to));
}

/* DPDK calls this function instead of the C library's. For a driver that is not needed it gets the
 * handle of the program itself, because it would take NULL for a fatal error. */
void *dlopen(const char *path, int flags)
{
    void *(*next)(const char *, int) = dlsym(RTLD_NEXT, "dlopen");
    return next(path != NULL && is_needed(path) ? path : NULL, flags);
}
