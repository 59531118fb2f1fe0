# Bundles the web UI into one file. It needs uPlot, which `scripts/install-deps --pictures` fetches from npm.
uplot = 'node_modules/uplot'
uplot_advice = 'uPlot is not installed; run scripts/install-deps --pictures, which gets it from npm'
has_live_page = get_option('web_ui').require(fs.exists(uplot / 'package.json'), error_message: uplot_advice).allowed()
if has_live_page
  live_page = custom_target('page', output: 'page.html',
    command: [find_program('python3'), files('join.py'), '@OUTPUT@', '@INPUT@'],
    input: files('index.html', uplot / 'LICENSE', uplot / 'dist/uPlot.min.css', 'page.css',
      uplot / 'dist/uPlot.iife.min.js', 'main.js'),
    depend_files: files('alarms.js', 'curves.js', 'details.js', 'figures.js', 'filters.js', 'frames.js', 'groups.js',
      'layout.js', 'legend.js', 'map.js', 'members.js', 'neighbors.js', 'node.js', 'numbers.js', 'paint.js', 'patch.js',
      'selection.js', 'source.js', 'state.js', 'status.js', 'stores.js', 'stream.js', 'suspicions.js', 'table.js',
      'text.js', 'timeline.js', 'times.js', 'updates.js', 'view.js'))
elif get_option('web_ui').auto()
  message('The web UI is left out: ' + uplot_advice)
endif
