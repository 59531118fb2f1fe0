executable('record-cost', 'record_cost.cc', '../../tests/embed/network.cc', include_directories: root_inc,
  dependencies: [dep_libstarling, dep_starling, gtest], build_by_default: false, kwargs: test_program)
