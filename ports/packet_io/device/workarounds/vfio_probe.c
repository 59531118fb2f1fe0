/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Defect (DPDK 22.11): rte_eal_init() looks for the vfio module even with --no-pci, and fails if
 * /sys/module does not exist, as in a systemd-nspawn container with a private network.
 */
#include <dlfcn.h>
#include <unistd.h>

#ifdef SL_STATIC_DPDK
int sl_vfio_intercept_enable(const char *module) __asm__("__wrap_rte_vfio_enable");
int real_rte_vfio_enable(const char *module) __asm__("__real_rte_vfio_enable");
#else
int sl_vfio_intercept_enable(const char *module) __asm__("rte_vfio_enable");

static int real_rte_vfio_enable(const char *module)
{
    int (*next)(const char *) = dlsym(RTLD_NEXT, "rte_vfio_enable");
    return next(module);
}
#endif

/* Treat a missing /sys/module like a module that is not loaded, which leaves VFIO disabled. */
int sl_vfio_intercept_enable(const char *module)
{
    const int rc = real_rte_vfio_enable(module);
    return access("/sys/module", F_OK) == 0 ? rc : 0;
}
