# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Sets up an authority for a lab cluster. etcd runs in the switch's namespace, on a separate management network. Source
# this after cluster.sh, and call authority_prepare between cluster_prepare and cluster_start.
# shellcheck disable=SC2034,SC2154  # cluster.sh and node.sh read or set these variables

ETCD_URL=http://10.78.0.254:2379
PUBLISHED_NS=

authority_prepare() {
    local peer=http://127.0.0.1:2380
    lab_manage
    "$STARLING" cert init-authority "$RUN/ca.key" >/dev/null
    ip netns exec "${LAB}sw" etcd --data-dir "$RUN/etcd" --listen-client-urls "$ETCD_URL" --advertise-client-urls "$ETCD_URL" \
        --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" \
        --log-level error </dev/null >"$RUN/etcd.log" 2>&1 &
    SERVER_PIDS+=($!)
    NODE_OPTIONS=(--security.authority_key_file="$RUN/ca.key.pub" --authority.store="$ETCD_URL")
}

# authority_publish revoke|unrevoke NODE: publishes a policy record and sets PUBLISHED_NS to the time that it was sent to
# etcd.
authority_publish() {
    capture_result ip netns exec "${LAB}sw" "$STARLING" --socket "$(node_socket 1)" --json policy "$1" "n$2" \
        --authority "$RUN/ca.key"
    PUBLISHED_NS=$(python3 -c 'import json, sys; print(json.load(sys.stdin)["time_ns"])' <<<"$RESULT")
}
