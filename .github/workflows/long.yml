# Runs the parts of `scripts/test --long` every week. The Kubernetes part is omitted, because it needs cgroups v1.
name: long
on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        part: [compile, sanitizers, seeds, model, chaos, checker, sessions, monitoring, matrix, soak, guides, restart, upgrade, release, reproducible, pci, forwarders, aarch64, debian13, sid, fuzz, scenarios]
    runs-on: ubuntu-latest
    # Privileged, because the tests create namespaces and chroots.
    container: { image: "debian:12", options: "--privileged --init" }
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates
      - uses: actions/checkout@34e114876b0b11c390a56381ad16ebd13914f8d5 # v4.3.1
        with: { fetch-depth: 0, persist-credentials: false }
      - run: git config --global --add safe.directory '*'
      # The runner has 16 GB of memory. A simulation of 6,000 nodes needs about 5 GiB, and one of 10,000 up to 19 GiB.
      - run: scripts/test --long ${{ matrix.part }} --jobs 2 --max-nodes 6000
      - if: ${{ !cancelled() }}
        run: sed 's/^/    /' build/long/results.txt >>"$GITHUB_STEP_SUMMARY"
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: ${{ matrix.part }}
          path: |
            build/long
            packages/**/*.deb
            /tmp/starling-chaos-*
            /tmp/starling-checker-*
            /tmp/starling-matrix-*
