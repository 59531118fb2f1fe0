# Embed the web UI if it can be built, and otherwise a plain index of the resources.
subdir('page')
web_page = has_live_page ? [live_page] : files('index.html')
web_files = custom_target('web-files', output: 'files.c', input: files('embed.py') + web_page + files('openapi.json'),
  command: [find_program('python3'), '@INPUT0@', '@OUTPUT@', '@INPUT1@', '@INPUT2@'])
http_sources = files(
  'cache.c',
  'document.c',
  'stream.c',
  'metric_name.c',
  'metrics.c',
  'reader.c',
  'request.c',
  'resource.c',
  'server.c',
)
libsl_http = static_library('sl_http', http_sources, web_files, include_directories: root_inc,
  dependencies: [dep_cli, dep_microhttpd])
dep_http = declare_dependency(link_with: libsl_http, dependencies: dep_cli, include_directories: root_inc)
