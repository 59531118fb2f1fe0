# All of these tests need root.
in_image = [starlingd, starling_cli, starling_web, starling_kube]
test('pods', find_program('python3'), args: [files('pods.py'), meson.project_build_root()], depends: in_image, suite: 'lab', timeout: 120)
test('starling-kube', find_program('python3'), args: [files('kube_test.py'), starling_kube, starling_web], suite: 'lab', timeout: 120,
  priority: 1)
# This test runs first because it loads the host heavily. See scripts/kube-lab for its prerequisites.
test('kubernetes', find_program('python3'), args: [files('kubernetes_test.py'), meson.project_build_root(), 'Page'],
  depends: in_image, suite: ['lab', 'tools'], timeout: 360, is_parallel: false, priority: 2)
