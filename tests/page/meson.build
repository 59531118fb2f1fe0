# All need Node.js. The browser tests also need Chromium, and are skipped without it.
node = find_program('node', required: false)
if node.found()
  test('page-logic', node, args: files('logic_test.mjs'), suite: 'scripts')
  if meson.can_run_host_binaries()
    test('site', node, args: [files('site_test.mjs'), meson.project_build_root()],
      depends: [starlingd, starling_cli, starling_web, completion_tables], suite: 'tools', timeout: 300)
  endif
  if has_live_page and meson.can_run_host_binaries()
    test('page', node, args: [files('page_test.mjs'), live_page, meson.project_build_root()],
      depends: [starlingd, starling_cli, starling_web, starling_bench], suite: 'tools', timeout: 600, priority: 2)
  endif
endif
