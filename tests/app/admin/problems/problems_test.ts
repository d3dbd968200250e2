/** `pinnace status` and the overview show the same problems. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { groupProblems, problemsOf } from "../../../../lib/app/admin/problems/problems.ts";
import { statusSchema } from "../../../../lib/app/admin/status_schema.ts";
import { ALERT_KINDS } from "../../../../lib/base/model/alerts.ts";
import { Authority } from "../../../core/net/tls/certificates.ts";
import { freePort } from "../../../interop/lib/ports.ts";
import { fullTest } from "../../../scale.ts";
import { eventually } from "../../../sources/receiver/single/tunnel/mesh.ts";
import { unwrapped } from "../../cli/admin/pasting.ts";
import { pinnace } from "../../cli/command.ts";
import { quickLaunch, Running } from "../../daemon/running.ts";
import { openAdmin } from "../listening.ts";
import { NO_ROLLOUT, status } from "../statuses.ts";
import { connectPeer, textOf } from "../ui/site.ts";

/** Waits until the instance has a problem with this code, and both outputs match the patterns. */
function bothShow(admin: string, code: string, ...patterns: RegExp[]): Promise<void> {
  return eventually(async () => {
    const get = async (path: string) => await (await fetch(`http://${admin}/${path}`)).text();
    const current = statusSchema.parse(JSON.parse(await get("api/v1/status")));
    const codes = groupProblems(problemsOf(current, Date.now())).map(([first]) => first.code);
    assert(codes.includes(code), `${code} is not among ${codes}`);
    const summary = unwrapped((await pinnace("status", "--admin", admin)).stdout);
    const [, cards] = /<h2>Alerts<\/h2>(.*?)<\/section>/s.exec(await get("ui/"))!;
    for (const text of [summary, textOf(cards)]) {
      assertNotMatch(text, /no known problem|No alert/);
      for (const pattern of patterns) assertMatch(text, pattern);
    }
  });
}

const yaml = (config: object): string =>
  Object.entries(config).map(([key, value]) => `${key}: ${JSON.stringify(value)}\n`).join("");

const service = (name: string, more: object = {}): object => (
  { name, namespace: "shop", ports: ["80/HTTP"], endpoints: ["192.0.2.1"], ...more }
);

