import { expect } from "@playwright/test";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, mkdtempSync, openSync, rmSync } from "node:fs";
import { request } from "node:http";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

/** @typedef {string | Buffer} Data text, which is stored as UTF-8, or bytes */

export const KVORUM = process.env.KVORUM
  ? resolve(process.env.KVORUM)
  : fileURLToPath(new URL("../../../../../kvorum", import.meta.url));

const LOGS = fileURLToPath(new URL("../../target/member-logs", import.meta.url));
const MAX_TXN_OPERATIONS = 128;
const START_TIMEOUT_MILLIS = 120_000;

/** @type {(data: Data) => string} */
export const base64 = (data) => Buffer.from(data).toString("base64");

/** @type {(user: string) => string} */
export const passwordOf = (user) => `${user}-password`;

/**
 * Returns the fields of a request that select the keys with a prefix.
 *
 * @param {string} prefix
 */
export function prefixRange(prefix) {
  const end = Buffer.from(prefix || "\0");
  end[end.length - 1] += prefix ? 1 : 0;
  return { key: base64(prefix || "\0"), range_end: base64(end) };
}

/** A member in a process of its own. */
export class Member {
  /** @type {import("node:child_process").ChildProcess | undefined} */
  #process;

  /**
   * @param {string} name
   * @param {string} url
   * @param {string[]} flags
   */
  constructor(name, url, flags) {
    this.name = name;
    this.url = url;
    this.flags = flags;
  }

  get running() {
    return this.#process !== undefined;
  }

  /**
   * Starts the member unless it is running, and waits until it is part of a quorum.
   *
   * @param {string} [state] waits until `/readyz` mentions this text instead
   */
  async start(state) {
    if (!this.#process) {
      mkdirSync(LOGS, { recursive: true });
      const log = openSync(join(LOGS, `${this.name}.log`), "a");
      this.#process = spawn(KVORUM, ["server", ...this.flags], { stdio: ["ignore", log, log] });
      closeSync(log);
    }
    const isReady = () =>
      fetch(`${this.url}/readyz`).then(
        async (response) => (state ? (await response.text()).includes(state) : response.ok),
        () => false,
      );
    await expect
      .poll(isReady, {
        message: `${this.name} is ready`,
        timeout: START_TIMEOUT_MILLIS,
        intervals: [200],
      })
      .toBe(true);
  }

  /**
   * Makes a call over a connection of its own, because a member remembers only the first user agent
   * of a connection.
   *
   * @param {string} userAgent
   * @param {string} path
   * @param {object} body
   * @param {import("node:http").Agent | false} agent can keep the connection open
   */
  async callAs(userAgent, path, body, agent = false) {
    const options = { method: "POST", agent, headers: { "User-Agent": userAgent } };
    const call = request(`${this.url}/${path}`, options).end(JSON.stringify(body));
    const [response] = await once(call, "response");
    await once(response.resume(), "end");
  }

  /** @param {"SIGSTOP" | "SIGCONT"} signal freezes or thaws the process */
  signal(signal) {
    this.#process?.kill(signal);
  }

  async kill() {
    const process = this.#process;
    this.#process = undefined;
    if (process?.kill("SIGKILL")) {
      await once(process, "exit");
    }
  }
}

/** Three real members on loopback, and a client that acts as root. */
export class Cluster {
  #directory = mkdtempSync(join(tmpdir(), "kvorum-console-"));
  #rootToken = "";

  /** @type {Member[]} */
  members = [];

  /** @param {string[]} flags additional flags for every member */
  static async start(flags = []) {
    const cluster = new Cluster();
    const urls = (await freePorts(6)).map((port) => `http://127.0.0.1:${port}`);
    const names = ["m1", "m2", "m3"];
    const peers = names.map((name, i) => `${name}=${urls[3 + i]}`).join(",");
    cluster.members = names.map(
      (name, i) =>
        new Member(name, urls[i], [
          `--name=${name}`,
          `--data-dir=${join(cluster.#directory, name)}`,
          `--listen-client-urls=${urls[i]}`,
          `--advertise-client-urls=${urls[i]}`,
          `--listen-peer-urls=${urls[3 + i]}`,
          `--initial-advertise-peer-urls=${urls[3 + i]}`,
          `--initial-cluster=${peers}`,
          // On a busy machine, the default causes elections that no test expects.
          "--election-timeout=2000",
          "--bcrypt-cost=4",
          "--max-key-bytes=1000000",
          "--auth-token-ttl=3600",
          ...flags,
        ]),
    );
    process.once("exit", () => cluster.members.forEach((member) => member.kill()));
    await cluster.startMembers();
    return cluster;
  }

