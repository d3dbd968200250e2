/** Tests that no instance on a port for HTTPS gets plain HTTP, and the keys for such services. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { isIneffectiveEdit } from "../../../../lib/base/model/ineffective_edit.ts";
import { fullTest } from "../../../scale.ts";
import { folder, pinnace } from "../../../app/cli/command.ts";
import { findings, refusals } from "../../../app/cli/validate/providers.ts";
import { FakeNacos } from "../nacos/fake_server.ts";
import { Bridge, service } from "./fixture.ts";
import { startEdge } from "./harness.ts";

const HTTP = { protocol: "HTTP", port: 80 };

function on(machine: number, port: number, ...tags: string[]) {
  return { address: `127.0.0.${machine}`, port, tags };
}

function rule(fields = ""): string {
  return "---\n{ apiVersion: networking.istio.io/v1, kind: DestinationRule, metadata: { name: a }, " +
    `spec: { host: a.test, trafficPolicy: { tls: { mode: SIMPLE } }, ${fields} } }\n`;
}

Deno.test("registry plaintext: only the instance on a port for HTTPS is left out", async () => {
  await using bridge = await Bridge.start([service("a", 1, on(2, 443), on(3, 8443))], HTTP);
  assertEquals(bridge.served, { a: [1] });
  const [{ rule, message, variant }] = await bridge.findings();
  assertEquals(isIneffectiveEdit({ rule, variant }), false);
  assertEquals(rule, "pinnace/registry-plaintext");
  assertStringIncludes(message, "127.0.0.2:443");
  await bridge.update(service("a", on(2, 443)));
  assertEquals((await bridge.findings()).map(isIneffectiveEdit), [true]);
  await bridge.update(service("a", 1));
  assertEquals(await bridge.rules(), []);
});

Deno.test("registry plaintext: a machine keeps its other ports, and other protocols stay", async () => {
  await using bridge = await Bridge.start([
    service("a", on(1, 8443, "http"), on(1, 9000, "tcp")),
    service("b", on(2, 443)),
    service("c", on(3, 8443, "grpc")),
  ]);
  const served = [...bridge.set.names()].map((name) => bridge.set.get(name))
    .filter(({ endpoints }) => endpoints.length > 0)
    .map(({ hosts, ports }) => `${hosts} ${ports.map((one) => `${one.number}/${one.protocol}`)}`);
  assertEquals(served, [
    "a.test 9000/TCP",
    "b.test 443/HTTPS",
    "c.test 8443/GRPC",
    "port-9000.a.test 9000/TCP",
  ]);
});

Deno.test("registry plaintext: `tls: false` serves it, and its removal needs no registry", async () => {
  const all = [service("a", 1, on(2, 443)), service("b", { address: "b.example", port: 443 })];
  await using bridge = await Bridge.start(all, { ...HTTP, allowsPlaintext: true });
  assertEquals([bridge.served.a, bridge.served.b.length, await bridge.rules()], [[1, 2], 1, []]);
  await bridge.restart({ ...HTTP, overrides: { a: { tls: false } } });
  assertEquals([bridge.served, bridge.entry("b").resolution], [{ a: [1, 2], b: [] }, "STATIC"]);
  await bridge.restart(HTTP);
  await bridge.sync(service("a", 1));
  assertEquals(bridge.served, { a: [1], b: [] });
});

fullTest("registry plaintext: a local rule must encrypt for every caller", async () => {
  await using nacos = await FakeNacos.start();
  nacos.set("a", [{ ip: "127.0.0.2", port: 443 }]);
  const entry = { ...nacos.entry, host: "{service}.test", protocol: "http", port: 80 };
  await using edge = await startEdge(entry, { config: rule() });
  await edge.serves("a.test", ["127.0.0.2:443"]);
  await edge.configure(entry, rule("exportTo: [.]"));
  await edge.serves("a.test", []);
  await edge.finding("pinnace/registry-plaintext");
  const routes = "---\n{ apiVersion: networking.istio.io/v1, kind: VirtualService, " +
    "metadata: { name: a }, spec: { hosts: [a.test], " +
    "http: [{ route: [{ destination: { host: egress.example } }] }] } }\n";
  await edge.configure(entry, rule("exportTo: [.]") + routes);
  await edge.serves("a.test", ["127.0.0.2:443"]);
  await edge.configure(entry);
  await edge.serves("a.test", []);
  await edge.configure({ ...entry, tls: false });
  await edge.serves("a.test", ["127.0.0.2:443"]);

  for (const [rules, isReported] of [[rule(), false], ["", true]]) {
    await using dir = await folder({ "p.yaml": `include: [${JSON.stringify(entry)}]\n${rules}` });
    const { code, stdout } = await pinnace("check", `${dir.path}/p.yaml`);
    assertEquals(code, isReported ? 1 : 0, stdout);
    assertEquals(stdout.includes("plaintext to a port"), isReported, stdout);
  }
});

Deno.test("registry keys: `labels` go to the entries, and an override replaces them", async () => {
  const labels = { "istio.io/use-waypoint": "none" };
  const keys = { labels: { team: "pay" }, overrides: { b: { labels } } };
  await using bridge = await Bridge.start([service("a", 1), service("b", 2)], keys);
  assertEquals([bridge.entry("a").labels, bridge.entry("b").labels], [keys.labels, labels]);
});

Deno.test("registry keys: `tls: false` allows no secret in plaintext, and values are checked", async () => {
  const include = (keys: string): string => `include: [{ ${keys} }]\n`;
  assertEquals(await findings(include("consul: 'http://c.test:8500', tls: false")), []);
  for (
    const [keys, text] of [
      ["consul: c.test, tls: false, tokenFile: t", "would be sent in plaintext"],
      ["nacos: n.test, tls: false, username: u, passwordFile: p", "would be sent in plaintext"],
      ["consul: c.test, overrides: { a: { tls: true } }", "DestinationRule"],
      ["consul: c.test, labels: { 'a b': c }", "invalid label key"],
      ["nacos: n.test, overrides: { a: { labels: { a: 'b c' } } }", "invalid label value"],
    ]
  ) {
    const [{ message, hint }] = await refusals(include(keys));
    assertStringIncludes(`${message} ${hint}`, text);
  }
});

Deno.test("registry plaintext: another spelling of false is no folder", async () => {
  for (const word of ["no", "Off"]) {
    const [{ message, hint }] = await refusals(
      `include: { consul: "127.0.0.1:1", tls: ${word} }\n`,
    );
    assertStringIncludes(message, "`tls` must be a folder, true, false or a mapping");
    assertEquals(hint, "write false");
  }
});
