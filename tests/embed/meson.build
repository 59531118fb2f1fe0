# These tests link the shared library, like an application. Some also use internals to act as the authority, fill
# tables, inspect keys, inject failures, or bypass argument checks.
embed_sources = files('burst_test.cc', 'calls_test.cc', 'clock_test.cc', 'counters_test.cc', 'drain_test.cc', 'event_test.cc',
    'address_probe_test.cc', 'keys_test.cc', 'adversary_test.cc', 'members_test.cc', 'message_test.cc', 'node_test.cc', 'options_test.cc', 'outage_test.cc', 'owner_test.cc', 'plane_lag_test.cc', 'planes_test.cc',
    'pool_test.cc', 'query_test.cc', 'replicas_test.cc', 'contenders_test.cc', 'snapshot_test.cc', 'state_test.cc', 'stop_test.cc', 'table_test.cc', 'table_merge_test.cc', 'table_operations_test.cc',
    'table_subscriber_test.cc',
    'trust_test.cc', 'unix_time_test.cc',
    'clock_skew_test.cc',
    'version_test.cc',
    'crash_notice_test.cc',
    'shares_test.cc',
    'recurring_fault_test.cc',
    'regroup_test.cc',
    'action_replay_test.cc',
    'stale_policy_test.cc',
    'mass_expiry_test.cc',
    'cert_expiry_test.cc', 'claim_replay_test.cc', 'cpu_budget_test.cc', 'limit_test.cc', 'merge_test.cc', 'node_alarms_test.cc', 'settings_test.cc', 'unreachable_test.cc', 'voter_test.cc',
    'term_test.cc')
embed_tests = executable('embed-tests', custom_target(output: 'embed.cc', kwargs: unity, input: embed_sources), 'network.cc',
  include_directories: root_inc, dependencies: [dep_libstarling, dep_starling, gtest], kwargs: test_program)
# Meson's default MALLOC_PERTURB_ makes calloc() write every node's whole arena, which takes most of the time.
lazy_arenas = {'MALLOC_PERTURB_': '0'}
test('embed', embed_tests, env: lazy_arenas, protocol: 'gtest', suite: 'unit', timeout: 300)
test('embed-race', executable('embed-race', files('network.cc', 'race_test.cc'), include_directories: root_inc,
    dependencies: [dep_libstarling, dep_threads, gtest], kwargs: test_program),
  protocol: 'gtest', suite: ['race', 'slow'])
test('table-churn', executable('table-churn', files('network.cc', 'table_churn_test.cc'), include_directories: root_inc,
    dependencies: [dep_libstarling, dep_starling, dep_threads, gtest], kwargs: test_program),
  env: lazy_arenas, protocol: 'gtest', suite: ['unit', 'race', 'slow'], timeout: 120)
test('agent', executable('agent-tests', 'agent_test.cc', 'agent_control_test.cc', 'agent_socket_test.cc',
    include_directories: root_inc,
    dependencies: [dep_libstarling, dep_ports_plain, dep_threads, gtest], kwargs: test_program),
  protocol: 'gtest', suite: 'race', priority: 1, timeout: 120)
test('companion', executable('companion-tests', 'companion_test.cc', include_directories: root_inc,
    dependencies: [dep_libstarling, dep_threads, gtest], kwargs: test_program),
  env: lazy_arenas, protocol: 'gtest', suite: 'unit', priority: 1, timeout: 120)
test('embed-endurance', executable('embed-endurance', files('network.cc', 'endurance_test.cc'), include_directories: root_inc,
    dependencies: [dep_libstarling, dep_starling, gtest], kwargs: test_program),
  env: lazy_arenas, protocol: 'gtest', suite: ['sim', 'slow'], timeout: 1200)
