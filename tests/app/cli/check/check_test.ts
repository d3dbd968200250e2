import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { type CheckedEntry, checkEntry } from "../../../../lib/app/cli/check/check.ts";
import { entryReport, passes } from "../../../../lib/app/cli/check/report.ts";
import { describeEntry } from "../../../../lib/app/cli/check/text.ts";
import { monotonicClock } from "../../../../lib/base/util/clock.ts";
import { snapshotOf } from "../../../../lib/app/cli/config_snapshot.ts";
import { readConfig } from "../../../../lib/app/cli/read_config.ts";
import { listen } from "../../../../lib/core/net/listen/listener.ts";
import { PushServer } from "../../../../lib/core/net/grpc/server.ts";
import { type DiagnosisContext, failed } from "../../../../lib/core/plugin/diagnosis/step.ts";
import {
  ADMISSION_PATH,
  type AdmissionReport,
} from "../../../../lib/core/server/services/admission.ts";
import { KINDS } from "../../../../lib/base/model/kind.ts";
import type { McpSinkSettings } from "../../../../lib/base/model/settings.ts";
import {
  admissionSteps,
  parseAdmission,
} from "../../../../lib/app/kinds/mcp/diagnose_admission.ts";
import { mcp } from "../../../../lib/app/kinds/sinks.ts";
import { quickLaunch, Running } from "../../daemon/running.ts";
import { freePort } from "../../../interop/lib/ports.ts";
import { TestProxy } from "../../../core/net/dial/proxies.ts";
import { Authority, LONG_AGO, TempFolder } from "../../../core/net/tls/certificates.ts";
import { pinnace } from "../command.ts";
import { assertCases, type Config, service, summary, writeConfig } from "./checking.ts";
import { fullTest } from "../../../scale.ts";

const TOKEN = "a-token-that-must-stay-secret";

async function receiver(receive: Config, more: Config = {}) {
  const address = `127.0.0.1:${freePort()}`;
  const config = { instance: "receiver", receive: { address, warmup: "0s", ...receive }, ...more };
  const lines = Object.entries(config).map(([key, value]) => `${key}: ${JSON.stringify(value)}`);
  const running = await Running.start(quickLaunch(), lines.join("\n"));
  return Object.assign(running, { receive: address });
}

function webServer(status: number) {
  const options = { hostname: "127.0.0.1", port: 0, onListen() {} };
  const server = Deno.serve(options, () => new Response("hello", { status }));
  return Object.assign(server, { address: `127.0.0.1:${server.addr.port}` });
}

