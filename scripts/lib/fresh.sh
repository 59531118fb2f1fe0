# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# A fresh Debian in a folder, for trying what a new machine would meet. Source it after common.sh; the caller removes the folder.

FRESH= # the folder

# Prints this machine's Debian release: packages that were built here need its libraries.
own_release() { (. /etc/os-release && echo "$VERSION_CODENAME"); }

# fresh_make FOLDER [RELEASE [PACKAGE]]: installs Debian's base packages, and PACKAGE if given. RELEASE defaults to this
# machine's. Mirrors of the unstable release may be weeks behind, so its expiry date is not checked.
fresh_make() {
    local release=${2:-$(own_release)} stale=() file
    FRESH=$1
    need_root "a fresh Debian"
    command -v mmdebstrap >/dev/null || die "this needs mmdebstrap; install it with: apt-get install --no-install-recommends mmdebstrap"
    [[ $release != sid ]] || stale=(--aptopt='Acquire::Check-Valid-Until "false"')
    interruptibly mmdebstrap -q --variant=important --dpkgopt=force-unsafe-io --include="ca-certificates${3:+,$3}" "${stale[@]}" \
        "$release" "$FRESH" >"$FRESH.log" 2>&1 || die "mmdebstrap failed: $(tail -n 1 "$FRESH.log")"
    # Copies this machine's apt settings, such as a proxy, with its name servers and trusted certificates.
    # A package's file would conflict with that package there, and with Docker's settings apt behaves as on no server.
    for file in /etc/apt/apt.conf.d/*; do
        [[ $file == */docker-* ]] || dpkg-query -S "$file" >/dev/null 2>&1 || cp "$file" "$FRESH$file"
    done
    cp /etc/resolv.conf "$FRESH/etc/"
    cp /etc/ssl/certs/ca-certificates.crt "$FRESH/etc/ssl/certs/"
}

# fresh_run COMMAND...: runs it in the fresh Debian. Its processes, mounts and network namespaces end with it.
# shellcheck disable=SC2016  # that shell expands it
fresh_run() {
    unshare --mount --pid --fork --kill-child sh -c 'root=$1 && shift
        mount --bind "$root" "$root" && mount -t proc proc "$root/proc" && mount --rbind /dev "$root/dev" && mount --rbind /sys "$root/sys" && mount -t tmpfs run "$root/run" &&
        exec env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin TERM=dumb DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8 chroot "$root" "$@"' \
        - "$FRESH" "$@"
}

# fresh_copy FOLDER RELEASE: like fresh_make, with D-Bus as on a server. It fetches each release only once into the folder
# FRESH_CACHE, which the user may set to keep them between runs.
fresh_copy() {
    local kept=$FRESH_CACHE/$2
    if [[ ! -d $kept ]]; then
        rm -rf --one-file-system "$kept.part"
        mkdir -p "$FRESH_CACHE"
        fresh_make "$kept.part" "$2" dbus
        mv "$kept.part" "$kept"
    fi
    FRESH=$1
    cp -a "$kept" "$FRESH"
}
