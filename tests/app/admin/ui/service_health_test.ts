import { assertEquals, assertMatch } from "@std/assert";
import { createServer } from "node:net";
import { freePorts } from "../../../interop/lib/ports.ts";
import { pinnace } from "../../cli/command.ts";
import { quickLaunch, Running } from "../../daemon/running.ts";
import { service, shows } from "./site.ts";

Deno.test("service health: the pages, `status` and `fleet SITE` agree, failing first", async () => {
  const [receive, closed] = freePorts(2);
  const checkedAt = (name: string, port: number): string =>
    service(name, ["127.0.0.1"], {
      ports: [`80:${port}/HTTP`],
      healthCheck: { tcp: true, interval: "1s" },
    });
  await using receiver = await Running.start(
    quickLaunch(),
    `receive: "127.0.0.1:${receive}"\nservices: []\n`,
  );
  const services = [
    checkedAt("alive", Number(receiver.admin.split(":")[1])),
    service("plain", ["192.0.2.1"]),
    checkedAt("stopped", closed),
  ];
  await using edge = await Running.start(
    quickLaunch(),
    `instance: fra\nsinks: ["127.0.0.1:${receive}"]\nservices:\n${services.join("\n")}\n`,
  );
  const nonePasses = "no backend passes its health check";
  await shows(edge, "services", /stopped .*Failing .*alive .*Healthy .*plain .*Not checked/);
  await shows(
    receiver,
    "services",
    /stopped .*Failing .*connection refused.*alive .*Healthy .*plain .*Not checked/,
  );
  const reasons = new Map([[edge, nonePasses], [receiver, `${nonePasses} (connection refused)`]]);
  for (const [instance, reason] of reasons) {
    await shows(
      instance,
      "",
      new RegExp(`1 failing of 3 services .*stopped Failing ${nonePasses}`),
    );
    assertEquals((await instance.status()).serviceHealth, {
      failing: 1,
      degraded: 0,
      services: [{ name: "shop/stopped", state: "failing", reason }],
    });
    const { stdout } = await pinnace("status", "--verbose", "--admin", instance.admin);
    assertMatch(stdout, new RegExp(`shop/stopped +failing +${nonePasses}`));
  }
  const { stdout } = await pinnace("fleet", "fra", "--admin", receiver.admin);
  assertMatch(stdout, new RegExp(`shop/stopped .* failing: ${nonePasses}`));
  assertMatch(stdout, /shop\/alive .* healthy: 1 passing/);
  assertMatch(stdout, /shop\/plain .* not checked/);
});

Deno.test("service health: a receiver counts every failing service, and names its cause", async () => {
  const [receive, port] = freePorts(2);
  await using _closing = createServer((socket) => socket.once("data", () => socket.destroy()))
    .listen(port, "127.0.0.1");
  await using receiver = await Running.start(
    quickLaunch(),
    `receive: "127.0.0.1:${receive}"\nservices: []\n`,
  );
  const healthCheck = { http: "/", host: "web.example", interval: "1s", unhealthyAfter: 1 };
  // The report has no room for all of these names.
  const services = Array.from(
    { length: 160 },
    (_, n) =>
      service(`web${n}-${"x".repeat(50)}`, ["127.0.0.1"], {
        ports: [`80:${port}/HTTP`],
        healthCheck,
      }),
  );
  await using _edge = await Running.start(
    quickLaunch(),
    `instance: fra\nsinks: ["127.0.0.1:${receive}"]\nservices:\n${services.join("\n")}\n`,
  );
  await shows(receiver, "services", /It counts 160 failing\./);
  // The report has the cause of the services that failed first, which may be on any page.
  const site = JSON.parse((await receiver.get("/api/v1/fleet/fra")).text);
  const { subject } = site.report.problems.find(({ kind }) => kind === "health");
  await shows(receiver, `services?q=${subject}`, /health check \(connection closed\)/);
  const { stdout } = await pinnace("fleet", "fra", "--admin", receiver.admin);
  assertMatch(stdout, /^Services: +160 failing$.*\(connection closed\)/ms);
  assertEquals((await receiver.status()).serviceHealth?.failing, 160);
});
