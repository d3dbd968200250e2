/** Tests replacing an edge with real processes: the alert, `pinnace sources` and site failover. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { freePorts } from "../../../interop/lib/ports.ts";
import { until } from "../../../interop/lib/wait.ts";
import { paste } from "../admin/pasting.ts";
import { pinnace } from "../command.ts";
import { Peer, PEER_PROTOCOLS } from "../../daemon/peer.ts";
import { quickLaunch, Running } from "../../daemon/running.ts";
import { processLaunch } from "../../../program.ts";
import { fullTest } from "../../../scale.ts";

fullTest("sources: a replaced edge alerts until forgotten, and a site fails over", async () => {
  const launch = processLaunch();
  const address = `127.0.0.1:${freePorts(1)[0]}`;
  const config = (from: string) =>
    `instance: receiver\nreceive: { address: "${address}", from: [${from}] }\nservices: []\n`;
  const edge = (n: number) =>
    Running.start(
      launch,
      `instance: pod-${n}
sinks: ["${address}"]
services: [{ name: web, ports: [80/HTTP], endpoints: [10.0.0.${n}] }]
`,
    );
  await using receiver = await Running.start(quickLaunch(), config('"pod-*"'));
  const sources = (...args: string[]) =>
    pinnace("sources", ...args, "--admin", receiver.admin, "--store", receiver.store);
  const serves = async (n: number) => {
    using peer = await Peer.open(receiver.address, PEER_PROTOCOLS.sotw);
    await peer.holds({ "default/web": [`10.0.0.${n}`] });
  };
  await using one = await edge(1);
  await serves(1);
  await one.end("SIGKILL");
  await using two = await edge(2);
  await until(
    "pod-2 is connected",
    async () => /pod-2 .* connected /.test((await sources("list")).stdout),
  );
  for (
    const [name, error] of [
      ["pod-2", "pod-2 is connected"],
      ["a/%2F?", "unknown source a/%2F?;"],
    ] as const
  ) {
    const { code, stderr } = await sources("forget", name);
    assertEquals(code, 1);
    assertStringIncludes(stderr, error);
  }
  assertMatch((await sources("list")).stdout, /pod-1 .* stale .*\n.*pod-2 .* connected /);
  await receiver.logged(/staleSource.*pod-1.*overrides 1 .*pod-2/);
  assertStringIncludes(
    (await receiver.get("/metrics")).text,
    'pinnace_findings{severity="warning"} 1',
  );
  const [alert] = (await receiver.status()).alerts;
  assertEquals((await paste(alert.message)).stdout, "forgot pod-1 (resources: 1)\n");
  await serves(2);
  await receiver.logged(/resolved.*staleSource/);

  await receiver.write(config('{ source: "pod-*", site: fra }'));
  await using three = await edge(3);
  await two.end("SIGKILL");
  await serves(3);
  await receiver.end("SIGTERM");
  await two.run();
  await three.end("SIGKILL");
  await receiver.run();
  await serves(2); // a resumed stream without changes also counts as synced
  const listed: Record<string, string>[] =
    JSON.parse((await sources("list", "--format", "json")).stdout).sources;
  assertEquals(Object.fromEntries(listed.map((one) => [one.name, one.site ?? one.activeMember])), {
    "pod-2": "fra",
    "site://fra": "pod-2",
    "pod-3": "fra",
  });
  assertEquals((await receiver.status()).findings, []);

  await two.end("SIGTERM");
  assertEquals((await sources("forget", "site://fra")).code, 0);
  assertEquals((await sources("list")).stdout, "no sources\n");
});
