# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Back-to-back benchmark setup: the device under test in namespace ${LAB}1 and the starling-bench generator in ${LAB}2,
# connected by veth or memif. Source this after cluster.sh, which cleans up, with $nodes=1 and $RUN unset.
# shellcheck disable=SC2154  # cluster.sh's choose_memory sets $huge

pair_prepare() {
    local side
    RUN=$(mktemp -d "/tmp/starling-$PROGRAM.XXXXXX")
    choose_memory
    LAB=sl$$-
    lab_make_namespace "${LAB}1"
    lab_make_namespace "${LAB}2"
    ip -n "${LAB}1" link add eth0 address "$(lab_mac 0 1)" type veth \
        peer name eth0 address "$(lab_mac 0 2)" netns "${LAB}2"
    for side in 1 2; do lab_plain_interface "$LAB$side" eth0; done
    read -r first_cpu < <(taskset -pc $$ | sed -E 's/.*: ([0-9]+).*/\1/')
}

# pair_start PORT [OPTION...]: starts the node on the first CPU. The generator uses the last.
pair_start() {
    local options=(--join.seeds= --workers.idle=busy "--workers.cpus=$first_cpu" --protocol.bandwidth_limit=none "${@:2}")
    [[ $1 != memif ]] || options+=("--port.device=memif:$RUN/memif.sock,role=server")
    node_start 1 "${1/memif/af_packet}" "$huge" "${options[@]}" # the configuration file must be valid without the overrides
    node_ready 1
}

# Shows the drivers' messages on stderr only if the command fails.
hide_stderr() {
    "$@" 2>"$RUN/stderr" || {
        tail -n 15 "$RUN/stderr" >&2
        return 1
    }
}

# pair_generate PORT [OPTION...]: sets RESULT to what the generator prints.
pair_generate() {
    local spec=$1:eth0 ahead=200000 # a veth is too slow to use more prepared PINGs in a short trial
    [[ $1 != memif ]] || spec=memif:$RUN/memif.sock,role=client ahead=1000000
    capture_result hide_stderr ip netns exec "${LAB}2" "$STARLING-bench" generate --port "$spec" --config "$RUN/n1.conf" --json \
        --ahead "$ahead" "${@:2}"
}
