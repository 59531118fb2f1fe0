# SPDX-License-Identifier: BSD-3-Clause
"""Tests scripts/packaging/systemd/starling-bind against a fake sysfs. A fake `tee` emulates the kernel's response to writes."""
import os
import pathlib
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "scripts/packaging/systemd/starling-bind"
NIC = "0000:3b:00.0"
KERNEL = """#!/bin/bash
read -r value
case $1 in
*/driver/unbind) rm "${1%/unbind}" ;;
*/drivers_probe)
    device=$ROOT/sys/bus/pci/devices/$value
    read -r driver <"$device/driver_override"
    [[ $driver != "$FAILS" ]] || exit 0
    ln -s "../../../bus/pci/drivers/${driver:-ice}" "$device/driver" ;;
*/nr_hugepages)
    [[ $value -ge 0 ]] || { echo "tee: $1: Invalid argument" >&2; exit 1; }
    echo $((value < MAX_PAGES ? value : MAX_PAGES)) >"$1" ;;
*) echo "$value" >"$1" ;;
esac
"""
# Fragments of a fake `ip`. Each responds to one query and prints nothing for others.
ROUTE = "[ \"$*\" = '-o route show table all' ] && echo default via 192.0.2.1 dev {}"
OWN = "[ \"$*\" = '-o address show' ] && echo '3: eth1    {} scope global'"
CONNECTION = "#!/bin/sh\necho '0      0      {} [fe80::7]:52000'\n"


