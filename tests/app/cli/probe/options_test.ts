import { assert, assertEquals, assertMatch } from "@std/assert";
import type { ProbeFlags } from "../../../../lib/app/cli/probe/flags.ts";
import { xdsTypeByUrl } from "../../../../lib/base/model/xds_type.ts";
import { readProbeOptions } from "../../../../lib/app/cli/probe/options.ts";

const FLAGS: ProbeFlags = {
  protocol: "mcp",
  timeout: "20s",
  node: "probe",
  format: "text",
  maxMessage: "64MiB",
};

Deno.test("probe options: rejects invalid values", () => {
  const wrong = (address: string, flags: Partial<ProbeFlags> = {}) => {
    const read = readProbeOptions(address, { ...FLAGS, ...flags });
    assert(typeof read === "string");
    return read;
  };
  assertMatch(wrong("localhost"), /expected host:port/);
  assertMatch(wrong("localhost:0"), /expected host:port/);
  assertMatch(
    wrong("a:1", { timeout: "10" }),
    /invalid --timeout 10: expected a duration such as 10s/,
  );
  assertMatch(wrong("a:1", { timeout: "48h" }), /up to 24h/);
  assertMatch(wrong("a:1", { maxMessage: "1" }), /invalid --max-message 1: expected a size/);
  assertMatch(wrong("a:1", { header: ["x"] }), /invalid --header x: expected key=value/);
  assertMatch(wrong("a:1", { header: ["TE=x"] }), /--header: te cannot be set; .* by HTTP\/2/);
  assertMatch(wrong("a:1", { header: ["grpc-timeout=1S"] }), /cannot be set; .* reserved for gRPC/);
  assertMatch(wrong("a:1", { header: ["x-bin=1"] }), /x-bin cannot be set/);
  assertMatch(wrong("a:1", { header: ["a b=1"] }), /invalid name a b: use only/);
  const value = wrong("a:1", { header: ["x-token=geheim\u00e9"] });
  assertEquals(value, "--header: the value of x-token must be printable ASCII");
  assertMatch(wrong("a:1", { cert: "a.crt" }), /--cert and --key must be used together/);
  assertMatch(wrong("a:1", { proxy: "https://p:1" }), /--proxy: /);
  assertMatch(wrong("a:1", { tokenFile: "" }), /--token-file must not be empty/);
  assertMatch(wrong("a:1", { protocol: "ads", incremental: true }), /--protocol ads-delta/);
});

Deno.test("probe options: builds the dial target", () => {
  const read = readProbeOptions("xds://[::1]:15010", {
    ...FLAGS,
    protocol: "ads",
    collection: ["ServiceEntry", "x.istio.io/v1/Other"],
    type: ["ServiceEntry"],
    header: ["X-Site=fra=1"],
    proxy: "http://u:p@proxy:3128",
    ca: "/ca.crt",
    serverName: "hub.example",
  });
  assert(typeof read !== "string");
  assertEquals(read.types.map(({ typeUrl }) => typeUrl), [
    "networking.istio.io/v1/ServiceEntry",
    "x.istio.io/v1/Other",
  ]);
  assertEquals(read.target, {
    host: "::1",
    port: 15010,
    headers: { "x-site": "fra=1" },
    tls: { files: { kind: "files", ca: "/ca.crt" }, serverName: "hub.example" },
    proxy: { host: "proxy", port: 3128, authorization: `Basic ${btoa("u:p")}` },
  });
});

