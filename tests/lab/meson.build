# Real nodes in network namespaces, as users run them.
lab_sources = files(
  'address_test.cc',
  'isolation_test.cc',
  'modules/authority/authority_test.cc',
  'capture_test.cc',
  'control_test.cc',
  'shutdown_test.cc',
  'error_test.cc',
  'forwarder_test.cc',
  'leak_test.cc',
  'keys_test.cc',
  'link_test.cc',
  'machine_test.cc',
  'membership_test.cc',
  'modules/checks/health_check_test.cc',
  'modules/fastprobe/neighbor_test.cc',
  'nic_test.cc',
  'operator_test.cc',
  'modules/lease/eligibility_test.cc',
  'modules/lease/owner_test.cc',
  'modules/lease/reload_test.cc',
  'modules/lease/route_test.cc',
  'page_test.cc',
  'planes_test.cc',
  'port_test.cc',
  'query_test.cc',
  'remedy_test.cc',
  'sandbox_test.cc',
  'shared_interface_test.cc',
  'signing_test.cc',
  'state_test.cc',
  'non_member_test.cc',
  'top_test.cc',
  'alarm_test.cc',
  'wire_test.cc',
)
# The example DPDK application with an embedded node.
forwarder = executable('forwarder', '../../scripts/examples/embed/forwarder.c',
  dependencies: [dep_libstarling_dpdk, dep_dpdk], build_by_default: false)
# A module that tests load into a node's process.
inside = shared_module('inside', 'fixture/inside.c', dependencies: dep_threads, override_options: 'b_sanitize=none',
  build_by_default: false)
hung_disk = shared_module('hung_disk', 'fixture/hung_disk.c', override_options: 'b_sanitize=none', build_by_default: false)
slow_fork = shared_module('slow_fork', 'fixture/slow_fork.c', dependencies: dep_threads,
  override_options: 'b_sanitize=none', build_by_default: false)
emulated_nic = shared_module('emulated_nic', 'fixture/emulated_nic.c', dependencies: [dep_dpdk, dep_threads],
  override_options: 'b_sanitize=none', build_by_default: false)
model_nic = shared_module('model_nic', 'nics/model_nic.c', include_directories: root_inc,
  dependencies: [dep_dpdk, dep_threads], override_options: 'b_sanitize=none', build_by_default: false)
many_cpus = shared_module('many_cpus', 'nics/many_cpus.c', override_options: 'b_sanitize=none', build_by_default: false)
configure_file(output: 'test_paths.h', configuration: configuration_data({
    'SL_DAEMON_PROGRAM': '"@0@"'.format(starlingd.full_path()),
    'SL_LATER_PROGRAM': '"@0@"'.format(starlingd_later.full_path()),
    'SL_WEB_PROGRAM': '"@0@"'.format(starling_web.full_path()),
    'SL_FORWARDER_PROGRAM': '"@0@"'.format(forwarder.full_path()),
    'SL_INSIDE_LIBRARY': '"@0@"'.format(inside.full_path()),
    'SL_EMULATED_NIC_LIBRARY': '"@0@"'.format(emulated_nic.full_path()),
    'SL_MODEL_NIC_LIBRARY': '"@0@"'.format(model_nic.full_path()),
    'SL_MANY_CPUS_LIBRARY': '"@0@"'.format(many_cpus.full_path()),
    'SL_HUNG_DISK_LIBRARY': '"@0@"'.format(hung_disk.full_path()),
    'SL_SLOW_FORK_LIBRARY': '"@0@"'.format(slow_fork.full_path()),
    'SL_SANITIZED': get_option('b_sanitize') == 'none' ? 'false' : 'true',
    'SL_CLI_PROGRAM': '"@0@"'.format(starling_cli.full_path()),
    'SL_SOURCE_ROOT': '"@0@"'.format(meson.project_source_root())}))
lab_fixture_sources = files('fixture/environment.cc', 'fixture/lab.cc', 'fixture/node.cc', 'fixture/process.cc')
lab_fixture = static_library('lab-fixture', lab_fixture_sources,
  include_directories: root_inc, dependencies: [dep_jansson, gtest], pic: false,
  kwargs: test_program).extract_objects(lab_fixture_sources)
lab_units = custom_target(input: lab_sources, kwargs: unity, output: ['lab.cc', 'lab.modules.cc'])
test('lab', executable('lab-tests', lab_units, objects: lab_fixture, include_directories: root_inc,
    dependencies: [dep_embed, dep_jansson, gtest], kwargs: test_program),
  depends: [emulated_nic, forwarder, hung_disk, inside, slow_fork, starlingd, starling_cli, starling_web],
  protocol: 'gtest', suite: 'lab', timeout: 600, is_parallel: false, priority: 1)

