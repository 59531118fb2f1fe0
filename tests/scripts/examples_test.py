# SPDX-License-Identifier: BSD-3-Clause
"""Checks the router commands that the example hooks issue. tests/lab also runs next-hops against the kernel."""
import json
import os
import pathlib
import subprocess
import tempfile
import unittest

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "scripts/examples/hooks"
GROUT = """VRF   ID    ORIGIN  IFACE  TYPE   INFO
main  7     static  p0     L3     family=ipv4 addr=192.0.2.7 state=new
main  1002  static  p0     L3     family=ipv4 addr=192.0.2.2 state=new
main  1009  static  p0     L3     family=ipv4 addr=192.0.2.9 state=new
      100   static         group  id(1002/1) id(1009/1)
"""
VPP = """198.51.100.0/24 fib:0 index:25 locks:2
      path:[35] pl-index:31 ip4 weight=1 pref=0 recursive:  oper-flags:resolved,
        via 192.0.2.2 in fib:0 via-fib:24 via-dpo:[dpo-load-balance:26]
      path:[36] pl-index:31 ip4 weight=1 pref=0 recursive:  oper-flags:resolved,
        via 192.0.2.9 in fib:0 via-fib:26 via-dpo:[dpo-load-balance:28]
"""
KERNEL = "id 7 via 192.0.2.7 dev eth1 scope link\nid 1002 via 192.0.2.2 dev eth1\nid 1009 via 192.0.2.9 dev eth1\nid 100 group 1002/1009\n"


def member(number, **more):
    """Returns a member in the format of `starling --json members --up`. Its name attempts to inject an address."""
    return dict({"name": f'n{number}", "address4": "192.0.2.66:1", "address6', "status": "alive", "address4": f"192.0.2.{number}:7947",
                 "address6": None, "tags": {}, "self": False}, **more)


MEMBERS = [member(1, self=True), member(2), member(3), member(4)]


class Examples(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)
        for command, table in (("vppctl", VPP), ("grcli", GROUT), ("ip", KERNEL)):
            fake = self.directory / command
            (self.directory / f"{command}.table").write_text(table)
            fake.write_text(f"""#!/bin/sh
case "$*" in
*show* | "-o nexthop") cat "{self.directory}/{command}.table" ;;
"-batch -" | --err-exit) cat >>"{self.directory}/commands" ;;
*) echo "$*" >>"{self.directory}/commands" ;;
esac
""")
            fake.chmod(0o755)
        fake = self.directory / "starling"
        fake.write_text(f'#!/bin/sh\n[ "$*" != "--json members --up" ] || cat "{self.directory}/members"\n')
        fake.chmod(0o755)

    def run_hook(self, example, event, members=None):
        lines = ",\n  ".join(json.dumps(m) for m in (MEMBERS if members is None else members))
        (self.directory / "members").write_text(f'{{"schema": 1, "members": [\n  {lines}\n]}}\n')
        (self.directory / "commands").write_text("")
        environment = dict(os.environ, PATH=f"{self.directory}:{os.environ['PATH']}", STARLING_EVENT=event)
        subprocess.run([EXAMPLES / example], env=environment, check=True)
        return (self.directory / "commands").read_text().splitlines()

    def test_kernel_nexthop_group_contains_up_members(self):
        for event in ("resync", "up-set-changed"):
            self.assertEqual(self.run_hook("next-hops", event), [
                "link set lo up", "nexthop replace id 1002 via 192.0.2.2 dev eth1 onlink", "nexthop replace id 1003 via 192.0.2.3 dev eth1 onlink",
                "nexthop replace id 1004 via 192.0.2.4 dev eth1 onlink", "nexthop replace id 100 group 1002/1003/1004",
                "nexthop delete id 1009"])

    def test_vpp_has_a_path_for_each_member_that_is_up(self):
        route = "198.51.100.0/24 via 192.0.2"
        self.assertEqual(self.run_hook("vpp-paths", "resync"), [f"ip route add {route}.3 via 192.0.2.4", f"ip route del {route}.9"])

    def test_grout_nexthop_group_contains_up_members(self):
        self.assertEqual(self.run_hook("grout-next-hops", "resync"), [
            "nexthop add l3 iface p0 id 1003 address 192.0.2.3", "nexthop add l3 iface p0 id 1004 address 192.0.2.4",
            "nexthop add group id 100 member 1002 member 1003 member 1004", "nexthop del 1009"])

    def test_tags_and_members_without_ipv4_change_no_next_hop(self):
        adversary = member(4, tags={"address4": "203.0.113.2:1", "address6": "x"})
        for example in ("next-hops", "vpp-paths", "grout-next-hops"):
            self.assertEqual(self.run_hook(example, "up-set-changed", MEMBERS[:3] + [adversary, member(5, address4=None)]),
                             self.run_hook(example, "up-set-changed"))

    def test_the_last_member_stays_because_a_group_must_not_be_empty(self):
        for example in ("next-hops", "vpp-paths", "grout-next-hops"):
            self.assertEqual(self.run_hook(example, "up-set-changed", [member(1, self=True)]), [])

    def test_hook_fails_if_node_is_unreachable(self):
        (self.directory / "starling").write_text("#!/bin/sh\nexit 3\n")
        for example in ("next-hops", "vpp-paths", "grout-next-hops"):
            with self.assertRaises(subprocess.CalledProcessError):
                self.run_hook(example, "up-set-changed")

    def test_haproxy_keeps_last_owner_while_group_has_none(self):
        groups = [{"group": group, "owner": owner, "candidates": ["a", "b"]} for group, owner in (("db", None), ("web", "b"))]
        (self.directory / "starling").write_text(f"#!/bin/sh\necho '{json.dumps({'groups': groups})}'\n")
        (self.directory / "socat").write_text(f'#!/bin/sh\ncat >>"{self.directory}/commands"\n')
        (self.directory / "socat").chmod(0o755)
        self.assertEqual(self.run_hook("haproxy-owner", "resync"),
                         ["set server web/a state maint; shutdown sessions server web/a; set server web/b state ready"])

    def test_haproxy_treats_a_name_with_a_space_as_one_name(self):
        (self.directory / "starling").write_text("#!/bin/sh\necho 'old node2'; echo node3\n")
        (self.directory / "socat").write_text(f"""#!/bin/sh
read -r line
case $line in
show*) echo 3 web 1 node2; echo 3 web 2 node3 ;;
*) echo "$line" >>"{self.directory}/commands" ;;
esac
""")
        (self.directory / "socat").chmod(0o755)
        self.assertEqual(self.run_hook("haproxy-backends", "resync"), ["enable server web/node3;disable server web/node2;"])

    def test_haproxy_gets_a_candidate_name_with_spaces_as_one_word(self):
        groups = [{"group": "web", "owner": "b", "candidates": ["a state ready", "b"]}]
        (self.directory / "starling").write_text(f"#!/bin/sh\necho '{json.dumps({'groups': groups})}'\n")
        (self.directory / "socat").write_text(f'#!/bin/sh\ncat >>"{self.directory}/commands"\n')
        (self.directory / "socat").chmod(0o755)
        self.assertEqual(self.run_hook("haproxy-owner", "resync"),
                         [r"set server web/a\ state\ ready state maint; shutdown sessions server web/a\ state\ ready; "
                          "set server web/b state ready"])

    def test_other_events_change_nothing(self):
        for example in ("next-hops", "vpp-paths", "grout-next-hops"):
            self.assertEqual(self.run_hook(example, "dead"), [])


if __name__ == "__main__":
    unittest.main()
