import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import type { Logger } from "../../../lib/base/log/log.ts";
import type { SourceSettings } from "../../../lib/base/model/settings.ts";
import { RunningSource, type SourceHost } from "../../../lib/sources/plugin/running_source.ts";
import type { SourceContext } from "../../../lib/sources/plugin/source.ts";
import type { SourceService } from "../../../lib/sources/plugin/source_service.ts";
import { settle } from "../../base/util/fake_clock.ts";
import { Bench, type Disk } from "../ingest/sources_bench.ts";

const entry = (name: string, more: object = {}): SourceSettings => (
  { kind: "reg", url: `reg://${name}`, namespaces: [], ...more }
);

function service(name: string, address = "127.0.0.1", namespace = "shop"): SourceService {
  const ports = [{ name: "http", number: 80, protocol: "HTTP" }];
  const hosts = [`${name}.example`];
  return { name, namespace, hosts, ports, resolution: "STATIC", endpoints: [{ address }] };
}

const services = (count: number) => Array.from({ length: count }, (_, n) => service(`s${n}`));

/** A registry of sources, and one source that the test drives through its context. */
class Host extends Bench {
  readonly lines: string[] = [];
  running!: RunningSource;
  context!: SourceContext;

  static async start(config: SourceSettings, disk?: Disk): Promise<Host> {
    const host = new Host(disk);
    await host.sources.load({ served: new Map(), origins: new Map() });
    await host.run(config);
    return host;
  }

  /** Applies a configuration with these entries, and runs the first. */
  async run(...pull: SourceSettings[]): Promise<void> {
    this.sources.configure({ pull, kinds: ["reg", "other"] });
    await this.running?.[Symbol.asyncDispose]();
    const write = (line: string) => void this.lines.push(line);
    const observer = {
      up: () => write("up"),
      down: (_: string, at: string) => write(`down ${at}`),
    };
    const host = {
      clock: this.clock,
      random: () => 0,
      log: { info: write, warn: write, error: write } as unknown as Logger,
      streams: { connector: this.sources, observer },
    } as unknown as SourceHost;
    const run = (_: unknown, context: SourceContext, signal: AbortSignal) => {
      this.context = context;
      return new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve()));
    };
    this.running = new RunningSource({ run }, pull[0]!, host);
    await settle();
  }

  async patch(changed: SourceService[], removed: string[] = []): Promise<string[]> {
    const { rejected } = await (await this.context.services()).patch(changed, removed);
    return [...rejected.keys()];
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await this.running[Symbol.asyncDispose]();
    await super[Symbol.asyncDispose]();
  }
}

Deno.test("source host: a rejected service keeps its state, is a finding, and blocks no other", async () => {
  await using host = await Host.start(entry("a", { namespaces: ["shop"] }));
  await host.patch([service("a"), service("b")]);
  const outside = service("c", "127.0.0.1", "bank");
  const changes = [service("a", "no address"), service("b", "127.0.0.2"), outside];
  assertEquals(await host.patch(changes), ["shop/a", "bank/c"]);
  const set = await host.context.services();
  const addresses = [...set.names()].map((name) => set.get(name)!.endpoints[0]!.address);
  assertEquals(addresses, ["127.0.0.1", "127.0.0.2"]);
  await host.patch([service("d")]);
  const [invalid, denied] = host.running.findings;
  assertEquals([invalid!.subject, denied!.rule], ["reg://a", "receive/namespace"]);
  assertMatch(invalid!.message, /^shop\/a: .*no address/);
  await host.patch([service("a")], ["bank/c"]);
  assertEquals(host.running.findings, []);
  assertEquals(await host.patch([service("e"), service("e")]), ["shop/e"]);
});

Deno.test("source host: replace takes all services or none", async () => {
  await using host = await Host.start(entry("a"));
  assertEquals(await host.context.replace([service("a")]), { ok: true });
  const result = await host.context.replace([service("b"), service("c", "no address")]);
  assertMatch(result.ok ? "" : result.message, /^1 of 2 resources rejected: shop\/c/);
  assertEquals(host.names("reg://a"), ["shop/a"]);
  await assertRejects(() => host.context.replace(service("a") as never), TypeError, "array");
});

Deno.test("source host: patches bypass the guard, and are readable after a restart", async () => {
  await using first = await Host.start(entry("a"));
  await first.patch(services(30));
  await first.patch([], first.names("reg://a").slice(1));
  await using second = await Host.start(entry("a"), first.disk);
  assertEquals([...(await second.context.services()).names()], ["shop/s0"]);
});

