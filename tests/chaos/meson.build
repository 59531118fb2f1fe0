clock_step = shared_module('clock_step', 'clock_step.c', override_options: 'b_sanitize=none')
chaos_agent = executable('chaos-agent', 'agent.c', dependencies: [dep_libstarling, dep_jansson],
  link_depends: clock_step) # so that one target builds all that the test needs
# Tests start in the order of their timeouts. This one mostly waits, so it starts early and overlaps with the others.
test('chaos', find_program('python3'), args: ['-B', files('chaos.py'), meson.project_build_root()],
  depends: [chaos_agent, starlingd, starling_cli], suite: ['lab', 'tools'], timeout: 660, is_parallel: false, priority: 1)
test('chaos-checker', find_program('python3'), args: ['-B', files('checker_test.py')], suite: 'scripts')
