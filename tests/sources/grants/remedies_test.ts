/** Runs each `pinnace grant` command that a remedy prints, and checks that the service is served. */
import { assertEquals, assertNotMatch } from "@std/assert";
import { FLAGS } from "../../../lib/sources/grants/remedies.ts";
import { InProcess } from "../../app/cli/in_process.ts";
import { succeeds } from "../../interop/enrolment/bench.ts";
import { freePort } from "../../interop/lib/ports.ts";
import { fullTest, isSampled } from "../../scale.ts";
import { sources } from "../../source_files.ts";
import { NewerEdge } from "./newer_edge.ts";
import { type Printer, Rig } from "./rig.ts";

/**
 * The number of lines in each file that name a grant for a remedy. If it changes, give the new
 * remedy a case below, and then correct the number. The case of a rule for a Kubernetes Service needs
 * a cluster, and is in `tests/interop/invited/kubernetes_services.ts`. That of a handover is in
 * `tests/interop/providers/adoption.ts`, and that of a preview in `tests/app/cli/preview/`.
 */
const REMEDY_LINES: Readonly<Record<string, number>> = {
  "app/daemon/preview.ts": 1,
  "app/kinds/mcp/diagnose_admission.ts": 1,
  "base/model/adoption.ts": 2,
  "core/dialout/lag.ts": 1,
  "kubernetes/sink/judge/moves.ts": 1,
  "sources/grants/dns_notes.ts": 1,
  "sources/grants/endpoint_rights.ts": 2,
  "sources/grants/quota.ts": 1,
  "sources/grants/remedies.ts": 1,
  "sources/grants/rights.ts": 12,
  "sources/ingest/source_admission.ts": 1,
  "sources/ingest/tunnelled.ts": 1,
  "sources/receiver/stream/ungranted_rules.ts": 1,
  // These print no command: they complete one, replace it, or name it without its arguments.
  "app/admin/receiver_commands.ts": 1,
  "app/cli/sites/invited_machine.ts": 3,
  "app/daemon/ping/follow.ts": 1,
  "kubernetes/replica/tunnel/mesh/findings.ts": 1,
  "sources/grants/disagreements.ts": 1,
  "sources/merge/conflict_findings.ts": 2,
};

