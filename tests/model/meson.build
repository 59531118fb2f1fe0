table_model = executable('table-model', 'main.c', 'promise.c', 'rules.c', 'search.c', 'steps.c', include_directories: root_inc,
  override_options: ['optimization=2'])
list_model = executable('list-model', 'lists/rules.c', 'lists/search.c', include_directories: root_inc,
  override_options: ['optimization=3'])
test('list-model', list_model, suite: 'scripts', timeout: 120)
