top_sources = files(
  'draw.c',
  'summary.c',
  'reader.c',
  'roster.c',
  'screen.c',
  'terminal.c',
  'top.c',
  'view.c',
)
libsl_top = static_library('sl_top', top_sources, include_directories: root_inc, dependencies: [dep_cli, dep_ncurses])
# Keep the flags of ncurses private: its _XOPEN_SOURCE conflicts with the tests' precompiled header.
dep_top = declare_dependency(link_with: libsl_top, include_directories: root_inc,
  dependencies: [dep_cli, dep_ncurses.partial_dependency(link_args: true)])