fullTest("check: each mistake with TLS has its own step and remedy", async () => {
  await using folder = await TempFolder.create();
  const ca = await Authority.create("ca");
  const otherCa = await Authority.create("other");
  const files = async (name: string, by: Authority, names: string, dates = {}) => {
    const { cert, key } = await by.issue({ names, ...dates });
    return {
      cert: await folder.write(`${name}.crt`, cert),
      key: await folder.write(`${name}.key`, key),
      ca: await folder.write("ca.crt", ca.cert),
    };
  };
  const past = { from: LONG_AGO, to: "20210101000000Z" };
  const edge = await files("edge", ca, "URI:spiffe://example.org/edge");
  const server = await files("server", ca, "IP:127.0.0.1, DNS:receiver.example.org");
  await using running = await receiver({ tls: server, from: ["spiffe://example.org/edge"] });
  await using proxy = await TestProxy.start();
  const address = running.receive;
  const works = "tcp tls authorization protocol permissions$";
  await assertCases(
    folder,
    {
      works: [{ address, tls: edge }, new RegExp(`^files dns ${works}`)],
      proxied: [{
        address: address.replace("127.0.0.1", "receiver.example.org"),
        tls: edge,
        proxy: `http://127.0.0.1:${proxy.port}`,
      }, new RegExp(`^files dns proxy ${works.replace("$", " tunnel$")}`)],
      plaintext: [{ address }, /^dns tcp; failed tls: the port requires TLS.* => set `tls`/],
      reverse: [
        { address: running.address, tls: edge },
        /tcp; failed tls: .*not speak TLS => remove/,
      ],
      admin: [{ address: running.admin, tls: edge }, /tcp; failed tls: this is the admin port/],
      ca: [
        { address, tls: { ...edge, ca: await folder.write("other.crt", otherCa.cert) } },
        /tcp; failed tls: .*signed by a CA that is not in ca.* => add the server's CA/,
      ],
      name: [
        { address, tls: { ...edge, serverName: "wrong.example.org" } },
        /failed tls: .*is for receiver.example.org, 127.0.0.1, not for wrong.* => .*serverName/,
      ],
      anonymous: [
        { address, tls: { ca: edge.ca } },
        /tcp; failed tls: a client certificate is required => put tls.crt/,
      ],
      untrusted: [
        { address, tls: await files("untrusted", otherCa, "URI:spiffe://example.org/edge") },
        /tcp; failed tls: your certificate is not signed by a trusted CA/,
      ],
      expired: [
        { address, tls: await files("expired", ca, "URI:spiffe://example.org/edge", past) },
        /^; failed files: the client certificate .* expired on .* => .*clock, by which today is .*renew it/,
      ],
      stranger: [
        { address, tls: await files("stranger", ca, "URI:spiffe://example.org/other") },
        /tls; failed authorization: .*example.org\/other: .* => .*add that name to `receive.from`/,
      ],
      unreadable: [{ address, tls: { ...edge, key: "none.key" } }, /^; failed files: .*none.key/],
    },
    { services: [service("shop")] },
  );
  assertEquals((await running.status()).sources, []);
});

