test('alert-rules', find_program('python3'), args: files('rules_test.py'), suite: 'tools', timeout: 300)
