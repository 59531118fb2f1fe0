#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Validates a unit file and its security exposure with systemd-analyze, using /bin/true as the executable."""
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

MAX_EXPOSURE = 39  # `systemd-analyze security` score in tenths; the unit file justifies it

if shutil.which("systemd-analyze") is None:
    print("systemd-analyze is not installed")
    sys.exit(77)
text = pathlib.Path(sys.argv[1]).read_text(encoding="utf-8")
program = re.search(r"^ExecStart=(/\S+/starling(?:d|-web|-bind))( |$)", text, re.M)
assert program, "the unit starts no program of ours"
assert not re.search(r"@\w+@", text), "a placeholder was not replaced"
assert "\nRestart=" not in text or "\nStartLimitIntervalSec=0\n" in text, "systemd gives up after a few starts that fail"
assert re.findall(r"^SupplementaryGroups=(.*)", text, re.M) == (["starling-read"] if program[1].endswith("-web") else []), \
    "another group may be allowed to change the node"
assert "/kill" not in text, "systemctl would not learn that a reload failed"
if program[1].endswith("/starlingd"):
    assert {"RestartKillSignal=SIGUSR2", "KillMode=process"} <= set(text.splitlines()), "a restart would drop BFD sessions"
with tempfile.TemporaryDirectory() as directory:
    unit = pathlib.Path(directory, pathlib.Path(sys.argv[1]).name)
    # Neither the programs nor the man pages need to be installed.
    unit.write_text(re.sub(r"^Documentation=.*\n", "", re.sub(r"=/\S+/starling\S*", "=/bin/true", text), flags=re.M),
                    encoding="utf-8")
    run = subprocess.run(["systemd-analyze", "verify", "--recursive-errors=no", str(unit)], capture_output=True,
                         text=True, check=False)
    rights = subprocess.run(["systemd-analyze", "security", "--no-pager", "--offline=yes", f"--threshold={MAX_EXPOSURE}",
                             str(unit)], capture_output=True, text=True, check=False)
print(run.stdout + run.stderr)
if rights.returncode != 0:
    print(rights.stdout + rights.stderr)
sys.exit(1 if run.returncode != 0 or run.stdout + run.stderr or rights.returncode != 0 else 0)