fullTest("check: wrong ports, proxies, tokens and permissions", async (t) => {
  await using folder = await TempFolder.create();
  const tokens = Object.fromEntries(
    await Promise.all(["all", "shop", "kinds", "unlisted"].map(async (name) => [
      name,
      await folder.write(name, `${TOKEN}-${name}`),
    ])),
  );
  const from = [
    ...["all", "edge"],
    { source: "shop", namespaces: ["shop", "team-*"] },
    { source: "kinds", kinds: ["Gateway"] },
  ];
  await using running = await receiver({ tokens, from });
  const address = running.receive;
  const closed = `127.0.0.1:${freePort()}`;
  const services = ["shop", "team-a", "bank"].map(service);

  await t.step("each mistake has its own step and remedy", async () => {
    await using web = webServer(200);
    await using noBackend = webServer(502);
    await using proxy = await TestProxy.start((head, socket) => {
      socket.end(`HTTP/1.1 ${/^CONNECT status-(\d+)/.exec(head)![1]} No\r\n\r\n`);
    });
    const refusing = (status: number) => ({
      address: `status-${status}.example.org:1`,
      proxy: `http://127.0.0.1:${proxy.port}`,
    });
    const output = await assertCases(
      folder,
      {
        works: [
          { address, tokenFile: "all" },
          /^files dns tcp authorization protocol permissions$/,
        ],
        refused: [{ address: closed }, /^dns; failed tcp: .*ECONNREFUSED.* => check the port/],
        noProxy: [
          { address, proxy: `http://${closed}` },
          /^dns; failed proxy: .* => start the proxy/,
        ],
        p407: [refusing(407), /^dns; failed proxy: the proxy refused: 407 No => add credentials/],
        p403: [refusing(403), /^dns; failed proxy: .*403 No => have the proxy allow CONNECT/],
        p503: [refusing(503), /^dns proxy; failed tcp: .*503 No => the proxy could not connect/],
        xds: [
          { address: running.address },
          /tcp; failed protocol: this is the xDS port .*`receive`/,
        ],
        admin: [{ address: running.admin }, /tcp; failed protocol: this is the admin port/],
        web: [{ address: web.address }, /tcp; failed protocol: .* => this is an HTTP server/],
        noBackend: [
          { address: noBackend.address },
          /failed protocol: .*502.* => .*no working backend/,
        ],
        noFile: [{ address, tokenFile: "none" }, /^; failed files: the token file .*none /],
        wrongToken: [
          { address, tokenFile: await folder.write("wrong", `${TOKEN}-wrong`) },
          /tcp; failed authorization: UNAUTHENTICATED: unknown token.* => use a token that/,
        ],
        unlisted: [
          { address, tokenFile: "unlisted" },
          /failed authorization: .* => .*`receive.from`/,
        ],
        namespaces: [
          { address, tokenFile: "shop" },
          /protocol; failed permissions: shop may not write to bank, only to shop, team-\* =>/,
        ],
        filtered: [{ address, tokenFile: "shop" }, /protocol permissions$/],
        kinds: [
          { address, tokenFile: "kinds" },
          /failed permissions: .*not accept ServiceEntry =>/,
        ],
      },
      { services, peers: [{ match: { sink: "filtered" }, namespaces: ["shop"] }] },
    );
    assert(!output.includes(TOKEN));
    const self = /failed authorization: .* => set a different `instance`/;
    await assertCases(
      folder,
      { self: [{ address, tokenFile: "all" }, self] },
      { instance: "receiver" },
    );
    assertEquals((await running.status()).sources, []);
  });

  await t.step("text, flags and exit codes", async () => {
    const sinks = [{ name: "good", address }, { name: "bad", address: closed }];
    const include = [{ xds: running.address }, { xds: address }];
    const path = await writeConfig(folder, { sinks, include });
    const all = await pinnace("check", "--config", path);
    assertEquals(all.code, 1);
    assertStringIncludes(all.stdout, `sink good (${address}): passed\n  ok          DNS  `);
    assertMatch(all.stdout, /sink bad .*: failed at TCP\n.*\n {2}FAILED +TCP .*\n +Remedy: check/);
    assertStringIncludes(all.stdout, `source xds://${running.address}: passed\n`);
    assertMatch(all.stdout, /failed at protocol\n[^]*no aggregated discovery service/);
    assertMatch(all.stdout, /\n2 passed, 2 failed; 1 step unverified\n$/);
    const some = await pinnace("check", path, "--sink=good", `--source=xds://${running.address}`);
    assertEquals([some.code, some.stdout.split("\n").at(-2)], [0, "2 passed; 1 step unverified"]);
    const unknown = await pinnace("check", path, "--sink", "god");
    assertEquals(unknown.code, 2);
    assertStringIncludes(unknown.stderr, 'no sink "god"; its sinks: good, bad');
    for (const args of [[path, "-c", "other.yaml"], [path, "--timeout", "soon"], []]) {
      assertEquals((await pinnace("check", ...args)).code, 2);
    }
    assert(!Array.from(Deno.readDirSync(folder.path)).some(({ name }) => name === "data"));
  });

  await t.step("an unreachable address fails, unless its IP family is unused", async () => {
    const [sink, context] = await entryOf(folder, `dual.example.org:${address.split(":")[1]}`);
    const resolving = (...hosts: string[]) =>
      checkEntry(sink, { ...context, resolve: () => Promise.resolve(hosts) });
    const dual = await resolving("::1", "127.0.0.1");
    assertMatch(summary(dual), /permissions; warning tcp: .*uses 127.0.0.1 instead/);
    assertEquals([passes(dual, false), passes(dual, true)], [true, false]);
    assertEquals(dual.steps.at(-1)!.address, address);
    assertEquals((await resolving("::1")).result, "failed");
    assertMatch(summary(await resolving()), /^; failed dns: .* => correct the name/);
  });
});

/** Returns an MCP sink at this address, and a context for it. */
async function entryOf(
  folder: TempFolder,
  address: string,
  more: Config = {},
): Promise<[CheckedEntry, Omit<DiagnosisContext, "hide">]> {
  const path = await writeConfig(folder, { sinks: [address], ...more });
  const snapshot = snapshotOf(readConfig(path))!;
  const { settings } = snapshot;
  return [
    { role: "sink", name: "one", kind: "mcp", config: settings.sinks[0]!, plugin: mcp },
    {
      ...{ settings, folder: folder.path, clock: monotonicClock, timeout: undefined },
      resolve: (host) => Promise.resolve([host]),
      view: () => snapshot,
    },
  ];
}

