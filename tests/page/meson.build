# Both need Node.js; page_test.mjs also needs a Chromium, and says so if there is none.
node = find_program('node', required: false)
if node.found()
  test('page-logic', node, args: files('logic_test.mjs'), suite: 'scripts')
  if has_live_page
    test('page', node, args: [files('page_test.mjs'), live_page], suite: 'tools', timeout: 120)
  endif
endif
