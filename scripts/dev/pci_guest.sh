#!/bin/bash
# SPDX-License-Identifier: BSD-3-Clause
# Runs inside the try-pci VM. Binds each NIC to starlingd in turn and checks that the node joins a peer on another NIC.
# Usage: pci_guest.sh NAME...
# The named NICs have MAC addresses ending in 10, 11, and so on. The peer's ends in 01.
set -uo pipefail
stty -F /dev/ttyS1 raw
exec >/dev/ttyS1 2>/run/errors

# The timeout is long enough for a VM without KVM.
with_timeout() { timeout 300 "$@"; }
await() { with_timeout bash -c "until $1; do sleep 0.5; done"; }

interface_by_mac() { grep -lx "$1" /sys/class/net/*/address | cut -d/ -f5; }
pci_address() { realpath "/sys/class/net/$1/device" | grep -oE '[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-9]' | tail -n 1; }

# configure PORT [LINE...]: writes a minimal configuration. The wan profile tolerates the long pauses of an emulated
# host.
configure() {
    printf '%s\n' '[cluster]' 'name = nics' 'profile = wan' '[node]' 'name = nic' '[port]' "device = $1" 'address = 192.0.2.1/24' \
        '[join]' 'seeds = 192.0.2.9' "${@:2}" >/etc/starling/starlingd.conf
}

await_cluster() {
    await "starling members | grep -q '^neighbor .* alive' && starling --socket /run/neighbor.sock members | grep -q '^nic .* alive'"
}

# test_nic MAC: sets `driver`. On failure, `problem` describes the failed step.
test_nic() {
    local interface nic service
    interface=$(interface_by_mac "$1")
    nic=$(pci_address "$interface")
    service=starling-bind@$nic
    problem="the NIC was bound although it carries the default route"
    ip address add 198.51.100.1/24 dev "$interface" && ip link set "$interface" up && ip route add default via 198.51.100.2 || return
    ! with_timeout systemctl start "$service" || return
    ip address flush dev "$interface"
    problem="binding the NIC failed"
    with_timeout systemctl enable --now "$service" || return
    driver=$(basename "$(realpath "/sys/bus/pci/devices/$nic/driver")")
    problem="the node and its peer do not see each other"
    configure "pci:$nic" '[port]' "address6 = 2001:db8::${1##*:}/64"
    with_timeout systemctl start starlingd || return
    await_cluster || return
    problem="it does not answer neighbor solicitations"
    await "ip neigh flush dev $neighbor; echo >/dev/udp/2001:db8::${1##*:}/9; sleep 1; ip neigh show nud reachable | grep -q $1" || return
    problem="a second node was not refused"
    [[ $(with_timeout starlingd --config /etc/starling/starlingd.conf 2>&1) == *'only one process can use'* ]] || return
    problem="the NIC was not returned to the kernel"
    with_timeout systemctl disable --now "$service" && await "grep -qx $1 /sys/class/net/*/address"
}