# Nodes on a model of a PCI NIC, and on DPDK's bonding driver.
nic_sources = files(
  'nics/bond_test.cc',
  'nics/driver_test.cc',
  'nics/deaf_port_test.cc',
  'nics/link_state_test.cc',
)
test('nics', executable('nics-lab-tests', custom_target(output: 'nics.cc', kwargs: unity, input: nic_sources),
    objects: lab_fixture, include_directories: root_inc, kwargs: dpdk_test_program,
    dependencies: [dep_starling, dep_dpdk.partial_dependency(compile_args: true), dep_jansson, gtest]),
  depends: [many_cpus, model_nic, starlingd, starling_cli], protocol: 'gtest', suite: ['lab', 'slow'], timeout: 600,
  is_parallel: false, priority: 1)

# Third-party routers as neighbors.
test('bfd', executable('bfd-lab-tests', 'modules/bfd/bfd_speaker.cc', 'modules/bfd/router.cc',
    custom_target(output: 'bfd.cc', kwargs: unity, input: files('modules/bfd/bfd_node_test.cc', 'modules/bfd/bfd_test.cc', 'modules/bfd/bfdd_test.cc')),
    objects: lab_fixture, include_directories: root_inc, dependencies: [dep_ports_plain, dep_jansson, gtest], kwargs: test_program),
  depends: [starlingd, starling_cli], protocol: 'gtest', suite: 'lab', timeout: 600, is_parallel: false, priority: 1)

# Mixed-version clusters.
test('lab-versions', executable('versions-lab-tests', 'versions_test.cc', objects: lab_fixture, include_directories: root_inc,
    dependencies: [dep_starling, dep_jansson, gtest], kwargs: test_program),
  depends: [starlingd, starlingd_later, starling_cli], protocol: 'gtest', suite: ['lab', 'tools'], timeout: 300,
  is_parallel: false, priority: 1)

# The session replication example, between kernel TCP endpoints.
balancer = executable('balancer', '../../scripts/examples/embed/balancer.c',
  dependencies: [dep_libstarling_dpdk, dep_dpdk], build_by_default: false)
test('balancer', find_program('python3'), args: [files('balancer_test.py'), balancer], suite: ['lab', 'slow'], timeout: 600,
  is_parallel: false, priority: 1)

# A client in another language.
test('python-client', find_program('python3'), args: [files('client_test.py'), meson.project_build_root()],
  depends: [starlingd, starling_cli], suite: 'lab', timeout: 300, is_parallel: false, priority: 1)

# HTTP API clients.
test('web-answers', find_program('python3'), args: [files('web_test.py'), meson.project_build_root()],
  depends: [starlingd, starling_cli, starling_web], suite: 'lab', timeout: 300, is_parallel: false, priority: 1)
test('prometheus', find_program('python3'), args: [files('prometheus_test.py'), meson.project_build_root(),
    meson.project_source_root() / 'scripts/packaging/prometheus'],
  depends: [starlingd, starling_cli, starling_web], suite: ['lab', 'tools'], timeout: 300, is_parallel: false, priority: 1)

test('appliance', find_program('python3'), args: [files('appliance_test.py'), meson.project_build_root()],
  depends: [starlingd, starling_cli], suite: ['lab', 'slow'], timeout: 600, is_parallel: false, priority: 1)

# The memif workarounds hook into a static DPDK in a different way.
starlingd_static = executable('starlingd-static', starlingd_sources, dependencies: dep_dataplane, pie: true,
  kwargs: static_dpdk_program, build_by_default: false)
test('static-dpdk', find_program('python3'),
  args: [files('appliance_test.py'), meson.project_build_root(), '-k', 'memif_client_can_disconnect', '-k', 'handshake'],
  env: {'STARLINGD': starlingd_static.full_path()}, depends: [starlingd_static, starling_cli], suite: ['lab', 'tools'],
  timeout: 600, is_parallel: false, priority: 1)

# Tests of the traffic generator and the benchmark scripts against real nodes.
test('rate', find_program('python3'), args: [files('rate_test.py'), meson.project_build_root()],
  depends: [starlingd, starling_cli, starling_bench], suite: ['lab', 'tools'], timeout: 600, is_parallel: false, priority: 1)
