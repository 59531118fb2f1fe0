sim_test_paths = configuration_data({
    'SL_SCENARIOS': '"@0@"'.format(meson.project_source_root() / 'bench' / 'sim' / 'scenarios'),
    'SL_SIM_PROGRAM': '"@0@"'.format(starling_sim.full_path())})
sim_test_depends = [starling_sim, libsl_protocol]

# Sanitizers change which symbols the library references.
if get_option('b_sanitize') == 'none'
  sim_test_paths.set_quoted('SL_LIBRARY', libsl_protocol.full_path())
endif

configure_file(output: 'test_paths.h', configuration: sim_test_paths)
sim_sources = files(
    'authority_test.cc', 'curve_test.cc', 'faults_test.cc', 'statistics_test.cc', 'identity_test.cc', 'invariants_test.cc', 'generations_test.cc', 'fastprobe_test.cc', 'network_test.cc', 'owner_test.cc', 'pairs_test.cc', 'segments_test.cc', 'planes_test.cc',
    'program_test.cc', 'rate_test.cc', 'repairs_test.cc', 'replay_test.cc', 'run_test.cc', 'scenario_test.cc', 'byte_window_test.cc', 'sessions_test.cc', 'shipped_test.cc', 'state_test.cc', 'swarm_test.cc', 'tally_test.cc',
    'memory_test.cc', 'rtt_test.cc', 'wheel_test.cc')
sim_tests = executable('sim-tests', custom_target(output: 'sim.cc', kwargs: unity, input: sim_sources),
  dependencies: [dep_sim, gtest], kwargs: test_program)
test('sim', sim_tests, depends: sim_test_depends, protocol: 'gtest', suite: 'sim', timeout: 300)
if has_scale
  test('scale', find_program('python3'), args: [files('scale_test.py'), meson.project_build_root()],
    depends: [starling_scale, starling_sim, starling_bench, starlingd, starling_cli], suite: 'tools', timeout: 300)
endif
