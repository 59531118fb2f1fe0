project('starling', ['c', 'cpp'],
  version: '1.0.0-rc4',
  license: 'BSD-3-Clause',
  meson_version: '>=1.0.0',
  default_options: ['warning_level=2', 'buildtype=release', 'b_ndebug=false'])

# The libraries omit a suffix such as -rc1 from their version. The major version is their soname version.
library_version = meson.project_version().split('-')[0]

cc = meson.get_compiler('c')
fs = import('fs')
foreach language : get_option('tests') and not meson.is_subproject() ? ['c', 'cpp'] : ['c']
  compiler = meson.get_compiler(language)
  if not compiler.version().version_compare(compiler.get_id() == 'gcc' ? '>=16' : '>=22')
    error('found @0@ @1@, but Starling needs GCC 16 or Clang 22; run CC=clang-22 CXX=clang++-22 meson setup <new build folder>'.format(
      compiler.get_id(), compiler.version()))
  endif
endforeach
# Debian 12's Meson does not know these standards as values of c_std and cpp_std.
add_project_arguments('-std=gnu23', language: 'c')
add_project_arguments('-std=gnu++23', language: 'cpp')
add_project_arguments('-Wconversion', '-Wshadow', '-Wmissing-prototypes', '-Wstrict-prototypes', '-Wvla',
  '-D_GNU_SOURCE', language: 'c')
# The code relies on an initializer zeroing the whole of a union, as bpf() demands. clang does that by default.
if cc.get_id() == 'gcc'
  add_project_arguments('-fzero-init-padding-bits=unions', language: 'c')
endif
# Keep gcc from using `rep` instructions for small memset and memcpy. Their startup costs as much as a record lookup.
add_project_arguments(cc.get_supported_arguments(
  '-mmemset-strategy=vector_loop:256:noalign,libcall:-1:noalign',
  '-mmemcpy-strategy=vector_loop:256:noalign,libcall:-1:noalign'), language: 'c')
# C++ does not get -Wshadow, which would flag C functions that have the same name as a struct.
add_project_arguments('-D_GNU_SOURCE', language: 'cpp')
add_project_arguments(meson.get_compiler('cpp').get_supported_arguments('-fzero-init-padding-bits=unions'), language: 'cpp')
# Only tests use C++. They compile 20% faster without exceptions, and link five times faster with mold than with ld.
add_project_arguments('-fno-exceptions', language: 'cpp')
# Debian builds GoogleTest as C++17, so it lacks the printers for char8_t that its headers would use.
add_project_arguments('-fno-char8_t', language: 'cpp')
# Newer versions of Meson check the indexes of containers by default, so do that everywhere.
add_project_arguments('-D_GLIBCXX_ASSERTIONS=1', language: 'cpp')
if get_option('tests') and not meson.is_subproject()
  add_project_link_arguments(meson.get_compiler('cpp').get_supported_link_arguments('-fuse-ld=mold'), language: 'cpp')
endif

# New warnings from a newer compiler must not break a parent project's build.
if meson.is_subproject()
  add_project_arguments('-Wno-error', language: ['c', 'cpp'])
endif

# Hardening for C code. Indirect branch tracking is omitted because Linux does not enforce it in userspace.
add_project_arguments(cc.get_supported_arguments('-fstack-protector-strong', '-fcf-protection=return'), language: 'c')
add_project_link_arguments('-Wl,-z,relro,-z,now', language: 'c')
# _FORTIFY_SOURCE requires optimization, and is redundant with sanitizers.
if get_option('b_sanitize') == 'none' and get_option('optimization') in ['1', '2', '3', 's']
  add_project_arguments('-D_FORTIFY_SOURCE=3', language: 'c')
endif
# The static libraries are prelinked with `ld -r`, which needs machine code instead of LTO bytecode.
if get_option('b_lto')
  add_project_arguments(cc.first_supported_argument('-ffat-lto-objects', '-fno-lto'), language: 'c')
endif
# libFuzzer needs coverage instrumentation in all code. Other programs get the hooks for it from the ASan runtime.
if get_option('fuzz')
  if cc.get_id() != 'clang'
    error('option fuzz: libFuzzer comes with clang; run CC=clang-22 CXX=clang++-22 meson setup -Dfuzz=true <build folder>')
  endif
  add_project_arguments('-fsanitize=fuzzer-no-link', language: 'c')
endif

# Include paths start at the project root, so that each #include shows the dependency between components. Only the
# public headers use <starling/...>.
root_inc = include_directories('.', 'lib')

dep_threads = dependency('threads')
dep_sodium = dependency('libsodium')
dep_jansson = dependency('jansson', version: '>=2.13')
dep_acl = dependency('libacl')
# Treat DPDK's headers as system headers, because they fail -Wconversion.
dep_dpdk = dependency('libdpdk', version: '>=22.11', include_type: 'system', required: get_option('dpdk'))

