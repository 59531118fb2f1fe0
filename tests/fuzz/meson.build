# Each NAME_fuzz.c is linked into a corpus regression test and a libFuzzer executable.
dep_merlin = declare_dependency(dependencies: dep_starling, include_directories: root_inc,
  link_with: static_library('merlin', 'merlin.c', dependencies: dep_starling, include_directories: root_inc))
fuzz_targets = [
  # name, corpus, dependencies
  ['frame', 'frame', [dep_starling]],
  ['fast', 'frame', [dep_starling, dep_merlin]],
  ['sealed', 'frame', [dep_starling, dep_merlin]],
  ['bfd', 'bfd', [dep_starling]],
  ['engine', 'engine', [dep_starling]],
  ['cluster', 'cluster', [dep_embed]],
  ['lease', 'lease', [dep_starling]],
  ['query', 'query', [dep_starling]],
  ['state', 'state', [dep_starling]],
  ['log', 'log', [dep_starling]],
  ['table', 'table', [dep_starling]],
  ['policy', 'policy', [dep_starling]],
  ['policy-json', 'policy-json', [dep_authority]],
  ['sign', 'sign', [dep_starling]],
  ['bfdd', 'bfdd', [dep_ports_plain]],
  ['spec', 'spec', [dep_ports_plain]],
  ['credential', 'credential', [dep_ports_plain]],
  ['control-server', 'control-server', [dep_ports_plain]],
  ['control-client', 'control-client', [dep_ports_plain]],
  ['config', 'config', [dep_options]],
  ['keys', 'keys', [dep_ports_plain]],
  ['captured', 'captured', [dep_ports_plain]],
  ['http', 'http', [dep_http]],
  ['scenario', 'scenario', [dep_sim]],
  ['net', 'net', [dep_ports]],
  ['predicted', 'frame', [dep_dataplane, dep_merlin]],
]
corpus_test = static_library('corpus-test', 'corpus_test.cc', include_directories: root_inc, dependencies: gtest,
  override_options: 'optimization=0')
foreach target : fuzz_targets
  source = target[0].underscorify() + '_fuzz.c'
  test(target[0] + '-corpus', executable(target[0] + '-corpus', source, link_whole: corpus_test,
    dependencies: target[2] + [gtest], kwargs: test_program, link_language: 'cpp'),
    args: meson.current_source_dir() / 'corpus' / target[1], protocol: 'gtest', suite: ['fuzz', 'slow'], timeout: 120)
endforeach

# `scripts/dev/fuzz` and `scripts/test --long fuzz` run these.
if get_option('fuzz')
  foreach target : fuzz_targets
    executable(target[0] + '-fuzz', target[0].underscorify() + '_fuzz.c', dependencies: target[2],
      c_args: '-fsanitize=fuzzer', link_args: '-fsanitize=fuzzer')
  endforeach
endif
