import { assertMatch, assertNotMatch } from "@std/assert";
import { freePort } from "../../../interop/lib/ports.ts";
import { fullTest } from "../../../scale.ts";
import { Mesh } from "../../../sources/receiver/single/tunnel/mesh.ts";
import { quickLaunch, Running } from "../../daemon/running.ts";
import { service, shows, textOf } from "./site.ts";

/** Waits until the history matches, and returns the text of its newest change. */
async function newestChange(instance: Running, history: RegExp): Promise<string> {
  const [, url] = /href="(change\?seq[^"]+)"/.exec(await shows(instance, "history", history))!;
  return textOf(await shows(instance, textOf(url), / since /));
}

Deno.test("change: names the service and the keys of a health check, without secrets", async () => {
  const ports = [`80:${freePort()}/HTTP`];
  const config = (more: object) =>
    `services:\n${service("a", ["127.0.0.1"], { ports, ...more })}\n`;
  await using edge = await Running.start(quickLaunch(), config({}));
  const healthCheck = { http: "/up?key=hush", headers: { "x-tenant": "hush" } };
  await edge.write(config({ healthCheck }));
  const added = await newestChange(edge, /changed shop\/a/);
  assertMatch(
    added,
    /1 service changed .* changed service shop\/a ~ healthCheck: unset → \{http: \/up\?/,
  );
  assertNotMatch(added, /hush/);

  await edge.write(config({ healthCheck: { ...healthCheck, interval: "7s" }, labels: { a: "b" } }));
  const both = await newestChange(edge, /changed shop\/a.*changed shop\/a/);
  assertMatch(both, /1 service changed .*~ labels: unset → \{a: b\}/);
  assertMatch(both, /~ healthCheck\.interval: 10s → 7s/);
});

Deno.test("change: services that start to move count once, and show only their share", async () => {
  const config = (more: object) => {
    const names = Array.from({ length: 30 }, (_, index) => `s${index}`);
    const all = names.map((name) => service(name, ["192.0.2.1"], { ports: ["80/HTTP"], ...more }));
    return `services:\n${all.join("\n")}\n`;
  };
  await using edge = await Running.start(quickLaunch(), config({}));
  await edge.write(config({ toCluster: 20 }));
  const text = await newestChange(edge, /changed shop\/s0, \S+ \S+ and 27 more pinnace.yaml/);
  assertMatch(text, /30 services changed since .* shop\/s0 ~ toCluster: unset → 20 changed /);
  assertNotMatch(text, /VirtualService|spec\./);
});

fullTest("change: a receiver shows a tunnelled endpoint's address at its site", async () => {
  await using mesh = new Mesh();
  await mesh.start();
  const at = (address: string) => [mesh.service("db", [], { endpoints: [`${address}:1`] })];
  await mesh.edge("fra", at("127.0.0.5"));
  await shows(mesh.receiver, "services", /127\.0\.0\.5/);
  await mesh.edge("fra", at("127.0.0.6"));
  const text = await newestChange(mesh.receiver, /changed shop\/db/);
  assertMatch(text, /~ endpoints: - 127\.0\.0\.5:1, \+ 127\.0\.0\.6:1/);
  assertNotMatch(text, /100::/);
});
