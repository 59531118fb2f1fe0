checker_agent = executable('checker-agent', 'agent.c', dependencies: [dep_libstarling, dep_threads], link_depends: clock_step)
test('replication-checker', find_program('python3'),
  args: ['-B', files('check.py'), meson.project_build_root(), '--seeds=3', '--rounds=1'],
  depends: [checker_agent, starling_cli], suite: ['lab', 'tools'], timeout: 120, is_parallel: false, priority: 1)
