# The companion is installed with the library, in a directory that lets several sonames and architectures coexist.
notice_subdir = 'starling' + library_version.split('.')[0]
libsl_companion = static_library('sl_companion', 'companion.c', 'program.c', include_directories: root_inc, dependencies: [dep_embed, dep_threads],
  c_args: ['-DSL_LIBDIR="@0@"'.format(get_option('prefix') / get_option('libdir')), '-DSL_NOTICE_SUBDIR="@0@"'.format(notice_subdir)])
# The program is built next to each shared library, which looks for it there.
notice_program = {'sources': files('main.c', '../../os/udp.c'), 'include_directories': root_inc, 'dependencies': dep_threads, 'pie': true}
