/** Tests problems in the daemon's environment: its store, ports, sinks and configuration edits. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { pinnace as command, spawnPinnace } from "../cli/command.ts";
import { Peer, PEER_PROTOCOLS } from "./peer.ts";
import { quickLaunch, Running } from "./running.ts";
import { fullTest } from "../../scale.ts";

/** The fields of status entries that these tests read. The schema is tested separately. */
interface StatusEntry {
  readonly rule?: string;
  readonly kind?: string;
  readonly name?: string;
  readonly unresolved?: string;
}

function services(count: number): string {
  const list = Array.from(
    { length: count },
    (_, i) => `  - name: service-${i}\n    ports: [443/GRPC]\n    endpoints: [192.0.2.${i + 1}]\n`,
  );
  return `services:\n${list.join("")}`;
}

fullTest(
  "bad state: a mass deletion needs confirmation, and the store has one owner",
  async (t) => {
    const launch = quickLaunch();
    await using pinnace = await Running.start(launch, services(30));
    using peer = await Peer.open(pinnace.address, PEER_PROTOCOLS.delta);
    await pinnace.process.expect("the peer has 30 resources", () => peer.held.size === 30);
    const flags = ["--config", pinnace.config, "--store", pinnace.store];

    await t.step("a second process reports which process has the store", async () => {
      const { code, stderr } = await spawnPinnace(...flags);
      assertEquals(code, 1);
      assertStringIncludes(stderr, `in use by process ${pinnace.process.pid} `);
    });

    await t.step("the error for a port in use names the setting", async () => {
      await using second = await Running.prepare(launch);
      for (
        const [setting, other] of [["admin", `listen: []`], ["listen", "admin: false"]] as const
      ) {
        const address = setting === "admin" ? pinnace.admin : `["${pinnace.address}"]`;
        await Deno.writeTextFile(second.config, `${setting}: ${address}\n${other}\n${services(1)}`);
        const { code, stderr } = await command("--config", second.config, "--store", second.store);
        assertEquals(code, 1);
        assertMatch(
          stderr,
          new RegExp(`already in use; change \`${setting}\` in the configuration`),
        );
      }
    });

    await pinnace.write(services(10));
    await pinnace.logged(/update needs confirmation: it deletes too many resources/);
    const { held, alerts } = await pinnace.status();
    assertEquals([held.removes, held.of, peer.held.size], [20, 30, 30]);
    assert(alerts.some(({ kind }: StatusEntry) => kind === "held"), JSON.stringify(alerts));

    await t.step("a held snapshot stays unpublished after a restart", async () => {
      assertEquals((await pinnace.end("SIGTERM")).code, 0);
      await pinnace.run(); // serves the stored snapshot before reading the configuration
      await pinnace.logged(/update needs confirmation: it deletes too many resources/);
      const status = await pinnace.status();
      assertEquals([status.held.id, status.snapshot.services], [held.id, 30]);
    });

    await t.step("only the correct ID confirms the held snapshot", async () => {
      using late = await Peer.open(pinnace.address, PEER_PROTOCOLS.delta);
      await pinnace.process.expect("the peer has 30 resources", () => late.held.size === 30);
      const list = await command("snapshots", "list", ...flags);
      assertStringIncludes(list.stdout, `${held.id}  needs confirmation`);
      const wrong = await command("snapshots", "confirm", "0123456789abcdef", ...flags);
      assertEquals(wrong.code, 1);
      assertStringIncludes(wrong.stderr, held.id);
      assertEquals(late.held.size, 30);
      const right = await command("snapshots", "confirm", held.id, ...flags);
      assertEquals([right.code, right.stderr], [0, ""]);
      await pinnace.process.expect("the peer has 10 resources", () => late.held.size === 10);
    });
  },
);

fullTest("bad state: keeps serving despite store, sink and restart warnings", async (t) => {
  await using pinnace = await Running.prepare(quickLaunch());
  await Deno.writeTextFile(pinnace.store, "a file where the folder ought to be");
  const sinks = 'sinks: [{ name: lost, address: "no-such-host.invalid:9901" }]\n';
  await pinnace.write(sinks + services(1));
  await pinnace.run();
  using peer = await Peer.open(pinnace.address, PEER_PROTOCOLS.sotw);
  await peer.holds({ "default/service-0": ["192.0.2.1"] });

  await t.step("an unwritable store is reported, and snapshots are kept in memory", async () => {
    await pinnace.logged(/cannot write to the store: .*kept in memory only/);
    const { store, findings, alerts } = await pinnace.status();
    assertEquals(store.durable, false);
    assert(findings.some(({ rule }: StatusEntry) => rule === "store/unwritable"));
    assert(alerts.some(({ kind }: StatusEntry) => kind === "notDurable"), JSON.stringify(alerts));
    const { code, stderr } = await command(
      ...["snapshots", "confirm", "0", "--config", pinnace.config, "--store", pinnace.store],
    );
    assertEquals(code, 1);
    assertMatch(
      stderr,
      /^error: the admin token is required but unavailable: the store is not on disk\n$/,
    );
  });

  await t.step("an unresolvable sink is reported in the log and the status", async () => {
    await pinnace.logged(/cannot resolve the sink's host.*"sink":"lost"/);
    const { sinks } = await pinnace.status();
    assertEquals(sinks.map(({ name }: StatusEntry) => name), ["lost"]);
    assertMatch(sinks[0].unresolved, /no-such-host\.invalid/);
  });

  await t.step("a change that needs a restart is logged, and the rest is applied", async () => {
    await Deno.writeTextFile(
      pinnace.config,
      `listen: ["127.0.0.1:1"]\nadmin: false\ninstance: other\nlog: { format: json }\n${
        services(2)
      }`,
    );
    for (const key of ["listen", "admin", "instance"]) {
      await pinnace.logged(new RegExp(`changing \`${key}\` requires a restart`));
    }
    await pinnace.process.expect("the peer has 2 resources", () => peer.held.size === 2);
    const { listen, sinks } = await pinnace.status();
    const port = { address: pinnace.address, use: "peers", tls: false, alive: true };
    assertEquals([listen, sinks], [[port], []]);
  });
});
