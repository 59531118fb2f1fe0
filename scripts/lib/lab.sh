# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# A lab: namespaces ${LAB}1..${LAB}N, each with eth0 on a veth whose other end, pN, is a port of bridge br0
# in namespace ${LAB}sw. Source it after common.sh; the caller traps EXIT and calls lab_down.
#
# eth0 has no kernel address, because the kernel would reply to the DPDK program's traffic with ARP and ICMP port
# unreachable. Faults are injected only in ${LAB}sw, because AF_PACKET and AF_XDP sockets see packets before tc and
# netfilter in their own namespace do.

LAB=            # prefix of every namespace of this lab
LAB_NAMESPACES=()     # the namespaces to remove

lab_quietly() { ip netns exec "$1" "${@:2}" >/dev/null; }

lab_make_namespace() {
    [[ $1 != *sw || ! -e /run/netns/$1 ]] || die "a lab with prefix '$LAB' already exists; choose another prefix, or remove it: scripts/lab --prefix $LAB down"
    [[ ! -e /run/netns/$1 ]] || die "namespace $1 already exists; choose another prefix or remove it (ip netns del $1)"
    LAB_NAMESPACES+=("$1")
    ip netns add "$1" || die "cannot create network namespaces; a container needs CAP_SYS_ADMIN and CAP_NET_ADMIN"
    lab_quietly "$1" sysctl -w net.ipv6.conf.all.disable_ipv6=1 net.ipv6.conf.default.disable_ipv6=1
}

# lab_plain_interface NAMESPACE INTERFACE [`ip link set` argument...]: brings an interface up with checksum and
# segmentation offloads disabled, so that packets arrive as sent. LAB_AS_LINUX=yes keeps the default offloads.
lab_plain_interface() {
    local namespace=$1 interface=$2
    [[ -n ${LAB_AS_LINUX:-} ]] || lab_quietly "$namespace" ethtool -K "$interface" tx off rx off sg off gso off tso off gro off
    ip -n "$namespace" -batch - <<<"link set $interface addrgenmode none ${*:3}
        link set $interface promisc on up"
}

# lab_mac SIDE NODE: prints a MAC address. SIDE is 0 for the node's end of the veth and 1 for the bridge's end, or 3 and
# 4 in plane b.
lab_mac() { printf '02:53:4c:%02x:%02x:%02x' "$1" $(($2 / 256)) $(($2 % 256)); }

lab_add_node() {
    lab_make_namespace "$LAB$1"
    lab_plug "$1" "$2"
}

# lab_unplug NODE deletes eth0. lab_plug NODE MTU creates a new one with the same name and MAC address.
lab_unplug() {
    lab_need_node "$1"
    ip -n "$LAB$1" link del eth0
}

lab_plug() {
    local node=$1 mtu=$2 namespace=$LAB$1 switch=${LAB}sw
    ip -n "$namespace" link add eth0 address "$(lab_mac 0 "$node")" mtu "$mtu" type veth \
        peer name "p$node" address "$(lab_mac 1 "$node")" mtu "$mtu" netns "$switch"
    lab_plain_interface "$switch" "p$node" master br0
    lab_plain_interface "$namespace" eth0
}

# lab_up NODES [PREFIX [MTU]]: creates a lab. The default prefix contains the PID, so concurrent labs do not collide.
lab_up() {
    local nodes=$1 mtu=${3:-1500} node
    LAB=${2:-sl$$-}
    lab_make_namespace "${LAB}sw"
    ip -n "${LAB}sw" -batch - <<<"link add br0 mtu $mtu type bridge stp_state 0 forward_delay 0 mcast_snooping 0
        link set br0 addrgenmode none up"
    for ((node = 1; node <= nodes; node++)); do
        lab_add_node "$node" "$mtu"
    done
}

# lab_second_plane: adds a second gossip network. Each node gets eth1, whose other end, qN, is a port of bridge br2.
lab_second_plane() {
    local node
    ip -n "${LAB}sw" link add br2 type bridge stp_state 0 forward_delay 0 mcast_snooping 0
    ip -n "${LAB}sw" link set br2 addrgenmode none up
    for node in $(lab_ports); do
        lab_plug_second "$node"
    done
}

lab_plug_second() {
    local node=$1 namespace=$LAB$1 switch=${LAB}sw
    ip -n "$namespace" link add eth1 address "$(lab_mac 3 "$node")" type veth \
        peer name "q$node" address "$(lab_mac 4 "$node")" netns "$switch"
    ip -n "$switch" link set "q$node" master br2
    lab_plain_interface "$switch" "q$node"
    lab_plain_interface "$namespace" eth1
}

# lab_plane PLANE NODE STATE: sets the node's bridge port in plane a or b to `disabled` or `forwarding`. The carrier
# stays up.
lab_plane() {
    local -A letters=([a]=p [b]=q)
    [[ $1 =~ ^[ab]$ && $3 =~ ^(disabled|forwarding)$ ]] || die "expected a or b, a node, and disabled or forwarding"
    lab_quietly "${LAB}sw" bridge link set dev "${letters[$1]}$2" state "$3"
}

