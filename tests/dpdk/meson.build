# EAL starts once per process.
test('dpdk-net', executable('net-tests', 'icmp_test.cc', 'checksum_test.cc', 'mine_test.cc', 'net_rx_test.cc', 'net_tx_test.cc', 'next_hop_test.cc',
    dependencies: [dep_ports, gtest], kwargs: dpdk_test_program),
  protocol: 'gtest', suite: 'dpdk')

test('dpdk-neighbour', executable('neighbour-tests', 'neighbour_test.cc', 'address_guard_test.cc',
    dependencies: [dep_ports, gtest], kwargs: dpdk_test_program),
  protocol: 'gtest', suite: 'dpdk')

foreach name : ['ping', 'port', 'spread', 'udp_socket']
  test('dpdk-' + name, executable(name + '-tests', name + '_test.cc', dependencies: [dep_ports, gtest], kwargs: dpdk_test_program),
    protocol: 'gtest', suite: 'dpdk')
endforeach

foreach name, more : {'handoff': ['checker_test.cc'], 'idle': [], 'node': ['bfd_keeper_test.cc', 'node_keys_test.cc'], 'runtime': [], 'worker': ['bfd_test.cc', 'capture_test.cc', 'worker_stranger_test.cc', 'worker_way_test.cc']}
  test('dpdk-' + name, executable(name + '-tests', name + '_test.cc', more, dependencies: [dep_dataplane, dep_threads, gtest],
    kwargs: dpdk_test_program),
    protocol: 'gtest', suite: 'dpdk', timeout: 300)
endforeach

test('attach', executable('attach-tests', 'attach_test.cc', 'attach_change_test.cc', 'attach_guest_test.cc', 'attach_operator_test.cc', 'attach_options_test.cc', 'attach_packet_test.cc', 'attach_planes_test.cc', 'attach_reader_test.cc', 'attach_worker_test.cc', 'graph.c', c_args: '-DALLOW_EXPERIMENTAL_API',
  dependencies: [dep_libstarling_dpdk, dep_ports, dep_threads, dep_urcu, gtest],
  kwargs: dpdk_test_program), protocol: 'gtest', suite: 'dpdk', timeout: 300)

# With an engine of its own.
test('alone-check', executable('alone-check-tests', 'alone_check_test.cc', '../../dataplane/cores/alone_check.c',
    dependencies: [dep_dpdk.partial_dependency(compile_args: true), gtest], include_directories: root_inc, kwargs: dpdk_test_program),
  protocol: 'gtest', suite: 'dpdk')

test('usual', executable('usual-tests', 'usual_test.cc', dependencies: [dep_dataplane, gtest], kwargs: dpdk_test_program),
  protocol: 'gtest', suite: 'dpdk')

test('neighbour-race', executable('neighbour-race', 'neighbour_race_test.cc', dependencies: [dep_ports, dep_threads, gtest],
  kwargs: dpdk_test_program), protocol: 'gtest', suite: 'race')

test('clock', executable('clock-tests', 'clock_test.cc', dependencies: [dep_dataplane, dep_threads, gtest],
  kwargs: dpdk_test_program), protocol: 'gtest', suite: ['dpdk', 'race'])

test('joiner', executable('joiner-tests', 'hook_test.cc', 'joiner_test.cc', 'reload_test.cc', 'self_saver_test.cc', dependencies: [dep_dataplane, dep_threads, gtest],
  kwargs: dpdk_test_program), protocol: 'gtest', suite: 'dpdk')

test('telemetry', executable('telemetry-tests', 'telemetry_test.cc', dependencies: [dep_ports, dep_jansson, dep_threads, gtest],
  kwargs: dpdk_test_program), protocol: 'gtest', suite: 'dpdk')

test('sandbox', executable('sandbox-tests', 'sandbox_test.cc', dependencies: [dep_dataplane, dep_threads, gtest],
  kwargs: dpdk_test_program), protocol: 'gtest', suite: 'dpdk')

daemon_paths = declare_dependency(compile_args: ['-DSL_DAEMON_PROGRAM="@0@"'.format(starlingd.full_path()), sanitized])
test('daemon', executable('daemon-tests', 'daemon_test.cc', 'daemon_again_test.cc', 'daemon_hook_test.cc', 'daemon_refusal_test.cc', 'daemon_remedy_test.cc',
    dependencies: [gtest, daemon_paths], include_directories: root_inc, kwargs: test_program),
  depends: [starlingd, starling_cli], protocol: 'gtest', suite: 'dpdk', timeout: 300, priority: 1)

bench_paths = declare_dependency(compile_args: ['-DSL_BENCH_PROGRAM="@0@"'.format(starling_bench.full_path()),
  '-DSL_BENCH_HAS_MEMBERLIST=@0@'.format(bench_memberlist.length())])
test('bench', executable('bench-tests', 'bench_test.cc', '../../bench/rate/sums.c', dependencies: [gtest, bench_paths],
    include_directories: root_inc, kwargs: test_program),
  depends: [starling_bench, bench_memberlist], protocol: 'gtest', suite: ['dpdk', 'tools'], timeout: 300)
