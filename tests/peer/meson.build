# A second implementation of lib/wire/WIRE.md. Debian's python3-cryptography is for the system's Python.
peer_python = find_program('/usr/bin/python3', 'python3')
test('peer-vectors', peer_python, args: ['-B', files('vectors_test.py')], suite: 'scripts')
test('peer-merge', peer_python, args: ['-B', files('merge_test.py')], suite: 'scripts')
test('peer', peer_python, args: ['-B', files('join_test.py'), meson.project_build_root()],
  depends: [starlingd, starling_cli], suite: 'lab', timeout: 300, is_parallel: false, priority: 1)
test('peer-limits', peer_python, args: ['-B', files('limits_test.py'), meson.project_build_root()],
  depends: [starlingd, starling_cli], suite: ['lab', 'slow'], timeout: 300, is_parallel: false, priority: 1)
test('example-module', peer_python, args: ['-B', files('banner_test.py')], suite: ['lab', 'tools', 'compiles'], timeout: 300)
