# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Tries the packages as an administrator would, in a fresh Debian: install, start, upgrade, remove, purge. `package` sources it
# after fresh.sh.

apt_in_there() { interruptibly fresh_run apt-get -q -y --no-install-recommends "$@" >"$FRESH.log" 2>&1 || die "apt-get $*: $(grep '^E:' "$FRESH.log")"; }

# Runs apt as if systemd and all services were running there. Sets `asked` to the systemctl commands for our units.
apt_beside_services() {
    mkdir -p "$FRESH/root/bin"
    printf '%s\n' '#!/bin/sh' 'echo "$*" >>/root/asked' >"$FRESH/root/bin/systemctl"
    chmod +x "$FRESH/root/bin/systemctl"
    : >"$FRESH/root/asked"
    interruptibly fresh_run sh -c 'mkdir -p /run/systemd/system && exec apt-get -q -y --no-install-recommends "$@"' - \
        -o DPkg::Path=/root/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@" >"$FRESH.log" 2>&1 || die "apt-get $*: $(grep '^E:' "$FRESH.log")"
    asked=$(grep -E '\b(start|restart|stop) .*starling' "$FRESH/root/asked" || true)
}

# Lists all files, except for the records of apt, dpkg and systemd's helpers, and useradd's lock and backups.
files_in_there() {
    find "$FRESH" -regextype egrep -regex "$FRESH/(proc|sys|dev|run|tmp|root|var/(cache|log|lib/(apt|dpkg|systemd))|etc/(ld.so.cache|.pwd.lock|[a-z]+-))" -prune -o -printf '/%P\n' | sort
}

# A node with the configuration that the daemon prints, on each kind of port that needs no card. It has no systemd there.
# shellcheck disable=SC2016  # that shell expands it
node_in_there() {
    interruptibly fresh_run unshare --net bash -ec '
        ip link add eth1 type veth peer name eth2 && ip link set eth1 up && ip link set eth2 up
        for port in af_packet:eth1 af_xdp:eth1 memif:/run/memif.sock,role=server; do
            starlingd --config /etc/starling/starlingd.conf --port.address=192.0.2.1/24 --port.spec=$port & node=$!
            until starling health --check; do kill -0 $node; sleep 0.2; done 2>/dev/null
            starling members | grep -q alive
            grep -q "^Uid:.$(id -u starling)" /proc/$node/status
            kill $node && wait $node
        done' >"$FRESH.log" 2>&1 || die "$1: the node did not work: $(tail -n 3 "$FRESH.log")"
}

# Two machines with one card and one address each do what README says under "On your servers", and see each other.
# shellcheck disable=SC2016  # those shells expand it
servers_in_there() {
    interruptibly fresh_run bash -ec '
        rm -rf /tmp/up && mkdir /tmp/up
        server() {
            hostname server$1
            mount -t tmpfs run /run && mount -t tmpfs etc /etc/starling && mount -t tmpfs lib /var/lib/starling
            ip link set lo up && ip link set eth0 up && ip address add 192.0.2.$1/24 dev eth0
            cp /tmp/keys /var/lib/starling/
            printf "%s\n" "[cluster]" "name = example" "[join]" "seeds = 192.0.2.1, 192.0.2.2" >/etc/starling/starlingd.conf
            starlingd --config /etc/starling/starlingd.conf & node=$!
            until starling members --up | grep -q "^server$((3 - $1)) "; do kill -0 $node; sleep 0.1; done 2>/dev/null
            touch /tmp/up/$1
            until [[ -e /tmp/up/1 && -e /tmp/up/2 ]]; do sleep 0.1; done
            kill $node && wait $node
        }
        export -f server
        cp /var/lib/starling/keys /tmp/
        for i in 1 2; do ip netns add machine$i; done
        ip link add eth0 netns machine1 type veth peer name eth0 netns machine2
        for i in 1 2; do ip netns exec machine$i unshare --mount --uts bash -ec "server $i" & servers+=($!); done
        for one in "${servers[@]}"; do wait $one; done' >"$FRESH.log" 2>&1 || die "two servers do not see each other: $(tail -n 3 "$FRESH.log")"
}

# Limits how many packages an installation brings, with all that apt recommends.
check_count() {
    local count
    count=$(fresh_run apt-get install -s "$1" | grep -c '^Inst')
    [[ $count -le 35 ]] || die "installing starling brings $count packages, more than 35; see Depends in scripts/debian/control"
    say "installing starling brings $count packages"
}

# older_package PACKAGE FILE: writes a copy of PACKAGE with a lower version to FILE.
older_package() {
    dpkg-deb -R "$1" "$FRESH.older"
    sed -i 's/^Version: .*/Version: 0.0.1/' "$FRESH.older/DEBIAN/control"
    dpkg-deb -b "$FRESH.older" "$2" >/dev/null
}

# test_packages FOLDER: where the fresh Debian may be.
test_packages() {
    local before after keys packages asked
    say "trying them in a fresh $(own_release)"
    fresh_make "$1"
    apt_in_there update
    before=$(files_in_there)
    cp "$ROOT"/packages/*.deb "$FRESH/root/"
    older_package "$ROOT"/packages/starling_*.deb "$FRESH/root/older.deb"

    check_count /root/older.deb
    apt_in_there install /root/older.deb
    fresh_run sh -c 'starlingd --print-config >/etc/starling/starlingd.conf && starling keygen >/dev/null'
    keys=$(<"$FRESH/var/lib/starling/keys")
    node_in_there "after the installation"
    servers_in_there

    rm "$FRESH/root/older.deb"
    mapfile -t packages < <(cd "$FRESH" && printf '/%s\n' root/*.deb)
    apt_beside_services install "${packages[@]}"
    [[ $asked == *restart*starlingd.service* && $asked != *stop* ]] || die "an upgrade does not restart the running node, but: ${asked:-nothing}"
    [[ $(<"$FRESH/var/lib/starling/keys") == "$keys" ]] || die "the upgrade changed the keys"
    node_in_there "after the upgrade"
    fresh_run sh -c 'starling-sim --version && starling-bench --version' >/dev/null || die "the tools do not start"

    fresh_run systemctl -q enable starlingd starling-web starling-bind@0000:3b:00.0
    apt_beside_services remove '?name(starling)'
    [[ $asked == *stop*starlingd.service* && $asked == *stop*starling-bind@* ]] || die "the removal leaves the node running, or its card with it: ${asked:-nothing}"
    [[ ! -e $FRESH/usr/sbin/starlingd && -e $FRESH/etc/starling/starlingd.conf && -e $FRESH/var/lib/starling/keys ]] ||
        die "removed packages leave their programs, or not the configuration and the keys"
    apt_in_there purge --autoremove '?name(starling)'
    after=$(files_in_there)
    [[ $before == "$after" ]] || die "purged packages leave or take files: $(diff <(echo "$before") <(echo "$after") | grep '^[<>]' | head -n 5 | xargs)"
    say "installed, started, upgraded, removed and purged; nothing is left"
}
