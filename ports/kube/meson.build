# The program itself is put together in the top meson.build, so that it is built as build/starling-kube.
kube_rules = files('rules.c')
kube_sources = kube_rules + files('client.c', 'controller.c', 'main.c')
