/**
 * Runs a real daemon with registry sources, and reads its services through the admin API.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { formatHostPort } from "../../../../lib/base/util/host_port.ts";
import type { Finding } from "../../../../lib/base/model/finding.ts";
import type { Resource } from "../../../../lib/base/model/resource.ts";
import {
  decodeService,
  type StoredService,
} from "../../../../lib/sources/plugin/source_service.ts";
import { InProcess } from "../../../app/cli/in_process.ts";
import { type Launcher, quickLaunch, Running } from "../../../app/daemon/running.ts";

export interface EdgeOptions {
  /** Further top-level YAML. */
  readonly config?: string;
  /** Files to create beside the configuration, by name. */
  readonly files?: Readonly<Record<string, string>>;
  readonly launch?: Launcher;
}

/** Starts a daemon whose `include` has this entry. It does not wait for the registry. */
export async function startEdge(entry: object | string, options: EdgeOptions = {}): Promise<Edge> {
  const edge = new Edge(await Running.prepare(options.launch ?? quickLaunch()));
  for (const [name, text] of Object.entries(options.files ?? {})) {
    await Deno.writeTextFile(`${edge.running.folder}/${name}`, text);
  }
  await edge.configure(entry, options.config);
  await edge.start();
  return edge;
}

export class Edge implements AsyncDisposable {
  readonly running: Running;

  constructor(running: Running) {
    this.running = running;
  }

  /** Writes the configuration. A string is one item of `include` in flow style. */
  configure(entry: object | string, config = ""): Promise<void> {
    const item = typeof entry === "string" ? entry : JSON.stringify(entry);
    return this.running.write(`include: [${item}]\n${config}\n`);
  }

  async start(): Promise<void> {
    this.running.launch();
    await this.until("the source is listed", async () => await this.source() !== undefined);
  }

  async stop(): Promise<void> {
    await this.running.end("SIGTERM");
  }

  async restart(): Promise<void> {
    await this.stop();
    await this.start();
  }

  /** Waits until `attempt` returns neither undefined nor false. */
  until<T>(what: string, attempt: () => Promise<T | undefined | false>): Promise<T> {
    return this.running.process.expect(what, attempt, { every: 10 });
  }

  /** Returns the published ServiceEntries. A host has one for each of its ports. */
  async services(): Promise<StoredService[]> {
    const { status, text } = await this.running.get("/api/v1/resources?kind=ServiceEntry");
    if (status !== 200) return [];
    return text.trim().split("\n").map((line) => JSON.parse(line)).filter(({ bytes }) => bytes)
      .map((line) =>
        decodeService({ ...line, bytes: Uint8Array.fromBase64(line.bytes) } as Resource)
      );
  }

  /** Returns the sorted hosts. */
  async hosts(): Promise<string[]> {
    return [...new Set((await this.services()).flatMap(({ hosts }) => hosts))].sort();
  }

  /** Returns the sorted `address:port` of a host's endpoints, or undefined if it is not served. */
  async endpoints(host: string): Promise<string[] | undefined> {
    const entries = (await this.services()).filter(({ hosts }) => hosts.includes(host));
    if (entries.length === 0) return undefined;
    return entries.flatMap(({ endpoints }) => endpoints)
      .flatMap(({ address, ports }) => Object.values(ports).map((n) => formatHostPort(address, n)))
      .sort();
  }

  /** Waits until {@link endpoints} returns `expected`. */
  async serves(host: string, expected: readonly string[] | undefined): Promise<void> {
    await this.until(`${host} has the endpoints ${expected}`, async () => {
      assertEquals(await this.endpoints(host), expected?.toSorted());
      return true;
    });
  }

  status(): ReturnType<Running["status"]> {
    return this.running.status();
  }

  /** Returns the status of the first source. */
  async source(): ReturnType<Running["status"]> {
    return (await this.status()).sources?.[0];
  }

  async findings(): Promise<Finding[]> {
    return (await this.status()).findings;
  }

  /** Waits for a finding of this rule. */
  finding(rule: string): Promise<Finding> {
    return this.until(
      `there is a finding ${rule}`,
      async () => (await this.findings()).find((one) => one.rule === rule),
    );
  }

  /** Waits for a held removal, and returns its ID. */
  held(): Promise<string> {
    return this.until("a removal is held", async () => (await this.source()).held?.id);
  }

  /** Waits for a held removal, and confirms it. */
  async confirm(): Promise<void> {
    const { admin, store } = this.running;
    const args = ["snapshots", "confirm", await this.held(), "--admin", admin, "--store", store];
    const command = new InProcess(args);
    assertEquals(await command.exited, 0, command.stderr);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.running[Symbol.asyncDispose]();
  }
}
