/** Runs each `pinnace grant` command that a remedy prints, and checks that the service is served. */
import { assert, assertEquals, assertNotMatch } from "@std/assert";
import type { FleetSite } from "../../../lib/base/model/fleet.ts";
import { FLAGS } from "../../../lib/sources/grants/remedies.ts";
import { argumentsOf, commandIn, unwrapped } from "../../app/cli/admin/pasting.ts";
import { pinnace } from "../../app/cli/command.ts";
import { InProcess } from "../../app/cli/in_process.ts";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { Bench, succeeds } from "../../interop/enrolment/bench.ts";
import { freePort } from "../../interop/lib/ports.ts";
import { fullTest, isSampled } from "../../scale.ts";
import { sources } from "../../source_files.ts";

const PATIENCE = { deadline: 60_000 };

/**
 * The number of lines in each file that name a grant for a remedy. If it changes, give the new
 * remedy a case below, and then correct the number.
 */
const REMEDY_LINES: Readonly<Record<string, number>> = {
  "app/kinds/mcp/diagnose_admission.ts": 1,
  "core/dialout/lag.ts": 1,
  "sources/grants/dns_notes.ts": 1,
  "sources/grants/endpoint_rights.ts": 2,
  "sources/grants/quota.ts": 1,
  "sources/grants/remedies.ts": 1,
  "sources/grants/rights.ts": 12,
  "sources/ingest/source_admission.ts": 1,
  // No edge of this release sends an unknown field, so `ingest/tunnelled_test.ts` has this case.
  "sources/ingest/tunnelled.ts": 1,
  // These print no command: they complete one, replace it, or name it without its arguments.
  "app/admin/receiver_commands.ts": 1,
  "app/daemon/ping/follow.ts": 1,
  "kubernetes/replica/tunnel/mesh/findings.ts": 1,
  "sources/grants/disagreements.ts": 1,
  "sources/merge/conflict_findings.ts": 2,
};

