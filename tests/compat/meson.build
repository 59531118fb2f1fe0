subdir('later')
test('compat', find_program('python3'), args: ['-B', files('compat_test.py'), meson.project_build_root()],
  depends: [libraries, starlingd, starling_cli, starling_web], suite: ['tools', 'compiles'], timeout: 300)
