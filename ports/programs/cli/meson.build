# The executable is defined in the top-level meson.build, so that it is built as build/starling.
cli_sources = files(
  'cli.c',
  'commands/capture.c',
  'commands/cert.c',
  'commands/event.c',
  'commands/events.c',
  'commands/keys.c',
  'commands/kv.c',
  'commands/members.c',
  'commands/membership.c',
  'commands/node.c',
  'commands/query.c',
  'commands/service.c',
  'commands/stats.c',
  'event_show.c',
  'fail.c',
  'group_reruns.c',
  'handler.c',
  'hdr_file.c',
  'item.c',
  'member.c',
  'payload.c',
  'table.c',
  'text.c',
  'yang_export.c',
)
libsl_cli = static_library('sl_cli', cli_sources, module_commands, include_directories: root_inc,
  dependencies: [dep_authority, dep_ports_plain, dep_jansson, dep_smartcols, dep_zlib])
dep_cli = declare_dependency(link_with: libsl_cli, include_directories: root_inc,
  dependencies: [dep_authority, dep_ports_plain, dep_jansson, dep_smartcols, dep_zlib, cc.find_library('m')])
# The command table is outside the library because it refers to commands in other components.
cli_commands = files('commands.c')
