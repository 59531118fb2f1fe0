libsl_agent = static_library('sl_agent', files('agent.c', 'udp.c', 'watch.c'), include_directories: root_inc,
  dependencies: [dep_embed, dep_threads])
# What an agent shares with the daemon. These files need only the C library, and so libstarling needs no further package.
libsl_ports_base = static_library('sl_ports_base', files(
    '../dns/joiner.c',
    '../dns/resolver.c',
    '../dns/seed.c',
    '../os/disk_thread.c',
    '../os/key_file.c',
    '../os/log.c',
    '../os/log_event.c',
    '../os/loop.c',
    '../os/plain_text.c',
  ), include_directories: root_inc, dependencies: [dep_starling, dep_threads])
