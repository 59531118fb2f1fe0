bench_embedded_node = executable('embedded-node', 'embedded_node.c', include_directories: root_inc,
  dependencies: [dep_libstarling, dep_threads])
if bench_memberlist.length() > 0
  bench_memberlist_node = custom_target('memberlist-node', input: 'memberlist_node.go', output: 'memberlist-node',
    command: [go, 'build', '-o', '@OUTPUT@', '@INPUT@'], build_by_default: true,
    env: {'GO111MODULE': 'off', 'GOFLAGS': '', 'GOPATH': '/usr/share/gocode'})
else
  bench_memberlist_node = []
endif
