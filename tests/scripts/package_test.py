#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests source export, version numbers, and release preconditions, with fake Debian tools."""
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOOLS = {"dpkg-query": "", "lintian": "", "dpkg-buildpackage": 'find . -type f >"$OUT/files"; cat debian/changelog >"$OUT/changelog"; touch ../starling.deb ../starling.changes ../starling.buildinfo'}


def addresses_at(domain):
    return {"MAINTAINER": f"O'Neil & Co <team@{domain}>", "SECURITY_CONTACT": f"security@{domain}", "APT_URL": f"https://{domain}/apt",
            "DOCS_URL": f"https://{domain}/docs", "IMAGE": f"{domain}/starling", "GO_MODULE": f"{domain}/starling/ports/bindings/go"}


class Package(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="with blank ")
        self.addCleanup(directory.cleanup)
        self.out = pathlib.Path(directory.name)
        self.root = self.out / "project"
        shutil.copytree(ROOT / "scripts", self.root / "scripts", ignore=shutil.ignore_patterns("__pycache__"))
        for name in ("meson.build", "CHANGELOG.md"):
            shutil.copy(ROOT / name, self.root)
        for name in ("build/starlingd", "ports/programs/web/page/node_modules/uplot/uplot.js", "ports/programs/web/page/node_modules/other/other.js"):
            (self.root / name).parent.mkdir(parents=True)
            (self.root / name).touch()
        (self.root / "ports/programs/web/page/uplot.sha256").write_text(f"{hashlib.sha256().hexdigest()}  ./uplot.js\n")
        (self.out / "bin").mkdir()
        for name, script in TOOLS.items():
            (self.out / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
            (self.out / "bin" / name).chmod(0o755)

    def package(self, **environment):
        """Runs scripts/package and returns the names of the exported source files."""
        done = subprocess.run([self.root / "scripts/package"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False,
                              env={**os.environ, **environment, "OUT": str(self.out), "PATH": f"{self.out}/bin:{os.environ['PATH']}"})
        self.assertEqual(0, done.returncode, done.stdout)
        self.assertRegex((self.out / "changelog").read_text(), r"\n -- .+ <.+>  \w{3}, \d+ \w{3} \d{4} \d\d:\d\d:\d\d [+-]\d{4}\n")
        return (self.out / "files").read_text().splitlines()

    def git(self, *words):
        subprocess.run(["git", "-c", "user.name=a", "-c", "user.email=a@example.org", *words], cwd=self.root, check=True, stdout=subprocess.DEVNULL)

    def test_only_committed_files_are_packaged(self):
        self.git("init", "-q")
        self.git("add", "scripts", "meson.build", "ports/programs/web/page/uplot.sha256")
        self.git("commit", "-qm", "all")
        files = self.package()
        self.assertIn("./debian/rules", files)
        self.assertIn("./ports/programs/web/page/node_modules/uplot/uplot.js", files)
        self.assertNotIn("./CHANGELOG.md", files)

    def test_source_archive_is_packaged_without_build_output(self):
        files = self.package()
        self.assertIn("./debian/rules", files)
        self.assertIn("./CHANGELOG.md", files)
        self.assertIn("./ports/programs/web/page/node_modules/uplot/uplot.js", files)
        for other in ("build/", "packages/", "other.js"):
            self.assertFalse([file for file in files if other in file])

    def test_an_added_or_modified_uplot_file_is_refused(self):
        for name in ("added.js", "uplot.js"):
            planted = self.root / "ports/programs/web/page/node_modules/uplot" / name
            planted.write_text("planted")
            with self.assertRaisesRegex(AssertionError, "does not match"):
                self.package()
            planted.unlink()

    def commit(self, release):
        (self.root / "meson.build").write_text(f"project('starling',\n  version: '{release}',\n)\n")
        self.git("init", "-q")
        self.git("add", ".")
        self.git("commit", "--allow-empty", "-qm", "all")

    def output(self, *command):
        return subprocess.check_output(command, cwd=self.root, text=True).strip()

    def test_builds_between_releases_carry_their_commit_and_their_packages_sort_in_order(self):
        versions = []
        for release, is_tagged in (("1.2.0", False), ("1.2.0", False), ("1.2.0-rc1", False), ("1.2.0-rc1", True), ("1.2.0-rc1", False),
                                   ("1.2.0-rc2", True), ("1.2.0", False), ("1.2.0", True), ("1.2.0", False), ("1.2.1", False)):
            self.commit(release)
            if is_tagged:
                self.git("tag", f"v{release}")
                self.assertEqual(release, self.output("scripts/version"))
            else:
                self.assertIn(self.output("git", "rev-parse", "HEAD")[:8], self.output("scripts/version"))
            self.package()
            versions.append((self.out / "changelog").read_text().split()[1].strip("()"))
        for older, newer in zip(versions, versions[1:]):
            self.output("dpkg", "--compare-versions", older, "lt", newer)

    def test_a_source_archive_keeps_its_version(self):
        (self.root / ".version").write_text("1.2.0\n")
        self.assertIn("./.version", self.package())
        self.assertIn("(1.2.0-1+", (self.out / "changelog").read_text())

    def test_changelog_does_not_depend_on_time_zone(self):
        self.package(TZ="UTC")
        first = (self.out / "changelog").read_text()
        self.package(TZ="UTC-14")
        self.assertEqual(first, (self.out / "changelog").read_text())

    def test_library_packages_are_named_after_major_version(self):
        major = self.output("scripts/version", "--release").split(".")[0]
        for name in (f"libstarling{major}", f"libstarling-dpdk{major}"):
            self.assertIn(f"Package: {name}\n", (ROOT / "scripts/packaging/debian/control").read_text())
            self.assertTrue((ROOT / f"scripts/packaging/debian/{name}.install").exists())

    def test_sbom_lists_package_with_dependencies_and_bundled_code(self):
        (self.out / "deb/DEBIAN").mkdir(parents=True)
        (self.out / "deb/DEBIAN/control").write_text("Package: starling\nVersion: 1.2.0~rc1-1\nArchitecture: all\nMaintainer: a\n"
                                                     "Description: a\nDepends: libc6 (>= 2.34), dpkg\n")
        deb = self.out / "starling.deb"
        self.output("dpkg-deb", "--nocheck", "--build", self.out / "deb", deb)
        sbom = json.loads(self.output(ROOT / "scripts/dev/sbom", deb))
        components = {item["name"]: item for item in sbom["components"]}
        self.assertIn({"ref": "starling", "dependsOn": ["dpkg", "libc6", "uplot"]}, sbom["dependencies"])
        self.assertEqual(hashlib.sha256(deb.read_bytes()).hexdigest(), components["starling"]["hashes"][0]["content"])
        self.assertRegex(components["libc6"]["purl"], r"^pkg:deb/\w+/libc6@2\..*&upstream=glibc$")

    @unittest.skipUnless(shutil.which("gpg") and shutil.which("gpg-agent"), "GnuPG is not installed")
    def test_key_with_similar_name_is_not_exported_with_signing_key(self):
        script = """ROOT=$1; . "$ROOT/scripts/lib/source.sh"; export GNUPGHOME=$2; trap 'gpgconf --kill all' EXIT
            gpg --quiet --batch --passphrase '' --quick-generate-key not-release@example.org ed25519 sign never
            rm "$GNUPGHOME"/private-keys-v1.d/*
            gpg --quiet --batch --passphrase '' --quick-generate-key release@example.org ed25519 sign never
            export_signing_key release@example.org | gpg --quiet --show-keys --with-colons | grep ^uid | cut -d: -f10"""
        self.assertEqual("release@example.org", self.output("bash", "-euo", "pipefail", "-c", script, "-", ROOT, self.out))

    def refusal(self):
        done = subprocess.run([self.root / "scripts/release", "no such key"], capture_output=True, text=True, check=False)
        self.assertEqual(1, done.returncode)
        return done.stderr

    def test_release_rejects_source_that_does_not_match_version(self):
        self.commit("77.0.0~rc1")
        self.assertIn("invalid version", self.refusal())
        self.commit("77.0.0")
        self.assertIn("no section '## 77.0.0'", self.refusal())
        self.git("tag", "v77.0.1")
        self.assertIn("has the tag v77.0.1, but meson.build says 77.0.0", self.refusal())
        self.commit("77.0.1")
        self.assertIn("another commit has the tag v77.0.1", self.refusal())
        (self.root / "forgotten.c").touch()
        self.assertIn("clean clone", self.refusal())

    def commit_files_with_addresses(self, release):
        for name in ("ports/bindings/go", "tests/go"):
            shutil.copytree(ROOT / name, self.root / name)
        (self.root / "docs").mkdir()
        for name in ("SECURITY.md", "docs/kubernetes.md"):
            shutil.copy(ROOT / name, self.root / name)
        (self.root / "CHANGELOG.md").write_text("## 7.0.0\nNotes\n")
        self.commit(release)

    def set_addresses(self, addresses):
        self.output("scripts/set-addresses", *(f"{name}={value}" for name, value in addresses.items()))

    def test_addresses_can_be_changed_and_changed_back(self):
        self.commit_files_with_addresses("7.0.0")
        self.set_addresses(addresses_at("first.org"))
        self.commit("7.0.0")
        self.set_addresses(addresses_at("second.org"))
        self.assertEqual(1, subprocess.run(["git", "grep", "-F", "first.org"], cwd=self.root, check=False).returncode)
        for name, text in (("ports/bindings/go/go.mod", "module second.org/starling/ports/bindings/go\n"),
                           ("scripts/packaging/chart/values.yaml", "repository: second.org/starling\n"),
                           ("scripts/packaging/prometheus/alerts.yml", "https://second.org/docs/reference/alarms.html#"),
                           ("SECURITY.md", "security@second.org")):
            self.assertIn(text, (self.root / name).read_text())
        self.assertEqual(addresses_at("second.org")["MAINTAINER"],
                         self.output("bash", "-c", '. scripts/packaging/addresses.conf; echo "$MAINTAINER"'))
        self.set_addresses(addresses_at("first.org"))
        self.assertEqual("", self.output("git", "status", "--porcelain"))

    def test_new_image_name_leaves_go_module_with_same_prefix_unchanged(self):
        self.commit_files_with_addresses("7.0.0")
        self.set_addresses(addresses_at("first.org"))
        self.commit("7.0.0")
        self.set_addresses({"IMAGE": "second.org:5000/starling"})
        self.assertEqual(["docs/kubernetes.md", "scripts/packaging/addresses.conf", "scripts/packaging/chart/values.yaml"],
                         self.output("git", "diff", "--name-only").splitlines())

    def test_invalid_address_changes_nothing(self):
        self.commit_files_with_addresses("7.0.0")
        for mistake in ({"GO_MODULE": "first.org/starling"}, {"IMAGE": "first.org/starling:1"}, {"WEBSITE": "first.org"},
                        {"GO_MODULE": "first.org/../ports/bindings/go"}, {"IMAGE": "first.org/.."}):
            with self.assertRaises(subprocess.CalledProcessError):
                self.set_addresses(addresses_at("first.org") | mistake)
            self.assertEqual("", self.output("git", "status", "--porcelain"))

    def test_any_placeholder_stops_final_release_but_not_candidate(self):
        self.commit_files_with_addresses("7.0.0")
        for name, placeholder in addresses_at("project.invalid").items():
            self.set_addresses(addresses_at("first.org") | {name: placeholder})
            self.commit("7.0.0")
            self.assertIn(f"placeholder addresses remain in {name};", self.refusal().splitlines()[-1])
        self.commit("7.0.0-rc1")
        lines = self.refusal().splitlines()
        self.assertEqual((True, False), ("placeholder" in lines[0], "placeholder" in lines[-1]), lines)
        self.set_addresses(addresses_at("first.org"))
        self.commit("7.0.0")
        self.assertNotIn("placeholder", self.refusal())
        # The name is split, so that this file does not contain a placeholder.
        (self.root / "docs/new.md").write_text("security@starling" + ".invalid")
        self.commit("7.0.0")
        self.assertIn("placeholder addresses remain in docs/new.md;", self.refusal())

    @unittest.skipUnless(shutil.which("systemd-sysusers") and os.geteuid() == 0, "needs systemd-sysusers and root")
    def test_sysusers_file_creates_daemon_user_and_read_group(self):
        (self.out / "etc").mkdir()
        self.output("systemd-sysusers", f"--root={self.out}", ROOT / "scripts/packaging/systemd/starling.sysusers")
        self.assertRegex((self.out / "etc/passwd").read_text(), r"(?m)^starling:.*/nologin$")
        self.assertRegex((self.out / "etc/group").read_text(), r"(?m)^starling-read:x:\d+:$")

    def test_workflows_pin_actions_by_commit(self):
        for workflow in (ROOT / ".github/workflows").glob("*.yml"):
            self.assertNotRegex(workflow.read_text(), r"uses: \S+@(?![0-9a-f]{40}\b)")

    def test_docs_contain_installation_steps_used_by_package_test(self):
        (self.out / "srv/starling-apt").mkdir(parents=True)
        script = """ROOT=$1 FRESH=$2; . "$ROOT/scripts/dev/package_test.sh"; on_server() { echo "$*"; }; run_installation_steps"""
        steps = self.output("bash", "-ec", script, "-", ROOT, self.out)
        for step in ("2 apt update", "1 starling keygen", "2 systemctl enable"):
            self.assertIn(step, steps)
        for step in ("2 starling keygen", "scripts/package"):
            self.assertNotIn(step, steps)


class Upgrade(unittest.TestCase):
    def run_postinst(self, check="exit 0", is_running=True, action="configure", env=None,
                     command='/usr/sbin/starlingd -c \\\n "my file"', cli="exit 0", skips_restart=False):
        """Runs postinst with `check` and `cli` as the bodies of starlingd and starling. For a restart, it prints "restart"."""
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "units").mkdir()
        (root / "old").mkdir()
        (root / "old/starlingd").symlink_to("/bin/cat")
        (root / "starlingd").write_text(f"#!/bin/sh\n{check}\n")
        (root / "starlingd").chmod(0o755)
        (root / "starling").write_text(f"#!/bin/sh\n{cli}\n")
        (root / "starling").chmod(0o755)
        (root / "systemd-sysusers").write_text(f'#!/bin/sh\necho "$@" >{root}/accounts\n')
        (root / "systemd-sysusers").chmod(0o755)
        (root / "unit").write_text(f"ExecStart=/usr/sbin/starlingd -c default\n# drop-in\nExecStart=\nExecStart={command}\n")
        script = (ROOT / "scripts/packaging/debian/starling.postinst").read_text().replace("/run/systemd/system", f"{root}/units")
        script = script.replace("#DEBHELPER#", "echo restart")
        with subprocess.Popen([root / "old/starlingd", "-", "forged"], stdin=subprocess.PIPE, stderr=subprocess.DEVNULL) as daemon:
            pid = daemon.pid if is_running else 0
            fakes = f"PATH={root}:$PATH\n"
            fakes += f"systemctl() {{ if [ $1 = cat ]; then cat {root}/unit; else echo {pid}; fi; }}\n"
            result = subprocess.run(["sh", "-c", fakes + script, "postinst", action, "1.0.0-1"], text=True,
                                    capture_output=True, env=env)
        self.assertEqual(result.returncode == 0 and not skips_restart, "restart" in result.stdout)
        return result

    def test_daemon_is_restarted_if_new_release_accepts_its_options(self):
        self.assertEqual("restart\n", self.run_postinst().stdout)

    def test_daemon_keeps_running_if_new_release_rejects_its_options(self):
        result = self.run_postinst(check='printf "<%s>" "$@" >&2; exit 2')
        self.assertEqual(1, result.returncode)
        self.assertIn("<--check><-c><my file>", result.stderr)

    def test_accounts_are_created_before_configuration_is_checked(self):
        self.assertEqual("starling.conf\nrestart\n", self.run_postinst(check='cat "${0%/*}/accounts"').stdout)

    def test_arguments_of_running_daemon_are_ignored(self):
        self.assertNotIn("forged", self.run_postinst(check='echo "$@"').stdout)

    def test_command_that_only_systemd_can_expand_does_not_block_upgrade(self):
        for command in ("/usr/sbin/starlingd $OPTIONS", "/usr/sbin/starlingd --node.name=%H", "/bin/nice starlingd"):
            self.assertIn("not checking", self.run_postinst(check="exit 2", command=command).stderr)

    def test_check_does_not_block_rollback(self):
        self.assertEqual(0, self.run_postinst(check="exit 2", action="abort-upgrade").returncode)

    def test_operator_can_skip_check(self):
        self.assertEqual(0, self.run_postinst(check="exit 2", env={"STARLING_SKIP_CHECK": "1"}).returncode)

    def test_daemon_keeps_running_if_it_has_only_copy_of_table(self) -> None:
        for env in None, {"STARLING_SKIP_CHECK": "1"}:
            result = self.run_postinst(cli="exit 1", env=env)
            self.assertEqual(1, result.returncode)
            self.assertIn("dpkg --configure starling", result.stderr)

    def test_rollback_succeeds_without_discarding_only_copy(self) -> None:
        for action in "abort-upgrade", "abort-remove", "abort-deconfigure":
            self.assertEqual(0, self.run_postinst(cli="exit 1", action=action, skips_restart=True).returncode)

    def test_tables_are_checked_through_socket_of_unit(self) -> None:
        for command, options in {'/usr/sbin/starlingd -c "my file"': "<--config=my file>",
                                 "/bin/taskset -c 1 starlingd --config=a --control.socket b": "<--config=a><--socket=b>",
                                 "starlingd --config $FILE": ""}.items():
            result = self.run_postinst(cli='printf "<%s>" "$@" >&2; echo >&2', command=command)
            self.assertIn(f"<maintenance><--check-tables>{options}\n", result.stderr)

    def test_tables_of_stopped_daemon_do_not_block_upgrade(self) -> None:
        self.assertEqual(0, self.run_postinst(cli="exit 1", is_running=False).returncode)

    def test_daemon_keeps_running_if_it_cannot_be_asked(self) -> None:
        for cli in "exit 2", "exit 3":
            result = self.run_postinst(cli=cli)
            self.assertEqual(1, result.returncode)
            for advice in "STARLING_SOCKET", "dpkg --configure starling", "systemctl stop starlingd":
                self.assertIn(advice, result.stderr)
            self.assertEqual(0, self.run_postinst(cli=cli, action="abort-upgrade", skips_restart=True).returncode)

    def test_configuration_of_stopped_daemon_does_not_block_upgrade(self):
        self.assertEqual(0, self.run_postinst(check="exit 2", is_running=False).returncode)


unittest.main()