Deno.test("source host: only the first patch ends the warm-up, even without services", async () => {
  await using host = await Host.start(entry("a"));
  await host.context.services();
  assertEquals(host.sources.status(), [], "it shows as waiting");
  host.context.up("a:1");
  assertEquals(host.logged, ["reg://a connected"]);
  await host.patch([]);
  await settle();
  assertEquals(host.logged, ["reg://a connected", "reg://a synced"]);
});

Deno.test("source host: an outage shows at once, and raises an alert after a minute", async () => {
  await using host = await Host.start(entry("a"));
  const alerts = () => host.running.alerts((...args) => args.join(" "));
  host.context.up("a:1");
  await host.patch([service("a"), service("b")]);
  await host.clock.advance(100_000);
  host.context.down("a:1", "reset", 250);
  await host.clock.advance(59_999);
  host.context.down("b:1", "refused", 250);
  await host.patch([], ["shop/b"]);
  const { address, lastError } = host.running.status();
  assertEquals([host.sources.status()[0]!.state, address, lastError], ["stale", "b:1", "refused"]);
  assertEquals([alerts(), host.names("reg://a")], [[], ["shop/a"]]);
  await host.clock.advance(1);
  assertMatch(alerts()[0]!.message, /reg:\/\/a is unreachable.*refused.*check --source reg:\/\/a$/);
  host.context.up("b:1");
  assertEquals([alerts(), host.sources.status()[0]!.state], [[], "connected"]);
  assertEquals(host.lines, ["up", "down a:1", "down b:1", "up"]);
});

Deno.test("source host: a hold belongs to its source, and is logged once", async () => {
  await using host = await Host.start(entry("a"));
  let confirmed = 0;
  const verdict = { pass: false, removed: 20, of: 20, limit: 0.5 };
  const holds = [{ id: "1", verdict, since: 0, message: "held", confirm: () => confirmed++ }];
  for (let count = 0; count < 2; count++) host.context.problems({ findings: [], holds });
  host.running.holds[0]!.confirm();
  assertEquals(
    [host.running.holds[0]!.part, host.lines, confirmed],
    ["reg://a", [
      "held; if the removal is intended, run: pinnace snapshots confirm 1",
    ], 1],
  );
});

Deno.test("source host: a patch does not release the hold of narrowed namespaces", async () => {
  await using host = await Host.start(entry("a"));
  await host.patch([...services(30), service("x", "127.0.0.1", "bank")]);
  await host.run(entry("a", { namespaces: ["bank"] }));
  const [{ id }] = host.held as [typeof host.held[0]];
  await host.patch([service("x", "127.0.0.2", "bank")]);
  assertEquals([host.held[0]?.id, host.names("reg://a").length], [id, 31]);
});

Deno.test("source host: an edited entry takes over its services, also while stopped", async () => {
  await using first = await Host.start(entry("a"));
  await first.patch(services(30));
  const { context: old } = first;
  await first.run(entry("b"));
  assertEquals([[...first.effect.keys()], first.held], [["reg://b"], []]);
  assertEquals([...(await first.context.services()).names()].length, 30);
  await assertRejects(() => old.services(), Error, "the source was removed");
  await using second = await Host.start(entry("c"), first.disk);
  assertEquals([...second.disk.sources.keys()], ["reg://c"]);
  assertEquals(second.names("reg://c").length, 30);
});

Deno.test("source host: only a new entry of the same kind takes over, the most similar first", async () => {
  await using host = await Host.start(entry("a", { tags: ["x"] }));
  await host.patch(services(30));
  const [unrelated, other] = [entry("u"), { ...entry("o"), kind: "other", url: "other://o" }];
  await host.run(entry("b", { tags: ["y"] }), entry("c", { tags: ["x"] }));
  assertEquals([...host.effect.keys()], ["reg://c"]);
  await host.run(unrelated, entry("c"));
  for (let count = 0; count < 2; count++) await host.run(unrelated, other);
  assertEquals([...host.effect.keys()], ["reg://c"]);
  assertMatch(host.held[0]!.message, /^reg:\/\/c is no longer configured/);
});

Deno.test("source host: an entry that another one covers is removed without a hold", async () => {
  await using host = await Host.start(entry("a"));
  await host.patch(services(30));
  await host.run(entry("b"), entry("a"));
  await host.patch(services(31));
  await host.run(entry("b"));
  assert(host.held.length === 0);
  assertEquals([...host.effect.keys()], ["reg://b"]);
});
