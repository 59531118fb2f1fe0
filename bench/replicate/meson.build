bench_sources += files(
  'busy_meter.c',
  'command.c',
  'reader.c',
  'replica.c',
  'replica_dpdk.c',
  'replica_udp.c',
  'writer.c',
)
