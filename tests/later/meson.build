# A later version of the library, with record types that this one does not know, so that tests see both side by side.
later_sources = files('later.c')
foreach file : lib_sources
  if file != lib_tables[0]
    later_sources += file
  endif
endforeach
libstarling_later = static_library('starling-later', later_sources, version_source, include_directories: root_inc,
  c_args: ['-include', meson.current_source_dir() / 'types.h'], dependencies: dep_lib, override_options: 'optimization=0')
# A module that the test loads, because one program cannot hold both versions. Its own names stay its own.
starling_later = shared_module('starling-later-module', link_whole: libstarling_later,
  link_args: '-Wl,-Bsymbolic', dependencies: dep_lib, override_options: 'b_lundef=false')
# All of the later version is linked, so nothing is left to take from this version's library.
starlingd_later = executable('starlingd-later', starlingd_sources, link_whole: libstarling_later,
  dependencies: dep_dataplane)

configure_file(output: 'test_paths.h', configuration: configuration_data({
    'SL_LATER_LIBRARY': '"@0@"'.format(starling_later.full_path())}))
test('versions', executable('versions-tests', files('versions_test.cc', '../unit/cluster.cc'),
    dependencies: [dep_starling, gtest], kwargs: test_program),
  depends: starling_later, protocol: 'gtest', suite: ['sim', 'tools'])
