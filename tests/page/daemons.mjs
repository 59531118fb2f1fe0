// SPDX-License-Identifier: BSD-3-Clause
// Runs real daemons, starling-web, and a reverse proxy on the loopback interface.
import { execFile, spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { createServer as createListener } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";

const TIMEOUT_MS = 120_000; // detects hangs only, so it must outlast any load
const POLL_MS = 200;

/**
 * Returns the first true result of a condition. One that throws counts as false.
 * @template T
 * @param {() => Promise<T>} condition
 * @returns {Promise<T>}
 */
export async function waitFor(condition) {
  for (const end_ms = Date.now() + TIMEOUT_MS; Date.now() < end_ms; await setTimeout(POLL_MS)) {
    const result = await condition().catch(() => false);
    if (result) return result;
  }
  throw new Error(`timed out waiting for ${condition}`);
}

/**
 * Returns a TCP and UDP port that belongs to this process, with the locks of scripts/lib/reserved_port.py.
 * @returns {Promise<number>}
 */
export async function reservePort() {
  for (let port = 11_000; port < 17_000; port++) {
    try {
      await once(createListener().listen(`\0starling-port-${port}`).unref(), "listening");
      await using tcp = createListener().listen(port, "127.0.0.1");
      await once(tcp, "listening");
      await using udp = createSocket("udp4").bind(port, "127.0.0.1");
      await once(udp, "listening");
      return port;
    } catch (error) {
      if (error.code !== "EADDRINUSE") throw error;
    }
  }
  throw new Error("no free port from 11000 to 16999");
}

/** Named processes, and a temporary directory for their files. */
export class Daemons {
  /** @type {Map<string, {child: import("node:child_process").ChildProcess, exited: Promise<unknown>, again: () => void}>} */
  #processes = new Map();
  /** @type {import("node:http").Server[]} */
  #proxies = [];
  #directory = mkdtempSync(join(tmpdir(), "starling-"));

  /** @param {string} build */
  constructor(build) {
    this.build = resolve(build);
  }

  /**
   * Runs `starling` against a node, and returns its output.
   * @param {string} node
   * @param {...string} words
   * @returns {Promise<string>}
   */
  async cli(node, ...words) {
    const all = ["--socket", `${node}.sock`, "--timeout", `${TIMEOUT_MS}ms`, ...words];
    return (await promisify(execFile)(join(this.build, "starling"), all, { cwd: this.#directory })).stdout;
  }

  /**
   * @param {string} node
   * @param {...string} words
   * @returns {Promise<object>}
   */
  async json(node, ...words) {
    return JSON.parse(await this.cli(node, ...words, "--json"));
  }

  async createKey() {
    await this.cli("none", "keygen", "keys");
  }

  /**
   * @param {string} node
   * @param {number} port
   * @param {string} config The text of its configuration file.
   * @param {...string} flags
   */
  startNode(node, port, config, ...flags) {
    writeFileSync(join(this.#directory, `${node}.conf`), config);
    const files = [`--config=${node}.conf`, "--security.key_file=./keys", `--control.socket=${node}.sock`];
    this.#start(node, "starlingd", [...files, "--eal.hugepages=no", `--node.name=${node}`, `--port.udp_port=${port}`, ...flags]);
  }

  /**
   * Starts emulated members, and returns the flags with which a node joins them.
   * @param {number} size
   * @returns {Promise<string[]>}
   */
  async startCrowd(size) {
    const child = this.#start("crowd", "starling-bench", ["crowd", `--members=${size}`, "--zones=4", "--keys=./keys"], "pipe");
    for await (const line of createInterface(child.stdout)) if (line.startsWith("--")) return line.split(" ");
    throw new Error("starling-bench crowd has exited");
  }

  /**
   * Starts a process named "web NODE", and returns its URL.
   * @param {string} node
   * @returns {Promise<string>}
   */
  async startWeb(node) {
    const address = `127.0.0.1:${await reservePort()}`;
    this.#start(`web ${node}`, "starling-web", ["--socket", `${node}.sock`, "--listen", address]);
    await waitFor(async () => (await fetch(`http://${address}/v1/info`)).ok);
    return `http://${address}/`;
  }

  /**
   * Serves `target` under a path prefix, and nothing else. Returns the new URL.
   * @param {string} target
   * @param {string} prefix It starts and ends with a slash.
   * @returns {Promise<string>}
   */
  async startProxy(target, prefix) {
    const proxy = createServer(({ url, headers }, response) => {
      if (!url.startsWith(prefix)) return response.writeHead(404).end();
      const upstream = request(target + url.slice(prefix.length), { headers, agent: false }, (reply) =>
        reply.pipe(response.writeHead(reply.statusCode, reply.headers)),
      );
      response.on("close", () => upstream.destroy());
      return upstream.on("error", () => response.destroy()).end();
    });
    this.#proxies.push(proxy);
    await once(proxy.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${proxy.address().port}${prefix}`;
  }

  /**
   * Pauses a process until the result is disposed of.
   * @param {string} name
   * @returns {Disposable}
   */
  pause(name) {
    const { child } = this.#processes.get(name);
    child.kill("SIGSTOP");
    return { [Symbol.dispose]: () => child.kill("SIGCONT") };
  }

  /** @param {string} name */
  async kill(name) {
    const { child, exited } = this.#processes.get(name);
    child.kill("SIGKILL");
    await exited;
  }

  /** @param {string} name */
  restart(name) {
    this.#processes.get(name).again();
  }

  async close() {
    for (const proxy of this.#proxies) proxy.close().closeAllConnections();
    await Promise.all(this.#processes.keys().map((name) => this.kill(name)));
    rmSync(this.#directory, { recursive: true, maxRetries: 5 });
  }

  /**
   * The kernel kills the process if this one ends first.
   * @param {string} name
   * @param {string} program
   * @param {string[]} flags
   * @param {"pipe" | "ignore"} io
   */
  #start(name, program, flags, io = "ignore") {
    const log = join(this.#directory, `${name}.log`);
    const options = { cwd: this.#directory, stdio: [io, io, openSync(log, "w")] };
    const child = spawn("setpriv", ["--pdeathsig=KILL", join(this.build, program), ...flags], options);
    child.on("exit", (_, signal) => signal === "SIGKILL" || console.error(`${name} has exited:\n${readFileSync(log)}`));
    this.#processes.set(name, { child, exited: once(child, "exit"), again: () => this.#start(name, program, flags, io) });
    return child;
  }
}
