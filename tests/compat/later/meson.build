# A synthetic next version for mixed-version tests. Each source file includes and extends the one that it replaces.
later_sources = files('later.c', 'claim.c', 'fastpath.c')
foreach file : lib_sources
  if file not in lib_replaceable
    later_sources += file
  endif
endforeach
libstarling_later = static_library('starling-later', later_sources, version_source, include_directories: root_inc,
  c_args: ['-include', meson.current_source_dir() / 'types.h'], dependencies: dep_lib, override_options: 'optimization=0')
# It is a loadable module with private symbols, because one executable cannot link both versions.
starling_later = shared_module('starling-later-module', link_whole: libstarling_later,
  link_args: '-Wl,-Bsymbolic', dependencies: dep_lib, override_options: 'b_lundef=false')
# link_whole resolves every symbol from the future version, so none comes from the current library.
starlingd_later = executable('starlingd-later', starlingd_sources, 'control.c', link_whole: libstarling_later,
  dependencies: dep_dataplane)

configure_file(output: 'test_paths.h', configuration: configuration_data({
    'SL_LATER_LIBRARY': '"@0@"'.format(starling_later.full_path())}))
test('versions', executable('versions-tests', files('versions_test.cc', '../../unit/cluster.cc'),
    dependencies: [dep_starling, gtest], kwargs: test_program),
  depends: starling_later, protocol: 'gtest', suite: ['sim', 'tools'])
