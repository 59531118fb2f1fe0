# An instrumented copy of lib/ that reports every memory store. It requires gcc and conflicts with real sanitizers.
has_scale = cc.get_id() == 'gcc' and get_option('b_sanitize') == 'none' and not get_option('b_lto')
if has_scale
  libsl_watched = static_library('sl_watched', lib_sources, version_source, include_directories: root_inc, dependencies: dep_lib,
    c_args: ['-fsanitize=kernel-address', '-U__SANITIZE_ADDRESS__', '-U_FORTIFY_SOURCE', '--param=asan-instrument-reads=0',
      '--param=asan-instrumentation-with-call-threshold=0', '--param=asan-stack=0', '--param=asan-globals=0'],
    override_options: 'optimization=2', build_by_default: false)
  starling_scale = executable('starling-scale', 'main.c', 'overlay.c', '../command_line.c', '../output.c', '../rate/emulated_members.c',
    include_directories: root_inc, link_with: libsl_watched, dependencies: dep_lib, c_args: '-U_FORTIFY_SOURCE',
    link_args: '-Wl,--wrap=memcpy,--wrap=memmove,--wrap=memset', build_by_default: false)
endif