  async stop() {
    await Promise.all(this.members.map((member) => member.kill()));
    rmSync(this.#directory, { recursive: true, force: true });
  }

  /** Starts the members that are not running, and waits until all are ready. */
  async startMembers() {
    await Promise.all(this.members.map((member) => member.start()));
  }

  /** Leaves all members running, with auth disabled and no keys, leases, users, or roles. */
  async reset() {
    await this.startMembers();
    await this.disableAuth();
    const { users = [] } = await this.call("v3/auth/user/list");
    const { roles = [] } = await this.call("v3/auth/role/list");
    const { leases = [] } = await this.call("v3/lease/leases");
    for (const name of users) {
      await this.call("v3/auth/user/delete", { name });
    }
    for (const role of roles) {
      await this.call("v3/auth/role/delete", { role });
    }
    for (const { ID } of leases) {
      // It may have expired in the meantime.
      await this.call("v3/lease/revoke", { ID }).catch(() => {});
    }
    await this.deletePrefix("");
  }

  /**
   * Makes a unary call to the first running member.
   *
   * @param {string} path such as `v3/kv/put`
   * @param {object} request
   * @returns {Promise<any>}
   */
  async call(path, request = {}, token = this.#rootToken) {
    const response = await fetch(`${this.members.find(({ running }) => running)?.url}/${path}`, {
      method: "POST",
      headers: token ? { Authorization: token } : {},
      body: JSON.stringify(request),
    });
    if (!response.ok) {
      throw new Error(`${path}: ${await response.text()}`);
    }
    return response.json();
  }

  /**
   * @param {Data} key
   * @param {Data} value
   * @param {{ lease?: string, token?: string }} options
   * @returns {Promise<number>} the new revision
   */
  async put(key, value, { lease, token } = {}) {
    const request = { key: base64(key), value: base64(value), lease };
    return Number((await this.call("v3/kv/put", request, token)).header.revision);
  }

  /** @param {Data} key */
  async get(key) {
    const { kvs } = await this.call("v3/kv/range", { key: base64(key) });
    return kvs ? Buffer.from(kvs[0].value ?? "", "base64") : undefined;
  }

  /** @param {string} prefix */
  async count(prefix) {
    const { count } = await this.call("v3/kv/range", { ...prefixRange(prefix), count_only: true });
    return Number(count ?? 0);
  }

  /**
   * Puts many keys, in transactions of the largest size.
   *
   * @param {number} count
   * @param {(i: number) => Data} keyOf
   * @param {{ value?: Data, lease?: string }} options
   */
  async putMany(count, keyOf, { value = "", lease } = {}) {
    for (let start = 0; start < count; start += MAX_TXN_OPERATIONS) {
      const success = Array.from(
        { length: Math.min(count - start, MAX_TXN_OPERATIONS) },
        (_, i) => ({
          request_put: { key: base64(keyOf(start + i)), value: base64(value), lease },
        }),
      );
      await this.call("v3/kv/txn", { success });
    }
  }

  /**
   * @param {string} prefix
   * @param {string} [token]
   */
  async deletePrefix(prefix, token) {
    await this.call("v3/kv/deleterange", prefixRange(prefix), token);
  }

  /**
   * Compacts the history, and unless the undo window is to keep it, purges that too.
   *
   * @param {number} revision
   */
  async compact(revision, { purge = false } = {}) {
    await this.call("v3/kv/compaction", { revision, physical: true });
    if (purge) {
      await this.call("kvorum/v1/purge", { revision });
    }
  }

  /**
   * @param {number} seconds
   * @returns {Promise<string>} the lease's ID
   */
  async grantLease(seconds) {
    return (await this.call("v3/lease/grant", { TTL: seconds })).ID;
  }

  /** Returns the leader. The cluster must have one. */
  async leader() {
    /** @type {import("../../src/main/resources/io/kvorum/console/lib/messages.js").DoctorResponse} */
    const { members } = await this.call("kvorum/v1/doctor");
    const name = members.find(({ role }) => role === "LEADER")?.member.name;
    return /** @type {Member} */ (this.members.find((member) => member.name === name));
  }

  /** Enables auth, with the user `root`. */
  async enableAuth() {
    const { users = [] } = await this.call("v3/auth/user/list");
    if (!users.includes("root")) {
      await this.call("v3/auth/user/add", { name: "root", password: passwordOf("root") });
      await this.call("v3/auth/user/grant", { user: "root", role: "root" });
    }
    await this.call("v3/auth/enable");
    this.#rootToken = await this.authenticate("root");
  }

  /** Disables auth, which invalidates all tokens. */
  async disableAuth() {
    if (this.#rootToken) {
      await this.call("v3/auth/disable", {}, await this.authenticate("root"));
      this.#rootToken = "";
    }
  }

  /**
   * Adds a user with a role of its own.
   *
   * @param {string} name
   * @param {Record<string, "READ" | "WRITE" | "READWRITE">} permissions by prefix
   */
  async addUser(name, permissions, role = `${name}-role`) {
    await this.call("v3/auth/role/add", { name: role });
    for (const [prefix, permType] of Object.entries(permissions)) {
      await this.call("v3/auth/role/grant", {
        name: role,
        perm: { permType, ...prefixRange(prefix) },
      });
    }
    await this.call("v3/auth/user/add", { name, password: passwordOf(name) });
    await this.call("v3/auth/user/grant", { user: name, role });
  }

  /**
   * @param {string} name
   * @returns {Promise<string>} a token
   */
  async authenticate(name) {
    return (await this.call("v3/auth/authenticate", { name, password: passwordOf(name) }, ""))
      .token;
  }
}

/**
 * Finds ports below the ephemeral range, where no outgoing connection takes one during a restart.
 *
 * @param {number} count
 */
export async function freePorts(count) {
  const ports = [];
  for (let port = 20_000 + Math.floor(Math.random() * 10_000); ports.length < count; port++) {
    const server = createServer().listen(port, "127.0.0.1");
    if (await once(server, "listening").catch(() => false)) {
      await once(server.close(), "close");
      ports.push(port);
    }
  }
  return ports;
}
