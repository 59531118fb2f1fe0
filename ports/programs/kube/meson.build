# The executable is defined in the top-level meson.build, so that it is built as build/starling-kube.
kube_rules = files('rules.c')
kube_sources = kube_rules + libcurl_setup + files('connections.c', 'controller.c', 'http_client.c', 'main.c', 'prune.c')
