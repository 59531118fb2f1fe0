# These sources do not link DPDK, which keeps the CLI's startup fast.
ports_plain_sources = files(
  'management/control/client.c',
  'management/control/service_manager.c',
  'modules/authority/store.c',
  'modules/bfd/bfdd.c',
  'modules/bfd/link.c',
  'modules/bfd/message.c',
  'modules/bfd/registry.c',
  'modules/bfd/restart_file.c',
  'modules/lease/fence/address.c',
  'modules/lease/fence/fence.c',
  'modules/lease/probe_packet.c',
  'modules/lease/probe_table.c',
  'os/files/credential_file.c',
  'os/files/saved_file.c',
  'os/packet_decryptor.c',
  'packet_io/device/address_lock.c',
  'packet_io/device/host_guard.c',
  'packet_io/device/interface.c',
  'packet_io/device/memif_socket.c',
  'packet_io/device/spec.c',
  'packet_io/device/xdp_program.c',
)
libsl_ports_plain = static_library('sl_ports_plain', ports_plain_sources, include_directories: root_inc,
  objects: libsl_ports_base.extract_all_objects(recursive: false),
  dependencies: [dep_starling, dep_threads, dep_acl, dep_mnl, dep_jansson])
dep_ports_plain = declare_dependency(link_with: libsl_ports_plain, dependencies: [dep_starling, dep_threads, dep_acl, dep_mnl, dep_jansson],
  include_directories: root_inc)

# pkg-config does not list drivers, but the ring driver's API is called directly.
dep_net_ring = cc.find_library('rte_net_ring')

ports_sources = files(
  'management/telemetry/handlers.c',
  'management/telemetry/telemetry.c',
  'packet_io/device/interface_changes.c',
  'packet_io/device/link_watch.c',
  'packet_io/device/port.c',
  'packet_io/device/port_fault.c',
  'packet_io/device/port_read.c',
  'packet_io/device/port_ring.c',
  'packet_io/device/port_sampler.c',
  'packet_io/device/port_udp.c',
  'packet_io/device/rss.c',
  'packet_io/device/rx_filter.c',
  'packet_io/device/share.c',
  'packet_io/device/udp_socket.c',
  'packet_io/device/workarounds/doorbell.c',
  'packet_io/device/workarounds/driver_filter.c',
  'packet_io/device/workarounds/driver_socket.c',
  'packet_io/device/workarounds/kernel_missed.c',
  'packet_io/device/workarounds/memif_guard.c',
  'packet_io/device/xstats.c',
)
subdir('packet_io/device')
dpdk_pch = get_option('precompile') ? 'packet_io/device/precompiled.h' : []
libsl_ports = static_library('sl_ports', ports_sources, include_directories: root_inc, c_pch: dpdk_pch,
  dependencies: [dep_ports_plain, dep_dpdk, dep_net_ring])
net_sources = files(
  'modules/bfd/bfd.c',
  'modules/lease/port_prober.c',
  'modules/lease/responder.c',
  'packet_io/net/address_guard.c',
  'packet_io/net/arp.c',
  'packet_io/net/icmp.c',
  'packet_io/net/mld.c',
  'packet_io/net/nd.c',
  'packet_io/net/neighbor.c',
  'packet_io/net/neighbor_table.c',
  'packet_io/net/net.c',
  'packet_io/net/next_hop.c',
)
libsl_net = static_library('sl_net', net_sources, include_directories: root_inc, c_pch: dpdk_pch,
  dependencies: [dep_ports_plain, dep_dpdk])
dep_ports = declare_dependency(link_with: [libsl_ports, libsl_net],
  dependencies: [dep_ports_plain, dep_dpdk, dep_net_ring], include_directories: root_inc)

# A subproject builds only the libraries.
if meson.is_subproject()
  subdir_done()
endif

subdir('packet_io/device/workarounds')

libcurl_setup = files('os/libcurl.c')
# libcurl is loaded on demand at run time.
authority_sources = libcurl_setup + files(
  'modules/authority/etcd.c',
  'modules/authority/etcd_call.c',
  'modules/authority/http.c',
  'modules/authority/intake.c',
  'modules/authority/source.c',
  'modules/authority/watched_file.c',
  'modules/authority/writer.c',
)
libsl_authority = static_library('sl_authority', authority_sources, include_directories: root_inc,
  dependencies: [dep_ports_plain, dep_curl.partial_dependency(compile_args: true, includes: true), dep_jansson])
dep_authority = declare_dependency(link_with: libsl_authority,
  dependencies: [dep_ports_plain, dep_jansson], include_directories: root_inc)

module_commands = files(
  'modules/aggregate/cli/aggregate.c',
  'modules/authority/cli/authority.c',
  'modules/authority/cli/authority_status.c',
  'modules/authority/cli/authority_store.c',
  'modules/authority/cli/policies.c',
  'modules/authority/cli/revocation.c',
  'modules/authority/cli/revoke.c',
  'modules/authority/cli/write_result.c',
  'modules/bfd/cli/bfd.c',
  'modules/fastprobe/cli/neighbors.c',
  'modules/lease/cli/group.c',
)
subdir('programs/cli')
subdir('programs/cli/top')
subdir('programs/web')
subdir('programs/kube')
