/** The problems of a shared host belong to the site that has them, which need not be its owner. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { freePorts } from "../../../interop/lib/ports.ts";
import { fullTest } from "../../../scale.ts";
import { pinnace } from "../../cli/command.ts";
import { quickLaunch, Running } from "../../daemon/running.ts";
import { connectPeer, service, shows, textOf } from "./site.ts";

const ISTIOD = { id: "sidecar~127.0.0.1~istiod-1.istio-system~istio-system.svc.cluster.local" };

fullTest("shared hosts: the pages and the commands blame the member, not the owner", async (t) => {
  const [receive, port] = freePorts(2);
  const backend = (hostname: string) =>
    Deno.serve({ hostname, port, onListen() {} }, () => new Response());
  const start = (instance: string, name: string, address: string): Promise<Running> => {
    const shared = service(name, [address], {
      hosts: ["pos.example.org"],
      ports: [`80:${port}/HTTP`],
      healthCheck: { tcp: true, interval: "1s", unhealthyAfter: 1 },
    });
    const head = `instance: ${instance}\nsinks: ["127.0.0.1:${receive}"]`;
    return Running.start(quickLaunch(), `${head}\nservices:\n${shared}\n`);
  };
  await using _ownerBackend = backend("127.0.0.1");
  await using memberBackend = backend("127.0.0.2");
  await using receiver = await Running.start(
    quickLaunch(),
    `receive: { address: "127.0.0.1:${receive}", merge: endpoints }\nservices: []\n`,
  );
  using _istiod = await connectPeer(receiver.address, ISTIOD);
  await using _owner = await start("fra", "pos", "127.0.0.1");
  await shows(receiver, "services", /shop\/pos .*Healthy/);
  await using _member = await start("lis", "till", "127.0.0.2");
  const print = async (...args: string[]) =>
    (await pinnace(...args, "--admin", receiver.admin)).stdout;

  await t.step("a member's checks count although it has another name for the service", async () => {
    await shows(receiver, "services", /Healthy 1 passing \(\w+\), 1 passing \(\w+\)/);
    assertMatch(await print("fleet", "lis"), /^shop\/pos .* healthy: 1 passing/m);
  });

  await t.step("the member's list of services has the shared one", async () => {
    const [, list] = /href="(services\?q=[^"]+)"/.exec(
      await shows(receiver, "site?name=lis", /lis/),
    );
    await shows(receiver, list, /1 service found/);
  });

  await memberBackend.shutdown();

  await t.step("a dead backend is a problem of the member", async () => {
    const page = await shows(receiver, "", /Site lis has an error.* 1 degraded of 1 service/);
    assertNotMatch(textOf(page), /Site fra/);
    const status = await print("status");
    assertMatch(status, /run:\s+pinnace fleet lis/);
    assertNotMatch(status, /fleet fra/);
  });

  await t.step("a withdrawal is not taken for a rollout", async () => {
    await shows(receiver, "site?name=lis", /withdrawn \(failing\)/);
    await shows(receiver, "service?name=shop/pos", /Has it/);
    assertEquals((await receiver.status()).services.listed[0].delivery.state, "delivered");
  });
});
