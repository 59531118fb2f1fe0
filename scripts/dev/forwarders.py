#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""forwarders.py SOURCES OUT: embeds a node (examples/embed/guest.h) in copies of four DPDK sample applications and
writes OUT/build.ninja. pkg-config must find starling-dpdk. Each application NAME has these targets:

NAME.shared, NAME.static   the program with the member, linked both ways
NAME.with, NAME.without    the program with and without it, for measuring (bench/forwarders/forwarder_meter.c)
"""
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
GUEST = '#include "guest.h"\n'
FIRST_STATIC = r"^static "
L3FWD_POOL = 'rte_mempool_lookup("mbuf_pool_0:0")'

# Each change is (where, pattern, text). The text is inserted before or after the first match, or replaces it.
CHANGES = {
    "skeleton": {"basicfwd.c": [
        ("before", FIRST_STATIC, GUEST),
        ("before", r"^\tfor \(;;\) \{\n", '\tguest_open(rte_mempool_lookup("MBUF_POOL"), 0);\n'),
        ("after", r"^\tfor \(;;\) \{\n", "\t\tguest_poll();\n"),
        ("instead", r"const (?=uint16_t nb_rx)", ""),
        ("after", r"rte_eth_rx_burst\([^;]*;\n", "\t\t\tnb_rx = guest_rx(port, bufs, nb_rx);\n"),
    ]},
    "l2fwd": {"main.c": [
        ("before", FIRST_STATIC, GUEST),
        ("before", r"^\twhile \(!force_quit\) \{\n", "\tguest_open(l2fwd_pktmbuf_pool, 0);\n"),
        ("after", r"^\twhile \(!force_quit\) \{\n", "\t\tguest_poll();\n"),
        ("after", r"rte_eth_rx_burst\([^;]*;\n", "\t\t\tnb_rx = guest_rx(portid, pkts_burst, nb_rx);\n"),
        ("after", r"^\twhile \(!force_quit\) \{\n(?s:.*?)^\t\}\n", "\tguest_close();\n"),
    ]},
    "l3fwd": {"l3fwd_lpm.c": [
        ("before", FIRST_STATIC, GUEST),
        ("before", r"^\twhile \(!force_quit\) \{\n", f"\tguest_open({L3FWD_POOL}, qconf->tx_queue_id[0]);\n"),
        ("after", r"^\twhile \(!force_quit\) \{\n", "\t\tif (guest_poll()) {\n"
                                                    "\t\t\tguest_next_hop(0, (uint8_t *)&dest_eth_addr[0]);\n"
                                                    "\t\t\tmemcpy(&val_eth[0], &dest_eth_addr[0], RTE_ETHER_ADDR_LEN);\n"
                                                    "\t\t}\n"),
        ("after", r"rte_eth_rx_burst\([^;]*;\n", "\t\t\tnb_rx = guest_rx(portid, pkts_burst, nb_rx);\n"),
        ("after", r"^\twhile \(!force_quit\) \{\n(?s:.*?)^\t\}\n", "\tguest_close();\n"),
    ]},
    "l3fwd-graph": {"main.c": [
        ("before", FIRST_STATIC, GUEST + '#define SL_GRAPH_NEXT "pkt_cls"\n#include <starling/graph.h>\n'),
        ("instead", r"^\twhile \(likely\(!force_quit\)\)\n.*\n", f"\tguest_open({L3FWD_POOL}, 0);\n"
                                                                 "\tsl_graph_attach(qconf->name, guest.dpdk, 0);\n"
                                                                 "\tfor (; !force_quit; guest_poll())\n"
                                                                 "\t\trte_graph_walk(graph);\n"
                                                                 "\tguest_close();\n"),
        ("after", r"rte_node_eth_config: .*\n", '\tsl_graph_insert("ethdev_rx-0-0");\n'),
    ]},
}
# Changes unrelated to Starling: lab ports have one queue and no checksum offload.
LAB_CHANGES = {"l3fwd": {"main.c": [("instead", r"RTE_ETH_RX_OFFLOAD_CHECKSUM", "0")]},
               "l3fwd-graph": {"main.c": [("instead", r"(?<=n_tx_queue = )nb_lcores", "1"),
                                          ("after", r"Init one TX queue(?s:.*?)\(lcore_id\) == 0", " || queueid > 0")]}}


def apply_changes(path, changes):
    text = path.read_text(encoding="utf-8")
    for where, pattern, new in changes:
        match = re.search(pattern, text, re.M)
        if match is None:
            sys.exit(f"forwarders.py: {path} has no /{pattern}/; adapt CHANGES to this release of DPDK")
        begin, end = {"before": (match.start(),) * 2, "after": (match.end(),) * 2, "instead": match.span()}[where]
        text = text[:begin] + new + text[end:]
    return text


def write_if_changed(path, text):
    """Writes a file only if it changed, so that ninja does not rebuild it."""
    if not path.exists() or path.read_text(encoding="utf-8") != text:
        path.write_text(text, encoding="utf-8")


def pkg_config_flags(*options):
    """Returns pkg-config flags without -lsystemd, which libpcap pulls in through D-Bus but may not be installed."""
    words = subprocess.run(["pkg-config", *options, "starling-dpdk"], check=True, capture_output=True, text=True).stdout.split()
    return " ".join(word for word in words if word != "-lsystemd")


def add_program(name, sources, out):
    """Writes the patched sources of one application and returns its build.ninja lines."""
    files = " ".join(re.findall(r"^SRCS-y [:+]= (.*)", (sources / "Makefile").read_text(encoding="utf-8"), re.M)).split()
    lines, guest, plain = [], [], []
    for file in files:
        stem, for_lab = f"{name}-{file[:-2]}", LAB_CHANGES.get(name, {}).get(file, [])
        variants = {stem: for_lab}
        if file in CHANGES[name]:
            variants[f"{stem}-guest"] = for_lab + CHANGES[name][file]
        for variant, changes in variants.items():
            write_if_changed(out / f"{variant}.c", apply_changes(sources / file, changes))
            lines.append(f"build {variant}.o: compile {variant}.c\n  more = -I{sources} -I{sources.parent}/common")
        plain.append(f"{stem}.o")
        guest.append(f"{list(variants)[-1]}.o")
    for kind, objects, libraries in (("shared", guest, "$shared"), ("static", guest, "$static"),
                                     ("with", [*guest, "meter.o"], "$wrap $static"), ("without", [*plain, "meter.o"], "$wrap $static")):
        lines.append(f"build {name}.{kind}: link {' '.join(objects)} | $archive\n  libraries = {libraries}")
    return lines


def main(sources, out):
    lines = [f"cflags = -O3 -DALLOW_EXPERIMENTAL_API -I{ROOT}/scripts/examples/embed {pkg_config_flags('--cflags')}",
             f"shared = {pkg_config_flags('--libs')}",
             f"static = {pkg_config_flags('--static', '--libs')}",
             f"archive = {pkg_config_flags('--variable=libdir')}/libstarling-dpdk.a",
             "wrap = -Wl,--wrap=rte_eth_dev_start,--wrap=sl_dpdk_attach",
             "rule compile\n  command = gcc $cflags $more -MD -MF $out.d -c $in -o $out\n  depfile = $out.d\n  description = $out",
             "rule link\n  command = gcc $in -o $out $libraries\n  description = $out",
             f"build meter.o: compile {ROOT}/bench/forwarders/forwarder_meter.c"]
    for name in CHANGES:
        lines += add_program(name, Path(sources, name), Path(out))
    write_if_changed(Path(out, "build.ninja"), "\n".join(lines) + "\n")


main(*sys.argv[1:])
