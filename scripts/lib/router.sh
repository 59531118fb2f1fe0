# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Runs FRR routers 1 and 2 in a lab. Router N has the kernel address 10.9.0.N and announces 10.20N.0.0/16 to its BGP
# peer. Source this after cluster.sh.
# shellcheck disable=SC2154  # cluster.sh and node.sh set the others

ROUTER_PROGRAMS=/usr/lib/frr
declare -A ROUTER_PIDS=()

router_data_plane() { echo "$RUN/frr$1/data-plane"; }

router_need() {
    [[ -x $ROUTER_PROGRAMS/bfdd ]] || die "FRR is not installed; run: apt-get install frr"
}

# await DESCRIPTION SECONDS COMMAND...: polls until COMMAND succeeds.
await() {
    local what=$1
    local end=$((SECONDS + $2))
    shift 2
    until "$@"; do
        [[ $SECONDS -lt $end ]] || die "timed out waiting until $what"
        sleep 0.02
    done
}

# router_run NODE DAEMON [OPTION...]: starts one FRR daemon in the node's namespace.
router_run() {
    local node=$1 daemon=$2 directory=$RUN/frr$1
    shift 2
    rm -f "$directory/$daemon.vty"
    ip netns exec "$LAB$node" "$ROUTER_PROGRAMS/$daemon" -f "$directory/$daemon.conf" -P 0 --vty_socket "$directory" \
        -i "$directory/$daemon.pid" -z "$directory/zebra" --log stdout "$@" </dev/null >>"$directory/log" 2>&1 &
    ROUTER_PIDS[$node]+=" $!"
    SERVER_PIDS+=($!)
    until [[ -S $directory/$daemon.vty ]]; do
        kill -0 $! 2>/dev/null || die "$daemon of router $node ended: $(tail -n 1 "$directory/log")"
        sleep 0.02
    done
}

# router_prepare NODE NEIGHBOR BFD: writes the configuration. BFD is "bfd", or empty to rely on BGP timers.
router_prepare() {
    local node=$1 neighbor=$2 bfd=$3 directory=$RUN/frr$1
    chmod 711 "$RUN"
    mkdir "$directory"
    chown frr:frr "$directory"
    ip -n "$LAB$node" address add "10.9.0.$node/24" dev eth0
    echo >"$directory/zebra.conf"
    printf 'bfd\n profile quick\n  transmit-interval 50\n  receive-interval 50\n' >"$directory/bfdd.conf"
    cat >"$directory/bgpd.conf" <<END
router bgp 6500$node
 bgp router-id 1.1.1.$node
 no bgp ebgp-requires-policy
 no bgp network import-check
 neighbor 10.9.0.$neighbor remote-as 6500$neighbor
 neighbor 10.9.0.$neighbor timers connect 1
 ${bfd:+neighbor 10.9.0.$neighbor bfd profile quick}
 address-family ipv4 unicast
  network 10.20$node.0.0/16
END
}

# router_prepare_second NODE NEIGHBOR: adds a second BGP session with BFD over eth1 (10.10.0.N). Call router_prepare
# first.
router_prepare_second() {
    local node=$1 neighbor=10.10.0.$2
    ip -n "$LAB$node" address add "10.10.0.$node/24" dev eth1
    cat >>"$RUN/frr$node/bgpd.conf" <<END
 exit-address-family
 neighbor $neighbor remote-as 6500$2
 neighbor $neighbor timers connect 1
 neighbor $neighbor bfd profile quick
END
}

# router_start NODE [plain]: starts FRR. With `plain`, bfdd runs its sessions itself instead of offloading them.
router_start() {
    ROUTER_PIDS[$1]=
    router_run "$1" zebra
    # Before FRR 10, each bfdd needs its own control socket. Later versions reject the option.
    local options=()
    [[ $("$ROUTER_PROGRAMS/bfdd" --help) != *--bfdctl* ]] || options=(--bfdctl "$RUN/frr$1/control")
    [[ ${2-} == plain ]] || options+=(--dplaneaddr "unix:$(router_data_plane "$1")")
    router_run "$1" bfdd "${options[@]}"
    router_run "$1" bgpd
}

router_kill() {
    local pids
    read -ra pids <<<"${ROUTER_PIDS[$1]}"
    kill -KILL "${pids[@]}"
    { wait "${pids[@]}" || true; } 2>/dev/null
}

# router_has_route NODE OTHER: succeeds if NODE has a kernel route to the prefix that OTHER announces.
router_has_route() { [[ -n $(ip -n "$LAB$1" route show "10.20$2.0.0/16") ]]; }
