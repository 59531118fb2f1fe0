gtest = declare_dependency(dependencies: [dependency('gtest', main: true), dependency('threads')])
# Tests take longer to compile than to run, and -O0 halves clang's compile time.
test_program = {'override_options': ['optimization=0']}
dpdk_test_program = test_program
if get_option('precompile') and meson.get_compiler('cpp').get_id() == 'clang'
  # Precompile the common headers and their template instantiations once, into a shared object file. clang requires
  # matching CPU flags, so the DPDK tests have a separate precompiled header.
  once = ['-fpch-instantiate-templates', '-fpch-codegen']
  foreach name, options : {'plain': [], 'dpdk': [dep_dpdk.partial_dependency(compile_args: true)]}
    carrier = static_library('pch-' + name, 'pch_carrier.cc', cpp_pch: 'pch' / name + '.h', cpp_args: once, pic: false,
      dependencies: [gtest, options], kwargs: test_program)
    header = carrier.full_path() + '.p' / name + '.h.pch'
    code = custom_target('pch-' + name + '-code', depends: carrier, output: 'pch-' + name + '.o',
      command: [meson.get_compiler('cpp').cmd_array(), '-c', '-fPIE', header, '-o', '@OUTPUT@'])
    # Listing a generated header as a source makes ninja build the precompiled header first.
    made = custom_target('pch-' + name + '-made', depends: carrier, output: 'pch-' + name + '-made', command: ['touch', '@OUTPUT@'])
    set_variable(name + '_pch', {'cpp_args': ['-include-pch', header], 'sources': [code, made]})
  endforeach
  dpdk_test_program = test_program + dpdk_pch
  test_program += plain_pch
endif
# Arguments of a custom_target() that merges test files into the compile units that its outputs name.
unity = {'command': [find_program('python3'), files('unity.py'), '@INPUT@', '--', '@OUTPUT@']}
subdir('unit')
subdir('authority')
subdir('dpdk')
subdir('embed')
subdir('fuzz')
subdir('page')
subdir('compat')
subdir('deploy')
subdir('lab')
subdir('chaos')
subdir('checker')
subdir('monitoring')
subdir('sessions')
subdir('matrix')
subdir('model')
subdir('docs')
subdir('peer')
subdir('sim')
# This comes last because it lists the test cases of the other executables.
subdir('scripts')
