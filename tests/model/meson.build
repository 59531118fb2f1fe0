table_model = executable('table-model', 'main.c', 'promise.c', 'rules.c', 'search.c', 'steps.c', include_directories: root_inc,
  override_options: ['optimization=2'])
