# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Two servers, 1 and 2, at 192.0.2.1 and 192.0.2.2: copies of a fresh Debian that boot their own systemd in systemd-nspawn.
# Source it after fresh.sh; the caller's trap must call servers_remove.

SERVER=sl$$-server # name prefix for each server's network namespace and cgroups
NSPAWN=()          # PID of systemd-nspawn, indexed by server number

# eventually COMMAND...: repeats it until it succeeds, for at most a minute.
eventually() {
    local end=$((SECONDS + 60))
    until "$@" >"$FRESH.log" 2>&1; do
        ((SECONDS < end)) || die "this still fails after a minute: $*: $(tail -n 5 "$FRESH.log")"
        sleep 0.2
    done
}

server_init() { pgrep -P "${NSPAWN[$1]}" -x systemd; }

# server_run NUMBER LINE: runs a shell command on a server as root. apt uses the host's network to reach the mirror.
server_run() {
    local network=(--net)
    [[ $2 != apt* ]] || network=()
    nsenter --target "$(server_init "$1")" --mount --uts --ipc --pid --cgroup "${network[@]}" --root \
        env -i -C /root HOME=/root PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive bash -ec "$2" </dev/null
}

# Prints a server's cgroup paths. Each systemd instance needs its own, and the host may have no systemd to create them.
server_cgroup_paths() { { findmnt -nlo TARGET -t cgroup2 || true; findmnt -nlo TARGET -O name=systemd || true; } | sed "s|$|/$SERVER$1|"; }

server_boot() {
    (
        for group in $(server_cgroup_paths "$1"); do mkdir -p "$group" && echo "$BASHPID" >"$group/cgroup.procs"; done
        # Allow the capabilities and system calls that the systemd units and the daemon's sandbox need.
        SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 exec systemd-nspawn --quiet --boot --directory="$FRESH.$1" --machine="$SERVER$1" \
            --register=no --keep-unit --console=passive --resolv-conf=off --link-journal=no \
            --network-namespace-path="/run/netns/$SERVER$1" --capability=CAP_NET_ADMIN,CAP_IPC_LOCK,CAP_BPF,CAP_PERFMON \
            --system-call-filter='bpf seccomp landlock_create_ruleset landlock_add_rule landlock_restrict_self @memlock'
    ) </dev/null >"$FRESH.$1.log" 2>&1 &
    NSPAWN[$1]=$!
    eventually server_run "$1" 'systemctl is-system-running | grep -E "running|degraded"'
}

# systemd-nspawn turns SIGTERM into an orderly shutdown.
server_halt() {
    kill "${NSPAWN[$1]}" 2>/dev/null || true
    wait "${NSPAWN[$1]}" || true
}

servers_make() {
    local number
    command -v systemd-nspawn >/dev/null || die "systemd-nspawn is not installed; run scripts/install-deps --release"
    for number in 1 2; do ip netns add "$SERVER$number"; done
    ip link add eth0 netns "${SERVER}1" type veth peer name eth0 netns "${SERVER}2"
    for number in 1 2; do
        cp -a "$FRESH" "$FRESH.$number"
        echo "server$number" >"$FRESH.$number/etc/hostname"
        printf '%s\n' 'link set lo up' 'link set eth0 up' "address add 192.0.2.$number/24 dev eth0" | ip -n "$SERVER$number" -batch -
        server_boot "$number"
    done
}

servers_remove() {
    local number
    for number in "${!NSPAWN[@]}"; do
        server_halt "$number"
        server_cgroup_paths "$number" | xargs -I GROUP find GROUP -depth -type d -delete || true
    done
    NSPAWN=()
    for number in 1 2; do [[ ! -e /run/netns/$SERVER$number ]] || ip netns del "$SERVER$number"; done
}
