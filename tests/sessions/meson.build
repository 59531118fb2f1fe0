sessions_gateway = executable('sessions-gateway', 'gateway.c', dependencies: dep_libstarling)
test('session-soak', find_program('python3'),
  args: ['-B', files('soak.py'), meson.project_build_root(), '--sessions=100000', '--seconds=8', '--rate=100000', '--interval=2'],
  depends: [sessions_gateway, starling_cli], suite: 'tools', timeout: 300, is_parallel: false)
