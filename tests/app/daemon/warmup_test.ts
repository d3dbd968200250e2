/** Tests the daemon's warm-up as peers and operators see it. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { xdsType } from "../../../lib/base/model/xds_type.ts";
import { xdsPaths } from "../../../lib/core/server/services/method_paths.ts";
import { discoveryRequestCodec } from "../../../lib/base/wire/messages.ts";
import { freePorts } from "../../interop/lib/ports.ts";
import { until } from "../../interop/lib/wait.ts";
import { Caller } from "../../core/server/serving.ts";
import { pinnace } from "../cli/command.ts";
import { type Held, Peer, PEER_PROTOCOLS } from "./peer.ts";
import { quickLaunch, Running } from "./running.ts";
import { processLaunch } from "../../program.ts";
import { fullTest } from "../../scale.ts";

const launch = quickLaunch();
const services = (...names: string[]) =>
  `services: [${
    names.map((name) => `{ name: ${name}, ports: [80/HTTP], endpoints: [10.0.0.1] }`)
  }]\n`;
const edge = (name: string, port: number, ...names: string[]) =>
  Running.start(launch, `instance: ${name}\nsinks: [127.0.0.1:${port}]\n${services(...names)}`);
const withheld = async (one: Running): Promise<string> =>
  (await one.status()).withheld?.[0].message ?? "";

fullTest(
  "warm-up: first responses are complete, even after a restart and in a later wave",
  async () => {
    const [port, upperPort] = freePorts(2) as [number, number];
    await using upper = await Running.start(
      launch,
      `instance: upper\nreceive: 127.0.0.1:${upperPort}\n${services()}`,
    );
    await using receiver = await Running.start(
      processLaunch(),
      `instance: receiver
receive: { address: "127.0.0.1:${port}", from: [a, b], warmup: unlimited }
sinks: [127.0.0.1:${upperPort}]
peers: [{ match: { id: smoke }, wave: 2 }]
push: { waves: { advance: manual } }
${services("own")}`,
    );
    {
      await using _ = await edge("a", port, "a");
      await until(
        "a is recorded",
        async () => (await Deno.readTextFile(`${receiver.store}/warmup`)).includes('["a"]'),
      );
    }
    await receiver.end("SIGKILL");
    await receiver.run();

    await using caller = new Caller(Number(receiver.address.split(":")[1]));
    const streams = Object.values(PEER_PROTOCOLS).map((speech) => ({
      speech,
      call: caller.call(speech.path).send(speech.request("", "")),
    }));
    const fetch = caller.call(xdsPaths(xdsType("Cluster")).fetch);
    fetch.send(discoveryRequestCodec.encode({ node: { id: "proxy", userAgentName: "envoy" } })).raw
      .end();
    const reason = "warming up: waiting for b to sync (no time limit)";
    const probe = await pinnace("probe", receiver.address, "--timeout", "3s");
    assertEquals([probe.code, probe.stdout], [1, ""]);
    assertStringIncludes(probe.stderr, reason);
    assertStringIncludes(
      (await pinnace("status", "--verbose", "--admin", receiver.admin)).stdout,
      reason,
    );
    assertEquals(fetch.received, []);
    const [{ state, lastPushAt }] = (await upper.status()).sources;
    assertEquals([state, lastPushAt], ["connected", undefined]);

    await using b = await edge("b", port, "b");
    for (const { speech, call } of streams) {
      await until("a response", () => call.received.length > 0);
      const held: Held = new Map();
      speech.take(call.received[0]!, held);
      assertEquals([...held.keys()].sort(), ["default/a", "default/b", "default/own"]);
      call.raw.cancel();
    }
    assertEquals((await fetch.ended()).code, 0);
    assertStringIncludes(new TextDecoder().decode(fetch.received[0]), "b.default.svc");
    const all = {
      "default/a": ["10.0.0.1"],
      "default/b": ["10.0.0.1"],
      "default/own": ["10.0.0.1"],
    };
    using above = await Peer.open(upper.address, PEER_PROTOCOLS.sotw);
    await above.holds(all);

    // The snapshot alone is enough state once warm-up has finished.
    await b.end("SIGTERM");
    await receiver.end("SIGTERM");
    await Deno.remove(`${receiver.store}/received`, { recursive: true });
    await receiver.run();
    using peer = await Peer.open(receiver.address, PEER_PROTOCOLS.sotw);
    await peer.holds(all);
  },
);

fullTest("warm-up: waits for pulls, alerts on a timeout and accepts empty sources", async () => {
  const [port] = freePorts(1) as [number];
  await using server = await Running.prepare(launch);
  await server.write(`instance: server\n${services()}`);
  const config = (warmup: string) => `instance: receiver
receive: { address: "127.0.0.1:${port}", expect: [late], warmup: ${warmup} }
include: ["xds://${server.address}"]
`;
  await using receiver = await Running.start(launch, config("unlimited"));
  assertStringIncludes(
    await withheld(receiver),
    `waiting for late, xds://${server.address} to sync`,
  );
  await server.run();
  await receiver.logged(/waiting for late to sync/);
  await receiver.write(config("100ms"));
  await receiver.logged(/warmupExpired.*late/);
  await until("warm-up ends", async () => await withheld(receiver) === "");
  await using late = await edge("late", port);
  await receiver.logged(/resolved.*warmupExpired/);
  for (const one of [server, late, receiver]) await one.end("SIGTERM");
  await receiver.run();
  assertEquals(await withheld(receiver), "");
});

fullTest(
  "warm-up: a pull has its own time limit and shows that its server is warming up",
  async () => {
    await using server = await Running.start(
      launch,
      `instance: server\nreceive: { address: "127.0.0.1:${freePorts(1)[0]}", warmup: unlimited }\n`,
    );
    const config = (warmup: string) =>
      `include: [{ xds: "${server.address}", warmup: ${warmup} }]\n`;
    await using puller = await Running.start(launch, config("unlimited"));
    const metric = async () =>
      /^pinnace_withholding\S* (\d)$/m.exec((await puller.get("/metrics")).text)?.[1];
    assertStringIncludes(await withheld(puller), "no time limit");
    assertEquals(await metric(), "1");
    await until(
      "the reason is shown",
      async () => /not serving yet: warming up/.test((await puller.status()).sources[0].lastError),
    );
    await puller.write(config("0s"));
    await until("warm-up ends", async () => await metric() === "0");
  },
);
