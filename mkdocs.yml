# The documentation site. Build it with scripts/docs.
site_name: Starling
site_description: Cluster membership, failure detection, and state dissemination on DPDK
site_dir: build/html
strict: true
# starling-doc installs the site, so it must work without a network, and its links without a web server.
use_directory_urls: false
theme:
  name: material
  font: false
  features: [navigation.tabs, navigation.sections, search.highlight]
extra_css: [site.css]
hooks: [scripts/site/hooks.py]
markdown_extensions:
  - def_list
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: {permalink: true, toc_depth: 3}

# source/PATH is the file PATH, relative to the top of the source tree. man/NAME.md is the man page NAME.
nav:
  - Getting started:
      - Overview: index.md
      - Quickstart: quickstart.md
      - Groups and tables: groups-and-tables.md
      - DPDK tutorial: dpdk.md
      - Embedding: embedding.md
      - Session replication: session-replication.md
      - All-active and N+1 gateways: all-active.md
      - Known limitations: limitations.md
  - Concepts:
      - Guarantees: guarantees.md
      - How gossip works: how-gossip-works.md
      - Cluster membership: membership.md
      - Failure detection: failure-detection.md
      - Network partitions and split brain: partitions.md
      - When a node stops serving: availability.md
      - Security overview: security.md
      - Scaling: scaling.md
      - Performance: performance.md
  - How-to guides:
      - Operate:
          - Installation: installation.md
          - Configuration: configuration.md
          - Routine operations: operations.md
          - Upgrades: upgrades.md
          - Monitoring: monitoring.md
          - Prometheus and the web UI: prometheus.md
          - Tuning: tuning.md
          - Kubernetes: kubernetes.md
      - Secure:
          - Key rotation: key-rotation.md
          - Signing and revocation: signing.md
      - Network:
          - VIP failover: vip-failover.md
          - Advanced VIP failover: vip-failover-advanced.md
          - Migrate from keepalived: from-keepalived.md
          - BFD and fast probes: bfd.md
          - Dual-plane networks: dual-plane.md
      - Integrate:
          - State and events: state-and-events.md
          - Hooks: hooks.md
          - Health checks: health-checks.md
          - DPDK l3fwd: l3fwd.md
          - Go: go.md
          - Migrate from memberlist: from-memberlist.md
          - Migrate from Serf: from-serf.md
  - Troubleshooting: troubleshooting.md
  - Reference:
      - Options: reference/options.md
      - Commands: reference/commands.md
      - Metrics: reference/metrics.md
      - Events: reference/events.md
      - Alarms: reference/alarms.md
      - C API: reference/api.md
      - Poll-mode devices: devices.md
      - Membership details: reference/membership-details.md
      - State and message details: reference/state-details.md
      - Embedding details: reference/embedding-details.md
      - Compatibility: compatibility.md
      - Glossary: glossary.md
      - Changelog: source/CHANGELOG.md
      - Man pages:
          - starling(1): man/starling.1.md
          - starlingd(8): man/starlingd.8.md
          - starling-alarms(7): man/starling-alarms.7.md
          - starling-web(8): man/starling-web.8.md
          - starling-kube(8): man/starling-kube.8.md
          - starling-bench(1): man/starling-bench.1.md
          - starling-sim(1): man/starling-sim.1.md
          - starling-demo(1): man/starling-demo.1.md
  - Internals:
      - Architecture: architecture.md
      - Security model: source/SECURITY.md
      - Cryptography: reference/cryptography.md
      - Wire protocol: source/lib/wire/WIRE.md
      - Control protocol: source/ports/management/control/PROTOCOL.md
      - Benchmarks: source/bench/README.md
      - Benchmark results: source/bench/RESULTS.md
      - Simulator: source/bench/sim/README.md
      - Contributing: source/CONTRIBUTING.md
