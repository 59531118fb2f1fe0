subdir('rate')
subdir('sim')
subdir('scale')
