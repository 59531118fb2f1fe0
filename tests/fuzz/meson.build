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
  ['state', 'state', [dep_starling]],
  ['log', 'log', [dep_starling]],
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

# These are short smoke runs. Use `scripts/dev/fuzz` or `scripts/test --long` for longer ones.
if get_option('fuzz')
  foreach target : fuzz_targets
    fuzzer = executable(target[0] + '-fuzz', target[0].underscorify() + '_fuzz.c', dependencies: target[2],
      c_args: '-fsanitize=fuzzer', link_args: '-fsanitize=fuzzer')
    # Inputs with new coverage are saved in `found`, and crashing inputs next to it. Override libFuzzer's crash status
    # of 77, which Meson would count as a skip.
    found = meson.current_build_dir() / 'found' / target[0]
    test(target[0] + '-fuzz', fuzzer, suite: 'fuzzing', timeout: 120, args: ['-max_total_time=4', '-create_missing_dirs=1',
      '-max_len=9000', '-error_exitcode=1', '-artifact_prefix=' + found + '-', found,
      meson.current_source_dir() / 'corpus' / target[1]])
  endforeach
endif
