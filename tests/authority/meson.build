# Tests of the policy stores. The etcd tests are skipped unless etcd is installed.
authority_tests = executable('authority-tests',
  custom_target(output: 'authority.cc', kwargs: unity, input: files(
    'etcd_access_test.cc', 'etcd_call_test.cc', 'etcd_faults_test.cc', 'etcd_outage_test.cc', 'etcd_test.cc',
    'file_test.cc', 'http_test.cc', 'mgr_test.cc', 'saved_policies_test.cc', 'writer_test.cc')),
  'etcd_server.cc', 'fault_proxy.cc', 'follower.cc', '../lab/fixture/process.cc',
  objects: libsl_dataplane.extract_objects('modules/authority/authority_mgr.c'),
  include_directories: root_inc, dependencies: [dep_authority, dep_options, gtest], kwargs: test_program)
test('authority', authority_tests, protocol: 'gtest', suite: 'unit', timeout: 600, priority: 1)
