# These are separate executables because EAL can be initialized only once per process.
test('dpdk-net', executable('net-tests',
    custom_target(output: 'net.cc', kwargs: unity, input: files('net/icmp_test.cc', 'net/checksum_test.cc', 'net/prefilter_test.cc', 'net/net_rx_test.cc', 'net/net_tx_test.cc', 'net/next_hop_test.cc', 'net/probe_table_test.cc')),
    dependencies: [dep_ports, gtest], kwargs: dpdk_test_program),
  protocol: 'gtest', suite: 'dpdk')

test('dpdk-neighbor', executable('neighbor-tests',
    custom_target(output: 'neighbor.cc', kwargs: unity, input: files('net/neighbor_test.cc', 'net/address_guard_test.cc')),
    dependencies: [dep_ports, gtest], kwargs: dpdk_test_program),
  protocol: 'gtest', suite: 'dpdk')

foreach name : ['ping', 'port', 'rss', 'udp_socket']
  test('dpdk-' + name, executable(name + '-tests', 'device' / name + '_test.cc', dependencies: [dep_ports, gtest], kwargs: dpdk_test_program),
    protocol: 'gtest', suite: 'dpdk')
endforeach

foreach name, sources : {
  'handoff': ['datapath/handoff_test.cc', 'datapath/checker_test.cc'],
  'idle': ['datapath/idle_test.cc'],
  'node': ['daemon/node_test.cc', 'daemon/node_keys_test.cc', 'modules/bfd/bfd_mgr_test.cc'],
  'runtime': ['datapath/runtime_test.cc'],
  'worker': ['datapath/worker_test.cc', 'datapath/capture_test.cc', 'datapath/worker_unknown_sender_test.cc',
    'datapath/worker_pipeline_test.cc', 'modules/bfd/bfd_test.cc'],
}
  test('dpdk-' + name, executable(name + '-tests', custom_target(output: name + '.cc', kwargs: unity, input: sources),
    dependencies: [dep_dataplane, dep_threads, gtest], kwargs: dpdk_test_program),
    protocol: 'gtest', suite: 'dpdk', timeout: 300)
endforeach

test('attach', executable('attach-tests',
    custom_target(output: 'attach.cc', kwargs: unity, input: files('libstarling-dpdk/attach_test.cc', 'libstarling-dpdk/attach_change_test.cc', 'libstarling-dpdk/attach_guest_test.cc', 'libstarling-dpdk/attach_lease_test.cc', 'libstarling-dpdk/attach_table_test.cc', 'libstarling-dpdk/attach_notice_test.cc', 'libstarling-dpdk/attach_operator_test.cc', 'libstarling-dpdk/attach_options_test.cc', 'libstarling-dpdk/attach_packet_test.cc', 'libstarling-dpdk/attach_planes_test.cc', 'libstarling-dpdk/attach_queue_test.cc', 'libstarling-dpdk/attach_reader_test.cc', 'libstarling-dpdk/attach_sampler_test.cc', 'libstarling-dpdk/attach_shard_test.cc', 'libstarling-dpdk/attach_worker_test.cc')),
    'libstarling-dpdk/graph.c', c_args: '-DALLOW_EXPERIMENTAL_API',
  dependencies: [dep_libstarling_dpdk, dep_ports, dep_threads, dep_urcu, gtest],
  kwargs: dpdk_test_program), protocol: 'gtest', suite: 'dpdk', timeout: 300)

# This test provides a stub engine.
test('isolation-check', executable('isolation-check-tests', 'datapath/isolation_check_test.cc', '../../dataplane/datapath/isolation_check.c',
    dependencies: [dep_dpdk.partial_dependency(compile_args: true), gtest], include_directories: root_inc, kwargs: dpdk_test_program),
  protocol: 'gtest', suite: 'dpdk')

test('deaf-watch', executable('deaf-watch-tests', 'datapath/deaf_watch_test.cc', '../../dataplane/datapath/deaf_watch.c',
    dependencies: [dep_dpdk.partial_dependency(compile_args: true), gtest], include_directories: root_inc, kwargs: dpdk_test_program),
  protocol: 'gtest', suite: 'dpdk')

test('predicted', executable('predicted-tests', 'datapath/predicted_test.cc', dependencies: [dep_dataplane, gtest], kwargs: dpdk_test_program),
  protocol: 'gtest', suite: 'dpdk')

test('neighbor-race', executable('neighbor-race', 'net/neighbor_race_test.cc', dependencies: [dep_ports, dep_threads, gtest],
  kwargs: dpdk_test_program), protocol: 'gtest', suite: ['race', 'slow'])

test('clock', executable('clock-tests', 'datapath/clock_test.cc', dependencies: [dep_dataplane, dep_threads, gtest],
  kwargs: dpdk_test_program), protocol: 'gtest', suite: ['dpdk', 'race'])

test('joiner', executable('joiner-tests',
    custom_target(output: 'joiner.cc', kwargs: unity, input: files('daemon/hook_test.cc', 'daemon/joiner_test.cc', 'daemon/reload_test.cc', 'daemon/self_saver_test.cc')),
    dependencies: [dep_dataplane, dep_threads, gtest],
  kwargs: dpdk_test_program), protocol: 'gtest', suite: 'dpdk')

test('telemetry', executable('telemetry-tests', 'telemetry_test.cc', dependencies: [dep_ports, dep_jansson, dep_threads, gtest],
  kwargs: dpdk_test_program), protocol: 'gtest', suite: 'dpdk')

test('sandbox', executable('sandbox-tests', 'daemon/sandbox_test.cc', dependencies: [dep_dataplane, dep_threads, gtest],
  kwargs: dpdk_test_program), protocol: 'gtest', suite: 'dpdk')

daemon_paths = declare_dependency(compile_args: ['-DSL_DAEMON_PROGRAM="@0@"'.format(starlingd.full_path()), sanitized])
test('daemon', executable('daemon-tests',
    custom_target(output: 'daemon.cc', kwargs: unity, input: files('daemon/daemon_test.cc', 'daemon/daemon_restart_test.cc', 'daemon/daemon_hook_test.cc', 'daemon/daemon_startup_error_test.cc', 'daemon/daemon_remedy_test.cc')),
    dependencies: [gtest, daemon_paths], include_directories: root_inc, kwargs: test_program),
  depends: [starlingd, starling_cli], protocol: 'gtest', suite: 'dpdk', timeout: 300, priority: 1)

bench_paths = declare_dependency(compile_args: ['-DSL_BENCH_PROGRAM="@0@"'.format(starling_bench.full_path()),
  '-DSL_BENCH_HAS_MEMBERLIST=@0@'.format(bench_memberlist.length())])
test('bench', executable('bench-tests', 'bench_test.cc', '../../bench/rate/sums.c', dependencies: [gtest, bench_paths],
    include_directories: root_inc, kwargs: test_program),
  depends: [starling_bench, bench_memberlist], protocol: 'gtest', suite: ['bench', 'tools'], timeout: 300)

test('bench-search', executable('bench-search-tests', 'bench_search_test.cc', '../../bench/rate/report.c', '../../bench/output.c',
    dependencies: [dep_ports, dep_cli, gtest], kwargs: dpdk_test_program), protocol: 'gtest', suite: ['bench', 'tools'])
