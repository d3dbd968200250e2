// timing: light
/**
 * Exceeds every limit in docs/reference/limits.md at a listener and at the receiver, using grpc-go or the
 * framer of x/net/http2. Meanwhile, changes flow from Istio's MCP source through both ports to an
 * xDS client, and neither peer may be affected.
 */
import { setTimeout as delay } from "node:timers/promises";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { BOUND_NAMES, type LimitName } from "../../lib/base/model/bounds.ts";
import { binary, interopTest } from "./lib/binaries.ts";
import { receiving } from "./lib/edges.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { Process } from "./lib/process.ts";
import { Source } from "./lib/source.ts";
import { XdsClient } from "./lib/xds_client.ts";

const PEERS = ["abuser", "xds-client", "mcp-source"];
const ENTRY = "networking.istio.io/v1/ServiceEntry";
const METRIC = "pinnace_limits_reached_total";

/** Milliseconds. A client beyond its burst is served in the time that the changes leave idle. */
const CHANGE_PAUSE = 50;

const GOAWAY = "GOAWAY ENHANCE_YOUR_CALM";
const EXHAUSTED = "ResourceExhausted";
const LATE = "DeadlineExceeded";

interface Case {
  readonly limit: LimitName;
  readonly abuse: string;
  /** A count or size above the limit configured here, but within its default. */
  readonly n?: number;
  /**
   * The error that the abuser gets: a status whose message must name the limit, or a full pattern.
   */
  readonly reported: string | RegExp;
  /** The only port that has this limit. If absent, both the listener and the receiver have it. */
  readonly only?: "listener" | "receiver";
  /** Minimum duration of the abuse, in milliseconds. */
  readonly takes?: number;
  /** How often it may be repeated, if a busy server can read it so slowly that it is within the limit. */
  readonly repeats?: number;
}

/** Limits that do not interfere with each other share a server. */
const GROUPS: Record<string, { limits: object; cases: readonly Case[]; atOnce?: true }> = {
  "frames and sizes": {
    limits: {
      ...{ connectionsPerAddress: 5, streams: 5, message: "64KiB", headers: "8KiB" },
      ...{ resets: 5, settings: 1, pings: 2, emptyFrames: 5, continuations: 2, types: 5, names: 5 },
    },
    cases: [
      { limit: "connectionsPerAddress", abuse: "connections", n: 6, reported: GOAWAY },
      { limit: "streams", abuse: "streams", n: 6, reported: EXHAUSTED },
      { limit: "message", abuse: "message", n: 65_537, reported: /^ResourceExhausted: .*65536/ },
      { limit: "headers", abuse: "header-block", reported: GOAWAY },
      { limit: "headers", abuse: "header-bomb", n: 20, reported: EXHAUSTED },
      { limit: "resets", abuse: "resets", n: 100, reported: GOAWAY },
      { limit: "settings", abuse: "settings", n: 50, reported: GOAWAY },
      { limit: "pings", abuse: "pings", n: 100, reported: /ENHANCE_YOUR_CALM: too_many_pings$/ },
      { limit: "emptyFrames", abuse: "priorities", n: 200, reported: GOAWAY },
      { limit: "continuations", abuse: "continuations", n: 3, reported: GOAWAY },
      { limit: "types", abuse: "types", n: 6, reported: EXHAUSTED, only: "listener" },
      { limit: "names", abuse: "names", n: 6, reported: EXHAUSTED, only: "listener" },
    ],
  },
  "connections and requests": {
    limits: { connections: 40, handshakes: 5, requests: 20 },
    cases: [
      { limit: "handshakes", abuse: "no-preface", n: 6, reported: GOAWAY },
      { limit: "requests", abuse: "calls", n: 4000, reported: EXHAUSTED },
      { limit: "requests", abuse: "subscriptions", n: 4000, reported: EXHAUSTED, only: "listener" },
      { limit: "connections", abuse: "connections", n: 40, reported: GOAWAY },
    ],
  },
  "budgets of clients": {
    limits: { clientTime: "10ms" },
    atOnce: true,
    // Each port gets its own abuser, because one client's budget covers both.
    cases: (["listener", "receiver"] as const).map((only) => (
      {
        limit: "clientTime",
        abuse: "window-updates",
        n: 65_000,
        reported: /^OK$/,
        takes: 2000,
        repeats: 5,
        only,
      }
    )),
  },
  // Apart from the timeouts, because the flood can delay another case beyond its 2 s.
  "byte rates": {
    limits: { inbound: "1MiB" },
    atOnce: true,
    cases: [
      { limit: "inbound", abuse: "window-updates", n: 100_000, reported: /^OK$/, takes: 2000 },
    ],
  },
  "timeouts": {
    limits: {
      handshakeTime: "2s",
      firstRequest: "2s",
      unacked: "4s",
      stalled: "1s",
    },
    atOnce: true,
    cases: [
      { limit: "handshakeTime", abuse: "no-preface", reported: GOAWAY, takes: 1900 },
      { limit: "firstRequest", abuse: "no-stream", reported: GOAWAY, takes: 1900 },
      { limit: "firstRequest", abuse: "no-message", reported: LATE, takes: 1900 },
      { limit: "unacked", abuse: "subscriptions", reported: LATE, only: "listener", takes: 3900 },
      { limit: "stalled", abuse: "no-window", reported: /^RST_STREAM ENHANCE/, only: "listener" },
    ],
  },
};

