# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Routers of FRR in a lab: the kernel of node N is 10.9.0.N, and its bgpd announces 10.20N.0.0/16 to the other one of
# routers 1 and 2. Source it after cluster.sh.
# shellcheck disable=SC2154  # cluster.sh and node.sh set the others

ROUTER_PROGRAMS=/usr/lib/frr
declare -A ROUTER_PIDS=()

router_data_plane() { echo "$RUN/frr$1/data-plane"; }

router_need() {
    [[ -x $ROUTER_PROGRAMS/bfdd ]] || die "this needs FRR; install it with: apt-get install frr"
}

# router_run NODE DAEMON [OPTION...]
router_run() {
    local node=$1 daemon=$2 folder=$RUN/frr$1
    shift 2
    rm -f "$folder/$daemon.vty"
    ip netns exec "$LAB$node" "$ROUTER_PROGRAMS/$daemon" -f "$folder/$daemon.conf" -P 0 --vty_socket "$folder" \
        -i "$folder/$daemon.pid" -z "$folder/zebra" --log stdout "$@" </dev/null >>"$folder/log" 2>&1 &
    ROUTER_PIDS[$node]+=" $!"
    SERVER_PIDS+=($!)
    until [[ -S $folder/$daemon.vty ]]; do
        kill -0 $! 2>/dev/null || die "$daemon of router $node ended: $(tail -n 1 "$folder/log")"
        sleep 0.02
    done
}

# router_prepare NODE NEIGHBOR BFD: the last is "bfd", or nothing for BGP's own timers.
router_prepare() {
    local node=$1 neighbor=$2 bfd=$3 folder=$RUN/frr$1
    chmod 711 "$RUN"
    mkdir "$folder"
    chown frr:frr "$folder"
    ip -n "$LAB$node" address add "10.9.0.$node/24" dev eth0
    echo >"$folder/zebra.conf"
    printf 'bfd\n profile quick\n  transmit-interval 50\n  receive-interval 50\n' >"$folder/bfdd.conf"
    cat >"$folder/bgpd.conf" <<END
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

# router_prepare_second NODE NEIGHBOR: after router_prepare, a second session with BFD by eth1, where the kernel is 10.10.0.N.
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

router_start() {
    ROUTER_PIDS[$1]=
    router_run "$1" zebra
    # bfdd has no such socket since FRR 10, and refuses the option. Before, all would share one.
    local control=()
    [[ $("$ROUTER_PROGRAMS/bfdd" --help) != *--bfdctl* ]] || control=(--bfdctl "$RUN/frr$1/control")
    router_run "$1" bfdd "${control[@]}" --dplaneaddr "unix:$(router_data_plane "$1")"
    router_run "$1" bgpd
}

router_kill() {
    local pids
    read -ra pids <<<"${ROUTER_PIDS[$1]}"
    kill -KILL "${pids[@]}"
    { wait "${pids[@]}" || true; } 2>/dev/null
}

# router_has_route NODE OTHER
router_has_route() { [[ -n $(ip -n "$LAB$1" route show "10.20$2.0.0/16") ]]; }
