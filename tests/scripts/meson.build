test('long-parts', find_program('python3'), args: files('long_parts_test.py'), suite: 'tools')
test('run-long', find_program('python3'), args: files('run_long_test.py'), suite: 'tools')
test('run-suites', find_program('python3'), args: files('run_suites_test.py'), suite: 'tools')
test('configure', find_program('python3'), args: files('configure_test.py'), suite: ['tools', 'compiles'])
test('install-deps', find_program('python3'), args: files('install_deps_test.py'), suite: 'scripts')
test('package', find_program('python3'), args: files('package_test.py'), suite: ['scripts', 'slow'], timeout: 180)
test('sim-compare', find_program('python3'), args: files('sim_compare_test.py'), suite: 'tools')
test('bench-figures', find_program('python3'), args: files('bench_figures_test.py'), suite: 'tools')
test('bench-cluster', find_program('python3'), args: [files('bench_cluster_test.py'), meson.project_build_root()], suite: 'tools',
  depends: [starlingd, starling_cli, starling_bench, bench_embedded_node, bench_memberlist_node], timeout: 300)
test('bench-replicate', find_program('python3'), args: [files('replicate_test.py'), meson.project_build_root()], suite: 'tools',
  depends: [starling_cli, starling_bench, starling_sim], timeout: 300)
test('hooks', find_program('python3'), args: files('hooks_test.py'), suite: 'tools')
test('guards', find_program('python3'), args: [files('guards_test.py'), cc.cmd_array()[-1]], suite: ['tools', 'compiles'], timeout: 120)
test('lint', find_program('python3'), args: [files('lint_test.py'), meson.project_build_root()], suite: ['tools', 'compiles'], timeout: 180)
test('pages', find_program('python3'), args: files('pages_test.py'), suite: 'scripts')
test('lease-model', find_program('python3'), args: files('lease_model_test.py'), suite: ['tools', 'compiles'], timeout: 120)
test('table-model', find_program('python3'), args: [files('table_model_test.py'), table_model, 'Quick'], suite: 'tools', timeout: 300)
test('cases', find_program('python3'),
  args: [files('cases_test.py'), unit_tests, control_tests, sim_tests], suite: 'scripts')
test('manual', find_program('python3'),
  args: [files('manual_test.py'), starling_cli, starlingd, starling_web, meson.project_source_root() / 'ports/programs/cli/starling.1',
    meson.project_source_root() / 'dataplane/daemon/starlingd.8', meson.project_source_root() / 'ports/programs/web/starling-web.8',
    starling_kube, meson.project_source_root() / 'ports/programs/kube/starling-kube.8'],
  suite: 'scripts')
foreach name, unit : {'service': service, 'web-service': web_service, 'bind-service': bind_service}
  test(name, find_program('python3'), args: [files('service_test.py'), unit], suite: 'scripts')
endforeach
test('starling-demo', find_program('python3'), args: [files('starling_demo_test.py'), starling_demo, starlingd, starling_cli, starling_web],
  suite: 'scripts', timeout: 180, priority: 1)
test('demo', find_program('python3'), args: [files('demo_test.py'), meson.project_build_root()],
  depends: [starlingd, starling_cli, starling_web, starling_bench], suite: 'tools', timeout: 300, is_parallel: false)
test('bind', find_program('python3'), args: files('bind_test.py'), suite: 'scripts')
test('hardening', find_program('python3'), args: [files('hardening_test.py'), starlingd, starling_cli, starling_web, starling_kube], suite: 'scripts')
test('standard-files', find_program('python3'),
  args: [files('standard_files_test.py'), starlingd, starling_cli, starling_web, starling_sim], suite: 'scripts')
test('dissector', find_program('python3'), args: files('dissector_test.py'), suite: 'tools', timeout: 120)
test('examples', find_program('python3'), args: files('examples_test.py'), suite: 'scripts')
test('installed', find_program('python3'), args: [files('installed_test.py'), meson.project_build_root()], suite: ['tools', 'compiles'],
  depends: [libraries, starling_cli, starling_web], timeout: 400)
test('subproject', find_program('python3'), args: files('subproject_test.py'), suite: ['tools', 'compiles'])
test('abi-growth', find_program('python3'), args: [files('abi_growth_test.py'), meson.project_build_root(), cc.cmd_array()[-1]],
  suite: ['tools', 'compiles'], depends: libraries, timeout: 300)
test('abi', find_program('python3'), args: meson.project_source_root() / 'scripts/dev/abi', suite: ['tools', 'compiles'])
