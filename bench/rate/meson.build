bench_sources = files(
  '../command_line.c',
  '../output.c',
  'compare.c',
  'crowd.c',
  'emulated_members.c',
  'baseline.c',
  'flow.c',
  'frames.c',
  'generate.c',
  'generator.c',
  'load.c',
  'main.c',
  'packet.c',
  'peer.c',
  'report.c',
  'sealing.c',
  'session.c',
  'sums.c',
  'tested_node.c',
  'trial.c',
)

# The memberlist peer for `starling-bench compare`. It is built offline, and only if Debian's packages are installed.
memberlist = get_option('memberlist').require(fs.is_dir('/usr/share/gocode/src/github.com/hashicorp/memberlist'),
  error_message: 'memberlist is not installed; run scripts/install-deps --optional')
go = find_program('go', required: memberlist)
bench_memberlist = []
if go.found()
  bench_memberlist += custom_target('starling-bench-memberlist', input: 'memberlist/main.go', output: 'starling-bench-memberlist',
    command: [go, 'build', '-o', '@OUTPUT@', '@INPUT@'], build_by_default: true,
    env: {'GO111MODULE': 'off', 'GOFLAGS': '', 'GOPATH': '/usr/share/gocode'})
endif
