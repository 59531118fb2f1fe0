# Every change, by the scripts that people run by hand.
name: check
on: [push, pull_request, workflow_call]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    # Privileged, because tests make network namespaces, and ThreadSanitizer needs fixed addresses.
    container: { image: "debian:12", options: "--privileged" }
    steps:
      # With git, the checkout is a repository, as on a developer's machine.
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates
      - uses: actions/checkout@v4
      - run: .ci/run
  aarch64:
    runs-on: ubuntu-latest
    # Privileged, because the tests start programs for aarch64, and the kernel must know who runs them.
    container: { image: "debian:12", options: "--privileged" }
    steps:
      - uses: actions/checkout@v4
      - run: scripts/dev/cross-build --test