const NAMES_GRANT = /pinnace grant|\("grant",|\bgrant(?::| =) \["|\bgrant: \[\w+, String/;

type Printer = "fleet" | "status" | "check";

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

/** The services of the site `ams`, whose hosts, address and port some cases want too. */
const OTHER_SITE = [
  { name: "till", ports: ["80/HTTP"], endpoints: ["192.0.2.1"] },
  { name: "desk", ports: ["80/HTTP"], endpoints: ["192.0.2.1"], addresses: ["198.51.100.9"] },
];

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

async function withdrawHostAndMove(rig: Rig, site: string): Promise<void> {
  const { bench } = rig;
  await rig.until("the host is served", async () => /web\.example/.test(await rig.served()));
  await succeeds("grant", site, "--replace", "--namespace", "shop", ...bench.receiver);
  await rig.until(
    "the grant is gone",
    async () => /needs a grant/.test(JSON.stringify(await rig.problemsOf(site))),
  );
  await bench.edit(`${site}/pinnace.yaml`, "192.0.2.77", "192.0.2.79");
  const isRefused = async (): Promise<boolean> =>
    /cannot change where/.test(JSON.stringify(await rig.problemsOf(site)));
  await rig.until("the edit is refused", isRefused);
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
    prepare: withdrawHostAndMove,
    served: /192\.0\.2\.79/,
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
    flags: ["--address-range"],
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
    flags: ["--kind"],
    manifests: [manifest("ServiceEntry", {
      hosts: ["marker.shop.svc.cluster.local"],
      ports: [{ number: 80, name: "http", protocol: "HTTP" }],
      resolution: "STATIC",
      workloadSelector: { labels: { app: "web" } },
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
];

Deno.test("remedies: every remedy that prints a grant has a case", () => {
  const found: Record<string, number> = {};
  for (const { path, text } of sources("lib")) {
    const lines = text.split("\n");
    const count = lines.filter((line) =>
      NAMES_GRANT.test(line) && !/^\s*(?:\/?\*|\/\/)/.test(line)
    ).length;
    if (count > 0) found[path.slice("lib/".length)] = count;
  }
  assertEquals(found, REMEDY_LINES);
  assertEquals(new Set(CASES.flatMap(({ flags }) => flags)), new Set(Object.values(FLAGS)));
});

/** A single receiver that merges, and the site `ams`. Each case invites a site of its own. */
class Rig {
  #sites = 0;

  private constructor(
    readonly bench: Bench,
    readonly receiver: InProcess,
    readonly listen: string,
  ) {}

  static async start(stack: AsyncDisposableStack): Promise<Rig> {
    const root = stack.use(await TempFolder.create());
    await succeeds("certs", "ca", root.at("ca"));
    const ca = ["--ca", root.at("ca")];
    await succeeds("certs", "issue", root.at("hq/tls"), "127.0.0.1", "--server", ...ca);
    const listen = `127.0.0.1:${freePort()}`;
    const address = `127.0.0.1:${freePort()}`;
    const merging = { merge: "endpoints", mergeSameName: true };
    const receive = { address, tls: "tls", warmup: "0s", enrol: {}, ...merging };
    const services = [{ name: "db", ports: ["3306/TCP"], endpoints: ["192.0.2.2"] }];
    const file = root.at("hq/pinnace.yaml");
    const config = { admin: `127.0.0.1:${freePort()}`, listen, receive, services };
    await Deno.writeTextFile(file, JSON.stringify(config));
    const bench = new Bench(root, ["--config", file, "--store", root.at("hq/data")]);
    const receiver = stack.use(new InProcess([...bench.receiver]));
    const rig = new Rig(bench, receiver, listen);
    await rig.until("it listens", () => /accepting connections from/.test(receiver.stderr));
    await rig.join("ams", ["--address-range", "198.51.100.9"], OTHER_SITE);
    stack.use(new InProcess(bench.config("ams")));
    await rig.until("ams is served", async () => /desk\.shop/.test(await rig.served()));
    return rig;
  }

  nextSite(): string {
    return `site-${++this.#sites}`;
  }

  until<T>(what: string, check: () => T | Promise<T>): Promise<NonNullable<T>> {
    return this.receiver.expect(what, check, PATIENCE) as Promise<NonNullable<T>>;
  }

  async join(
    site: string,
    grants: readonly string[],
    services: readonly object[],
    manifests: readonly object[] = [],
  ): Promise<void> {
    const { bench } = this;
    await succeeds(...bench.joinArguments(await bench.invite(site, ...grants), site));
    const documents = [
      `services: ${JSON.stringify(services)}`,
      ...manifests.map((one) => JSON.stringify(one)),
    ];
    await bench.edit(`${site}/pinnace.yaml`, /^services:.*/ms, `${documents.join("\n---\n")}\n`);
  }

  served(): Promise<string> {
    const kinds = ["ServiceEntry", "VirtualService", "DestinationRule", "Sidecar"];
    return succeeds(
      "probe",
      this.listen,
      ...kinds.flatMap((one) => ["--type", one]),
      "--format",
      "yaml",
    );
  }

  async problemsOf(site: string): Promise<FleetSite["problems"]> {
    const { stdout } = await pinnace("fleet", site, "-o", "json", ...this.bench.receiver);
    return JSON.parse(stdout).problems;
  }

  /** Returns the arguments of the first `pinnace grant` that a command prints. Throws if none. */
  async printedGrant(site: string, printer: Printer): Promise<string[]> {
    const { bench } = this;
    const place = printer === "fleet" ? [site, ...bench.receiver] : bench.config(site);
    const { stdout } = await pinnace(printer, ...place);
    const printed = /`pinnace grant [^`]*`|^ +pinnace grant .*$/m.exec(stdout)?.[0];
    assert(printed !== undefined, stdout);
    const args = await argumentsOf(commandIn(unwrapped(printed)));
    // A site knows neither where its receiver's files are nor, in one remedy, its own name there.
    const named = args.map((one) => one === "SITE" ? site : one);
    return printer === "fleet" ? named : [...named, ...bench.receiver];
  }
}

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
