import { assert, assertEquals, assertMatch } from "@std/assert";
import type { EntryReport } from "../../../../lib/app/cli/check/report.ts";
import { summary, writeConfig } from "../../../app/cli/check/checking.ts";
import { pinnace } from "../../../app/cli/command.ts";
import { freePort } from "../../../interop/lib/ports.ts";
import { TempFolder } from "../../../core/net/tls/certificates.ts";
import { FakeConsul, type Reply } from "./fake_consul.ts";

Deno.test("Consul check: names the step that fails, and shows no token", async () => {
  await using folder = await TempFolder.create();
  await using stack = new AsyncDisposableStack();
  const tokenFile = await folder.write("token", "hush-hush");
  const start = async (setUp: (consul: FakeConsul) => unknown = () => {}) => {
    const instances = [{ service: "web", at: 2 }, { service: "db", at: 3 }];
    const consul = stack.use(await FakeConsul.start(instances));
    setUp(consul);
    return { consul: consul.url, tokenFile };
  };
  const replying = (reply: Reply, prefix = "") =>
    start((consul) => consul.intercept = (route) => route.startsWith(prefix) ? reply : undefined);
  const hiding = (...names: string[]) => start(({ hidden }) => names.map((n) => hidden.add(n)));
  const [good, closed] = [await start(), `127.0.0.1:${freePort()}`];
  const cases: readonly (readonly [entry: object, expected: RegExp])[] = [
    [good, /^(?!.*(?:failed|warning))/s],
    [{ ...good, services: ["WEB", "bd"] }, /^[^;]*; warning services: "bd" in [^;]*$/],
    [{ consul: closed }, /failed tcp: .*refused/],
    [{ consul: [closed, good.consul] }, /warning tcp: .*Pinnace uses http/],
    [{ ...good, tokenFile: "missing" }, /failed files: /],
    [await replying({ status: 403, body: "bad hush-hush" }), /failed authorization: .*node_prefix/],
    [await replying({ status: 500, body: "No cluster leader" }), /failed protocol: .*quorum/],
    [await replying({ body: "{}", headers: { "x-consul-knownleader": "false" } }), /quorum/],
    [await replying({ body: "{}", headers: { "x-consul-lastcontact": "9000" } }), /quorum/],
    [await replying({ body: "{}", headers: { "x-consul-index": "" } }), /failed protocol: .*8500/],
    [await replying({ status: 404, body: "" }, "internal/"), /warning protocol: .*more slowly/],
    [await hiding("web", "db"), /warning services: found no services.*ACLs/],
    [await hiding("vm-2", "vm-3"), /failed services: cannot read 2 services .*node_prefix/],
    [await hiding("vm-3"), /warning services: cannot read 1 service \(db\)/],
  ];
  const include = cases.map(([entry], at) => ({ ...entry, name: `case-${at}` }));
  const { stdout } = await pinnace(
    "check",
    await writeConfig(folder, { include }),
    "--format=json",
  );
  const { errors, checks } = JSON.parse(stdout);
  assertEquals([errors, checks.length], [[], cases.length]);
  checks.forEach((report: EntryReport, at: number) => assertMatch(summary(report), cases[at]![1]));
  assert(stdout.includes("web.service.consul:80") && !stdout.includes("hush"));

  const exposed = { include: [good], listen: [{ address: ":15010", insecure: true }] };
  const warned = await pinnace("check", await writeConfig(folder, exposed), "--strict");
  assertEquals(warned.code, 1);
  assertMatch(warned.stdout, /warning +services +\d instances? on loopback, which leads/);
});
