# The public headers, and the libraries that export their functions.
starling_headers = files(
  'agent.h',
  'alarm.h',
  'burst.h',
  'dpdk.h',
  'endpoint.h',
  'event.h',
  'members.h',
  'node.h',
  'group.h',
  'pool.h',
  'retire.h',
  'sizes.h',
  'socket.h',
  'state.h',
  'status.h',
  'table.h',
  'version.h',
)
install_headers(starling_headers, subdir: 'starling')
exported = files('exported.map')
starling_notice = executable('starling-notice', kwargs: notice_program, install: true,
  install_dir: get_option('libdir') / notice_subdir, install_tag: 'library')
meson.add_devenv({'STARLING_NOTICE': starling_notice.full_path()})
# A DNS lookup thread may outlive its agent, so dlclose() must not unmap the library.
libstarling = shared_library('starling', link_whole: [libsl_embed, libsl_agent], link_with: libsl_ports_base, dependencies: [dep_lib, dep_acl, dep_jansson],
  link_args: '-Wl,-z,nodelete,--version-script=' + meson.current_source_dir() / 'exported.map', link_depends: [exported, starling_notice],
  version: library_version, install: true, install_tag: 'library')
make_archive = [files('archive.sh'), find_program('ld'), find_program('objcopy'), find_program('ar')]
libstarling_static = custom_target('libstarling.a', input: [exported, libsl_embed, libsl_agent, libsl_ports_base, libsl_protocol],
  output: 'libstarling.a',
  command: [make_archive, '@OUTPUT@', '@INPUT0@', '@INPUT1@', '@INPUT2@', '--', '@INPUT3@', '@INPUT4@'],
  build_by_default: true, install: true,
  install_dir: get_option('libdir'), install_tag: 'library')
dep_libstarling = declare_dependency(link_with: libstarling, include_directories: include_directories('..'))
# Used when Starling is a Meson subproject.
meson.override_dependency('starling', get_option('default_library') != 'static' ? dep_libstarling :
  declare_dependency(link_with: libstarling_static, dependencies: [dep_lib, dep_acl, dep_jansson], include_directories: include_directories('..')))
# `pkg-config --static` only adds flags, so it still names the shared library. A separate package puts that library after
# the archive, where --as-needed drops it. cgo rejects --push-state.
pkgconfig = import('pkgconfig')
pkgconfig.generate(name: 'starling-shared', description: 'Internal to starling.pc; use that package instead',
  version: library_version,
  libraries: '-L${libdir} -lstarling')
pkgconfig.generate(name: 'starling', description: 'Cluster membership and failure detection inside a program',
  version: library_version,
  requires: 'starling-shared', requires_private: ['jansson', 'libacl', 'libsodium', 'nettle'],
  libraries_private: ['-L${libdir}', '-l:libstarling.a', '-Wl,--as-needed', '-pthread', '-lm'] +
    (dep_ipsec_mb.found() ? ['-lIPSec_MB'] : []))
