/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Defect (shared builds of DPDK 22.11 to at least 26.07): eal_plugins_init() loads every installed
 * driver, about 200, and no option prevents it. They cost memory and startup time, and their
 * constructors run before the sandbox is in place.
 */
#include "ports/packet_io/device/workarounds/driver_filter.h"

#include <dlfcn.h>
#include <string.h>

#define LIBRARY_PREFIX "/librte_"

/*
 * NULL-terminated list of the ports whose drivers may be loaded, or NULL to allow all. It changes
 * only while no other thread loads libraries.
 */
static const struct sl_port_spec *const *allowed_ports;

/*
 * Return true if `file`, a library name without "librte_" such as "net_memif.so.23.0", is this
 * driver's.
 */
static bool is_driver_library(const char *file, const char *driver)
{
    return driver != NULL && strncmp(file, driver, strlen(driver)) == 0 &&
           file[strlen(driver)] == '.';
}

/*
 * A pci or vdev port needs all drivers, because only DPDK knows which one matches. Bus libraries
 * are loaded as dependencies of their drivers.
 */
static bool is_library_needed(const char *path)
{
    const char *name = strrchr(path, '/');
    if (allowed_ports == NULL || name == NULL ||
        strncmp(name, LIBRARY_PREFIX, strlen(LIBRARY_PREFIX)) != 0)
        return true;
    name += strlen(LIBRARY_PREFIX);
    for (const struct sl_port_spec *const *spec = allowed_ports; *spec != NULL; spec++) {
        if (sl_port_spec_is_generic(*spec) || is_driver_library(name, sl_port_spec_driver(*spec)))
            return true;
    }
    return is_driver_library(name, "mempool_ring");
}

void sl_driver_filter_limit_to_ports(const struct sl_port_spec *const *specs)
{
    allowed_ports = specs;
}

/*
 * Interpose dlopen() to skip unneeded drivers. For those, return the main program's handle, because
 * DPDK treats NULL as fatal.
 */
void *dlopen(const char *path, int flags)
{
    void *(*next)(const char *, int) = dlsym(RTLD_NEXT, "dlopen");
    return next(path != NULL && is_library_needed(path) ? path : NULL, flags);
}
