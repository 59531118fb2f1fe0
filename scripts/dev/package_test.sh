# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Tests installing, starting, upgrading, removing, and purging the packages in a clean Debian system.
# Source it after fresh.sh.
. "$ROOT/scripts/lib/servers.sh"

chroot_apt() { interruptibly fresh_run apt-get -q -y --no-install-recommends "$@" >"$FRESH.log" 2>&1 || die "apt-get $*: $(grep '^E:' "$FRESH.log")"; }

# Runs apt with a fake systemctl that reports all services as running. Sets `unit_calls` to the start, restart, and stop
# commands issued for Starling's units.
apt_with_fake_systemd() {
    mkdir -p "$FRESH/root/bin"
    printf '%s\n' '#!/bin/sh' 'echo "$*" >>/root/unit_calls' >"$FRESH/root/bin/systemctl"
    chmod +x "$FRESH/root/bin/systemctl"
    : >"$FRESH/root/unit_calls"
    interruptibly fresh_run sh -c 'mkdir -p /run/systemd/system && exec apt-get -q -y --no-install-recommends "$@"' - \
        -o DPkg::Path=/root/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@" >"$FRESH.log" 2>&1 || die "apt-get $*: $(grep '^E:' "$FRESH.log")"
    unit_calls=$(grep -E '\b(start|restart|stop) .*starling' "$FRESH/root/unit_calls" || true)
}

# Lists all files, except for the records of apt, dpkg and systemd's helpers, and the account files' lock and backups.
list_chroot_files() {
    find "$FRESH" -regextype egrep -regex "$FRESH/(proc|sys|dev|run|tmp|root|var/(cache|log|lib/(apt|dpkg|systemd))|etc/(ld.so.cache|.pwd.lock|[a-z]+-))" -prune -o -printf '/%P\n' | sort
}

# Starts a node with the default configuration on each virtual port type, without systemd.
# shellcheck disable=SC2016  # expanded by the inner shell
test_node_in_chroot() {
    interruptibly fresh_run unshare --net bash -ec '
        ip link add eth1 type veth peer name eth2 && ip link set eth1 up && ip link set eth2 up
        for port in af_packet:eth1 af_xdp:eth1 memif:/run/memif.sock,role=server; do
            starlingd --config /etc/starling/starlingd.conf --port.address=192.0.2.1/24 --port.device=$port & node=$!
            until starling health --check; do kill -0 $node; sleep 0.2; done 2>/dev/null
            starling members | grep -q alive
            grep -q "^Uid:.$(id -u starling)" /proc/$node/status
            kill $node && wait $node
        done' >"$FRESH.log" 2>&1 || die "$1: the node did not work: $(tail -n 3 "$FRESH.log")"
}

on_server() { interruptibly server_run "$@" >"$FRESH.log" 2>&1 || die "server $1: $2: $(tail -n 5 "$FRESH.log")"; }

# extract_doc_commands PAGE HEADING: prints the first block of commands below that heading.
extract_doc_commands() { sed -n "/^## $2/,/^\`\`\`$/p" "$ROOT/$1" | sed '1,/^```console/d; $d'; }

# Runs the documented installation steps on the servers named in their comments, skipping the firewall rules. If an apt
# repository exists, its documented steps replace the direct package installation.
run_installation_steps() {
    local line lines step number servers=()
    while IFS= read -r line; do
        lines=("$line")
        case $line in
        '#'*'both servers'*) servers=(1 2) ;;
        '#'*'first server'*) servers=(1) ;;
        ufw*) continue ;;
        'apt install'*) [[ ! -d $FRESH/srv/starling-apt ]] || mapfile -t lines < <(extract_doc_commands docs/installation.md 'From the repository') ;;
        esac
        for number in "${servers[@]}"; do
            for step in "${lines[@]}"; do on_server "$number" "$step"; done
        done
    done < <(extract_doc_commands docs/installation.md 'On two servers')
}

