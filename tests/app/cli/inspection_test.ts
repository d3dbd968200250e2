/** Inspects a running Pinnace through its own commands, as an operator would. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { eventsSchema } from "../../../lib/app/admin/event_schema.ts";
import { probeUntil } from "../../../lib/app/cli/probe/probe.ts";
import { readProbeOptions } from "../../../lib/app/cli/probe/options.ts";
import { Process } from "../../interop/lib/process.ts";
import { until } from "../../interop/lib/wait.ts";
import { pinnace } from "./command.ts";
import { Peer, PEER_PROTOCOLS } from "../daemon/peer.ts";
import { RecordingScreen } from "./probe/probed_server.ts";
import { quickLaunch, Running } from "../daemon/running.ts";
import { processLaunch } from "../../program.ts";
import { fullTest } from "../../scale.ts";

const service = (address: string) =>
  `services:\n  - name: orders\n    ports: [443/GRPC]\n    endpoints: [${address}]\n`;

fullTest("inspection: probe, status, log and events agree about a change", async (t) => {
  await using running = await Running.start(quickLaunch(), service("192.0.2.1"));
  const { address, admin } = running;
  using sotw = await Peer.open(address, PEER_PROTOCOLS.sotw);
  using mcp = await Peer.open(address, PEER_PROTOCOLS.mcp);
  for (const peer of [sotw, mcp]) await peer.holds({ "default/orders": ["192.0.2.1"] });

  await t.step("probe shows the served resources", async () => {
    for (const protocol of ["mcp", "ads", "ads-delta"]) {
      const { code, stdout, stderr } = await pinnace(
        ...["probe", address, "--protocol", protocol, "--format", "names"],
      );
      assertEquals([code, stdout, stderr], [0, "ServiceEntry/default/orders\n", ""]);
    }
  });

  await t.step(
    "probe and render agree on what xDS clients receive",
    async () => {
      for (
        const client of [["envoy"], ["grpc", "--resource", "orders.default.svc.cluster.local"]]
      ) {
        const probed = await pinnace("probe", address, "--format", "names", "--as", ...client);
        assertEquals([probed.code, probed.stderr], [0, ""]);
        const type = ["--type", "EDS", "--format", "names"];
        const rendered = await pinnace(
          ...["render", "--config", running.config, "--as", client[0]!, ...type],
        );
        assertEquals(rendered.code, 0);
        const endpoints = /^ClusterLoadAssignment\/.*$/gm;
        assertEquals(probed.stdout.match(endpoints), rendered.stdout.match(endpoints));
        assertEquals(probed.stdout.match(endpoints)?.length, 1);
      }
    },
  );

  await t.step("events and log show the file, names and ACKs of a change", async () => {
    await running.write(service("192.0.2.2"));
    for (const peer of [sotw, mcp]) await peer.holds({ "default/orders": ["192.0.2.2"] });
    const event = await until("both peers have ACKed", async () => {
      const answer = await running.get("/api/v1/events?limit=1");
      const [newest] = eventsSchema.parse(JSON.parse(answer.text)).events;
      return newest?.answers.acks === 2 && newest;
    });
    assertEquals(event.causes, [{ kind: "file", name: "pinnace.yaml", what: "changed" }]);
    assertEquals(event.services.changed, { count: 1, names: ["default/orders"] });
    assertEquals([event.answers.pending, event.answers.nacks], [0, 0]);
    await running.logged(/"published".*"changed":"\+0 ~1 -0: default\/orders"/);
    await running.logged(/"published".*"files":"pinnace\.yaml"/);
    await running.logged(/all peers have responded to the change.*"acks":2/);
  });

  await t.step("status shows peers, versions and the change", async () => {
    const { code, stdout } = await pinnace("status", "--verbose", "--admin", admin);
    assertEquals(code, 0);
    assertMatch(stdout, /smoke +ads +istio +ServiceEntry +([0-9a-f]{8}) +\1/);
    assertMatch(stdout, /smoke +mcp-source +istio +ServiceEntry +([0-9a-f]{8}) +\1/);
    assertMatch(stdout, /\+0 ~1 -0 +\+0 ~1 -0 +2 ACK, in \w+ +pinnace\.yaml/);
  });

  await t.step("status shows a NACK while the peer is connected", async () => {
    const options = readProbeOptions(address, {
      protocol: "mcp",
      collection: ["ServiceEntry"],
      nack: "not today",
      follow: true,
      node: "picky",
      timeout: "30s",
      format: "names",
      maxMessage: "1MiB",
    });
    if (typeof options === "string") throw new Error(options);
    const controller = new AbortController();
    const screens = { out: new RecordingScreen(), err: new RecordingScreen() };
    const nackingProbe = probeUntil(options, screens, controller.signal);
    await until("the status shows the NACK", async () => {
      const { peers } = await running.status();
      return peers.some(({ node, subscriptions: [one] }: {
        node: string;
        subscriptions: { lastNack?: string }[];
      }) => node === "picky" && one?.lastNack === "not today");
    });
    const { code, stdout } = await pinnace("status", "--config", running.config);
    assertEquals(code, 0);
    assertStringIncludes(stdout, "not today");
    controller.abort();
    assertEquals(await nackingProbe, 0);
    await running.logged(/rejected by the peer \(NACK\).*"reason":"not today"/);
  });

  await t.step("status --watch and probe --follow exit 0 on Ctrl-C", async () => {
    const { command, args, cwd } = processLaunch();
    const watches = [
      ["status", "--admin", admin, "--watch"],
      ["probe", address, "--collection", "ServiceEntry", "--follow"],
    ];
    for (const commandArgs of watches) {
      await using process = Process.start({
        name: commandArgs[0]!,
        command,
        args: [...args, ...commandArgs],
        cwd,
      });
      await process.expect("the command prints output", () => process.text.length > 0);
      process.signal("SIGINT");
      assertEquals([commandArgs[0], (await process.end()).code], [commandArgs[0], 0]);
    }
  });
});
