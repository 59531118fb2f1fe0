test('matrix', find_program('python3'), args: ['-B', files('matrix.py'), meson.project_build_root()],
  depends: [starlingd, starling_cli], suite: ['lab', 'tools'], timeout: 300, is_parallel: false, priority: 1)
test('matrix-verdict', find_program('python3'), args: ['-B', files('verdict_test.py')], suite: 'scripts')