# prepare_servers PACKAGES: sets up the installation's prerequisites in FRESH: SSH access and the package or repository.
prepare_servers() {
    chroot_apt update
    chroot_apt install openssh-server
    fresh_run sh -ec 'mkdir -p /root/.ssh && cd /root/.ssh && ssh-keygen -q -t ed25519 -N "" -f id_ed25519
        cp id_ed25519.pub authorized_keys && echo "StrictHostKeyChecking accept-new" >config'
    echo 'APT::Get::Assume-Yes "true";' >"$FRESH/etc/apt/apt.conf.d/yes"
    cp "$1"/starling_*.deb "$FRESH/root/"
    [[ -e $1/InRelease ]] || return 0
    cp -r "${1%/*}" "$FRESH/srv/"
    # Point apt at the local repository, because the release is not published yet.
    sed -i "s|$APT_URL|file:/srv/starling-apt|" "$FRESH"/srv/starling-apt/*/starling.sources
}

# Checks that starling-demo works for an unprivileged user while the server's own node is running.
test_demo() {
    local start_ms
    start_ms=$(date +%s%3N)
    on_server 1 'systemd-run --unit=demo --uid=nobody -p StandardOutput=file:/root/demo -p KillMode=process -p KillSignal=INT starling-demo'
    eventually server_run 1 'grep "node3.*alive" demo'
    say "starling-demo shows an ordinary user three members after $(($(date +%s%3N) - start_ms)) ms"
    on_server 1 'systemctl stop demo && ! pgrep -u nobody && ! ls -d /tmp/starling-demo.*'
}

# Checks that an upgrade restarts the node, but only once its configuration is valid.
# shellcheck disable=SC2016  # the server's shell expands it
test_upgrade() {
    local run='systemctl show -P InvocationID starlingd'
    on_server 1 "$run >old-run && echo 'unknown = 1' >>/etc/starling/starlingd.conf"
    on_server 1 "! dpkg -i starling_*.deb && $run | cmp - old-run && starling health --check"
    on_server 1 'sed -i \$d /etc/starling/starlingd.conf && dpkg --configure starling'
    on_server 1 "! $run | cmp - old-run"
}

# Adds a hook, a VIP, and the health check guide's two checks of a systemd service.
configure_supervised_node() {
    local guide=$ROOT/docs/health-checks.md
    on_server 1 "cat >/etc/systemd/system/app.service <<'END'
[Service]
ExecStart=/bin/sleep infinity
$(grep ^ExecStartPost= "$guide")
END
cat >>/etc/starling/starlingd.conf <<'END'
$(sed -n '/^\[check app-/,/^```/p' "$guide" | grep -v '^```')
[hook]
program = /bin/true
[failover]
voters = server1
[group web]
candidates = server1
require_quorum = no
address = 192.0.2.100/24
interface = eth0
END
systemctl daemon-reload && systemctl restart app starlingd"
}

# Checks that the node recovers by itself from the death of any of its five processes.
# shellcheck disable=SC2016  # the server's shell expands it
test_supervision() {
    local name works='starling health --check && ip address | grep -F 192.0.2.100/ && (($(pgrep -c ^starling) == 5))'
    on_server 1 'cp /etc/starling/starlingd.conf saved.conf'
    configure_supervised_node
    eventually server_run 1 "$works"
    on_server 1 'systemctl reload starlingd && systemctl restart starlingd'
    eventually server_run 1 "$works"
    for name in starling starling-check starling-vip starling-broker starlingd; do
        on_server 1 "pgrep -x $name >victim"' && kill -9 $(<victim)'
        eventually server_run 1 '! kill -0 $(<victim) && '"$works"
    done
    on_server 1 'systemctl kill -s KILL app'
    eventually server_run 1 'starling health | grep -c failing | grep -x 2'
    on_server 1 'cp saved.conf /etc/starling/starlingd.conf && systemctl restart starlingd'
}

test_servers() {
    servers_make
    run_installation_steps
    eventually server_run 1 'starling members --up | grep server2'
    on_server 1 'pgrep -u starling -x starlingd && ! command -v cc gcc clang'
    on_server 1 'cd /usr/share/doc/starling && grep -x "# Starling" README.md && zgrep -x "# Changelog" changelog.gz'
    test_demo
    test_supervision
    on_server 1 'systemctl enable --now starling-web'
    server_halt 1
    server_boot 1
    eventually server_run 1 'starling members --up | grep server2'
    eventually ip netns exec "${SERVER}1" sh -c 'curl -sf --noproxy "*" 127.0.0.1:7980 | grep -c uPlot'
    test_upgrade
    eventually server_run 1 'starling members --up | grep server2'
    on_server 1 'apt purge starling && ! pgrep starling'
    eventually server_run 2 'starling members --status left | grep server1'
    servers_remove
    say "passed under systemd: documented installation, reboot, upgrade, and graceful leave on purge"
}

# check_dependency_count NAME LIMIT FILE...: fails if installing FILE pulls in more than LIMIT packages, including recommended
# ones.
check_dependency_count() {
    local count
    count=$(fresh_run apt-get install -s "${@:3}" | grep -c '^Inst')
    [[ $count -le $2 ]] || die "installing $1 brings $count packages, more than $2; see Depends in scripts/packaging/debian/control"
    say "installing $1 brings $count packages"
}

# shellcheck disable=SC2016  # expanded by the inner shell
test_library() {
    local packages
    mapfile -t packages < <(cd "$FRESH" && printf '/%s\n' root/libstarling{[0-9]*,-dev}_*.deb)
    chroot_apt install gcc libc6-dev pkgconf
    check_dependency_count libstarling-dev 15 "${packages[@]}"
    chroot_apt install "${packages[@]}"
    cp -r "$ROOT/scripts/examples/embed" "$FRESH/root/"
    fresh_run sh -ec 'cd /root/embed && gcc -fsyntax-only /usr/include/starling/*.h -w
        gcc member.c $(pkg-config --cflags --libs starling)
        gcc member.c $(pkg-config --static --libs starling)' || die "cannot build member.c with only libstarling-dev"
}

# make_older_package PACKAGE FILE: writes a copy of PACKAGE with a lower version to FILE.
make_older_package() {
    dpkg-deb -R "$1" "$FRESH.older"
    sed -i 's/^Version: .*/Version: 0.0.1/' "$FRESH.older/DEBIAN/control"
    dpkg-deb -Znone -b "$FRESH.older" "$2" >/dev/null
}

