test('docs-reader', find_program('python3'), args: ['-m', 'doctest', files('session.py', 'coverage_test.py')], suite: 'scripts')
test('docs-sessions', find_program('python3'), args: [files('sessions_test.py'), meson.project_build_root()],
  depends: [starlingd, starling_cli, starling_web], suite: ['lab', 'tools'], timeout: 600, is_parallel: false, priority: 1)
