# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Creates clean Debian chroots for installation tests. Source this after common.sh. The caller removes the directories.

FRESH= # root directory of the current chroot

# Prints the host's Debian codename. Packages built on this host need that release's libraries.
host_codename() { (. /etc/os-release && echo "$VERSION_CODENAME"); }

# fresh_make DIRECTORY [RELEASE [PACKAGE]]: installs Debian's base packages, and PACKAGE if given. RELEASE defaults to this
# host's. Mirrors of the unstable release may be weeks behind, so its expiry date is not checked.
fresh_make() {
    local release=${2:-$(host_codename)} stale=() file
    FRESH=$1
    need_root "creating a Debian chroot"
    command -v mmdebstrap >/dev/null || die "mmdebstrap is not installed; run: apt-get install --no-install-recommends mmdebstrap"
    [[ $release != sid ]] || stale=(--aptopt='Acquire::Check-Valid-Until "false"')
    interruptibly mmdebstrap -q --variant=important --dpkgopt=force-unsafe-io --include="ca-certificates${3:+,$3}" "${stale[@]}" \
        "$release" "$FRESH" >"$FRESH.log" 2>&1 || die "mmdebstrap failed: $(tail -n 1 "$FRESH.log")"
    # Copy the host's apt settings (such as a proxy), DNS servers, and CA certificates. Skip files owned by a package,
    # which would conflict with it, and Docker's settings, which real servers do not have.
    for file in /etc/apt/apt.conf.d/*; do
        [[ $file == */docker-* ]] || dpkg-query -S "$file" >/dev/null 2>&1 || cp "$file" "$FRESH$file"
    done
    cp /etc/resolv.conf "$FRESH/etc/"
    cp /etc/ssl/certs/ca-certificates.crt "$FRESH/etc/ssl/certs/"
}

# fresh_run COMMAND...: runs a command in the chroot. Its processes, mounts, and network namespaces are removed on exit.
# The directory becomes the root mount, because the kernel refuses user namespaces in an ordinary chroot.
# shellcheck disable=SC2016  # expanded by the inner shell
fresh_run() {
    unshare --mount --pid --fork --kill-child sh -c 'root=$1 && shift
        mount --bind "$root" "$root" && mount -t proc proc "$root/proc" && mount --rbind /dev "$root/dev" && mount --rbind /sys "$root/sys" && mount -t tmpfs run "$root/run" &&
        cd "$root" && mount --move . / &&
        exec env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin TERM=dumb DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8 chroot . "$@"' \
        - "$FRESH" "$@"
}

# fresh_copy DIRECTORY RELEASE: like fresh_make, but adds D-Bus and caches each release in FRESH_CACHE. Set that
# variable to keep the cache between runs.
fresh_copy() {
    local cached=$FRESH_CACHE/$2
    if [[ ! -d $cached ]]; then
        rm -rf --one-file-system "$cached.part"
        mkdir -p "$FRESH_CACHE"
        fresh_make "$cached.part" "$2" dbus
        mv "$cached.part" "$cached"
    fi
    FRESH=$1
    cp -a "$cached" "$FRESH"
}
