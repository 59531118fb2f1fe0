# SPDX-License-Identifier: BSD-3-Clause
"""What the alerts and the dashboard must show in each known state of a cluster.

The cluster has the name of its state. n1 and n2 are the candidates of the group `gateway`, and n1 is its owner at first.
Its table has 10 of 100 keys. n3 only votes, and a pair lacks it.
"""
import json
import pathlib
from typing import NamedTuple

SHIPPED = pathlib.Path(__file__).resolve().parents[2] / "scripts/packaging/prometheus"
PANELS = json.loads((SHIPPED / "dashboard.json").read_text(encoding="utf-8"))["panels"]
TILES = {panel["title"]: panel for panel in PANELS if panel["type"] == "stat"}


class Shown(NamedTuple):
    """A tile's color, and the range of its value. Without data, both ends are None."""
    color: str
    low: float = None
    high: float = None

    def matches(self, color, value):
        if value is None or self.low is None:
            return (color, value) == (self.color, self.low)
        return color == self.color and self.low <= value <= (self.low if self.high is None else self.high)


class State(NamedTuple):
    alerts: set  # all that ever fire, as returned by describe_alert()
    tiles: dict  # those that differ from HEALTHY_TILES
    is_pair: bool = False

    def all_tiles(self):
        return {**HEALTHY_TILES, **self.tiles}


NO_DATA = Shown("text")
SOME_ALARMS = Shown("orange", 1, 20)
HEALTHY_TILES = {
    "Owners": Shown("green", 1),
    "Owner changes in 10 minutes": Shown("green", 0),
    "Standby copies": Shown("green", 1),
    "Table quota used": Shown("green", 0.1),
    "Nodes up": Shown("blue", 3),
    "Nodes down or isolated": Shown("green", 0),
    "Alarms": Shown("green", 0),
}
STATES = {
    "healthy": State(set(), {}),
    "rolling_restart": State(set(), {"Owner changes in 10 minutes": Shown("green", 1, 2)}),
    "standby_killed": State(
        {"warning StarlingDown n2", "warning StarlingStandbyBehind n2"},
        {"Standby copies": Shown("red", 0), "Nodes up": Shown("blue", 2), "Nodes down or isolated": Shown("red", 1),
         "Alarms": SOME_ALARMS}),
    "standby_of_pair_killed": State(
        {"warning StarlingDown n2", "warning StarlingStandbyBehind n2"},
        {"Standby copies": Shown("red", 0), "Nodes up": Shown("blue", 1), "Nodes down or isolated": Shown("red", 2),
         "Alarms": SOME_ALARMS}, is_pair=True),
    "standby_cut_off": State(
        {"warning StarlingIsolated n2", "warning StarlingStandbyBehind n2"},
        {"Standby copies": Shown("red", 0), "Nodes down or isolated": Shown("red", 1), "Alarms": SOME_ALARMS}),
    "table_full": State(
        {"critical StarlingTableFull gateway"},
        {"Table quota used": Shown("red", 1), "Alarms": Shown("orange", 2)}),
    "crash_loop": State(
        {"critical StarlingOwnerFlapping gateway"},
        {"Owner changes in 10 minutes": Shown("red", 5, 14)}),
    "split_brain": State(
        {"critical StarlingSeveralOwners gateway", "warning StarlingIsolated n1", "warning StarlingIsolated n2"},
        {"Owners": Shown("red", 2), "Owner changes in 10 minutes": Shown("green", 0, 2), "Standby copies": Shown("red", 0),
         "Nodes up": Shown("blue", 2), "Nodes down or isolated": Shown("red", 2), "Alarms": SOME_ALARMS}, is_pair=True),
    "candidates_killed": State(
        {"critical StarlingNoOwner gateway", "warning StarlingDown n1", "warning StarlingDown n2"},
        {"Owners": Shown("red", 0), "Owner changes in 10 minutes": NO_DATA, "Standby copies": NO_DATA,
         "Table quota used": NO_DATA, "Nodes up": Shown("blue", 1), "Nodes down or isolated": Shown("red", 3),
         "Alarms": SOME_ALARMS}),
    "owner_not_scraped": State(
        {"warning StarlingDown n1"},
        {"Nodes up": Shown("blue", 2), "Nodes down or isolated": Shown("red", 1)}),
    "all_killed": State(
        {"critical StarlingClusterDown"},
        {**dict.fromkeys(HEALTHY_TILES, NO_DATA), "Owners": Shown("red", 0), "Nodes up": Shown("red", 0),
         "Nodes down or isolated": Shown("red", 3)}),
}


def describe_alert(labels):
    subject = labels.get("name") or labels.get("standby") or labels.get("group")
    return " ".join(filter(None, (labels["severity"], labels["alertname"], subject, labels.get("kind"))))


def query_of(panel, cluster, target=0):
    return panel["targets"][target]["expr"].replace("$cluster", cluster).replace("$__rate_interval", "1m")


def color_of(tile, value):
    """Like Grafana, use the last threshold that the value reaches, and the first if there is no value."""
    base, *steps = tile["fieldConfig"]["defaults"]["thresholds"]["steps"]
    return [base, *(step for step in steps if value is not None and value >= step["value"])][-1]["color"]
