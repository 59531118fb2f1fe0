// SPDX-License-Identifier: BSD-3-Clause
// A fake starling-web server for cases that are hard to produce with real nodes: ten thousand members, hostile names,
// and server outages.
import { EventEmitter, once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";

const CLASSES = ["probe", "refutation", "suspicion", "membership", "policy", "state", "bulk"];
const STARTED = 1_797_900_000;
const INSTANCE_ID = 7;
const NS = 1e6;

function member(i, zones) {
  const id = (i + 1).toString(16).padStart(16, "0");
  const address = `10.${i >> 16}.${(i >> 8) & 255}.${i & 255}:7947`;
  const liveness = { status: "alive", incarnation: `${STARTED}.0`, generation: STARTED, refutations: 0 };
  const tags = { role: i % 10 === 0 ? "cache" : "edge" };
  return {
    ...{
      name: `node-${i + 1}`,
      id,
      ...liveness,
      address,
      address4: address,
      address6: null,
      zone: zones[i % zones.length],
    },
    ...{ tags, tags_text: `role=${tags.role}`, tags_truncated: false, accuser: null, accuser_name: null },
    ...{ self: i === 0, up: true, indirect: false, service: "serving", refused_records: 0, version: "0.1.0" },
  };
}

/** All samples are less than 25 times `ns`; each bucket includes those before it. */
const buckets = (ns) =>
  [1, 2.5, 5, 10, 25].map((times, i) => ({ up_to_ns: times * ns, count: i * 25, per_second: i * 12.5 }));

const percentiles = (ns) => ({ count: 100, p50: ns, p90: 2 * ns, p99: 3 * ns, "p99.9": 4 * ns, max: 5 * ns });

const GROUP = { group: "vip", addresses: ["192.0.2.100/24"], reason: "standby", votes: 2, voters: 3, ineligible: [], retiring: [] };

export class Cluster {
  alarms = [];
  verdict = null; // overrides the v1/problems response
  events = [];
  state = [];
  groups = [{ ...GROUP, owner: "node-2", candidates: ["node-1", "node-2", "node-3"] }];
  tables = [];
  isAgent = false; // an agent reports no workers
  #isOffline = false;
  #listed = { text: "", revision: 0 };
  #followers = new Set();
  #streams = new EventEmitter(); // "change" when one begins or ends
  #lists = new EventEmitter(); // "asked", with a function that sends the list
  #responses = {
    "v1/info": () => this.#info(),
    "v1/members/changes": (query) => this.#changes(Number(query.get("since"))),
    "v1/members/names": (query) => ({ names: this.members.filter((one) => one.tags_text === query.get("tag")).map((one) => one.name) }),
    "v1/problems": () => this.verdict ?? this.#problems(),
    "v1/stats": () => this.#stats(),
    "v1/neighbors": () => ({ schema: 1, neighbors: this.#neighbors() }),
    "v1/group": () => ({ schema: 1, groups: this.groups, tables: this.tables }),
    "v1/kv": () => ({ schema: 1, items: this.state }),
  };

  constructor(size, zones = ["east", "north", "west"]) {
    this.members = Array.from({ length: size }, (_, i) => member(i, zones));
  }

  /** Serves the given HTML file and returns its URL. */
  async start(page) {
    this.server = createServer((request, response) => {
      const [what, query] = request.url.slice(1).split("?");
      if (what === "") {
        return response.setHeader("Content-Type", "text/html; charset=utf-8").end(readFileSync(page));
      }
      if (what === "v1/events") return this.#follow(response);
      const body = this.#responses[what];
      response.writeHead(body ? 200 : 409, { "Content-Type": "application/json" });
      const text = JSON.stringify(body?.(new URLSearchParams(query)) ?? { schema: 1, error: { text: "the node refused: it has none" } });
      const send = (other = text) => response.end(other);
      if (what !== "v1/members/changes" || !this.#lists.emit("asked", send)) send();
    });
    this.server.on("connection", (socket) => this.#isOffline && socket.destroy());
    await new Promise((done) => this.server.listen(0, "127.0.0.1", done));
    return `http://127.0.0.1:${this.server.address().port}/`;
  }

  /** Drops all connections while offline. It keeps listening, so that no other test can take the port. */
  setOffline(isOffline) {
    this.#isOffline = isOffline;
    if (isOffline) this.server.closeAllConnections();
  }

  stop() {
    this.server.closeAllConnections();
    return new Promise((done) => this.server.close(done));
  }

  /** Waits until `count` streams of events are open. */
  async hasStreams(count) {
    while (this.#followers.size !== count) await once(this.#streams, "change");
  }

  /** Holds the page's next member list request. Returns a function that sends the list, or the text passed to it. */
  async holdList() {
    const [send] = await once(this.#lists, "asked");
    return send;
  }

  /** Changes a member's status, and sends the event. */
  change(i, status, accuser = 0) {
    const one = this.members[i];
    const previous_status = one.status;
    const isAccused = status === "suspect" || status === "dead";
    if (!isAccused) one.refutations++;
    const by = isAccused ? this.members[accuser] : null;
    one.incarnation = `${one.generation}.${one.refutations}`;
    Object.assign(one, { status, accuser: by?.id ?? null, accuser_name: by?.name ?? null });
    const { name, id, incarnation, generation, refutations, accuser: accuser_id, accuser_name } = one;
    const word = { incarnation, generation, refutations, status, previous_status };
    this.send({ type: status, name, id, ...word, accuser: accuser_id, accuser_name, endpoint: one.address });
  }

  send(event, time_ms = Date.now()) {
    const time_ns = Math.round(time_ms * NS);
    this.events.push({ schema: 1, instance_id: INSTANCE_ID, sequence: this.events.length + 1, time_ns, ...event });
    for (const follower of this.#followers) this.#write(follower, this.events.at(-1));
  }

  #write(follower, event) {
    follower.write(`id: ${event.sequence}\ndata: ${JSON.stringify(event)}\n\n`);
  }

  #follow(response) {
    response.writeHead(200, { "Content-Type": "text/event-stream" });
    response.write("\n");
    for (const event of this.events) this.#write(response, event);
    this.#followers.add(response);
    this.#streams.emit("change");
    response.on("close", () => this.#followers.delete(response) && this.#streams.emit("change"));
  }

  /** All members are in slice 0. */
  #changes(since) {
    const text = JSON.stringify(this.members);
    if (text !== this.#listed.text) this.#listed = { text, revision: this.#listed.revision + 1 };
    const { revision } = this.#listed;
    const changes = since === revision ? { slices: [], members: [] } : { slices: [0], members: this.members };
    return { schema: 1, instance_id: INSTANCE_ID, sequence: this.events.length, since, revision, ...changes };
  }

  #info() {
    const words = "alive suspect dead left removed revoked unreachable pending maintenance draining expired unhealthy".split(" ");
    const members = Object.fromEntries(["up", ...words].map((word) => [word, 0]));
    for (const one of this.members) members[one.status]++;
    members.up = members.alive + members.suspect;
    return {
      ...{ schema: 1, ...this.members[0], cluster: "example", profile: "lan", phase: "member", port: "af_packet:eth1" },
      ...{ link: "up", version: "0.1.0", uptime_ns: 90_061e9, view_hash: "5b45a057ff48373a", members, workers: 2 },
      ...{ security: "encrypted, key f447, AES-128-GCM by intel-ipsec-mb", revocation: null, alarms: this.alarms },
    };
  }

  /** Approximates the node's problem list, which the control unit tests cover. */
  #problems() {
    const dead = this.members.filter(({ status }) => status === "dead");
    const who = dead.length === 1 ? [{ name: dead[0].name }, " is"] : [`${dead.length} members are`];
    const problems = this.alarms.map(({ kind, text, advice, since_ns }) => ({
      ...{ status: "alarm", kind, text: [text], advice: [advice], since_ns, member: null },
    }));
    if (dead.length === 0) return { level: "good", title: [`All ${this.members.length} members are alive.`], problems };
    const advice = ["check the host. If it will not come back: ", { code: "starling remove NAME" }];
    problems.push({ status: "dead", kind: null, text: [...who, " dead"], advice, since_ns: null, member: dead[0].id });
    return { level: "bad", title: [...who, " dead."], problems };
  }

  #neighbors() {
    const one = ({ name, id }, state, rtt_ns) => ({
      ...{ name, id, state, interval_ns: 10e6, rtt_ns, baseline_rtt_ns: 71_000, loss_ppm: 200, flaps: 1 },
    });
    return [one(this.members[1], "up", 72_000), one(this.members[2], "down", null)];
  }

  #stats() {
    const wave = Math.sin(Date.now() / 9000);
    const rate = (number) => Math.round(number * (1 + 0.2 * wave + 0.05 * Math.random()));
    const frames = (name) => (name === "probe" ? 100 : 10);
    const classes = CLASSES.map((name) => ({
      ...{ class: name, rx_packets_per_second: rate(frames(name)), tx_packets_per_second: rate(0.9 * frames(name)) },
      ...{ rx_bytes_per_second: rate(90 * frames(name)), tx_bytes_per_second: rate(80 * frames(name)) },
    }));
    const drops = [
      { reason: "IP_NOT_LOCAL", count: 35, text: "not for this node's address", per_second: 0 },
      { reason: "AUTH_FAILED", count: 4100, text: "authentication failed: packet is forged or corrupted", per_second: rate(12) },
      { reason: "CHECKSUM", count: 0, text: "bad IP or UDP checksum", per_second: 0 },
    ];
    const neighbors = { up: 1, degraded: 0, down: 1 };
    const workers = [0, 1].map((worker) => ({ worker, load: 0.05 + 0.03 * worker + 0.02 * wave }));
    return {
      ...{ schema: 1, interval_s: 1, classes, drops, neighbors, view: { mismatch_ratio: 0.004 * (1 + wave) } },
      ...(!this.isAgent && { workers }),
      group: { configured: this.groups.length },
      state: { keys: 50_049, max_keys: 131_072, bytes: 2_400_000, updates_per_second: 1200 },
      tables: { updates_per_second: 34_000 * this.tables.length },
      ...{
        packet_latency_ns: percentiles(1_503),
        probe_rtt_ns: percentiles(71_679),
        convergence_lag_ns: percentiles(11_862_015),
        state_age_ns: percentiles(200_000),
        state_age_buckets: buckets(100_000),
        probe_rtt_buckets: buckets(25_000),
        convergence_lag_buckets: buckets(2_500_000),
      },
    };
  }
}