# lab_manage: adds a separate management network for kernel traffic. Node N is 10.78.0.N, and the switch namespace,
# where servers can run, is 10.78.0.254.
lab_manage() {
    local node switch=${LAB}sw
    ip -n "$switch" link set lo up
    ip -n "$switch" link add br1 type bridge stp_state 0 forward_delay 0
    ip -n "$switch" address add 10.78.0.254/24 dev br1
    ip -n "$switch" link set br1 up
    for node in $(lab_ports); do
        ip -n "$LAB$node" link add mgmt0 type veth peer name "m$node" netns "$switch"
        ip -n "$LAB$node" address add "10.78.0.$node/24" dev mgmt0
        ip -n "$LAB$node" link set mgmt0 up
        ip -n "$switch" link set "m$node" master br1 up
    done
}

lab_ports() { ip -n "${LAB}sw" -o link show master br0 type veth | sed -E 's/^[0-9]+: p([0-9]+)@.*/\1/'; }

# Lists all network namespaces of the host. `ip netns list` would complain about one that is being removed.
namespaces() { [[ ! -d /run/netns ]] || ls /run/netns; }

# lab_adopt PREFIX: attaches to a lab that another process created.
lab_adopt() {
    LAB=$1
    [[ -e /run/netns/${LAB}sw ]] || die "there is no lab with prefix '$LAB'; make one with: scripts/lab up 5"
    # Find the nodes by namespace name, because an unplugged node has no bridge port.
    mapfile -t LAB_NAMESPACES < <(namespaces | grep -xE "$LAB(sw|[0-9]+)")
}

# Removes only the namespaces of this lab. It is idempotent.
lab_down() {
    local namespace pids
    for namespace in "${LAB_NAMESPACES[@]}"; do
        [[ -e /run/netns/$namespace ]] || continue
        for _ in {1..40}; do # a node's child processes exit shortly after it
            pids=$(ip netns pids "$namespace")
            [[ -n $pids ]] || break
            sleep 0.05
        done
        [[ -z $pids ]] || warn "still running in $namespace, which stays until they end: ${pids//$'\n'/ }"
        ip netns del "$namespace"
    done
    LAB_NAMESPACES=()
}

lab_need_node() {
    lab_ports | grep -qxF -- "$1" ||
        die "lab '$LAB' has no node '$1'; it has: $(lab_ports | xargs)"
}

# lab_isolate NODE: makes the bridge drop the node's packets while its carrier stays up.
lab_isolate() {
    lab_need_node "$1"
    lab_quietly "${LAB}sw" bridge link set dev "p$1" state disabled
}

lab_heal() {
    lab_need_node "$1"
    lab_quietly "${LAB}sw" bridge link set dev "p$1" state forwarding
}

# lab_chain NAME: creates an nftables chain on the bridge's forward hook.
lab_chain() {
    command -v nft >/dev/null || die "nft is not installed; run: apt-get install nftables"
    lab_quietly "${LAB}sw" nft add table bridge lab
    lab_quietly "${LAB}sw" nft "add chain bridge lab $1 { type filter hook forward priority 0; }"
}

# lab_partition [NODE...]: partitions these nodes from the rest. Without arguments, it heals the partition.
lab_partition() {
    local node ports=
    for node in "$@"; do
        lab_need_node "$node"
        ports+=${ports:+, }p$node
    done
    lab_chain cut
    lab_quietly "${LAB}sw" nft flush chain bridge lab cut
    [[ -n $ports ]] || return 0
    lab_quietly "${LAB}sw" nft "add rule bridge lab cut iifname { $ports } oifname != { $ports } drop"
    lab_quietly "${LAB}sw" nft "add rule bridge lab cut iifname != { $ports } oifname { $ports } drop"
}

# lab_loss FROM TO PERCENT: drops PERCENT of the packets in one direction. 0 removes the rule.
lab_loss() {
    local from=$1 to=$2 percent=$3 switch=${LAB}sw handle
    lab_need_node "$from"
    lab_need_node "$to"
    [[ $percent =~ ^[0-9]+$ && $percent -le 100 ]] || die "invalid loss percentage '$percent': expected 0 to 100"
    lab_chain loss
    handle=$(ip netns exec "$switch" nft -a list chain bridge lab loss |
        sed -nE "s/.*comment \"$from>$to\" # handle ([0-9]+)/\1/p")
    [[ -z $handle ]] || lab_quietly "$switch" nft delete rule bridge lab loss handle "$handle"
    local condition=(numgen random mod 100 '<' "$percent")
    [[ $percent -lt 100 ]] || condition=() # nft rejects a condition that is always true
    [[ $percent -eq 0 ]] || lab_quietly "$switch" nft add rule bridge lab loss iifname "p$from" oifname "p$to" \
        "${condition[@]}" counter drop comment "\"$from>$to\""
}

# lab_capture FILE SECONDS: captures all traffic that crosses the bridge.
lab_capture() {
    local file=$1 seconds=$2 status=0
    interruptibly ip netns exec "${LAB}sw" timeout --signal=INT "$seconds" \
        tcpdump -i br0 -s 0 -U -Z root -w "$file" || status=$?
    [[ $status -eq 124 ]] || die "tcpdump ended early with status $status"
}
