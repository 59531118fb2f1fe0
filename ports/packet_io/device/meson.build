# The XDP program for shared ports needs clang's BPF target and the libbpf headers. Without it, starlingd rejects such
# ports. The file is then empty instead of missing, so that share.c is compiled again once clang is found.
dump_xdp = ['true']
clang = find_program('clang-22', 'clang', required: get_option('xdp'))
if clang.found()
  compile_xdp = [clang, '-target', 'bpf', '-O2', '-g', '-ffile-compilation-dir=.', '-c',
    '-idirafter', '/usr/include/@0@-linux-gnu'.format(build_machine.cpu_family())]
  headers = ['-include', 'linux/ipv6.h', '-include', 'bpf/bpf_helpers.h', '-x', 'c', '/dev/null']
  can_compile_xdp = run_command(compile_xdp, headers, '-o', '/dev/null', check: false).returncode() == 0
  if get_option('xdp').require(can_compile_xdp, error_message: 'clang cannot compile for BPF; install libbpf-dev').allowed()
    dump_xdp = ['bash', '-o', 'pipefail', '-c', '"$@" -o - | od -An -v -tx1 | sed "s/[0-9a-f][0-9a-f]/0x&,/g"', 'bash', compile_xdp, '@INPUT@']
  endif
endif
ports_sources += custom_target('share-program', input: 'share.bpf.c', output: 'share_program.inc', capture: true, command: dump_xdp)