const NAMES_GRANT = /pinnace grant|\("grant",|\bgrant(?::| =) \["|\bgrant: \[\w+, String/;

interface Case {
  readonly title: string;
  /** The flags that the command must have. */
  readonly flags: readonly string[];
  /** Fields of the service `web`, which is otherwise ordinary. */
  readonly service?: Readonly<Record<string, unknown>>;
  readonly manifests?: readonly object[];
  /** The flags of a grant that precedes the case. */
  readonly given?: readonly string[];
  /** Runs once the site's edge has started. */
  readonly prepare?: (rig: Rig, site: string) => Promise<void>;
  /** Occurs in what the receiver serves only once the command has run. */
  readonly served: RegExp;
  /** Default: `fleet`. */
  readonly printer?: Printer;
}

const WEB = "web.shop.svc.cluster.local";
const OF_OTHER_SITE = "till.shop.svc.cluster.local";
const HAS_WEB = /web\.shop\.svc/;

function manifest(kind: string, spec: object, name = "extra"): object {
  const metadata = { name, namespace: "shop" };
  return { apiVersion: "networking.istio.io/v1", kind, metadata, spec };
}

function routeOf(host: string, destination: string, more: object = {}): object {
  const http = [{ name: "marker", route: [{ destination: { host: destination } }] }];
  return manifest("VirtualService", { hosts: [host], http, ...more });
}

function hostCase(title: string, host: string, more: object = {}): Case {
  const service = { hosts: [host], timeout: "5s", ...more };
  return { title, flags: ["--host"], service, served: /timeout: 5s/ };
}

const SIDECAR = manifest("Sidecar", { egress: [{ hosts: ["marker/*"] }] });

async function withdrawHost(rig: Rig, site: string): Promise<void> {
  const { bench } = rig;
  await rig.until("the host is served", async () => /web\.example/.test(await rig.served()));
  await succeeds("grant", site, "--replace", "--namespace", "shop", ...bench.receiver);
  await rig.until(
    "the grant is gone",
    async () => /needs a grant/.test(JSON.stringify(await rig.problemsOf(site))),
  );
  await rig.until("the host is gone", async () => !/web\.example/.test(await rig.served()));
}

const CASES: readonly Case[] = [
  {
    title: "a namespace",
    flags: ["--namespace"],
    service: { namespace: "billing", timeout: "5s" },
    served: /web\.billing\.svc/,
  },
  {
    title: "a namespace, in check",
    flags: ["--namespace"],
    service: { namespace: "billing" },
    served: /web\.billing\.svc/,
    printer: "check",
  },
  {
    title: "a kind, in status",
    flags: ["--kind"],
    manifests: [SIDECAR],
    served: /marker/,
    printer: "status",
  },
  {
    title: "a kind, in check",
    flags: ["--kind"],
    manifests: [SIDECAR],
    served: /marker/,
    printer: "check",
  },
  hostCase("a host outside the cluster", "web.example.org"),
  { ...hostCase("a host, in status", "web.example.org"), printer: "status" },
  hostCase("a host of another namespace", "web.bank.svc.cluster.local"),
  hostCase("a host with several labels", "a.web.shop.svc.cluster.local"),
  {
    title: "a host whose grant was withdrawn",
    flags: ["--host"],
    given: ["--host", "web.example.org"],
    service: { hosts: ["web.example.org"] },
    prepare: withdrawHost,
    served: /web\.example/,
  },
  {
    title: "the host of another site",
    flags: ["--host"],
    service: { hosts: [OF_OTHER_SITE] },
    served: /192\.0\.2\.77/,
  },
  {
    title: "a rule for the host of another site",
    flags: ["--host"],
    manifests: [routeOf(OF_OTHER_SITE, OF_OTHER_SITE)],
    served: /marker/,
  },
  {
    title: "a rule for a host without an entry",
    flags: ["--host"],
    manifests: [routeOf("absent.shop.svc.cluster.local", WEB)],
    served: /marker/,
  },
  {
    title: "a host and a field of its rule",
    flags: ["--host", "--field"],
    service: { hosts: ["web.example.org"], tls: { caCertificates: "/etc/marker.crt" } },
    served: /marker/,
  },
  {
    title: "an address",
    flags: ["--address-range"],
    service: { addresses: ["198.51.100.1"] },
    served: HAS_WEB,
  },
  {
    title: "the address of another site",
    flags: ["--address-range"],
    given: ["--address-range", "198.51.100.0/24"],
    service: { addresses: ["198.51.100.9"], ports: ["81/HTTP"] },
    served: HAS_WEB,
  },
  {
    title: "a TCP port on all addresses",
    flags: ["--field"],
    manifests: [manifest("ServiceEntry", {
      hosts: ["marker.shop.svc.cluster.local"],
      ports: [{ number: 5432, name: "tcp", protocol: "TCP" }],
      resolution: "NONE",
    })],
    served: /marker/,
  },
  {
    title: "a Gateway",
    flags: ["--gateway"],
    manifests: [routeOf(WEB, WEB, { gateways: ["shop/gate"] })],
    served: /marker/,
  },
  {
    title: "a label",
    flags: ["--metadata"],
    service: { labels: { "example.org/team": "marker" }, timeout: "5s" },
    served: /timeout: 5s/,
  },
  {
    title: "a selector",
    flags: ["--field"],
    manifests: [manifest("ServiceEntry", {
      hosts: ["marker.shop.svc.cluster.local"],
      ports: [{ number: 80, name: "http", protocol: "HTTP" }],
      resolution: "STATIC",
      workloadSelector: { labels: { app: "web" } },
    })],
    served: /marker/,
  },
  {
    title: "the selector of a rule",
    flags: ["--field"],
    manifests: [manifest("DestinationRule", {
      host: WEB,
      workloadSelector: { matchLabels: { app: "marker" } },
    })],
    served: /marker/,
  },
  {
    title: "a field",
    flags: ["--field"],
    service: { tls: { sni: "web.example.org", caCertificates: "/etc/marker.crt" } },
    served: HAS_WEB,
  },
  {
    title: "a route to another site",
    flags: ["--field"],
    manifests: [routeOf(WEB, OF_OTHER_SITE)],
    served: /marker/,
  },
  {
    title: "a port that another owner has without an address",
    flags: ["--field"],
    service: { ports: ["3306/HTTP"] },
    served: HAS_WEB,
  },
  {
    title: "the locality of DNS endpoints",
    flags: ["--field"],
    service: { endpoints: [{ address: "a.example.org", locality: "marker" }] },
    served: /marker/,
  },
  {
    title: "reserved endpoints",
    flags: ["--allow-endpoint", "--allow-endpoint"],
    service: { endpoints: ["240.240.0.1", "240.240.0.2"] },
    served: HAS_WEB,
  },
  {
    title: "endpoints outside the site's range",
    flags: ["--endpoint-range", "--endpoint-range"],
    given: ["--endpoint-range", "203.0.113.0/24"],
    service: { endpoints: ["192.0.2.77", "192.0.2.78"] },
    served: HAS_WEB,
  },
  {
    title: "the quota of objects",
    flags: ["--max-objects"],
    given: ["--max-objects", "1"],
    service: { timeout: "5s", tls: { sni: "web.example.org" } },
    served: /timeout: 5s/,
  },
  {
    title: "the quota of endpoints",
    flags: ["--max-endpoints"],
    given: ["--max-endpoints", "1"],
    service: { endpoints: ["192.0.2.77", "192.0.2.78"], timeout: "5s" },
    served: /timeout: 5s/,
  },
  {
    title: "the kind of a rule that encrypts",
    flags: ["--kind"],
    given: ["--kind", "ServiceEntry"],
    service: { tls: { sni: "web.example.org" } },
    served: HAS_WEB,
  },
];

Deno.test("remedies: every remedy that prints a grant has a case", () => {
  const found: Record<string, number> = {};
  for (const { path, text } of sources("lib")) {
    const lines = text.split("\n");
    const count =
      lines.filter((line) => NAMES_GRANT.test(line) && !/^\s*(?:\/?\*|\/\/)/.test(line)).length;
    if (count > 0) found[path.slice("lib/".length)] = count;
  }
  assertEquals(found, REMEDY_LINES);
  assertEquals(new Set(CASES.flatMap(({ flags }) => flags)), new Set(Object.values(FLAGS)));
});

async function followRemedy(rig: Rig, one: Case): Promise<void> {
  const { flags, service, manifests, given = [], served, printer = "fleet" } = one;
  const site = rig.nextSite();
  const web = { name: "web", ports: ["80/HTTP"], endpoints: ["192.0.2.77"], ...service };
  await rig.join(site, given, [web], manifests);
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => {
    await succeeds("revoke", site, "--remove", "--wait", ...rig.bench.receiver);
    await rig.until(
      "the site has left",
      async () => !/192\.0\.2\.77|marker|web\./.test(await rig.served()),
    );
  });
  stack.use(new InProcess(rig.bench.config(site)));
  await one.prepare?.(rig, site);

  const args = await rig.until(`a grant with ${flags} is printed`, async () => {
    const printed = await rig.printedGrant(site, printer);
    const granted = printed.filter((arg) => Object.values(FLAGS).includes(arg));
    assertEquals(granted.toSorted(), flags.toSorted(), printed.join(" "));
    return printed;
  });
  assertNotMatch(await rig.served(), served);

  await succeeds(...args);
  await rig.until(`${served} is served`, async () => served.test(await rig.served()));
  await rig.until("nothing is blocked", async () => {
    const problems = await rig.problemsOf(site);
    return !problems.some(({ kind, remedy = "" }) =>
      kind === "blocked" || remedy.includes("grant")
    );
  });
}

fullTest("remedies: after each printed grant, the service is served", async (test) => {
  await using stack = new AsyncDisposableStack();
  const rig = await Rig.start(stack);
  for (const one of CASES.filter((_, index) => isSampled(index))) {
    await test.step(one.title, () => followRemedy(rig, one));
  }
});

fullTest("remedies: after the grant of an unknown field, the service is served", async (test) => {
  for (const usesTunnel of [false, true]) {
    await test.step(usesTunnel ? "through the tunnel" : "directly", async () => {
      await using stack = new AsyncDisposableStack();
      const port = freePort();
      const tunnel = { address: "127.0.0.1", ports: `${port}-${port}` };
      const rig = await Rig.start(stack, { tunnel });
      await rig.join("fra", [], []);
      stack.use(new NewerEdge(rig.address, rig.bench.root.at("fra/tls"), usesTunnel));

      const args = await rig.until("a grant is printed", () => rig.printedGrant("fra", "fleet"));
      assertEquals(args.slice(0, 4), ["grant", "fra", "--field", "ServiceEntry.unknown"]);
      // A tunnel drops the field. With it, `probe` gets the entry, but can print only its name.
      const served = usesTunnel ? new RegExp(`web\\.shop\\.svc.*http: ${port}`, "s") : /shop\/web/;
      assertNotMatch(await rig.served(), /web/);

      await succeeds(...args);
      await rig.until(`${served} is served`, async () => served.test(await rig.served()));
      const isClear = async (): Promise<boolean> =>
        (await rig.problemsOf("fra")).every(({ kind }) => kind !== "blocked");
      await rig.until("nothing is blocked", isClear);
    });
  }
});