subdir('lib')
subdir('ports/programs/notice')
subdir('ports/bindings/c')
subdir('lib/starling')
if not dep_dpdk.found()
  if get_option('dpdk').auto() and not meson.is_subproject()
    warning('DPDK 22.11 or later was not found, so only libstarling is built; for the programs, run scripts/install-deps')
  endif
  alias_target('libraries', libstarling, libstarling_static, starling_notice)
  subdir_done()
endif
dep_urcu = dependency('liburcu-qsbr')
dep_mnl = dependency('libmnl')
if not meson.is_subproject()
  dep_zlib = dependency('zlib')
  dep_ncurses = dependency('ncursesw')
  dep_smartcols = dependency('smartcols', version: '>=2.31')
  dep_microhttpd = dependency('libmicrohttpd', version: '>=0.9.75')
  dep_curl = dependency('libcurl', version: '>=7.87')
  dep_seccomp = dependency('libseccomp', version: '>=2.5')
endif
subdir('ports')
subdir('dataplane')
if meson.is_subproject()
  subdir_done()
endif

starling_web = executable('starling-web', 'ports/programs/web/main.c', dependencies: dep_http, pie: true, install: true)
starling_kube = executable('starling-kube', kube_sources, dependencies: [dep_ports_plain, dep_curl, dep_microhttpd], pie: true, install: true)
starling_cli = executable('starling', 'ports/programs/cli/main.c', cli_commands, dependencies: [dep_cli, dep_doctor, dep_top], pie: true, install: true)
starlingd = executable('starlingd', starlingd_sources, dependencies: dep_dataplane, pie: true, install: true,
  install_dir: get_option('sbindir'), kwargs: dpdk_program)
starling_demo = configure_file(input: 'scripts/packaging/demo/starling-demo', output: 'starling-demo', copy: true,
  install_dir: get_option('bindir'))
install_man('scripts/packaging/demo/starling-demo.1')
subdir('dataplane/config/completion')
subdir('bench')
starling_bench = executable('starling-bench', bench_sources, dpdk_overrides, include_directories: root_inc, kwargs: dpdk_program,
  c_pch: get_option('precompile') ? 'ports/packet_io/device/precompiled.h' : [], dependencies: [dep_attached, dep_dataplane, dep_cli],
  link_with: libsl_agent, install: true)
starling_sim = executable('starling-sim', sim_main, dependencies: dep_sim, install: true)
programs = [starlingd, starling_cli, starling_web, starling_kube, starling_bench, starling_sim, bench_memberlist, libraries]
if meson.can_run_host_binaries()
  programs += [bash_completion, zsh_completion]
endif
# Everything that `meson install --no-rebuild` needs, without the tests.
alias_target('programs', programs)
install_man('ports/programs/cli/starling.1', 'ports/programs/web/starling-web.8', 'dataplane/daemon/starlingd.8',
  'ports/management/alarms/starling-alarms.7', 'bench/starling-bench.1',
  'ports/programs/kube/starling-kube.8', 'bench/starling-sim.1')
# systemd searches lib/systemd/system under both /usr and /usr/local.
service = configure_file(input: 'scripts/packaging/systemd/starlingd.service.in', output: 'starlingd.service',
  configuration: {'bindir': get_option('prefix') / get_option('bindir'), 'sbindir': get_option('prefix') / get_option('sbindir')},
  install_dir: get_option('prefix') / 'lib' / 'systemd' / 'system')
web_service = configure_file(input: 'scripts/packaging/systemd/starling-web.service.in', output: 'starling-web.service',
  configuration: {'bindir': get_option('prefix') / get_option('bindir')},
  install_dir: get_option('prefix') / 'lib' / 'systemd' / 'system')
bind_service = configure_file(input: 'scripts/packaging/systemd/starling-bind@.service.in', output: 'starling-bind@.service',
  configuration: {'libexecdir': get_option('prefix') / get_option('libexecdir')},
  install_dir: get_option('prefix') / 'lib' / 'systemd' / 'system')
install_data('scripts/packaging/systemd/starling.sysusers', rename: 'starling.conf', install_dir: get_option('prefix') / 'lib' / 'sysusers.d')
install_data('scripts/packaging/systemd/starling-bind', install_dir: get_option('libexecdir') / 'starling', install_mode: 'rwxr-xr-x')
install_data('scripts/packaging/prometheus/alerts.yml', 'scripts/packaging/prometheus/dashboard.json',
  install_dir: get_option('datadir') / 'starling' / 'prometheus')
install_data('ports/programs/cli/starling.yang', install_dir: get_option('datadir') / 'yang' / 'modules' / 'starling')
install_data('scripts/packaging/wireshark/starling.lua', install_dir: get_option('datadir') / 'starling')
install_data('scripts/packaging/starlingd.conf.example', install_dir: get_option('datadir') / 'doc' / 'starling')
summary({'web_ui': has_live_page, 'xdp': dump_xdp != ['true'], 'ipsec_mb': dep_ipsec_mb.found(), 'memberlist': go.found()},
  section: 'Optional features', bool_yn: true)
if get_option('tests')
  subdir('tests')
  subdir('bench/records') # uses fixtures of the tests
endif