Deno.test("check: a silent port and a silent resolver run into the time limit", async () => {
  await using folder = await TempFolder.create();
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const [sink, context] = await entryOf(folder, `silent.example.org:${listener.addr.port}`);
  using connections = new DisposableStack();
  // After the lookup's, each time limit expires as soon as its connection has sent something.
  let limits = 0;
  const sleep = async (ms: number, signal: AbortSignal) => {
    if (limits++ === 0) return await monotonicClock.sleep(ms, signal);
    await connections.use(await listener.accept()).read(new Uint8Array(1));
  };
  const resolve = () => Promise.resolve(["127.0.0.1"]);
  const silent = await checkEntry(sink, { ...context, resolve, clock: { now: () => 0, sleep } });
  assertMatch(summary(silent), /^dns tcp; failed protocol: no connection within 10 s => .*silent/);
  const hung = await checkEntry(sink, {
    ...context,
    timeout: 1,
    resolve: () => new Promise(() => {}),
  });
  assertMatch(summary(hung), /^; failed dns: .*no answer within 0.001 s => the DNS server/);
});

Deno.test("check: an unknown gRPC server is not passed, and its text is made safe", async () => {
  await using folder = await TempFolder.create();
  const now = () => performance.now();
  await using server = new PushServer({ now });
  await using listener = await listen({ host: "127.0.0.1", port: 0 }, server, { now });
  const address = `127.0.0.1:${listener.address.port}`;
  const unknown = /^dns tcp; unverified protocol: the server speaks gRPC/;
  assertMatch(await assertCases(folder, { one: [{ address }, unknown] }), /"unchecked"/);
  server.addCall(ADMISSION_PATH, (stream) => {
    const message = `\x1b[2J\n${stream.metadata["authorization"]} ${"x".repeat(5000)}`;
    stream.end({ code: "UNAUTHENTICATED", message });
  });
  const tokenFile = await folder.write("token", TOKEN);
  const { stdout } = await pinnace(
    "check",
    await writeConfig(folder, { sinks: [{ address, tokenFile }] }),
  );
  assertStringIncludes(stdout, "UNAUTHENTICATED: \\u{1b}[2J\\nBearer [hidden] xxx");
  assert(stdout.length < 1500);
});

Deno.test("check: reports a shared name, a push that is too large, and remote sources", async () => {
  await using folder = await TempFolder.create();
  const [{ config }, context] = await entryOf(folder, "127.0.0.1:1", { services: [service("a")] });
  const stepsOf = (changes: Partial<AdmissionReport>, settings = context.settings) => {
    const collections = KINDS.map(({ collection }) => collection);
    const report = { receiver: "r", source: "lab", namedBy: "token", namespaces: [], collections };
    const bytes = new TextEncoder().encode(JSON.stringify({ ...report, ...changes }));
    const parsed = parseAdmission(bytes);
    const steps = parsed && admissionSteps(parsed, config as McpSinkSettings, {
      ...context,
      settings,
      hide() {},
    });
    return steps && summary(entryReport({ role: "sink", name: "one", kind: "mcp" }, steps, []));
  };
  assertMatch(stepsOf({ usedBy: "fra" })!, /warning authorization: .*but fra is connected/);
  assertMatch(stepsOf({ maxMessage: 10 })!, /failed permissions: .* => raise `limits.message`/);
  const pull = [{ url: "xds://tier:1", namespaces: [] }];
  assertMatch(
    stepsOf({ namespaces: ["a"] }, { ...context.settings, pull })!,
    /unverified permissions/,
  );
  assertEquals(stepsOf({ namespaces: 7 as never }), undefined);
});

