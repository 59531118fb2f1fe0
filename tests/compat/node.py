# SPDX-License-Identifier: BSD-3-Clause
"""Starts a node on loopback from the frozen files in files/, and lists the features that its clients see."""
import contextlib
import http.client
import json
import os
import re
import shutil
import sys

from features import HERE

sys.path.insert(0, str(HERE.parents[1] / "scripts"))
from lib.launcher import TIMEOUT_S, Client, Launcher
from lib.reserved_port import reserve_port

JSON_TYPES = {bool: "boolean", int: "integer", float: "number", str: "string", list: "array", dict: "object"}
# The contents of these fields depend on the load and configuration of the host.
VOLATILE_FIELDS = {"alarms", "problems", "title"}


def value_fields(path, value):
    if value is not None:
        yield f"{path}: {JSON_TYPES[type(value)]}"
    if isinstance(value, dict):
        for name, field in value.items():
            yield from value_fields(f"{path}.{name}", type(field)() if name in VOLATILE_FIELDS else field)
    elif isinstance(value, list):
        for element in value:
            yield from value_fields(f"{path}[]", element)


class Node:
    def __init__(self, build, stack, *options, saved_state=None):
        self.launcher = stack.enter_context(Launcher(build))
        self.directory = self.launcher.directory
        self.socket = f"{self.directory}/control"
        for file in (HERE / "files").iterdir():
            shutil.copyfile(file, self.directory / file.name).chmod(0o600)
        if saved_state:
            (self.directory / "compat.node1.saved").write_text(saved_state)
        config = self.directory / "starlingd.conf"
        config.write_text(config.read_text().replace("@DIRECTORY@", str(self.directory)))
        options = [option.replace("@DIRECTORY@", str(self.directory)) for option in options]
        self.daemon = self.spawn("starlingd", "--config", config, *options, f"--port.udp_port={reserve_port()}")
        self.wait_for("its groups", lambda: self.items("group"))
        self.wait_for("its two policy records", lambda: len(self.items("policy")) == 2)

    def spawn(self, program, *arguments):
        environment = dict(os.environ, RUNTIME_DIRECTORY=self.directory, STATE_DIRECTORY=self.directory)
        return self.launcher.start(program, self.launcher.build / program, *arguments, env=environment)

    def wait_for(self, what, condition):
        return self.launcher.wait_for("starlingd", f"the node that started from tests/compat/files reports {what}", condition)

    def exchange(self, request):
        """Return the lines of the reply. A watch never ends, so return only its first key."""
        with Client(self.socket, TIMEOUT_S) as client:
            lines = client.exchange(**request)
            return [next(line for line in lines if "key" in line or "ok" in line)] if request["request"] == "watch" else list(lines)

    def items(self, name):
        return self.exchange({"request": name})[:-1]

    def control_features(self):
        for text in (HERE / "requests.jsonl").read_text().splitlines():
            request = json.loads(text)
            name = request["request"]
            # The daemon reads a field if a value of the wrong type changes the result.
            errors = {field: self.exchange({**request, field: {}})[-1].get("error") for field in request if field != "request"}
            lines = self.exchange(request)
            yield from (f"{name} reads {field}" for field, error in errors.items() if error != lines[-1].get("error"))
            yield f"{text} returns {lines[-1].get('error', 'ok')}"
            for line in lines:
                yield from value_fields(f"{name} {'status' if 'ok' in line else 'item'}", line)

    def metrics(self):
        """Return each metric's type and label names. A new label changes the result of existing queries."""
        def scrape():
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S)) as connection:
                connection.request("GET", "/metrics/all")
                response = connection.getresponse()
                return response.status == 200 and response.read().decode()

        port = reserve_port()
        self.spawn("starling-web", "--socket", self.socket, "--listen", f"127.0.0.1:{port}")
        text = self.wait_for("its metrics", scrape)
        found = {}
        for name, kind in re.findall(r"^# TYPE (\w+) (\w+)", text, re.M):
            labels = re.findall(r'(\w+)="', "".join(re.findall(rf"^{name}{{.*", text, re.M)))
            found[name] = f"{kind} {name}{{{','.join(sorted(set(labels)))}}}"
        return found
