# Needs kubectl, and for Kubernetes' own types also Node.js.
test('manifests', find_program('python3'), args: [files('manifests_test.py'), starlingd], suite: 'tools', timeout: 120)
# Needs root and kubectl.
test('pods', find_program('python3'), args: [files('pods.py'), meson.project_build_root()],
  depends: [starlingd, starling_cli, starling_web], suite: 'tools', timeout: 300)
