# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# The nodes of a lab: one starlingd in each namespace, node N named nN at 10.77.0.N. Source it after lab.sh.

# Set STARLING_BUILD to use the programs in an existing build directory.
STARLINGD=${STARLING_BUILD:-$ROOT/build}/starlingd
STARLING=${STARLING_BUILD:-$ROOT/build}/starling
NODE_MEMORY_MB=112
NODE_PROFILE=fast
NODE_MAX_PAUSE=200ms
NODE_STOP_SECONDS=8     # how long a node may take to end after SIGTERM
NODE_START_SECONDS=15   # how long a node may take to open its control socket

RUN=            # directory for configurations, sockets, logs, and events; managed by the caller
declare -A NODE_PID=() FOLLOWER_PID=()
NODE_OPTIONS=() # options of all nodes
NODE_SECTIONS=  # more configuration for all nodes
NODE_LOOPBACK_PORTS=() # UDP port of each node on 127.0.0.1; empty if the nodes run in namespaces
NODE_SECOND_PORT= # port type for eth1 (lab_second_plane) at 10.79.0.N; empty for a single plane

node_socket() { echo "$RUN/n$1.sock"; }

node_sockets() {
    local node
    for node in "$@"; do node_socket "$node"; done
}

node_event_files() { printf "$RUN/n%s.events\n" "$@"; }

# node_keys NODE: prints the path of the node's private copy of the key file, creating it if needed.
node_keys() {
    local own=$RUN/n$1.keys
    [[ -f $RUN/keys ]] || "$STARLING" keygen "$RUN/keys" >/dev/null
    [[ -f $own ]] || cp -p "$RUN/keys" "$own"
    echo "$own"
}

# node_config NODE PORT HUGE: prints a node's configuration. PORT is the port type, and HUGE the hugepages setting.
node_config() {
    local node=$1 port=$2 huge=$3
    local device=$port:eth0 address=10.77.0.$node/24 seed=10.77.0.1 udp_port=${NODE_LOOPBACK_PORTS[$node]-}
    if [[ -n $udp_port ]]; then
        device=udp address=127.0.0.1/8 seed="127.0.0.1:${NODE_LOOPBACK_PORTS[1]}, 127.0.0.1:${NODE_LOOPBACK_PORTS[2]}"
    elif [[ $port == udp ]]; then
        ip -n "$LAB$node" address replace "$address" dev eth0
    fi
    cat <<END
[cluster]
name = demo
profile = $NODE_PROFILE
[node]
name = n$node
[port]
device = $device
address = $address
${udp_port:+udp_port = $udp_port}
mtu = 1500
[join]
seeds = $seed${NODE_SECOND_PORT:+, 10.79.0.1}
[security]
key_file = $(node_keys "$node")
[authority]
cache_file = $RUN/n$node.facts
[control]
socket = $(node_socket "$node")
[eal]
hugepages = $huge
memory = ${NODE_MEMORY_MB}MiB
[protocol]
max_pause = $NODE_MAX_PAUSE
$NODE_SECTIONS
END
    [[ -n $NODE_SECOND_PORT ]] || return 0
    [[ $NODE_SECOND_PORT != udp ]] || ip -n "$LAB$node" address replace "10.79.0.$node/24" dev eth1
    printf '[port.b]\ndevice = %s:eth1\naddress = 10.79.0.%s/24\n' "$NODE_SECOND_PORT" "$node"
}

node_log() {
    [[ -s $RUN/n$1.log ]] || return 0
    warn "the last lines of node n$1's log:"
    tail -n 15 "$RUN/n$1.log" >&2
}

# node_await NODE DESCRIPTION COMMAND...: polls until COMMAND succeeds. Fails on timeout or if the node exits.
node_await() {
    local node=$1 what=$2 end=$((SECONDS + NODE_START_SECONDS))
    shift 2
    until "$@" >/dev/null 2>&1; do
        kill -0 "${NODE_PID[$node]}" 2>/dev/null || die "node n$node exited while waiting for $what"
        [[ $SECONDS -lt $end ]] || die "node n$node: timed out after $NODE_START_SECONDS s waiting for $what"
        sleep 0.05
    done
}

# node_start NODE PORT HUGE [OPTION...]: starts starlingd in the background.
node_start() {
    local node=$1 port=$2 huge=$3
    local enter=(ip netns exec "$LAB$node")
    [[ ${#NODE_LOOPBACK_PORTS[@]} -eq 0 ]] || enter=()
    shift 3
    node_config "$node" "$port" "$huge" >"$RUN/n$node.conf"
    "${enter[@]}" "$STARLINGD" --config "$RUN/n$node.conf" "${NODE_OPTIONS[@]}" "$@" \
        </dev/null >>"$RUN/n$node.log" 2>&1 &
    NODE_PID[$node]=$!
    # Wait for the exec. Until then, the child would handle the node's signals with this script's traps.
    while [[ /proc/$!/exe -ef /proc/$$/exe ]]; do :; done
}

node_ready() { node_await "$1" "its control socket" "$STARLING" --socket "$(node_socket "$1")" info; }

# node_follow NODE: streams the node's events to a JSON Lines file in the background.
node_follow() {
    "$STARLING" --socket "$(node_socket "$1")" events --follow --json </dev/null >"$RUN/n$1.events" 2>>"$RUN/n$1.log" &
    FOLLOWER_PID[$1]=$!
}

node_kill() {
    kill -KILL "${NODE_PID[$1]}"
    { wait "${NODE_PID[$1]}" || true; } 2>/dev/null
    unset "NODE_PID[$1]"
}

# Stops all nodes with SIGTERM. Fails if any had to be killed.
nodes_stop() {
    local node end=$((SECONDS + NODE_STOP_SECONDS)) status=0
    [[ ${#NODE_PID[@]} -eq 0 ]] || kill -TERM "${NODE_PID[@]}" 2>/dev/null || true
    for node in "${!NODE_PID[@]}"; do
        while kill -0 "${NODE_PID[$node]}" 2>/dev/null && [[ $SECONDS -lt $end ]]; do sleep 0.05; done
        if kill -KILL "${NODE_PID[$node]}" 2>/dev/null; then
            warn "node n$node did not end within $NODE_STOP_SECONDS s of SIGTERM and was killed"
            status=1
        fi
        { wait "${NODE_PID[$node]}" || true; } 2>/dev/null
    done
    NODE_PID=()
    for node in "${!FOLLOWER_PID[@]}"; do
        kill "${FOLLOWER_PID[$node]}" 2>/dev/null || true
        { wait "${FOLLOWER_PID[$node]}" || true; } 2>/dev/null
    done
    FOLLOWER_PID=()
    return "$status"
}