# hot_remove MAC [SECOND-MAC]: removes the NIC of a running node from the PCI bus, as the kernel's hotplug drivers do.
# With a second plane the node must continue; without one it must exit with 1.
hot_remove() {
    local nic second pid cursor=/run/cursor plane=()
    nic=$(pci_address "$(interface_by_mac "$1")")
    if [[ $# -eq 2 ]]; then
        second=$(interface_by_mac "$2")
        ip link set "$second" up
        await "grep -qx 1 /sys/class/net/$second/carrier"
        plane=('[port.b]' "device = af_packet:$second" 'address = 203.0.113.1/24')
    fi
    problem="no node started on $nic"
    configure "pci:$nic" "${plane[@]}"
    with_timeout systemctl start "starling-bind@$nic" && with_timeout systemctl start starlingd && await_cluster || return
    pid=$(systemctl show -P MainPID starlingd)
    rm -f "$cursor"
    journalctl -q -n 1 --cursor-file="$cursor"
    problem="the node did not release the NIC"
    echo 1 >"/sys/bus/pci/devices/$nic/remove" & # vfio-pci blocks this until the node releases the device
    await "! kill -0 $!" || return
    problem="the node did not log the cause"
    await "journalctl -q -u starlingd --after-cursor='$(<"$cursor")' | grep -q 'the device was removed'" || return
    if [[ $# -eq 2 ]]; then
        problem="the node did not continue on its second plane"
        [[ $(starling --json info) == *'the device was removed'* && $(systemctl show -P MainPID starlingd) == "$pid" ]]
    else
        problem="the node did not exit with 1"
        await "journalctl -q -u starlingd --after-cursor='$(<"$cursor")' | grep -m 1 'Main process exited' | grep -q status=1/"
    fi
}

# try_hot_removal NAME MAC [SECOND-MAC]: runs hot_remove, prints the result, and restores the NIC for the next trial.
try_hot_removal() {
    if hot_remove "${@:2}" >/dev/null; then
        printf '  %-15s works\n' "$1"
    else
        report_failure "$1"
    fi
    with_timeout systemctl stop starlingd 'starling-bind@*'
    echo 1 >/sys/bus/pci/rescan
    await "grep -qx $2 /sys/class/net/*/address"
}

# run_node PORT [LINE...]: starts a node, and waits until it and the peer see each other.
run_node() {
    problem="the node and its peer do not see each other"
    configure "$@"
    with_timeout systemctl start starlingd && await_cluster
}

bind_nic() {
    problem="binding $1 failed"
    with_timeout systemctl start "starling-bind@$1"
}

# test_queues MAC: runs four workers, so that RSS and checksum offload are in use.
test_queues() {
    local nic
    nic=$(pci_address "$(interface_by_mac "$1")")
    bind_nic "$nic" && run_node "pci:$nic" '[workers]' 'count = 4'
}

# test_bond MAC MAC: runs an active-backup bond. The hub cannot be an LACP partner.
test_bond() {
    local first second member=member
    first=$(pci_address "$(interface_by_mac "$1")")
    second=$(pci_address "$(interface_by_mac "$2")")
    ! compgen -G '/usr/lib/*/librte_ethdev.so.23' >/dev/null || member=slave # DPDK 22.11
    bind_nic "$first" && bind_nic "$second" &&
        run_node "vdev:net_bonding0,mode=1,$member=$first,$member=$second" '[eal]' "args = -a $first -a $second"
}

# test_vf MAC: runs a node in a VLAN on a VF of that NIC, and then resets the PF. A second peer is in the VLAN.
test_vf() {
    local pf vf peer rc
    pf=$(interface_by_mac "$1")
    problem="cannot create a VF"
    ip link set "$pf" up && echo 0 >"/sys/class/net/$pf/device/sriov_drivers_autoprobe" &&
        echo 1 >"/sys/class/net/$pf/device/sriov_numvfs" && ip link set "$pf" vf 0 mac 02:00:00:00:01:00 || return
    vf=$(basename "$(realpath "/sys/class/net/$pf/device/virtfn0")")
    bind_nic "$vf" || return
    configure "af_packet:$neighbor" '[port]' 'vlan = 100'
    starlingd --config /etc/starling/starlingd.conf --node.name=tagged --port.address=192.0.2.9/24 --control.socket=/run/tagged.sock \
        --eal.hugepages=no --eal.memory=64MiB &>/run/tagged.log &
    peer=$!
    await "starling --socket /run/tagged.sock info >/dev/null" && survive_pf_reset "$pf" "$vf"
    rc=$?
    kill "$peer"
    with_timeout systemctl stop starlingd "starling-bind@$vf"
    echo 0 >"/sys/class/net/$pf/device/sriov_numvfs"
    return $rc
}

# survive_pf_reset PF VF
survive_pf_reset() {
    local is_alive="starling --socket /run/tagged.sock members | grep -q '^nic .* alive'"
    problem="the VLAN passes no traffic"
    configure "pci:$2" '[port]' 'vlan = 100'
    with_timeout systemctl start starlingd && await "$is_alive" || return
    problem="the node did not recover from a reset of the PF"
    ip link set "$1" down && await "! $is_alive" && ip link set "$1" up && await "$is_alive"
}

# try_setup NAME FUNCTION MAC...: runs a test, prints the result, and returns the NICs to the kernel.
try_setup() {
    local mac
    if "${@:2}" >/dev/null; then
        printf '  %-15s works\n' "$1"
    else
        report_failure "$1"
    fi
    with_timeout systemctl stop starlingd 'starling-bind@*'
    for mac in "${@:3}"; do await "grep -qx $mac /sys/class/net/*/address"; done
}

report_failure() {
    printf '  %-15s FAILS: %s\n' "$1" "$problem"
    { tail -n 3 /run/errors /run/neighbor.log; journalctl -q -o cat -n 15 -u starlingd -u 'starling-bind@*'; } | sed 's/^/      /'
}

# remove_package MAC: removes the package while a node is running on that NIC.
remove_package() {
    local nic
    nic=$(pci_address "$(interface_by_mac "$1")")
    problem="there was no node on $nic"
    configure "pci:$nic"
    with_timeout systemctl enable --now "starling-bind@$nic" && with_timeout systemctl start starlingd || return
    problem="the node still runs"
    with_timeout dpkg --remove starling && ! systemctl -q is-active starlingd || return
    problem="the NIC was not returned to the kernel"
    await "grep -qx $1 /sys/class/net/*/address"
}

udevadm settle
install -d -m 700 /var/lib/starling && starling keygen >/dev/null
neighbor=$(interface_by_mac 02:00:00:00:00:01)
ip link set "$neighbor" up
ip address add 2001:db8::9/64 dev "$neighbor" nodad
configure "af_packet:$neighbor"
starlingd --config /etc/starling/starlingd.conf --node.name=neighbor --port.address=192.0.2.9/24 --control.socket=/run/neighbor.sock \
    --eal.hugepages=no --eal.memory=64MiB &>/run/neighbor.log &
await "starling --socket /run/neighbor.sock info >/dev/null"
at=10
for name in "$@"; do
    started=$SECONDS
    if test_nic "02:00:00:00:00:$at"; then
        printf '  %-15s works with %s, in %d s\n' "$name" "$driver" $((SECONDS - started))
    else
        report_failure "$name"
        # Restore the initial state for the next NIC.
        with_timeout systemctl stop starlingd 'starling-bind@*'
    fi
    if [[ $name == igb ]]; then
        try_setup igb-queues test_queues "02:00:00:00:00:$at"
        # Only vfio-pci supports VFs.
        ! grep -qw intel_iommu=on /proc/cmdline || try_setup igb-vf test_vf "02:00:00:00:00:$at"
    fi
    at=$((at + 1))
done
try_setup bond test_bond 02:00:00:00:00:11 02:00:00:00:00:12
try_hot_removal unplug-only 02:00:00:00:00:10
try_hot_removal unplug-1-of-2 02:00:00:00:00:10 02:00:00:00:00:11
if remove_package 02:00:00:00:00:10 >/dev/null; then
    printf '  %-15s works\n' removal
else
    printf '  %-15s FAILS: %s\n' removal "$problem"
fi
