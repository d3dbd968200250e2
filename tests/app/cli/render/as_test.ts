import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { loadAll } from "js-yaml";
import { type RenderAsOptions, renderAsWith } from "../../../../lib/app/cli/render/as.ts";
import { folder, pinnace } from "../command.ts";
import { RecordingScreen } from "../probe/probed_server.ts";

const CONFIG = `services:
  - name: orders
    ports: ["50051/GRPC"]
    endpoints:
      - { address: 192.0.2.1, labels: { version: v1 } }
      - { address: 192.0.2.2, labels: { version: v2 } }
      - { address: 192.0.2.3, labels: { version: v2 }, drain: true }
    split: { v1: 80, v2: 20 }
  - name: billing
    namespace: shop
    ports: ["80/HTTP"]
    endpoints: [billing.example, other.example]
`;

const OPTIONS: Omit<RenderAsOptions, "config"> = {
  as: "envoy",
  types: [],
  resources: [],
  format: "names",
  resolve: false,
};

const noLookup = () => Promise.reject(new Error("unexpected DNS lookup"));

async function run(
  options: Partial<RenderAsOptions>,
  lookup: (host: string) => Promise<readonly string[]> = noLookup,
  config = CONFIG,
) {
  await using dir = await folder({ "p.yaml": config });
  const [out, err] = [new RecordingScreen(), new RecordingScreen()];
  const { signal } = new AbortController();
  const all = { config: `${dir.path}/p.yaml`, ...OPTIONS, ...options };
  const code = await renderAsWith(all, { out, err, lookup: lookup, signal });
  return { code, out: out.text, err: err.text };
}

interface Typed {
  readonly "@type": string;
  readonly name?: string;
}

Deno.test("render --as: prints each client's types in the order CDS, EDS, LDS, RDS", async () => {
  const kinds = async (as: RenderAsOptions["as"]) => {
    const { code, out } = await run({ as });
    assertEquals(code, 0);
    return [...new Set(out.trimEnd().split("\n").map((line) => line.split("/")[0]))];
  };
  const all = ["Cluster", "ClusterLoadAssignment", "Listener", "RouteConfiguration"];
  assertEquals(await kinds("envoy"), all);
  assertEquals(await kinds("grpc"), all);
  assertEquals(await kinds("dubbo"), all.slice(1));
});

Deno.test("render --as: yaml output has one Envoy document per resource", async () => {
  const { out } = await run({ format: "yaml" });
  const documents = loadAll(out) as Typed[];
  assert(documents.length > 6);
  for (const { "@type": type } of documents) {
    assertMatch(type, /^type\.googleapis\.com\/envoy\.config\.\w+\.v3\./);
  }
});

Deno.test("render --as: json output has one line per resource", async () => {
  const { out } = await run({ format: "json", types: ["RDS"], resources: ["50051"] });
  const [line, ...more] = out.trimEnd().split("\n");
  assertEquals(more, []);
  const { name, virtualHosts: [host] } = JSON.parse(line!);
  assertEquals(name, "50051");
  assertStringIncludes(JSON.stringify(host.routes), '"weight":80');
});

Deno.test("render --as: text output summarises each resource", async () => {
  const { out } = await run({ format: "text", types: ["EDS"] });
  assertMatch(out, /^type\.googleapis\.com\/envoy\.config\.endpoint\.v3\.ClusterLoadAssignment\n/);
  assertMatch(out, /3 endpoints: 192\.0\.2\.1:50051, .*192\.0\.2\.3:50051, 1 draining$/m);
});

Deno.test("render --as: filters by type and name, and fails if one is missing", async () => {
  const chosen = await run({ types: ["RouteConfiguration", "LDS"], resources: ["50051"] });
  assertEquals([chosen.code, chosen.out], [0, "RouteConfiguration/50051\n"]);
  const none = await run({ types: ["RDS"], resources: ["50051", "9"] });
  assertEquals([none.code, none.out], [1, "RouteConfiguration/50051\n"]);
  assertMatch(none.err, /^RouteConfiguration 9 not found for Envoys$/m);
  const wrong = await run({ types: ["SDS"] });
  assertEquals([wrong.code, wrong.out], [2, ""]);
  assertEquals(wrong.err, "error: invalid --type SDS: expected one of CDS, EDS, LDS, RDS\n");
});

