# Tests every change with the same scripts that developers run locally.
name: check
on: [push, pull_request, workflow_call]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    # Privileged because the tests create network namespaces and ThreadSanitizer needs ASLR disabled.
    # The image is Debian 12 with Node.js 26.
    container: { image: "node:26-bookworm", options: "--privileged" }
    steps:
      # Install git first, so that the checkout is a real repository.
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates
      - uses: actions/checkout@34e114876b0b11c390a56381ad16ebd13914f8d5 # v4.3.1
        with: { fetch-depth: 0 } # scripts/lint finds the new files in the history
      # The checkout belongs to the runner's user, and the container runs as root.
      - run: git config --global --add safe.directory '*'
      - run: .ci/run
  aarch64:
    runs-on: ubuntu-latest
    # Privileged because QEMU must be registered with binfmt_misc to run aarch64 programs.
    container: { image: "debian:12", options: "--privileged" }
    steps:
      - uses: actions/checkout@34e114876b0b11c390a56381ad16ebd13914f8d5 # v4.3.1
      - run: scripts/dev/cross-build --test
