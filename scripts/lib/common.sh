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

# has_version PROGRAM MAJOR: succeeds if the compiler, or node, is installed in that version or a later one.
has_version() {
    local version option=-dumpversion
    [[ $1 != node ]] || option=--version
    version=$("$1" "$option" 2>/dev/null) && version=${version#v} && ((${version%%.*} >= $2))
}

# find_compiler NAME: prints the command for a compiler that can build Starling, which needs GCC 16 or Clang 22.
# For cc and c++, that is GCC if possible. Debian 12 and 13 have no GCC 16, so install-deps adds clang-22 there.
find_compiler() {
    case $1 in
    cc) if has_version gcc 16; then echo gcc; else find_compiler clang; fi ;;
    c++) if has_version g++ 16; then echo g++; else find_compiler clang++; fi ;;
    clang | clang++) if has_version "$1" 22; then echo "$1"; else echo "$1-22"; fi ;;
    *) echo "$1" ;;
    esac
}

# Compiler launcher: ccache, if it is installed and enabled.
CACHED=
[[ -n ${CCACHE_DISABLE-} ]] || ! command -v ccache >/dev/null || CACHED='ccache '

# Precompiled headers are slower than a compiler cache.
PRECOMPILE=-Dprecompile=$([[ -n $CACHED ]] && echo false || echo true)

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
    CC=$CACHED$(find_compiler "$cc") CXX=$CACHED$(find_compiler "$cxx") meson setup "$dir" "$ROOT" "$@"
}

# Sets up build/, which the demos and scripts/test share. clang++ and mold build the tests fastest, but the demos do not
# install them. Meson cannot switch compilers, so the setup is repeated if the available tools have changed; Ninja keeps
# the objects whose commands stay the same. A directory that was set up in another way is used as it is.
configure_shared() {
    local dir=$ROOT/build cxx=c++ has_tests=false
    local stamp=$dir/meson-private/starling-setup
    ! hash "$(find_compiler clang++)" mold 2>/dev/null || cxx=clang++
    ! pkg-config --exists gtest openssl || has_tests=true
    local setup=("${CC:-cc}" "${CXX:-$cxx}" --buildtype=release "$PRECOMPILE" "-Dtests=$has_tests")
    [[ ! -f $stamp || $(<"$stamp") == "${setup[*]}" ]] || rm -f "$dir/build.ninja" "$dir/meson-private/cmd_line.txt" || return
    if [[ ! -f $dir/meson-private/cmd_line.txt ]]; then
        mkdir -p "${stamp%/*}" && echo "${setup[*]}" >"$stamp" || return
    fi
    configure build "${setup[@]}"
}

# Meson options for ASan and UBSan, with just enough debug information for stack traces. Two savings shorten the
# build of the tests by a third: a failed check does not return, and UBSan omits its checks of each access, most of
# which ASan also makes. The fuzzers keep those.
SANITIZER_OPTIONS=(-Doptimization=1 -Ddebug=true "-Db_sanitize=address,undefined" -Db_lundef=false)
SANITIZER_FLAGS='-g1 -fno-sanitize-recover=all'
# shellcheck disable=SC2034  # used by some of the scripts
ASAN_BUILD_OPTIONS=("${SANITIZER_OPTIONS[@]}" -D{c,cpp}_args="$SANITIZER_FLAGS -fno-sanitize=null,object-size")
# shellcheck disable=SC2034  # used by some of the scripts
FUZZ_BUILD_OPTIONS=("${SANITIZER_OPTIONS[@]}" -D{c,cpp}_args="$SANITIZER_FLAGS" -Dfuzz=true)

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

# show_progress LABEL: reads a command's output. On a terminal, it keeps the latest step of Ninja or apt on one line.
show_progress() {
    local line step='^(\[[0-9]+/[0-9]+\]|Get:[0-9]+|(Unpacking|Setting up) [^ ]{1,25})'
    while IFS= read -r line; do
        [[ ! -t 1 || ! $line =~ $step ]] || printf '\r\e[K%s %s' "$1" "${BASH_REMATCH[0]}"
    done
    [[ ! -t 1 ]] || printf '\r\e[K%s' "$1"
}

# quietly DESCRIPTION COMMAND...: prints one progress line, and writes the command's output to a log. If the command
# fails, it keeps the log and prints its end. `set -e` has no effect within the command.
quietly() (
    label="$PROGRAM: $1 ..." began=$SECONDS
    log=$(mktemp -t starling-XXXXXX.log) || exit
    trap 'rm -f "$log"' EXIT
    printf '%s' "$label"
    if "${@:2}" 2>&1 | tee "$log" | show_progress "$label"; then
        echo " $((SECONDS - began)) s"
        exit 0
    fi
    trap - EXIT
    echo " failed"
    tail -n 40 "$log" >&2
    die "$1 failed; see $log for the full output"
)

# install-deps puts the programs for scripts/kube-lab here, if Debian lacks them.
# shellcheck disable=SC2034  # used by some of the scripts
KUBERNETES_PREFIX=/opt/starling-kubernetes
has_cgroups_v1() { [[ -w /sys/fs/cgroup/pids/cgroup.procs ]]; }
