# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Three machines to practise on, for the pages in docs/. Source it in bash, as root, in the top folder, after a build. The machines
# are network namespaces with the addresses 192.0.2.1 to 192.0.2.3, and their nodes have the names one, two and three.
#
#   start NODE [FLAG...]   starts or restarts starlingd on that machine, and waits until the node has joined
#   one COMMAND            runs `starling COMMAND` at node one; `two` and `three` do that at the other nodes
#   on NODE COMMAND...     runs any command on that machine
#   stop NODE, crash NODE  end the node by SIGTERM or by SIGKILL
#   finish                 ends all nodes, and removes the machines and their files
#   $files                 the folder with NODE.conf, NODE.keys, NODE.log and NODE.sock

declare -A practice_pids=() practice_numbers=([one]=1 [two]=2 [three]=3)
practice_root=$PWD practice_path=$PATH practice_lab=practice$$-

on() { ip netns exec "$practice_lab${practice_numbers[$1]}" "${@:2}"; }

practice_end() {
    [[ -n ${practice_pids[$2]-} ]] || return 0
    kill "-$1" "${practice_pids[$2]}" 2>/dev/null
    wait "${practice_pids[$2]}" 2>/dev/null
    unset "practice_pids[$2]"
}

stop() { practice_end TERM "$1"; }

crash() { practice_end KILL "$1"; }

start() {
    local end=$((SECONDS + 60))
    stop "$1"
    ip netns exec "$practice_lab${practice_numbers[$1]}" starlingd --config "$files/$1.conf" "${@:2}" </dev/null >>"$files/$1.log" 2>&1 &
    practice_pids[$1]=$!
    until "$1" --json info 2>/dev/null | grep -q '"phase": "member"'; do
        if [[ $SECONDS -ge $end ]] || ! kill -0 "${practice_pids[$1]}" 2>/dev/null; then
            echo "node $1 has not joined: $(tail -n 1 "$files/$1.log")" >&2
            return 1
        fi
        sleep 0.1
    done
}

finish() {
    stop one && stop two && stop three
    "$practice_root/scripts/lab" --prefix "$practice_lab" down
    rm -rf "$files"
    PATH=$practice_path
}

# practice_machine NODE. Each node has its own key file, as on a machine of its own.
practice_machine() {
    on "$1" ip link set lo up
    on "$1" ip address add "192.0.2.${practice_numbers[$1]}/24" dev eth0
    cp -p "$files/keys" "$files/$1.keys"
    printf '%s\n' '[cluster]' 'name = example' '[node]' "name = $1" '[join]' 'seeds = 192.0.2.1, 192.0.2.2' \
        '[security]' "keys = $files/$1.keys" '[authority]' "saved = $files/$1.facts" \
        '[control]' "socket = $files/$1.sock" >"$files/$1.conf"
    printf '#!/bin/sh\nexec starling --socket %s "$@"\n' "$files/$1.sock" >"$files/bin/$1"
    chmod +x "$files/bin/$1"
}

if [[ ! -x build/starlingd ]]; then
    echo "practice.sh: there is no build/starlingd here; go to the top folder, and build as docs/first-cluster.md says" >&2
    return 1
fi
scripts/lab --prefix "$practice_lab" up 3 >/dev/null || return
files=$(mktemp -d)
mkdir "$files/bin"
PATH=$files/bin:$PWD/build:$PATH
starling keygen "$files/keys" >/dev/null
practice_machine one && practice_machine two && practice_machine three
