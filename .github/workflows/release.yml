# Builds and publishes a release for each tag such as v1.2.0 or v1.2.0-rc1. See CONTRIBUTING.md for the one-time setup.
name: release
on:
  push:
    tags: ["v[0-9]*"]
permissions:
  contents: read
jobs:
  check:
    uses: ./.github/workflows/check.yml
  build:
    runs-on: ubuntu-latest
    # Privileged, because the packages are built in mount namespaces.
    container: { image: "debian:12", options: "--privileged" }
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates
      - uses: actions/checkout@34e114876b0b11c390a56381ad16ebd13914f8d5 # v4.3.1
        with: { fetch-depth: 0, persist-credentials: false }
      # The checkout belongs to the runner's user, and the container runs as root.
      - run: git config --global --add safe.directory '*'
      - run: scripts/install-deps --release
      - run: scripts/dev/try-release
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with: { name: release, path: packages/release }
  # Rebuilds the files of the build job on another runner, so that one compromised job cannot alter them.
  reproducible:
    needs: build
    runs-on: ubuntu-latest
    container: { image: "debian:12", options: "--privileged" }
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates
      - uses: actions/checkout@34e114876b0b11c390a56381ad16ebd13914f8d5 # v4.3.1
        with: { fetch-depth: 0, persist-credentials: false }
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: scripts/test --long reproducible
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with: { name: release, path: packages/release }
      - run: scripts/install-deps --release
      - run: scripts/release --verify
  # Only this job sees the signing key. It is unprivileged, builds nothing, and waits for the environment's reviewers.
  publish:
    needs: [check, build, reproducible]
    environment: release
    permissions:
      contents: write
    runs-on: ubuntu-latest
    container: { image: "debian:12" }
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates gh gpg gpg-agent apt-utils
      - uses: actions/checkout@34e114876b0b11c390a56381ad16ebd13914f8d5 # v4.3.1
        with: { fetch-depth: 0, persist-credentials: false }
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with: { name: release, path: packages/release }
      - name: Import the signing key
        env:
          RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
        run: printenv RELEASE_KEY | gpg --batch --import
      - name: Sign the release
        run: |
          scripts/release --sign "$(gpg --list-secret-keys --with-colons | awk -F: '$1 == "fpr" { print $10; exit }')"
      - name: Publish its files
        env:
          GH_TOKEN: ${{ github.token }}
          PRERELEASE: ${{ contains(github.ref_name, '-rc') }}
        run: |
          find packages/release -maxdepth 1 -type f -exec gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" \
            --prerelease="$PRERELEASE" --title "Starling ${GITHUB_REF_NAME#v}" --notes-file packages/release/NOTES.md {} +
      # A module in a subdirectory needs its own tag. It comes last, because Go's proxy never forgets a version.
      - name: Tag the Go module
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh api "repos/$GITHUB_REPOSITORY/git/refs" -f ref="refs/tags/ports/bindings/go/$GITHUB_REF_NAME" -f sha="$(git rev-parse HEAD)"
