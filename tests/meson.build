gtest = declare_dependency(dependencies: [dependency('gtest', main: true), dependency('threads')])
# Compiling a test takes longer than running it. Without optimization, clang takes half of the time.
test_program = {'override_options': ['optimization=0']}
dpdk_test_program = test_program
if get_option('precompile') and meson.get_compiler('cpp').get_id() == 'clang'
  # The usual headers are compiled once for all tests, with the templates that these use, and the code of those goes into one object
  # file. clang reads such a header only with the processor's options that it was compiled with, so tests with DPDK have their own.
  once = ['-fpch-instantiate-templates', '-fpch-codegen']
  foreach name, options : {'plain': [], 'dpdk': [dep_dpdk.partial_dependency(compile_args: true)]}
    carrier = static_library('pch-' + name, 'pch_carrier.cc', cpp_pch: 'pch' / name + '.h', cpp_args: once, pic: false,
      dependencies: [gtest, options], kwargs: test_program)
    header = carrier.full_path() + '.p' / name + '.h.pch'
    code = custom_target('pch-' + name + '-code', depends: carrier, output: 'pch-' + name + '.o',
      command: [meson.get_compiler('cpp').cmd_array(), '-c', '-fPIE', header, '-o', '@OUTPUT@'])
    # ninja compiles a program's files only after the headers among its sources.
    made = custom_target('pch-' + name + '-made', depends: carrier, output: 'pch-' + name + '-made', command: ['touch', '@OUTPUT@'])
    set_variable(name + '_pch', {'cpp_args': ['-include-pch', header], 'sources': [code, made]})
  endforeach
  dpdk_test_program = test_program + dpdk_pch
  test_program += plain_pch
endif
subdir('unit')
subdir('authority')
subdir('dpdk')
subdir('embed')
subdir('fuzz')
subdir('page')
subdir('later')
subdir('deploy')
subdir('lab')
subdir('chaos')
subdir('docs')
subdir('peer')
subdir('sim')
# Last: it asks the other programs for their tests.
subdir('scripts')
