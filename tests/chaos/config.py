# SPDX-License-Identifier: BSD-3-Clause
"""The daemons' configuration files and hook scripts."""
from lab import RUN, STORE, serial_numbers
from topology import BFD_ADDRESS, BFD_NODE, CLUSTER, PLANES, ROUTER, SEEDS, TOPOLOGY, VIPS, address

# The two styles of docs/hooks.md. Both maintain a file in which the last line about a member has its state.
HOOKS = {
    "up-set": "list_members",
    "members": """case $STARLING_EVENT in
up | down) echo "$STARLING_NAME $STARLING_EVENT" >>hook.out ;;
resync) list_members ;;
esac""",
}


def hook_script(node):
    return f"""#!/bin/sh
cd {node.directory}
list_members() {{
    '{node.lab.build}/starling' --socket sock members --up --names >hook.new &&
        sed -i 's/$/ up/' hook.new && mv hook.new hook.out
}}
{HOOKS[node.hook_style]}
"""


def failover_sections(node):
    sections = {"failover": {"voters": ", ".join(node.voters)}}
    if TOPOLOGY.lease_s:
        sections["failover"]["lease_duration"] = f"{TOPOLOGY.lease_s}s"
    for name, vip in VIPS.items():
        group = sections[f"group {name}"] = {"candidates": ", ".join(vip.candidates), "address": f"{vip.address}/24",
                                           "interface": f"eth{vip.plane}"}
        if vip.preempts:
            group["preempt_delay"] = "10s"
        if vip.tracks_router:
            group["track_ip"] = address(ROUTER, vip.plane)
        if vip.has_check:
            group["checks"] = "vip"
        if not TOPOLOGY.require_quorum:
            group["require_quorum"] = "no"
    sections["check vip"] = {"command": f"test ! -e {node.directory}/unhealthy", "scope": "group"}
    return sections


def daemon_config(node):
    """Return the text of a configuration file. One tag differs each time, so that a reload has an effect."""
    directory = node.directory
    sections = {
        "cluster": {"name": CLUSTER},
        "node": {"name": node.name, "zone": node.zone, "tags": f"role={node.name},revision={next(serial_numbers)}"},
        "port": {"device": "udp:etha"},
        "join": {"seeds": ", ".join(address(seed, plane) for plane in PLANES for seed in SEEDS)},
        "security": {"key_file": directory / "keys"},
        "control": {"socket": directory / "sock"},
        "hook": {"program": directory / "hook", "events": node.hook_style},
        "log": {"level": "info"},
        "check service": {"pid_file": directory / "service.pid", "interval": "200ms"},
    }
    if "b" in PLANES:
        sections["port.b"] = {"device": "udp:ethb"}
    if TOPOLOGY.signing:
        sections["security"]["authority_key_file"] = RUN / "ca.key.pub"
        sections["authority"] = {"cache_file": "policy.saved"}
    if TOPOLOGY.has_integrations:
        sections["authority"]["store"] = STORE
    else:
        sections["check http"] = {"http": "http://127.0.0.1/"}
    if node.lab.signing:
        sections["security"].update(signing="yes", node_key_file=directory / "node.key", cert_file=directory / "node.cert")
    if node.name == BFD_NODE:
        sections["port"] = {"device": "af_packet:etha", "address": f"{BFD_ADDRESS}/24"}
        sections["bfd"] = {"peers": address(ROUTER, "a")}
    else:
        sections.update(failover_sections(node))
    lines = []
    for name, options in sections.items():
        lines.append(f"[{name}]\n")
        lines.extend(f"{option} = {value}\n" for option, value in options.items())
    return "".join(lines)
