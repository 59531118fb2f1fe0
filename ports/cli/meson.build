# The executable is defined in the top-level meson.build, so that it is built as build/starling.
cli_sources = files(
  'capture.c',
  'cert.c',
  'cli.c',
  'event.c',
  'event_show.c',
  'events.c',
  'fail.c',
  'handler.c',
  'hdr_file.c',
  'item.c',
  'keys.c',
  'member.c',
  'members.c',
  'membership.c',
  'node.c',
  'payload.c',
  'query.c',
  'service.c',
  'yang_export.c',
  'kv.c',
  'stats.c',
  'table.c',
  'text.c',
)
libsl_cli = static_library('sl_cli', cli_sources, module_commands, include_directories: root_inc,
  dependencies: [dep_authority, dep_ports_plain, dep_jansson, dep_smartcols, dep_zlib])
dep_cli = declare_dependency(link_with: libsl_cli, include_directories: root_inc,
  dependencies: [dep_authority, dep_ports_plain, dep_jansson, dep_smartcols, dep_zlib, cc.find_library('m')])
# The command table is outside the library because it refers to commands in other components.
cli_commands = files('commands.c')
