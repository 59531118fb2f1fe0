#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests scripts/install-deps with a fake apt that reports all packages as missing."""
import os
import pathlib
import platform
import shutil
import subprocess
import tempfile
import unittest

SCRIPTS = pathlib.Path(__file__).resolve().parents[2] / "scripts"
APT = """while [ $1 != check ] && [ $1 != update ] && [ $1 != install ]; do shift; done
[ $1 = update ] || [ ! -e "$HOME/interrupted" ] || exit 100"""


class InstallDeps(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.home = pathlib.Path(directory.name)
        # Copy the scripts out of the source tree, so that they do not run npm for the web UI.
        (self.home / "scripts/lib").mkdir(parents=True)
        for name in ("install-deps", "lib/common.sh"):
            shutil.copy(SCRIPTS / name, self.home / "scripts" / name)
        for name, script in {"id": "echo 0", "dpkg-query": "exit 1", "apt-get": APT, "apt-cache": "exit 1",
                             "dpkg": '[ $1 != --configure ] || rm "$HOME/interrupted"'}.items():
            (self.home / name).write_text(f"#!/bin/sh\n{script}\n")
            (self.home / name).chmod(0o755)

    def install(self, *options):
        return subprocess.run([self.home / "scripts/install-deps", *options], env={"HOME": str(self.home), "TMPDIR": str(self.home), "PATH": f"{self.home}:{os.environ['PATH']}"}, stdout=subprocess.DEVNULL,
                              check=False).returncode

    def test_packages_are_installed(self):
        self.assertEqual(0, self.install())

    def test_library_needs_no_dpdk(self):
        (self.home / "apt-get").write_text('#!/bin/sh\necho "$@" >"$HOME/last"')
        self.assertEqual(0, self.install("--library"))
        self.assertIn("libsodium-dev", (self.home / "last").read_text())
        self.assertNotIn("dpdk", (self.home / "last").read_text())

    def test_packages_cannot_start_services(self):
        shutil.copytree(SCRIPTS / "lib/no-services", self.home / "scripts/lib/no-services")
        (self.home / "apt-get").write_text("""#!/bin/bash
            for option; do [[ $option != DPkg::Path=* ]] || PATH=${option#*=}; done
            type -p invoke-rc.d deb-systemd-invoke deb-systemd-helper update-rc.d >"$HOME/commands" || true""")
        self.assertEqual(0, self.install())
        self.assertEqual(4, (self.home / "commands").read_text().count("/no-services/"))

    def test_other_distributions_get_a_warning(self):
        for system, status, words in (("ID=ubuntu\nID_LIKE=debian", 0, "continuing anyway"), ("ID=mint\nID_LIKE=ubuntu\nVERSION_ID=13", 0, "continuing anyway"),
                                      ("ID=fedora", 0, "Meson will check")):
            (self.home / "os-release").write_text(system)
            done = subprocess.run([self.home / "scripts/install-deps"], capture_output=True, text=True, check=False,
                                  env={"OS_RELEASE": str(self.home / "os-release"), "PATH": f"{self.home}:{os.environ['PATH']}"})
            self.assertEqual(status, done.returncode, system)
            self.assertIn(words, done.stderr)

    def test_interrupted_installation_is_completed_first(self):
        (self.home / "interrupted").touch()
        self.assertEqual(0, self.install())

    def test_reconfigures_only_after_npm_succeeds(self):
        page = self.home / "ports/programs/web/page"
        page.mkdir(parents=True)
        for name in ("package-lock.json", "meson.build"):
            (page / name).touch()
            os.utime(page / name, (1, 1))
        for status, reconfigures in ((1, False), (0, True)):
            (self.home / "npm").write_text(f"#!/bin/sh\nexit {status}\n")
            (self.home / "npm").chmod(0o755)
            self.assertEqual(0, self.install())
            self.assertEqual(reconfigures, (page / "meson.build").stat().st_mtime > 1)


if platform.freedesktop_os_release()["ID"] != "debian":
    print("install-deps is for Debian")
    raise SystemExit(77)
unittest.main()
