import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { statusSchema } from "../../../lib/app/admin/status_schema.ts";
import { explanationSchema } from "../../../lib/app/cli/explain/schema.ts";
import { pinnace } from "../cli/command.ts";
import { freePort } from "../../interop/lib/ports.ts";
import { until } from "../../interop/lib/wait.ts";
import { Peer, PEER_PROTOCOLS } from "./peer.ts";
import { quickLaunch, Running } from "./running.ts";
import { fullTest } from "../../scale.ts";

fullTest(
  "health: a dead endpoint is withdrawn, reported, and stays out over a restart",
  async () => {
    const [live, dead] = [freePort(), freePort()];
    const config = `services:
  - name: a
    ports: [80]
    endpoints: [{ address: "127.0.0.1:${live}", drain: true }, "127.0.0.1:${dead}"]
    healthCheck: { tcp: true, interval: 200ms, unhealthyAfter: 1, healthyAfter: 1 }`;
    using _live = Deno.listen({ hostname: "127.0.0.1", port: live });
    await using running = await Running.start(quickLaunch(), config);
    const flags = ["--config", running.config];
    {
      using peer = await Peer.open(running.address, PEER_PROTOCOLS.mcp);
      await peer.holds({ "default/a": ["127.0.0.1"] });
    }
    await running.logged(new RegExp(`endpoint is unhealthy.*:${dead}.*connection refused`));
    // An endpoint stays until another has passed its first check.
    await until("it is withdrawn", async () => (await running.status()).health.withdrawn > 0);
    const { health, events } = statusSchema.parse(await running.status());
    assertEquals([health!.withdrawn, events.length], [1, 1]);
    const waited = await pinnace("status", "--wait", "--timeout", "0", ...flags);
    assertEquals([waited.code, waited.stderr.includes("drain-ignored")], [1, true]);

    const row = new RegExp(`:${dead} +tcp +unhealthy, withdrawn .*connection refused`);
    assertMatch((await pinnace("status", "--verbose", ...flags)).stdout, row);
    const explain = ["explain", running.config, "a", "--running", "--as", "istio"];
    assertMatch((await pinnace(...explain)).stdout, row);
    const json = JSON.parse((await pinnace(...explain, "--format", "json")).stdout);
    const { endpoints } = explanationSchema.parse(json);
    assertEquals(endpoints.map(({ state }) => state), ["in service", "withdrawn"]);
    assertMatch(endpoints[0]!.why!, /^drain ignored/);
    const forEnvoy = await pinnace("explain", running.config, "a", "--running", "--as", "envoy");
    assertStringIncludes(forEnvoy.stdout, ` 1 endpoint: 127.0.0.1:${live}\n`);
    assertStringIncludes((await running.get("/metrics")).text, "health_withdrawn_endpoints 1\n");
    for (const page of ["", "service?name=default/a"]) {
      assertMatch((await running.get(`/ui/${page}`)).text, /Unhealthy, withdrawn[^]*refused/);
    }
    assertStringIncludes((await running.get("/ui/services")).text, "1 of 2 unhealthy");

    await running.end("SIGTERM");
    await running.run();
    using peer = await Peer.open(running.address, PEER_PROTOCOLS.delta);
    await running.process.expect("the peer has a response", () => peer.held.size > 0);
    assertEquals(peer.held.get("default/a"), ["127.0.0.1"]);
    using _back = Deno.listen({ hostname: "127.0.0.1", port: dead });
    await running.write(config.replace("drain: true", "drain: false"));
    await peer.holds({ "default/a": ["127.0.0.1", "127.0.0.1"] });
    assertEquals((await pinnace("status", "--wait", ...flags)).code, 0);
    // On a busy machine, a check can miss its 200 ms.
    const healthyRow = new RegExp(`:${dead} +tcp +healthy `);
    await running.process.expect(
      "explain shows the endpoint as healthy",
      async () => healthyRow.test((await pinnace(...explain)).stdout),
    );
  },
);

fullTest(
  "health: a new endpoint is not served before it passes, and `status --wait` waits for it",
  async () => {
    const [first, second, third] = [freePort(), freePort(), freePort()];
    const config = (ports: readonly number[], check = "") => `services:
  - name: a
    ports: [80]
    endpoints: [${ports.map((port) => `"127.0.0.1:${port}"`)}]
    ${check && `healthCheck: { ${check}, interval: 200ms, unhealthyAfter: 100 }`}`;
    using _first = Deno.listen({ hostname: "127.0.0.1", port: first });
    await using running = await Running.start(quickLaunch(), config([first]));
    const wait = (timeout: string) =>
      pinnace("status", "--wait", "--timeout", timeout, "--config", running.config);
    const waiting = async () =>
      statusSchema.parse(await running.status()).health?.endpoints
        .flatMap(({ port, waiting }) => waiting ? port : []);
    {
      const seen = new Set<number>();
      using peer = await Peer.open(running.address, {
        ...PEER_PROTOCOLS.delta,
        take(bytes, held) {
          const reply = PEER_PROTOCOLS.delta.take(bytes, held);
          seen.add(held.get("default/a")!.length);
          return reply;
        },
      });
      await peer.holds({ "default/a": ["127.0.0.1"] });
      // The checks are loaded only now, and the edit must not overtake them.
      await running.write(config([first, second], "tcp: true"));
      const { code, stderr } = await wait("2s");
      assertEquals([code, await waiting(), [...seen]], [1, [second], [1]]);
      assertStringIncludes(stderr, `new endpoint 127.0.0.1:${second} is not served until its`);
    }

    await running.end("SIGTERM");
    await running.write(config([first, second, third], "tcp: true"));
    await running.run();
    using peer = await Peer.open(running.address, PEER_PROTOCOLS.delta);
    await running.process.expect("the peer has a response", () => peer.held.size > 0);
    assertEquals([peer.held.get("default/a"), await waiting()], [["127.0.0.1"], [second, third]]);
    using _second = Deno.listen({ hostname: "127.0.0.1", port: second });
    using _third = Deno.listen({ hostname: "127.0.0.1", port: third });
    assertEquals((await wait("30s")).code, 0);
    assertEquals(peer.held.get("default/a")!.length, 3);
  },
);
