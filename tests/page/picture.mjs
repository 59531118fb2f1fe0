// SPDX-License-Identifier: BSD-3-Clause
// Takes the documentation's screenshot: picture.mjs build/ports/programs/web/page/page.html docs/page.png
import { launch, open, shows } from "./browser.mjs";
import { Cluster } from "./cluster.mjs";

const [file, out] = process.argv.slice(2);
const [FAR, AGO_MS] = ["lon", 42_000];

const cluster = new Cluster(3000, ["ams", "fra", FAR, "nyc", "sin"]);
const since_ms = Date.now() - AGO_MS;
cluster.change(1503, "suspect", 71);
cluster.change(1503, "dead", 896);
cluster.send({ type: "zone-unreachable", name: FAR, id: FAR });
cluster.events.forEach((event, i) => (event.time_ns = (since_ms + [0, 1900, 15_000][i]) * 1e6));
for (const member of cluster.members) if (member.zone === FAR) member.status = "unreachable";
const size = { keys: 41_200, max_keys: 65_536, bytes: 3.1e6, max_bytes: 8.4e6 };
Object.assign(cluster.groups[0], { candidates: ["node-1", "node-2"], votes: 3 });
cluster.tables = [{ table: "sessions", group: "vip", ...size, standbys: [{ member: "node-1", state: "verified", lag_ns: 0 }] }];
cluster.send({ type: "group-moved", group: "vip", name: "node-2", id: cluster.members[1].id });
const dead = cluster.members[1503];
const zone = {
  ...{ status: "unreachable", since_ns: (since_ms + 15_000) * 1e6, text: [`no member of zone '${FAR}' is responding`] },
  advice: ["check that the zone has power and a route to this node"],
};
const death = {
  ...{ status: "dead", member: dead.id, text: [dead, " is dead, in zone ", { name: dead.zone }, ", at ", dead.address] },
  advice: ["check the host. If it will not come back: ", { code: `starling remove ${dead.name}` }],
};
const title = ["Zone ", { name: FAR }, " is unreachable. ", dead, " is dead."];
cluster.verdict = { level: "bad", title, problems: [zone, death] };

const browser = await launch();
const page = await open(browser, await cluster.start(file));
await page.setViewport({ width: 1200, height: 860 });
await shows(page, "#stories", /zone lon/);
await page.screenshot({ path: out });
await browser.close();
await cluster.stop();