Deno.test("check: a server that speaks HTTP/2 but does not answer is not blamed on the port", async () => {
  await using folder = await TempFolder.create();
  const now = () => performance.now();
  const called = Promise.withResolvers<void>();
  await using server = new PushServer({ now });
  server.addCall(ADMISSION_PATH, () => called.resolve());
  await using listener = await listen({ host: "127.0.0.1", port: 0 }, server, { now });
  const [sink, context] = await entryOf(folder, `127.0.0.1:${listener.address.port}`);
  // Every time limit expires when the call has arrived.
  const clock = { now: () => 0, sleep: () => called.promise };
  const report = await checkEntry(sink, { ...context, clock });
  assertMatch(summary(report), /failed protocol: no answer .* => .*the API server of a replica/);
});

Deno.test("check: a site gets the command that grants its namespaces", async () => {
  await using folder = await TempFolder.create();
  const services = [service("web"), service("bank")];
  const path = await writeConfig(folder, { sinks: ["127.0.0.1:1"], services });
  const snapshot = snapshotOf(readConfig(path))!;
  const context = {
    settings: snapshot.settings,
    view: () => snapshot,
  } as unknown as DiagnosisContext;
  const remedyFor = (source: string) => {
    const collections = KINDS.map(({ collection }) => collection);
    const report = { receiver: "hq", source, namedBy: "uri", namespaces: ["pay"], collections };
    const sink = snapshot.settings.sinks[0] as McpSinkSettings;
    return admissionSteps(report, sink, context).at(-1)!.remedy!;
  };
  assertStringIncludes(
    remedyFor("spiffe://pinnace.local/edge/s"),
    "`pinnace grant s --namespace bank --namespace web`",
  );
  assertMatch(remedyFor("edge"), /^on the receiver, add them to `namespaces`/);
});

Deno.test("check: a secret is hidden even if its end is cut off", () => {
  const step = failed("authorization", `${TOKEN}, ${TOKEN.slice(0, 20)}`, "");
  const { steps } = entryReport({ role: "sink", name: "one", kind: "mcp" }, [step], [TOKEN, ""]);
  assertEquals(steps[0]!.detail, "[hidden], [hidden]");
});

Deno.test("check: a kind without a check is not checked, and one that throws fails", async () => {
  await using folder = await TempFolder.create();
  const [sink, context] = await entryOf(folder, "127.0.0.1:1");
  const without = await checkEntry({ ...sink, kind: "file", plugin: {} }, context);
  assertMatch(describeEntry(without, false), /: not checked\n.*the kind file has no check/);
  assert(!passes(without, false));
  const plugin = { diagnose: () => Promise.reject(new Error("broken")) };
  assertMatch(summary(await checkEntry({ ...sink, plugin }, context)), /^; failed check: broken/);
});

Deno.test("check: a configuration without sinks, or with errors, says so", async () => {
  await using folder = await TempFolder.create();
  assertEquals(await pinnace("check", await writeConfig(folder, { services: [service("a")] })), {
    code: 0,
    stdout: "nothing was checked: the configuration has no sinks or remote sources\n",
    stderr: "",
  });
  const strict = await pinnace(
    "check",
    "--strict",
    "-f",
    await writeConfig(folder, { services: [] }),
  );
  assertEquals([strict.code, strict.stderr], [1, ""]);
  assertStringIncludes(
    strict.stdout,
    "has no sinks or remote sources, which --strict does not allow",
  );
  const path = await writeConfig(folder, { sinks: ["${PINNACE_TEST_UNSET}:9901"] });
  const text = await pinnace("check", path);
  assertEquals(
    [text.code, text.stdout],
    [1, "nothing was checked: the configuration has 1 error\n"],
  );
  assertStringIncludes(text.stderr, "PINNACE_TEST_UNSET is not set; set PINNACE_TEST_UNSET");
  const { ok, errors } = JSON.parse((await pinnace("check", path, "--format", "json")).stdout);
  assertEquals([ok, errors[0].rule], [false, "config/environment"]);
});
