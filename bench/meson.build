subdir('rate')
subdir('cluster')
subdir('sim')
subdir('scale')
