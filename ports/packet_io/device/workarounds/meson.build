# These replace functions process-wide, so they are linked into our programs and never into a library.
dpdk_overrides = files('memif_control.c', 'packet_fanout.c', 'vfio_probe.c')

# dependency(static: true) would also link DPDK's own dependencies statically.
static_flags = run_command('pkg-config', '--static', '--libs', 'libdpdk', check: get_option('static_dpdk'))
static_link_args = ['-Wl,--wrap=rte_intr_fd_set,--wrap=rte_vfio_enable']
foreach flag : static_flags.stdout().split()
  # Debian's libpcap lists it through D-Bus, without depending on the package that provides it.
  if flag != '-lsystemd'
    static_link_args += flag
  endif
endforeach
static_dpdk_program = {'c_args': '-DSL_STATIC_DPDK', 'link_args': static_link_args}
dpdk_program = get_option('static_dpdk') ? static_dpdk_program : {}
