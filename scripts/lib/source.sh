# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# The source that packages and releases are made of. Source it after common.sh.
. "$ROOT/scripts/addresses.conf"

# source_export FOLDER VERSION: copies what is committed, or an unpacked release, to a new folder. The copy calls itself VERSION,
# and builds without git and npm. Files from git have the commit's time.
source_export() {
    local uplot=ports/web/page/node_modules/uplot
    [[ -d $ROOT/$uplot ]] || die "uPlot is not installed, and the package would have no live page; run scripts/install-deps --package"
    mkdir -p "$1/${uplot%/*}"
    if [[ -e $ROOT/.git ]]; then
        git -C "$ROOT" archive HEAD | tar -x -C "$1"
    else # something may have been built there since
        tar -c -C "$ROOT" --exclude='./build*' --exclude=./packages --exclude=node_modules . | tar -x -C "$1"
    fi
    cp -r "$ROOT/$uplot" "$1/$uplot"
    echo "$2" >"$1/.version"
}
