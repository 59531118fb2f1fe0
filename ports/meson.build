# These sources do not link DPDK, which keeps the CLI's startup fast.
ports_plain_sources = files(
  'control/call.c',
  'control/client.c',
  'control/json.c',
  'control/key_text.c',
  'control/listen.c',
  'control/node_requests.c',
  'control/problems.c',
  'control/query_requests.c',
  'control/reports.c',
  'control/server.c',
  'control/service_manager.c',
  'control/state_requests.c',
  'device/address_lock.c',
  'device/host_guard.c',
  'device/interface.c',
  'device/memif_socket.c',
  'device/spec.c',
  'device/xdp_program.c',
  'os/credential_file.c',
  'os/local_peer.c',
  'os/lock_file.c',
  'os/broker.c',
  'os/children.c',
  'os/mailbox.c',
  'os/packet_decryptor.c',
  'os/process.c',
  'os/saved_file.c',
  'os/socket_file.c',
  'modules/aggregate/requests.c',
  'modules/authority/policy_file.c',
  'modules/authority/requests.c',
  'modules/authority/store.c',
  'modules/bfd/bfdd.c',
  'modules/bfd/link.c',
  'modules/bfd/message.c',
  'modules/bfd/requests.c',
  'modules/bfd/registry.c',
  'modules/bfd/restart_file.c',
  'modules/fastprobe/requests.c',
  'modules/lease/fence/address.c',
  'modules/lease/fence/fence.c',
  'modules/lease/requests.c',
)
libsl_ports_plain = static_library('sl_ports_plain', ports_plain_sources, include_directories: root_inc,
  objects: libsl_ports_base.extract_all_objects(recursive: false),
  dependencies: [dep_starling, dep_threads, dep_acl, dep_mnl, dep_jansson])
dep_ports_plain = declare_dependency(link_with: libsl_ports_plain, dependencies: [dep_starling, dep_threads, dep_acl, dep_mnl, dep_jansson],
  include_directories: root_inc)

# pkg-config does not list drivers, but the ring driver's API is called directly.
dep_net_ring = cc.find_library('rte_net_ring')

ports_sources = files(
  'device/interface_changes.c',
  'device/link_watch.c',
  'device/port.c',
  'device/port_fault.c',
  'device/port_read.c',
  'device/port_ring.c',
  'device/port_sampler.c',
  'device/xstats.c',
  'device/port_udp.c',
  'device/rx_filter.c',
  'device/share.c',
  'device/rss.c',
  'device/udp_socket.c',
  'device/workarounds/doorbell.c',
  'device/workarounds/driver_filter.c',
  'device/workarounds/driver_socket.c',
  'device/workarounds/kernel_missed.c',
  'device/workarounds/memif_guard.c',
  'telemetry/handlers.c',
  'telemetry/telemetry.c',
)
subdir('device')
dpdk_pch = get_option('precompile') ? 'device/precompiled.h' : []
libsl_ports = static_library('sl_ports', ports_sources, include_directories: root_inc, c_pch: dpdk_pch,
  dependencies: [dep_ports_plain, dep_dpdk, dep_net_ring])
net_sources = files(
  'net/address_guard.c',
  'net/arp.c',
  'net/icmp.c',
  'net/mld.c',
  'net/nd.c',
  'net/neighbor.c',
  'net/neighbor_table.c',
  'net/net.c',
  'net/next_hop.c',
  'modules/bfd/bfd.c',
  'modules/lease/responder.c',
)
libsl_net = static_library('sl_net', net_sources, include_directories: root_inc, c_pch: dpdk_pch,
  dependencies: [dep_ports_plain, dep_dpdk])
dep_ports = declare_dependency(link_with: [libsl_ports, libsl_net],
  dependencies: [dep_ports_plain, dep_dpdk, dep_net_ring], include_directories: root_inc)

# A subproject builds only the libraries.
if meson.is_subproject()
  subdir_done()
endif

subdir('device/workarounds')

# libcurl is loaded on demand at run time.
authority_sources = files(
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
  'modules/authority/cli/write_result.c',
  'modules/authority/cli/policies.c',
  'modules/authority/cli/revocation.c',
  'modules/authority/cli/revoke.c',
  'modules/bfd/cli/bfd.c',
  'modules/fastprobe/cli/neighbors.c',
  'modules/lease/cli/vip.c',
)
subdir('cli')
subdir('cli/top')
subdir('web')
subdir('kube')
