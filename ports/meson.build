# These sources link no DPDK, so that the command line, which uses them too, starts at once.
ports_plain_sources = files(
  'authority/store.c',
  'bfd/bfdd.c',
  'bfd/bfdd_links.c',
  'bfd/bfdd_news.c',
  'bfd/link.c',
  'bfd/message.c',
  'bfd/wanted.c',
  'control/answers.c',
  'control/capture.c',
  'control/sanitize.c',
  'control/client.c',
  'control/command.c',
  'control/connection.c',
  'control/listen.c',
  'control/refusal.c',
  'control/rights.c',
  'control/server.c',
  'control/service_manager.c',
  'control/session.c',
  'control/state.c',
  'credentials/credential_file.c',
  'credentials/node_credentials.c',
  'device/address_lock.c',
  'device/interface.c',
  'device/kernel_address.c',
  'device/memif_socket.c',
  'device/own_address.c',
  'device/ping.c',
  'device/spec.c',
  'device/spec_argument.c',
  'device/spec_check.c',
  'device/xdp_program.c',
  'gate/address.c',
  'gate/filter.c',
  'gate/link.c',
  'gate/netlink.c',
  'gate/program.c',
  'gate/sweep.c',
  'keys/key_file.c',
  'keys/packet_opener.c',
  'loop/disk_thread.c',
  'loop/lock_file.c',
  'loop/saved_file.c',
  'loop/loop.c',
  'loop/opener.c',
  'loop/privilege.c',
  'loop/socket_file.c',
  'seeds/lookup.c',
  'seeds/resolver.c',
  'seeds/seed.c',
  'text/character.c',
  'text/endpoint_text.c',
  'text/log.c',
  'text/log_event.c',
  'text/log_format.c',
  'text/log_rate.c',
  'text/process_name.c',
  'text/quantity.c',
  'text/standard_files.c',
  'text/tag_list.c',
  'text/typo.c',
)
libsl_ports_plain = static_library('sl_ports_plain', ports_plain_sources, include_directories: root_inc,
  dependencies: [dep_starling, dep_threads])
dep_ports_plain = declare_dependency(link_with: libsl_ports_plain, dependencies: [dep_starling, dep_threads],
  include_directories: root_inc)

# pkg-config names no drivers; this one has functions that we call.
dep_net_ring = cc.find_library('rte_net_ring')

ports_sources = files(
  'device/doorbell.c',
  'device/driver_socket.c',
  'device/kernel_missed.c',
  'device/link_watch.c',
  'device/port.c',
  'device/port_read.c',
  'device/port_ring.c',
  'device/port_udp.c',
  'device/share.c',
  'device/spread.c',
  'device/steer.c',
  'device/udp_refusals.c',
  'device/udp_socket.c',
  'device/udp_socket_receive.c',
  'device/udp_socket_send.c',
  'telemetry/answers.c',
  'telemetry/telemetry.c',
)
subdir('device')
dpdk_pch = get_option('precompile') ? 'device/precompiled.h' : []
libsl_ports = static_library('sl_ports', ports_sources, include_directories: root_inc, c_pch: dpdk_pch,
  dependencies: [dep_ports_plain, dep_dpdk, dep_net_ring])
net_sources = files(
  'net/address_guard.c',
  'net/arp.c',
  'net/bfd.c',
  'net/icmp.c',
  'net/nd.c',
  'net/neighbour.c',
  'net/neighbour_entry.c',
  'net/neighbour_table.c',
  'net/net_rx.c',
  'net/net_tx.c',
  'net/served.c',
  'net/usual_headers.c',
  'net/next_hop.c',
)
libsl_net = static_library('sl_net', net_sources, include_directories: root_inc, c_args: of_packet_path, c_pch: dpdk_pch,
  dependencies: [dep_ports_plain, dep_dpdk])
dep_ports = declare_dependency(link_with: [libsl_ports, libsl_net],
  dependencies: [dep_ports_plain, dep_dpdk, dep_net_ring], include_directories: root_inc)

# The rest is for programs of our own.
if meson.is_subproject()
  subdir_done()
endif

# Programs load libcurl when they need it.
authority_sources = files(
  'authority/curl_library.c',
  'authority/etcd.c',
  'authority/etcd_call.c',
  'authority/etcd_list.c',
  'authority/etcd_login.c',
  'authority/etcd_watch.c',
  'authority/etcd_writer.c',
  'authority/fact_file.c',
  'authority/fact_json.c',
  'authority/file_writer.c',
  'authority/http.c',
  'authority/intake.c',
  'authority/saved_facts.c',
  'authority/source.c',
  'authority/watched_file.c',
  'authority/writer.c',
)
libsl_authority = static_library('sl_authority', authority_sources, include_directories: root_inc,
  dependencies: [dep_ports_plain, dep_curl.partial_dependency(compile_args: true, includes: true), dep_jansson])
dep_authority = declare_dependency(link_with: libsl_authority,
  dependencies: [dep_ports_plain, dep_jansson], include_directories: root_inc)

subdir('cli')
subdir('top')
subdir('http')
