# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# A whole cluster in a lab: builds programs, starts and watches nodes, and always cleans up. Source it after
# common.sh, with $port and $nodes set before cluster_prepare.
# shellcheck disable=SC2154,SC2034  # the caller sets $port and $nodes and reads $FIGURE
. "$ROOT/scripts/lib/lab.sh"
. "$ROOT/scripts/lib/node.sh"

SERVER_PIDS=() # other programs in the lab, which end after the nodes

servers_stop() {
    [[ ${#SERVER_PIDS[@]} -eq 0 ]] || kill "${SERVER_PIDS[@]}" 2>/dev/null || true
    { wait "${SERVER_PIDS[@]}" || true; } 2>/dev/null
    SERVER_PIDS=()
}

finish() {
    local status=$? node
    trap - EXIT
    trap '' HUP INT TERM
    set +e
    stop_child
    if [[ $status -ne 0 && $status -lt 128 ]]; then
        for node in "${!NODE_PID[@]}"; do node_log "$node"; done
    fi
    nodes_stop || status=1
    servers_stop
    lab_down
    [[ -z $RUN ]] || rm -rf "$RUN"
    exit "$status"
}
trap finish EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM

observe() { python3 "$ROOT/scripts/lib/observe.py" "$@"; }

into_figure() { "$@" >"$RUN/figure"; }

# Sets FIGURE to what a command prints; unlike $(...), it ends at once when the demo is interrupted.
figure() {
    interruptibly into_figure "$@"
    FIGURE=$(tail -n 1 "$RUN/figure")
}

now_ns() { echo "${EPOCHREALTIME/[.,]/}000"; }

everyone() { seq 1 "$nodes"; }

all_but() { everyone | grep -vx "$1"; }

# Only the programs that run in a lab: all tests take many times as long.
install_and_build() {
    [[ -z ${STARLING_BUILD-} ]] || return 0
    interruptibly "$ROOT/scripts/install-deps" || warn "continuing without these packages; Meson will check the dependencies"
    local options=()
    pkg-config --exists gtest openssl || options=(-Dtests=false)
    say "building (meson, release)"
    interruptibly configure build "${CC:-cc}" "${CXX:-c++}" --buildtype=release "${options[@]}"
    interruptibly compile build starlingd starling starling-web starling-bench
}

choose_memory() {
    local free_kib
    free_kib=$(awk '/^HugePages_Free/ { free = $2 } /^Hugepagesize/ { size = $2 } END { print free * size }' /proc/meminfo)
    huge=yes
    if [[ $free_kib -lt $((nodes * NODE_MEMORY_MB * 1024)) ]]; then
        huge=no
        say "too few free hugepages for $nodes nodes of $NODE_MEMORY_MB MB: they run with --no-huge"
    fi
}

# witnesses NODE SINCE TYPES: sets FIGURE to the times at which the other nodes reported TYPES about that node.
witnesses() {
    # shellcheck disable=SC2046
    figure observe times "n$1" "$2" "$3" $(node_event_files $(all_but "$1"))
}

cluster_prepare() {
    RUN=$(mktemp -d "/tmp/starling-$PROGRAM.XXXXXX")
    choose_memory
    lab_up "$nodes"
}

# Replaces cluster_prepare where namespaces are unavailable: all nodes use UDP sockets on 127.0.0.1.
cluster_prepare_loopback() {
    RUN=$(mktemp -d "/tmp/starling-$PROGRAM.XXXXXX")
    export RUNTIME_DIRECTORY=$RUN STATE_DIRECTORY=$RUN
    huge=no
    mapfile -t -O 1 NODE_LOOPBACK_PORTS < <(observe free_ports "$nodes")
}

cluster_formed() {
    # shellcheck disable=SC2046  # one word per node
    interruptibly observe formed "$STARLING" "$nodes" $(node_sockets $(everyone))
}

cluster_start() {
    local node
    for node in $(everyone); do node_start "$node" "$port" "$huge"; done
    for node in $(everyone); do node_ready "$node"; node_follow "$node"; done
    cluster_formed
}

# cluster_restart NODE: after node_kill.
cluster_restart() {
    node_start "$1" "$port" "$huge"
    node_ready "$1"
    node_follow "$1"
}