def link(path, target):
    """Creates a relative symlink, as sysfs does."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.symlink_to(os.path.relpath(target, path.parent))


class Bind(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.root = pathlib.Path(directory.name)
        self.sys = self.root / "sys"
        self.device = self.sys / "devices/pci0000:3a" / NIC
        self.pages = self.sys / "devices/system/node/node1/hugepages/hugepages-2048kB/nr_hugepages"
        self.lent = self.root / "run/starling-bind" / NIC
        for name in ("ice", "vfio-pci", "uio_pci_generic"):
            (self.sys / "bus/pci/drivers" / name).mkdir(parents=True)
        for directory in (self.device, self.pages.parent, self.sys / "kernel/iommu_groups/12", self.root / "proc/7/fd"):
            directory.mkdir(parents=True)
        link(self.sys / "bus/pci/devices" / NIC, self.device)
        link(self.device / "iommu_group", self.sys / "kernel/iommu_groups/12")
        link(self.device / "driver", self.sys / "bus/pci/drivers/ice")
        for name, text in {"class": "0x020000", "vendor": "0x8086", "numa_node": "1", "driver_override": "(null)"}.items():
            (self.device / name).write_text(text + "\n")
        (self.root / "proc/7/comm").write_text("starlingd\n")
        self.pages.write_text("10\n")
        self.interface("eth1", self.device)
        self.interface("eth0", self.sys / "devices/pci0000:00/0000:00:03.0/virtio0")
        self.commands = {"tee": KERNEL, "ss": "#!/bin/sh\n"}
        self.routes(ROUTE.format("eth0"))

    def interface(self, name, device, below=None):
        """Creates an interface on a device. `below` names its upper bond, bridge, or VLAN."""
        home = device / "net" / name
        if not home.is_dir():
            home.mkdir(parents=True)
            link(self.sys / "class/net" / name, home)
        if below:
            self.interface(below, self.sys / "devices/virtual")
            link(home / f"upper_{below}", self.sys / "devices/virtual/net" / below)

    def routes(self, *responses):
        self.commands["ip"] = "\n".join(("#!/bin/sh", *responses, "exit 0\n"))

    def run_script(self, action, **variables):
        for name, text in self.commands.items():
            (self.root / name).write_text(text)
            (self.root / name).chmod(0o755)
        environment = {"ROOT": str(self.root), "PATH": f"{self.root}:{os.environ['PATH']}", "MAX_PAGES": "1000", "FAILS": "none",
                       **variables}
        run = subprocess.run([SCRIPT, action, NIC], env=environment, capture_output=True, text=True, check=False)
        self.assertEqual(run.returncode != 0, run.stderr != "", run.stderr)
        self.assertLessEqual(run.stderr.count("\n"), 1, run.stderr)
        self.output = run.stdout
        return run.stderr

    def state(self):
        driver = self.device / "driver"
        return (driver.readlink().name if driver.is_symlink() else None), int(self.pages.read_text())

    def refused(self, words, **variables):
        self.assertIn(words, self.run_script("bind", **variables))
        self.assertEqual(self.state(), ("ice", 10))
        self.assertEqual(self.run_script("unbind"), "")
        self.assertEqual(self.state(), ("ice", 10))

    def without_iommu(self):
        (self.device / "iommu_group").unlink()

    def test_bind_reserves_hugepages_and_restore_undoes_it(self):
        self.assertEqual(self.run_script("bind", HUGE_MB="64"), "")
        self.assertEqual(self.state(), ("vfio-pci", 42))
        self.assertEqual(self.run_script("unbind"), "")
        self.assertEqual(self.state(), ("ice", 10))
        self.assertEqual((self.device / "driver_override").read_text(), "\n")

    def test_bind_cleans_up_after_previous_run(self):
        for huge_mb in ("64", "32"):
            self.assertEqual(self.run_script("bind", HUGE_MB=huge_mb), "")
        self.assertEqual(self.state(), ("vfio-pci", 26))
        self.assertEqual(self.run_script("unbind"), "")
        self.assertEqual(self.state(), ("ice", 10))

    def test_nic_in_use_is_not_unbound(self):
        for file, has_iommu in (("/dev/vfio/12", True), ("/dev/uio3", False)):
            if not has_iommu:
                self.without_iommu()
                (self.device / "uio/uio3").mkdir(parents=True)
            self.assertEqual(self.run_script("bind"), "")
            lent = self.state()
            (self.root / "proc/7/fd/5").symlink_to(file)
            for action in ("unbind", "bind"):
                self.assertIn("process 7 (starlingd) is using the NIC", self.run_script(action))
                self.assertEqual(self.state(), lent)
            (self.root / "proc/7/fd/5").unlink()
            (self.root / "proc/7/fd/6").symlink_to("/dev/vfio/112")
            self.assertEqual(self.run_script("unbind"), "")
            (self.root / "proc/7/fd/6").unlink()
            self.assertEqual(self.state(), ("ice", 10))

    def test_restore_tolerates_changed_hugepage_count(self):
        self.assertEqual(self.run_script("bind"), "")
        self.pages.write_text("3\n")
        self.assertEqual(self.run_script("unbind"), "")
        self.assertEqual(self.state(), ("ice", 0))

    def test_lock_is_root_only_and_timeout_names_holder(self):
        self.run_script("bind")
        lock = self.lent.parent / "lock"
        self.assertEqual(lock.stat().st_mode & 0o077, 0)
        self.commands["flock"] = '#!/bin/sh\n[ "$1" != -w ]\n'
        self.assertRegex(self.run_script("unbind"), r"process \d+ \(starling-bind\) has held .*/lock for 60 s")

    def test_unbound_nic_is_restored_to_default_driver(self):
        (self.device / "driver").unlink()
        self.assertEqual(self.run_script("bind"), "")
        self.assertEqual(self.run_script("unbind"), "")
        self.assertEqual(self.state(), ("ice", 10))

    def test_nic_already_on_vfio_keeps_it(self):
        (self.device / "driver").unlink()
        link(self.device / "driver", self.sys / "bus/pci/drivers/vfio-pci")
        self.assertEqual(self.run_script("bind"), "")
        self.assertEqual(self.run_script("unbind"), "")
        self.assertEqual(self.state(), ("vfio-pci", 10))

    def test_nic_with_default_route_is_refused(self):
        self.routes(ROUTE.format("eth1"))
        self.refused("arrives on eth1;")

    def test_nic_with_route_on_nested_interface_is_refused(self):
        self.interface("eth2", self.device / "virtio3")
        self.routes(ROUTE.format("eth2"))
        self.refused("arrives on eth2;")

    def test_nic_with_route_on_vf_is_refused(self):
        function = self.device.parent / "0000:3b:02.1"
        self.interface("eth1v1", function)
        link(self.device / "virtfn1", function)
        self.routes(ROUTE.format("eth1v1"))
        self.refused("arrives on eth1v1;")

    def test_nic_with_route_on_bond_bridge_or_vlan_is_refused(self):
        self.interface("eth1", self.device, below="bond0")
        self.interface("bond0", self.sys / "devices/virtual", below="bond0.7")
        self.interface("bond0.7", self.sys / "devices/virtual", below="br0")
        for name in ("bond0", "bond0.7", "br0"):
            self.routes(ROUTE.format(name))
            self.refused("arrives on eth1;")

    def test_nic_in_open_vswitch_is_refused(self):
        self.interface("eth1", self.device, below="ovs-system")
        self.routes(ROUTE.format("br-ex"))
        self.refused("arrives on eth1;")

    def test_a_nic_with_an_address_is_refused(self):
        for family, address in (("inet", "192.0.2.5"), ("inet6", "2001:db8::5")):
            self.routes(OWN.format(f"{family} {address}/24"))
            self.refused(f"the kernel has {address} on eth1")

    def test_a_link_local_address_counts_only_with_a_connection(self):
        self.routes(OWN.format("inet6 fe80::5/64"))
        self.commands["ss"] = CONNECTION.format("[fe80::5]%eth1:22")
        self.refused("the kernel has fe80::5 on eth1")
        self.commands["ss"] = CONNECTION.format("[fe80::6]%eth0:22")
        self.assertEqual(self.run_script("bind"), "")

    def test_bind_fails_if_host_routes_cannot_be_read(self):
        for command in ("ip", "ss"):
            before = self.commands[command]
            self.commands[command] = "#!/bin/sh\nexit 127\n"
            self.refused("cannot determine which NICs")
            self.commands[command] = before

    def test_hugepage_shortage_rolls_back(self):
        self.refused("only 80 of 256 MB", MAX_PAGES="50")

    def test_driver_failure_rolls_back(self):
        self.refused("cannot bind to vfio-pci", FAILS="vfio-pci")
        self.without_iommu()
        self.refused("cannot bind to uio_pci_generic", FAILS="uio_pci_generic")

    def test_no_iommu_falls_back_to_uio_with_warning(self):
        self.without_iommu()
        self.assertEqual(self.run_script("bind", HUGE_MB="64"), "")
        self.assertEqual(self.state(), ("uio_pci_generic", 42))
        self.assertIn("can access all host memory", self.output)
        self.assertEqual(self.run_script("unbind"), "")
        self.assertEqual(self.state(), ("ice", 10))

    def test_blocking_devices_in_iommu_group_are_logged(self):
        group = self.sys / "kernel/iommu_groups/12/devices"
        link(group / NIC, self.device)
        for name, driver in {"0000:3a:00.0": "pcieport", "0000:3b:00.2": None}.items():
            (self.device.parent / name).mkdir()
            link(group / name, self.device.parent / name)
            if driver:
                link(self.device.parent / name / "driver", self.sys / "bus/pci/drivers" / driver)
        self.assertEqual(self.run_script("bind"), "")
        self.assertEqual(self.output, "")
        link(self.device.parent / "0000:3b:00.2/driver", self.sys / "bus/pci/drivers/ice")
        self.assertEqual(self.run_script("bind"), "")
        self.assertIn("0000:3b:00.2 in the same IOMMU group is bound to ice", self.output)
        self.assertIn("starling-bind@0000:3b:00.2", self.output)
        self.assertNotIn("0000:3a:00.0", self.output)

    def test_vfio_is_used_in_no_iommu_mode(self):
        self.without_iommu()
        unsafe = self.sys / "module/vfio/parameters/enable_unsafe_noiommu_mode"
        unsafe.parent.mkdir(parents=True)
        unsafe.write_text("Y\n")
        self.assertEqual(self.run_script("bind"), "")
        self.assertEqual(self.state()[0], "vfio-pci")

    def test_uio_is_not_tried_where_secure_boot_forbids_it(self):
        self.without_iommu()
        lockdown = self.sys / "kernel/security/lockdown"
        lockdown.parent.mkdir(parents=True)
        lockdown.write_text("none [integrity] confidentiality\n")
        self.refused("Secure Boot")
        lockdown.write_text("[none] integrity confidentiality\n")
        self.assertEqual(self.run_script("bind"), "")

    def test_missing_driver_is_reported(self):
        (self.sys / "bus/pci/drivers/vfio-pci").rmdir()
        self.refused("modprobe vfio-pci")
        (self.sys / "bus/pci/drivers/uio_pci_generic").rmdir()
        self.without_iommu()
        self.refused("modprobe uio_pci_generic")

    def test_unsupported_device_is_refused(self):
        (self.device / "vendor").write_text("0x15b3\n")
        self.refused("kernel driver")
        (self.device / "class").write_text("0x010802\n")
        self.refused("not a NIC")


if __name__ == "__main__":
    unittest.main()