# test_lifecycle PACKAGES: installs, upgrades, removes, and purges the packages in the directory PACKAGES.
test_lifecycle() {
    local before after keys packages unit_calls
    chroot_apt update
    before=$(list_chroot_files)
    cp "$1"/*.deb "$FRESH/root/"
    make_older_package "$1"/starling_*.deb "$FRESH/root/older.deb"

    check_dependency_count starling 35 /root/older.deb
    chroot_apt install /root/older.deb
    fresh_run sh -c 'starlingd --print-config >/etc/starling/starlingd.conf && starling keygen >/dev/null'
    keys=$(<"$FRESH/var/lib/starling/keys")
    test_node_in_chroot "after the installation"

    rm "$FRESH/root/older.deb"
    mapfile -t packages < <(cd "$FRESH" && printf '/%s\n' root/*.deb)
    apt_with_fake_systemd install "${packages[@]}"
    [[ $unit_calls == *restart*starlingd.service* && $unit_calls != *stop* ]] || die "the upgrade did not restart the node; systemctl calls: ${unit_calls:-none}"
    [[ $(<"$FRESH/var/lib/starling/keys") == "$keys" ]] || die "the upgrade changed the keys"
    test_node_in_chroot "after the upgrade"
    fresh_run sh -c 'starling-sim --version && starling-bench --version' >/dev/null || die "the tools do not start"

    fresh_run systemctl -q enable starlingd starling-web starling-bind@0000:3b:00.0
    apt_with_fake_systemd remove '?name(starling)'
    [[ $unit_calls == *stop*starlingd.service* && $unit_calls == *stop*starling-bind@* ]] || die "the removal did not stop the node and release its NIC; systemctl calls: ${unit_calls:-none}"
    [[ ! -e $FRESH/usr/sbin/starlingd && -e $FRESH/etc/starling/starlingd.conf && -e $FRESH/var/lib/starling/keys ]] ||
        die "the removal must delete the programs and keep the configuration and keys"
    # By default apt keeps a library that any other package suggests.
    chroot_apt purge --autoremove -o APT::AutoRemove::SuggestsImportant=false '?name(starling)'
    after=$(list_chroot_files)
    [[ $before == "$after" ]] || die "files differ after the purge: $(diff <(echo "$before") <(echo "$after") | grep '^[<>]' | head -n 5 | xargs)"
    say "installed, started, upgraded, removed and purged; nothing is left"
}

# test_packages DIRECTORY RELEASE PACKAGES: tests the packages or apt repository in PACKAGES. Creates DIRECTORY and
# other directories with that prefix.
test_packages() {
    say "testing the packages on a clean $2 system"
    fresh_copy "$1-server" "$2"
    prepare_servers "$3"
    test_servers
    fresh_copy "$1" "$2"
    test_lifecycle "$3"
    test_library
}
