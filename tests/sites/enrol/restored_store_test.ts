/** A receiver that is restored from a backup answers no peer before its joined sites are back. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { cp } from "node:fs/promises";
import { InProcess } from "../../app/cli/in_process.ts";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { Bench, succeeds } from "../../interop/enrolment/bench.ts";
import { freePorts } from "../../interop/lib/ports.ts";
import { fullTest } from "../../scale.ts";

fullTest(
  "restored store: warm-up waits for each site that has joined and is not revoked",
  async () => {
    await using root = await TempFolder.create();
    const ca = root.at("ca");
    await succeeds("certs", "ca", ca);
    await succeeds("certs", "issue", root.at("hq/tls"), "127.0.0.1", "--server", "--ca", ca);
    const [address, admin, listen] = freePorts(3).map((port) => `127.0.0.1:${port}`);
    const receive = { address, tls: "tls", warmup: "unlimited", enrol: {} };
    const settings = { admin, listen: [listen], receive, services: [] };
    await Deno.writeTextFile(root.at("hq/pinnace.yaml"), JSON.stringify(settings));
    const config = ["--config", root.at("hq/pinnace.yaml")];
    const bench = new Bench(root, config);
    const start = async (): Promise<InProcess> => {
      const run = new InProcess(config);
      await run.expect("it listens", () => /accepting connections from/.test(run.stderr));
      return run;
    };
    const join = async (name: string) => {
      await succeeds(...bench.joinArguments(await bench.invite(name), name));
    };
    const awaited = async (): Promise<string[]> => {
      const status = await succeeds("status", "-o", "json", ...config);
      const [, names = ""] = /warming up: waiting for (.*?) to sync/.exec(status) ?? [];
      return Array.from(names.matchAll(/edge\/(\w+)/g), ([, name]) => name!).sort();
    };
    const awaits = (receiver: InProcess, names: string[]) =>
      receiver.expect(`it waits for ${names}`, async () => `${await awaited()}` === `${names}`, {
        deadline: 60_000,
      });
    {
      await using receiver = await start();
      for (const name of ["ams", "fra", "lis", "osl", "rom"]) await join(name);
      await bench.invite("new");
      await succeeds("revoke", "rom", "--wait", ...config);
      await succeeds("revoke", "osl", "--wait", ...config);
      await Deno.remove(root.at("osl"), { recursive: true });
      await join("osl");
      await bench.addService("fra", { name: "pos" });
      await using _edge = new InProcess(bench.config("fra"));
      // Sites that join a running receiver have no services that a peer could lose.
      await receiver.expect("it has warmed up", () => /warm-up is over/.test(receiver.stderr));
    }
    {
      await using _restarted = await start();
      assertNotMatch(await succeeds("status", "-o", "json", ...config), /warming up/);
    }
    await Deno.rename(root.at("hq/data"), root.at("backup"));
    await cp(root.at("backup"), root.at("hq/data"), { recursive: true });

    await using receiver = await start();
    assertEquals(await awaited(), ["ams", "fra", "lis", "osl"]);
    await using _fra = new InProcess(bench.config("fra"));
    await using _osl = new InProcess(bench.config("osl"));
    await awaits(receiver, ["ams", "lis"]);
    await succeeds("revoke", "lis", "--wait", ...config);
    await awaits(receiver, ["ams"]);
    assertNotMatch(receiver.stderr, /warm-up is over/);
    await using _ams = new InProcess(bench.config("ams"));
    await receiver.expect("it has warmed up", () => /warm-up is over/.test(receiver.stderr));

    const { findings } = JSON.parse(await succeeds("status", "-o", "json", ...config));
    const { hint } = findings.find(({ rule }) => rule === "receive/service-range");
    assertMatch(hint, /^under `receive`, add `serviceRanges`/);
    assertNotMatch(hint, /chart|sink/);
  },
);
