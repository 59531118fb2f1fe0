# Generating shell completions runs a built program, which a cross build may be unable to do.
if meson.can_run_host_binaries()
  completion_tables = custom_target('completion-tables', output: 'tables.sh', capture: true,
    command: executable('completion-tables', 'main.c', cli_commands, include_directories: root_inc,
      dependencies: [dep_cli, dep_doctor, dep_top, dep_options]))
  bash_completion = custom_target('bash-completion', output: 'starling', capture: true,
    command: ['cat', completion_tables, files('candidates.sh', 'bash.sh')], install: true,
    install_dir: get_option('datadir') / 'bash-completion' / 'completions')
  install_symlink('starlingd', pointing_to: 'starling',
    install_dir: get_option('datadir') / 'bash-completion' / 'completions')
  zsh_completion = custom_target('zsh-completion', output: '_starling', capture: true,
    command: ['cat', files('compdef'), completion_tables, files('candidates.sh', 'zsh.sh')], install: true,
    install_dir: get_option('datadir') / 'zsh' / 'vendor-completions')
else
  message('No completion for shells: programs of this build do not run here.')
endif
