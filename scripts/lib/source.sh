# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Exports the source tree and the public key for packages and releases. Source this after common.sh.
. "$ROOT/scripts/packaging/addresses.conf"

# debian_version VERSION: converts 1.2.0-rc1 to 1.2.0~rc1, which dpkg sorts before 1.2.0.
debian_version() { tr - '~' <<<"$1"; }

# source_checksums DIRECTORY: lists every file with its SHA-256. After upgrading uPlot with npm, write this to uplot.sha256.
source_checksums() (
    cd "$1" && find . ! -type d -print0 | LC_ALL=C sort -z | xargs -0 sha256sum
)

# source_export DIRECTORY VERSION: copies HEAD, or an unpacked release, to a new directory. The copy reports VERSION and
# builds without git or npm. Files from git get the commit's timestamp.
source_export() {
    local uplot=ports/programs/web/page/node_modules/uplot
    [[ -d $ROOT/$uplot ]] || die "uPlot is not installed, and the package would have no web UI; run scripts/install-deps --package"
    mkdir -p "$1/${uplot%/*}"
    if [[ -e $ROOT/.git ]]; then
        git -C "$ROOT" archive HEAD | tar -x -C "$1"
    else # an unpacked release, which may contain build output
        tar -c -C "$ROOT" --exclude='./build*' --exclude=./packages --exclude=node_modules . | tar -x -C "$1"
    fi
    cp -rLT "$ROOT/$uplot" "$1/$uplot"
    # Verify uPlot's checksums, because git does not track its files and would not show modifications.
    source_checksums "$1/$uplot" | diff "$1/ports/programs/web/page/uplot.sha256" - >&2 ||
        die "$uplot does not match ports/programs/web/page/uplot.sha256; run 'npm ci' in ports/programs/web/page"
    echo "$2" >"$1/.version"
}

# export_signing_key KEY: prints the public key with which gpg signs for KEY. Exporting by name would include every key
# whose name contains KEY, and apt would trust them all.
export_signing_key() {
    local fingerprint
    fingerprint=$(gpg --quiet --local-user "$1" --armor --detach-sign --status-fd 3 3>&1 </dev/null >/dev/null |
        awk '$2 == "SIG_CREATED" { print $8; exit }')
    gpg --armor --export "${fingerprint:?}"
}
