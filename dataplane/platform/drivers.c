/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/drivers.h"

#include <dlfcn.h>
#include <string.h>

#define LIBRARY_PREFIX "/librte_"

static const struct sl_port_spec *const *limited_to;

void sl_drivers_limit(const struct sl_port_spec *const *specs)
{
    limited_to = specs;
}

/* `file` is a library's file name without the prefix, such as "net_memif.so.23.0". */
static bool is_driver(const char *file, const char *driver)
{
    return driver != NULL && strncmp(file, driver, strlen(driver)) == 0 &&
           file[strlen(driver)] == '.';
}

/* Only DPDK knows which driver fits a PCI card. A driver's bus is loaded with the driver. */
static bool is_needed(const char *path)
{
    const char *name = strrchr(path, '/');
    if (limited_to == NULL || name == NULL ||
        strncmp(name, LIBRARY_PREFIX, strlen(LIBRARY_PREFIX)) != 0)
        return true;
    name += strlen(LIBRARY_PREFIX);
    for (const struct sl_port_spec *const *spec = limited_to; *spec != NULL; spec++) {
        if ((*spec)->kind == SL_PORT_PCI || is_driver(name, sl_port_spec_driver(*spec)))
            return true;
    }
    return is_driver(name, "mempool_ring");
}

/* DPDK calls this function instead of the C library's. For a driver that is not needed it gets the
 * handle of the program itself, because it would take NULL for a fatal error. */
void *dlopen(const char *path, int flags)
{
    void *(*next)(const char *, int) = dlsym(RTLD_NEXT, "dlopen");
    return next(path != NULL && is_needed(path) ? path : NULL, flags);
}