fullTest("problems: an instance shows each kind in its status and on its page", async (t) => {
  await using stack = new AsyncDisposableStack();
  const closed = `127.0.0.1:${freePort()}`;
  const start = async (config: object): Promise<Running> =>
    stack.use(await Running.start(quickLaunch(), yaml(config)));
  const step = (code: string, config: object, ...patterns: RegExp[]) =>
    t.step(code, async () => {
      await using edge = await Running.start(quickLaunch(), yaml({ services: [service("a")] }));
      await edge.write(yaml({ services: [service("a")], ...config }));
      await bothShow(edge.admin, code, ...patterns);
    });
  const port = freePort();
  for (const hostname of ["127.0.0.1", "127.0.0.2"]) {
    stack.use(Deno.serve({ hostname, port, onListen() {} }, () => new Response()));
  }
  const checked = (endpoints: string[], check: object = { interval: "1s", unhealthyAfter: 1 }) => {
    const healthCheck = { http: "/", ...check };
    return { services: [service("a", { ports: [`80:${port}/HTTP`], endpoints, healthCheck })] };
  };

  await step(
    "configInvalid",
    { services: [service("a", { ports: ["80/HTPT"] })] },
    /edits to a file with an error do not apply/i,
    /pinnace\.yaml:4:\d+: shop\/a: unknown protocol "HTPT"/,
  );
  await step("restartNeeded", { instance: "other" }, /`?instance`? is not in effect/, /restart/);
  await step(
    "backendsFailing",
    checked(["127.0.0.1", "127.0.0.3"]),
    /shop\/a: the health check of 127\.0\.0\.3:\d+ fails: .*refused/,
  );
  await step("failingOpen", checked(["127.0.0.3"]), /shop\/a: .* is unhealthy/, /repair the/);
  await step(
    "severalPrimaries",
    checked(["127.0.0.1", "127.0.0.2"], { primary: true }),
    /shop\/a: several endpoints pass the check for a primary \(127\.0\.0\.1:\d+, 127\.0\.0\.2/,
    /demote all but one/,
  );
  await step(
    "finding",
    { services: [service("a", { endpoints: [{ address: "192.0.2.1", drain: true }] })] },
    /shop\/a: .*all endpoints are draining/,
  );
  await step("sinkBehind", { sinks: [closed] }, /he sink \S+ is disconnected.*ECONNREFUSED/);
  await step("sourceDown", { include: [`xds://${closed}`] }, /source xds:.*ECONNREFUSED/);

  await t.step("certificateUnusable and certificateExpiring", async () => {
    const edge = await start({ services: [] });
    const ca = await Authority.create("ca");
    const { cert, key } = await ca.issue({ names: "DNS:edge.example" });
    await Deno.mkdir(`${edge.folder}/tls`);
    await edge.write(yaml({ sinks: [{ address: closed, tls: "tls" }], services: [] }));
    await Deno.writeTextFile(`${edge.folder}/tls/tls.crt`, "damaged");
    const files = { "ca.crt": ca.cert, "tls.key": key };
    for (const [name, text] of Object.entries(files)) {
      await Deno.writeTextFile(`${edge.folder}/tls/${name}`, text, { mode: 0o600 });
    }
    await edge.end("SIGTERM");
    await edge.run();
    await bothShow(edge.admin, "certificateUnusable", /certificate for sink \S+ is unusable/);
    await Deno.writeTextFile(`${edge.folder}/tls/tls.crt`, cert);
    await edge.end("SIGTERM");
    await edge.run();
    await bothShow(edge.admin, "certificateExpiring", /expires in \d+d/, /certs renew/);
  });

  await t.step("refused and held", async () => {
    const many = Array.from({ length: 20 }, (_, at) => service(`s${at}`));
    const edge = await start({ services: many });
    using peer = await connectPeer(edge.address, { id: "picky" });
    peer.answer = "not today";
    await edge.write(yaml({ services: [...many, service("a")] }));
    await bothShow(edge.admin, "refused", /picky rejected a push.*not today/, /change or revert/);
    await edge.write(yaml({ services: [service("a")] }));
    await bothShow(edge.admin, "held", /would remove 20 of/, /snapshots confirm/);
  });

  await t.step("peerRefused", async () => {
    const edge = await start({ services: [service("a")] });
    const typeUrl = "type.googleapis.com/envoy.config.core.v3.TypedExtensionConfig";
    using _ = await connectPeer(edge.address, { id: "web", userAgentName: "envoy" }, { typeUrl });
    await bothShow(edge.admin, "peerRefused", /client web at \S+ gets nothing.*ExtensionConfig/);
  });

  await t.step("withheld, blocked, unread, filtered and site", async () => {
    const address = `127.0.0.1:${freePort()}`;
    const from = [{ source: "fra", namespaces: ["shop"] }];
    const receiver = await start({ receive: { address, from, expect: ["fra"] }, services: [] });
    await bothShow(receiver.admin, "withheld", /peers are not served: warming up/);
    const config = { instance: "fra", sinks: [address] };
    const edge = await start({ ...config, services: [service("a", { namespace: "lab" })] });
    for (const { admin } of [edge, receiver]) {
      await bothShow(admin, "blocked", /lab\/a: .*may not write to namespace lab/);
    }
    const peers = [{ match: { sink: address }, labels: { to: "hub" } }];
    const services = [service("a", { labels: { to: "hub" } }), service("b")];
    await edge.write(yaml({ ...config, peers, services }));
    await bothShow(edge.admin, "filtered", /shop\/b: filters keep it from every sink/);
    await bothShow(receiver.admin, "unread", /nothing reads this receiver/);
    await edge.write(yaml({ ...config, services: [service("a", { ports: ["80/HTPT"] })] }));
    await bothShow(receiver.admin, "site", /site fra has an error.*istio\/port-protocol/i);
    await edge.end("SIGTERM");
    await bothShow(receiver.admin, "site", /site fra is disconnected/i);
  });
});

Deno.test("problems: the kinds that take long to provoke are in both outputs too", async () => {
  const base = status();
  const since = base.startedAt;
  const { held: _held, ...rest } = base;
  const none = { alerts: [], findings: [], peers: [], sinks: [], sources: [], certificates: [] };
  const [sink, peer, source] = [base.sinks[0], base.peers[0], base.sources[0]];
  const lastError = { at: since, message: "the cause" };
  const counts = { connections: 0, totalConnections: 0, failedConnections: 0 };
  const traffic = { bytesToSite: 0, bytesFromSite: 0 };
  const tunnel = { state: "down", since, address: "a:1", lastError, ...counts, ...traffic };
  const fault = { message: "the cause", remedy: "the remedy" };
  const withLink = (fields: object) => ({ ...sink, links: [{ ...sink.links[0], ...fields }] });
  const alerted = ALERT_KINDS.filter((kind) => !["sinkBehind", "tunnelDown"].includes(kind));
  const cases = [
    ...alerted.map((kind) => [kind, { alerts: [{ kind, since, message: "the cause" }] }]),
    ["tunnelDown", { sinks: [{ ...sink, tunnels: [tunnel] }] }],
    ["sinkBehind", { sinks: [{ ...sink, behind: { since, reason: "the cause" } }] }],
    ["noFailover", { sinks: [withLink({ isStandby: true, verdict: fault })] }],
    ["noFailover", { sinks: [withLink({ failoverFault: fault })] }],
    ["certificateUnsaved", { certificates: [{ use: "sink a", unsaved: "the cause" }] }],
    ["sourceRejected", { sources: [{ ...source, refused: lastError }] }],
    ["portClosed", { listen: [{ ...base.listen[0], alive: false }] }, /is not open/],
    [
      "unacknowledged",
      { peers: [{ ...peer, subscriptions: [], oldestUnackedMs: 11_000 }] },
      /istiod-1: the latest push is not acknowledged/,
    ],
    ["sitesIncomplete", { sites: { states: [], incomplete: "the cause" } }],
  ];
  let current;
  await using server = await openAdmin({
    host: "127.0.0.1",
    port: 0,
    token: { kind: "none", reason: "there is no store" },
    sources: {
      status: () => current,
      published: () => undefined,
      consumers: () => [],
      events: () => [],
      rollout: NO_ROLLOUT,
    },
  });
  for (const [code, changed, pattern = /the cause/] of cases) {
    current = { ...rest, ...none, version: "0.9.0", ...changed };
    await bothShow(server.address, code, pattern);
  }
});

Deno.test("problems: a code decides, whatever the text says", () => {
  const base = { ...status(), alerts: [], findings: [], peers: [], sources: [], certificates: [] };
  const now = Date.parse(base.startedAt);
  const codesOf = (reason: string, code: string) => {
    const sinks = [{ ...base.sinks[0], behind: { since: base.startedAt, reason, code } }];
    return groupProblems(problemsOf({ ...base, sinks }, now)).map(([first]) => first.code);
  };
  assertEquals(codesOf("it has not acknowledged 2 objects blocked: x", "rejected"), ["refused"]);
  assertEquals(codesOf("other words", "unacknowledged"), []);
  assertEquals(codesOf("other words", "blocked"), []);
});

Deno.test("problems: the blocked entry for a move's machines counts as its service", () => {
  const base = status();
  const objects = ["shop/a", "shop/a-pinnace-machines"].map((name) => {
    return { kind: "ServiceEntry", name, code: "conflict", reason: "why", remedy: "how" };
  });
  const subjects = problemsOf({ ...base, blocked: { objects } }, Date.parse(base.startedAt))
    .filter(({ code }) => code === "blocked").map(({ subject }) => subject);
  assertEquals(new Set(subjects), new Set(["shop/a"]));
});

Deno.test("problems: a finding about the entry for a move's machines is one of its service", () => {
  const base = status();
  const subject = "shop/a-pinnace-machines";
  const findings = [{ severity: "error", rule: "r", subject, message: "why", runtime: true }];
  const subjects = problemsOf({ ...base, findings }, Date.parse(base.startedAt))
    .filter(({ code }) => code === "finding").map(({ subject }) => subject);
  assertEquals(subjects, ["shop/a"]);
});
