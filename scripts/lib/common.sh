# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Shared by all shell scripts. Source it after `set -euo pipefail`.

ROOT=$(cd "${BASH_SOURCE[0]%common.sh}../.." && pwd)
PROGRAM=${0##*/}

say() { printf '%s: %s\n' "$PROGRAM" "$*"; }

warn() { printf '%s: %s\n' "$PROGRAM" "$*" >&2; }

die() {
    warn "$*"
    exit 1
}

need_root() {
    [[ $(id -u) -eq 0 ]] || die "$1 needs root; run it with sudo"
}

# Prints why this process cannot create network namespaces, or nothing if it can.
netns_error() {
    local namespace=sl$$-try error
    if [[ $(id -u) -ne 0 ]]; then
        echo "creating network namespaces requires root"
        return
    fi
    error=$(ip netns add "$namespace" 2>&1 && ip netns exec "$namespace" true 2>&1) ||
        echo "cannot create network namespaces (${error%%$'\n'*})"
    ip netns del "$namespace" 2>/dev/null || true
}

# Compiler launcher: ccache, if it is installed.
CACHED=
! command -v ccache >/dev/null || CACHED='ccache '

# configure DIR CC CXX [meson option...]: sets up a build directory unless it is already configured. It also recovers
# from an interrupted setup, in which coredata.dat exists but build.ninja does not.
configure() {
    local dir=$ROOT/$1 cc=$2 cxx=$3
    shift 3
    [[ ! -f $dir/build.ninja || ! -f $dir/meson-info/meson-info.json ]] || return 0
    # Keep the options of a previously configured directory.
    if [[ -f $dir/meson-private/cmd_line.txt && -f $dir/meson-private/coredata.dat ]]; then
        set -- --reconfigure
    else
        rm -f "$dir/meson-private/coredata.dat"
    fi
    CC=$CACHED$cc CXX=$CACHED$cxx meson setup "$dir" "$ROOT" "$@"
}

# Meson options of the build with sanitizers, which has the fuzz targets.
# shellcheck disable=SC2034  # used by some of the scripts
FUZZ_OPTIONS=(-Doptimization=1 -Ddebug=true -Dc_args=-g1 -Dcpp_args=-g1 -Dfuzz=true
    "-Db_sanitize=address,undefined" -Db_lundef=false)

# compile DIR [TARGET...]: builds the targets, or all if none is named, at a low priority.
compile() { nice ninja -C "$ROOT/$1" -j "$(nproc)" "${@:2}"; }

# Runs a long command so that a trap can interrupt it at once; that trap must call stop_child. The command gets a
# process group of its own, so that stop_child also ends the processes that it has started.
CHILD=
interruptibly() {
    local status=0
    set -m
    "$@" </dev/null &
    CHILD=$!
    set +m
    wait "$CHILD" || status=$?
    CHILD=
    return "$status"
}

stop_child() {
    [[ -z $CHILD ]] || kill -- "-$CHILD" 2>/dev/null || true
    CHILD=
}

# install-deps puts the programs for scripts/kube-lab here, if Debian lacks them.
# shellcheck disable=SC2034  # used by some of the scripts
KUBERNETES_PREFIX=/opt/starling-kubernetes
has_cgroups_v1() { [[ -w /sys/fs/cgroup/pids/cgroup.procs ]]; }
