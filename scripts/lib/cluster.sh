# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Builds the programs, runs a cluster in a lab, and cleans up on exit. Source this after common.sh, and set $port and
# $nodes before calling cluster_prepare.
# shellcheck disable=SC2154,SC2034  # the caller sets $port and $nodes and reads $RESULT
. "$ROOT/scripts/lib/lab.sh"
. "$ROOT/scripts/lib/node.sh"

SERVER_PIDS=() # other lab processes, which are stopped after the nodes
INSTALL_OPTION= # option that install_and_build passes to install-deps

servers_stop() {
    [[ ${#SERVER_PIDS[@]} -eq 0 ]] || kill "${SERVER_PIDS[@]}" 2>/dev/null || true
    { wait "${SERVER_PIDS[@]}" || true; } 2>/dev/null
    SERVER_PIDS=()
}

clean_up() {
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
trap clean_up EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM

observe() { python3 "$ROOT/scripts/lib/observe.py" "$@"; }

redirect_result() { "$@" >"$RUN/result"; }

# Sets RESULT to the last line of a command's output. Unlike $(...), it can be interrupted immediately.
capture_result() {
    interruptibly redirect_result "$@"
    RESULT=$(tail -n 1 "$RUN/result")
}

now_ns() { echo "${EPOCHREALTIME/[.,]/}000"; }

all_nodes() { seq 1 "$nodes"; }

all_but() { all_nodes | grep -vx "$1"; }

# Builds only the programs that a lab needs, because the tests take much longer to compile.
build_programs() { configure_shared && compile build starlingd starling starling-web starling-bench; }

install_and_build() {
    [[ -z ${STARLING_BUILD-} ]] || return 0
    interruptibly "$ROOT/scripts/install-deps" "$INSTALL_OPTION" || warn "continuing without these packages; Meson will check the dependencies"
    interruptibly quietly "compiling in build/" build_programs
}

choose_memory() {
    local free_kib
    free_kib=$(awk '/^HugePages_Free/ { free = $2 } /^Hugepagesize/ { size = $2 } END { print free * size }' /proc/meminfo)
    huge=auto # another process may take the pages before the nodes start
    if [[ $free_kib -lt $((nodes * NODE_MEMORY_MB * 1024)) ]]; then
        huge=no
        say "too few free hugepages for $nodes nodes of $NODE_MEMORY_MB MB: they run with --no-huge"
    fi
}

# await_event_delays NODE SINCE TYPES: waits for the other nodes to report the events TYPES about NODE, and sets RESULT to their
# delays.
await_event_delays() {
    # shellcheck disable=SC2046
    capture_result observe times "n$1" "$2" "$3" $(node_event_files $(all_but "$1"))
}

cluster_prepare() {
    RUN=$(mktemp -d "/tmp/starling-$PROGRAM.XXXXXX")
    choose_memory
    lab_up "$nodes"
}

# Replaces cluster_prepare where namespaces are unavailable: all nodes use UDP sockets on 127.0.0.1.
cluster_prepare_loopback() {
    local reservation
    RUN=$(mktemp -d "/tmp/starling-$PROGRAM.XXXXXX")
    export RUNTIME_DIRECTORY=$RUN STATE_DIRECTORY=$RUN
    huge=no
    exec {reservation}< <(observe ports "$nodes" &) # detached, or `wait` would block on it
    mapfile -t -O 1 -n "$nodes" -u "$reservation" NODE_LOOPBACK_PORTS
}

cluster_formed() {
    # shellcheck disable=SC2046  # one word per node
    interruptibly observe formed "$STARLING" "$nodes" $(node_sockets $(all_nodes))
}

cluster_start() {
    local node
    for node in $(all_nodes); do node_start "$node" "$port" "$huge"; done
    for node in $(all_nodes); do node_ready "$node"; node_follow "$node"; done
    cluster_formed
}

# cluster_restart NODE: restarts a node after node_kill.
cluster_restart() {
    node_start "$1" "$port" "$huge"
    node_ready "$1"
    node_follow "$1"
}
