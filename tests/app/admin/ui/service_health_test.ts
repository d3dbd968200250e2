import { assertEquals, assertMatch } from "@std/assert";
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
  const reason = "no backend passes its health check";
  await shows(edge, "services", /stopped .*Failing .*alive .*Healthy .*plain .*Not checked/);
  await shows(
    receiver,
    "services",
    /stopped .*Failing .*alive .*Not checked .*plain .*Not checked/,
  );
  for (const instance of [edge, receiver]) {
    await shows(instance, "", new RegExp(`1 failing of 3 services .*stopped Failing ${reason}`));
    assertEquals((await instance.status()).serviceHealth, {
      failing: 1,
      degraded: 0,
      services: [{ name: "shop/stopped", state: "failing", reason }],
    });
    const { stdout } = await pinnace("status", "--verbose", "--admin", instance.admin);
    assertMatch(stdout, new RegExp(`shop/stopped +failing +${reason}`));
  }
  const { stdout } = await pinnace("fleet", "fra", "--admin", receiver.admin);
  assertMatch(stdout, new RegExp(`shop/stopped .* failing: ${reason}`));
  assertMatch(stdout, /shop\/plain .* not checked/);
});