Deno.test("render --as: resolves DNS names only with --resolve", async () => {
  const without = await run({ as: "dubbo", format: "text", types: ["EDS"] });
  assertMatch(
    without.err,
    /^Pinnace resolves billing\.example, other\.example at run time; use --resolve to resolve them now$/m,
  );
  const asked: string[] = [];
  const lookup = (host: string) => {
    asked.push(host);
    return host === "other.example"
      ? Promise.reject(new Error("no such name"))
      : Promise.resolve(["192.0.2.8", "192.0.2.7", "192.0.2.8"]);
  };
  const options = { as: "dubbo", format: "text", types: ["EDS"], resolve: true } as const;
  const { code, out, err } = await run(options, lookup);
  assertEquals([code, asked.toSorted()], [0, ["billing.example", "other.example"]]);
  assertStringIncludes(out, "2 endpoints: 192.0.2.7:80, 192.0.2.8:80");
  assertMatch(err, /^warning: cannot resolve other\.example: no such name$/m);
  assert(!err.includes("--resolve"), err);
});

Deno.test("render --as: warns about unsupported features and exits 0", async () => {
  const { code, err } = await run({ as: "dubbo" });
  assertEquals(code, 0);
  assertMatch(err, /^warning: default\/orders: for Dubbo applications: .* \[view\/\S+\]$/m);
});

Deno.test("render --as: omits an invalid service and exits 1", async () => {
  const broken = CONFIG.replace("80/HTTP", "0/HTTP");
  const { code, out, err } = await run({ types: ["CDS"] }, noLookup, broken);
  assertEquals(code, 1);
  assertMatch(err, /p\.yaml:\d+:\d+: error: /);
  assert(!out.includes("billing"), out);
});

Deno.test("render --as: can be interrupted during DNS resolution", async () => {
  await using dir = await folder({ "p.yaml": CONFIG });
  const [out, err] = [new RecordingScreen(), new RecordingScreen()];
  const controller = new AbortController();
  const lookupStarted = Promise.withResolvers<void>();
  const lookup = () => {
    lookupStarted.resolve();
    return new Promise<never>(() => {});
  };
  const options = { config: `${dir.path}/p.yaml`, ...OPTIONS, as: "dubbo", resolve: true } as const;
  const done = renderAsWith(options, { out, err, lookup: lookup, signal: controller.signal });
  await lookupStarted.promise;
  controller.abort();
  await assertRejects(() => done, DOMException);
});

Deno.test("render --as: runs from the command line and validates its arguments", async () => {
  await using dir = await folder({ "p.yaml": CONFIG });
  const config = `${dir.path}/p.yaml`;
  const { code, stdout } = await pinnace(
    ...["render", "--config", config, "--as", "grpc", "--format", "names", "--type", "RDS"],
  );
  assertEquals(code, 0);
  assertMatch(stdout, /^RouteConfiguration\/billing\.shop\.svc\.cluster\.local:80$/m);
  const wrong: [string[], string][] = [
    [["--type", "CDS"], "--type requires --as envoy, grpc or dubbo"],
    [["--resolve"], "--resolve requires --as"],
    [["--as", "nginx"], "Allowed choices are envoy, grpc, dubbo"],
    [["--as", "envoy", "default/orders"], "services share resources; use --resource"],
    [["--as", "envoy", "--type", "SDS"], "invalid --type SDS: expected one of CDS, EDS, LDS, RDS"],
  ];
  for (const [args, message] of wrong) {
    const { code, stderr } = await pinnace("render", "--config", config, ...args);
    assertEquals([args.join(" "), code], [args.join(" "), 2]);
    assertStringIncludes(stderr, message);
  }
});

Deno.test("render --as: shows DNS progress on a terminal and clears it", async () => {
  await using dir = await folder({ "p.yaml": CONFIG });
  const [out, err] = [new RecordingScreen(), new RecordingScreen({ isTerminal: true })];
  const options = { config: `${dir.path}/p.yaml`, ...OPTIONS, as: "dubbo", resolve: true } as const;
  const lookup = () => Promise.resolve(["192.0.2.7"]);
  await renderAsWith(options, { out, err, lookup: lookup, signal: new AbortController().signal });
  const cleared = "\r\x1b[K";
  assertStringIncludes(err.text, `${cleared}resolving DNS names: 1 of 2${cleared}`);
  assert(!err.text.endsWith("of 2"), err.text);
});