Deno.test("probe options: derives subscriptions from the client type, names and protocol", async (t) => {
  const { protocol: _, ...flags } = FLAGS;
  const read = (extra: Partial<ProbeFlags>) => {
    const options = readProbeOptions("a:1", { ...flags, ...extra });
    if (typeof options === "string") return options;
    const short = (typeUrl: string) => xdsTypeByUrl(typeUrl)?.shortName ?? typeUrl;
    return {
      protocol: options.protocol,
      as: options.as,
      types: options.types.map(({ typeUrl, names }) => [short(typeUrl), names ?? "all"]),
      walks: options.walk !== undefined,
      shown: options.shown && [...options.shown].map(short),
    };
  };
  const envoy = [["CDS", "all"], ["LDS", "all"], ["EDS", []], ["RDS", []]];
  const good: [string, Partial<ProbeFlags>, Record<string, unknown>][] = [
    ["no flags default to MCP", {}, { protocol: "mcp", as: undefined, walks: false }],
    ["--as defaults to ADS", { as: "envoy" }, { protocol: "ads", types: envoy, walks: true }],
    [
      "--protocol overrides the default",
      { as: "dubbo", protocol: "ads-delta" },
      { protocol: "ads-delta", walks: true },
    ],
    [
      "--as grpc subscribes to its targets",
      { as: "grpc", resource: ["t", "t"] },
      { types: [["LDS", ["t"]], ["RDS", []], ["CDS", []], ["EDS", []]], walks: true },
    ],
    [
      "an xDS type implies --as envoy",
      { type: ["CDS"] },
      { protocol: "ads", as: "envoy", types: [["CDS", "all"]], walks: false },
    ],
    [
      "a type can be a name, a message name or a type URL",
      {
        type: ["Listener", "type.googleapis.com/envoy.config.listener.v3.Listener"],
        collection: ["envoy.config.listener.v3.Listener"],
      },
      { types: [["LDS", "all"]] },
    ],
    [
      "--resource selects names of a type",
      { type: ["rds"], resource: ["80"] },
      { types: [["RDS", ["80"]]], walks: false },
    ],
    [
      "EDS without names follows the clusters",
      { type: ["EDS"] },
      { types: envoy, walks: true, shown: ["EDS"] },
    ],
    [
      "--resource also selects Istio resources",
      { type: ["ServiceEntry"], protocol: "ads", resource: ["shop/a"] },
      { as: undefined, types: [["networking.istio.io/v1/ServiceEntry", ["shop/a"]]] },
    ],
  ];
  for (const [title, extra, expected] of good) {
    await t.step(title, () => {
      const found = read(extra);
      if (typeof found === "string") throw new Error(found);
      assertEquals<unknown>({ ...found, ...expected }, found);
    });
  }
  const wrong: [Partial<ProbeFlags>, RegExp][] = [
    [{ protocol: "mcp", userAgent: "x" }, /^--user-agent requires --protocol ads/],
    [{ as: "envoy", metadata: ["x"] }, /^invalid --metadata x: expected key=value$/],
    [{ as: "grpc" }, /^--as grpc requires --resource TARGET/],
    [{ as: "envoy", protocol: "mcp" }, /^--as requires --protocol ads or ads-delta$/],
    [{ protocol: "mcp", type: ["CDS"] }, /^CDS is not an MCP collection; use --protocol ads/],
    [{ protocol: "mcp", resource: ["x"] }, /^--resource requires --protocol ads/],
    [
      { as: "envoy", resource: ["x"] },
      /^--resource requires --type, because --as envoy subscribes to all/,
    ],
    [{ protocol: "ads", resource: ["x"] }, /^--resource requires --type or --as grpc$/],
    [{ type: ["CDS", "LDS"], resource: ["x"] }, /^--resource requires exactly one --type/],
    [{ as: "grpc", type: ["CDS"] }, /^gRPC clients subscribe by name; add --resource/],
    [{ type: ["EDS", "ServiceEntry"] }, /^EDS and RDS are requested by name/],
    [{ as: "dubbo", type: ["CDS", "EDS"] }, /^--as dubbo does not request CDS/],
  ];
  for (const [extra, expected] of wrong) {
    await t.step(JSON.stringify(extra), () => assertMatch(String(read(extra)), expected));
  }
});

Deno.test("probe options: the node imitates the client type unless overridden", () => {
  const node = (extra: Partial<ProbeFlags>) => {
    const { protocol: _p, node: _n, ...flags } = FLAGS;
    const options = readProbeOptions("a:1", { ...flags, ...extra });
    if (typeof options === "string") throw new Error(options);
    const { id, userAgentName } = options.node;
    return [id, userAgentName];
  };
  const resource = ["t"];
  assertEquals(node({ protocol: "ads" }), ["pinnace-probe", "pinnace-probe"]);
  assertEquals(node({ as: "envoy" }), ["pinnace-probe", "envoy"]);
  assertEquals(node({ as: "grpc", resource })[1]?.startsWith("gRPC"), true);
  const dubbo = "sidecar~127.0.0.1~pinnace-probe~default.svc.cluster.local";
  assertEquals(node({ as: "dubbo" }), [dubbo, undefined]);
  assertEquals(node({ as: "grpc", resource, userAgent: "gRPC Java", node: "n" }), [
    "n",
    "gRPC Java",
  ]);
});

Deno.test("probe options: sends node metadata as strings", () => {
  const { protocol: _, ...flags } = FLAGS;
  const metadata = ["GENERATOR=grpc", "a=b=c", "__proto__=x"];
  const options = readProbeOptions("a:1", { ...flags, as: "envoy", metadata });
  assert(typeof options !== "string");
  assertEquals(Object.entries(options.node.metadata!.fields), [
    ["GENERATOR", { stringValue: "grpc" }],
    ["a", { stringValue: "b=c" }],
    ["__proto__", { stringValue: "x" }],
  ]);
});
