# Needs kubectl, and for Kubernetes' own types also Node.js.
test('manifests', find_program('python3'), args: [files('manifests_test.py'), starlingd], suite: 'tools', timeout: 120)