const ADMIN_CASE: Case = {
  limit: "adminConnections",
  abuse: "no-http-request",
  n: 3,
  reported: /^503 .*limits.adminConnections/,
};

Deno.test("limits: every limit has a test case", () => {
  const tried = Object.values(GROUPS).flatMap(({ cases }) => cases.map(({ limit }) => limit));
  assertEquals(new Set([...tried, ADMIN_CASE.limit]), new Set([...BOUND_NAMES, "message"]));
});

/** Exceeds a limit, and checks that the abuser gets the error and that the metric counts it. */
async function exceed(pinnace: Pinnace, one: Case, address: string, from: string): Promise<void> {
  const { limit, repeats = 0 } = one;
  const count = async () => (await pinnace.metrics()).sum(METRIC, { limit });
  const before = await count();
  const isCounted = async () => await count() > before;
  await runAbuser(one, address, from);
  for (let done = 0; done < repeats && !await isCounted(); done++) {
    await runAbuser(one, address, from);
  }
  await pinnace.process.expect(`${limit} is counted`, isCounted);
}

async function runAbuser(one: Case, address: string, from: string): Promise<void> {
  const { limit, abuse, n = 1, reported, takes = 0 } = one;
  await using abuser = Process.start({
    name: `abuser (${abuse})`,
    command: binary("abuser"),
    args: ["-address", address, "-from", from, "-abuse", abuse, "-n", String(n)],
  });
  const done = await abuser.expectObject(
    "the abuser has finished",
    ({ event }) => event === "done",
  );
  const wanted = reported instanceof RegExp
    ? reported
    : new RegExp(`^${reported}: .*\\(limits.${limit}\\)$`);
  assertMatch(String(done.told), wanted);
  assert(Number(done.ms) >= takes, `${abuse} ended after only ${done.ms} ms`);
}

for (const [name, { limits, cases, atOnce }] of Object.entries(GROUPS)) {
  interopTest(`limits: ${name} are enforced without affecting other peers`, PEERS, async () => {
    // Istio's source ends its stream if asked for a collection that it lacks.
    const collections = ["istio/networking/v1alpha3/serviceentries"];
    const { config, dialled } = receiving("127.0.0.1", { collections }, { limits });
    await using pinnace = await Pinnace.start(config);
    await using source = Source.dialling(dialled);
    await using client = new XdsClient(pinnace.address, { mode: "sotw", types: [ENTRY] });
    let changes = 0;
    const change = async () => {
      const name = `shop/change-${++changes}`;
      await source.publish({ [name]: "10.0.0.1" });
      await client.holds(ENTRY, [name]);
    };
    await change();

    const ports = Object.entries({ listener: pinnace.address, receiver: dialled });
    const abuses = cases.flatMap((one, i) =>
      ports.filter(([port]) => (one.only ?? port) === port)
        .map(([, address]) => () => exceed(pinnace, one, address, `127.0.1.${i + 1}`))
    );
    for (const abuse of atOnce ? [() => Promise.all(abuses.map((one) => one()))] : abuses) {
      let over = false;
      const changing = async () => {
        do {
          await change();
          await delay(CHANGE_PAUSE);
        } while (!over);
      };
      await Promise.all([abuse().finally(() => over = true), changing()]);
    }

    await change();
    assertEquals([client.streams, client.ends, source.answers().nacks], [1, [], 0]);
    const peerLines = pinnace.process.text.filter((line) => /"peer":"127\.0\.0\.1[:"]/.test(line));
    assertEquals(peerLines.filter((line) => line.includes("stream opened")).length, 2);
    assertEquals(peerLines.filter((line) => /limit|stream (closed|ended)/.test(line)), []);
  });
}

interopTest("limits: the configured limits apply after a restart while pinned", PEERS, async () => {
  const { config, dialled } = receiving("127.0.0.1", {}, { limits: { streams: 50 } });
  await using pinnace = await Pinnace.start(config);
  const { id } = (await pinnace.status()).snapshot as { id: string };
  assertEquals((await pinnace.snapshots("pin", id)).code, 0);
  await pinnace.stop();
  await pinnace.write({ ...config, limits: { streams: 5, adminConnections: 8 } });
  await pinnace.run();
  // Pinnace becomes ready from the store before it has read the config.
  await pinnace.process.expectObject(
    "the config is loaded",
    (line) => Object.values(line).includes("serving MCP and ADS"),
  );
  const streams: Case = { limit: "streams", abuse: "streams", n: 6, reported: EXHAUSTED };
  for (const port of [pinnace.address, dialled]) await exceed(pinnace, streams, port, "127.0.1.1");
  // Use the same address as the metrics scrapes, which are the well-behaved peer here.
  await exceed(pinnace, ADMIN_CASE, pinnace.admin, "127.0.0.1");
});
