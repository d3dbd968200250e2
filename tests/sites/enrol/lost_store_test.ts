/** A receiver that has lost its store shows the refused sites, and takes them back from a backup. */
import { assertEquals, assertMatch } from "@std/assert";
import { cp } from "node:fs/promises";
import { InProcess } from "../../app/cli/in_process.ts";
import { Bench, succeeds } from "../../interop/enrolment/bench.ts";
import { freePort } from "../../interop/lib/ports.ts";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { fullTest } from "../../scale.ts";

fullTest("lost store: the fleet names the site and advises the backup", async () => {
  await using root = await TempFolder.create();
  await succeeds("certs", "ca", root.at("ca"));
  await succeeds(
    "certs",
    "issue",
    root.at("hq/tls"),
    "127.0.0.1",
    "--server",
    "--ca",
    root.at("ca"),
  );
  const receive = { address: `127.0.0.1:${freePort()}`, tls: "tls", warmup: "0s", enrol: {} };
  const settings = { admin: `127.0.0.1:${freePort()}`, listen: [], receive, services: [] };
  await Deno.writeTextFile(root.at("hq/pinnace.yaml"), JSON.stringify(settings));
  const config = ["--config", root.at("hq/pinnace.yaml")];
  const bench = new Bench(root, config);
  const start = async (): Promise<InProcess> => {
    const run = new InProcess(config);
    await run.expect("it listens", () => /accepting connections from/.test(run.stderr));
    return run;
  };
  {
    await using _receiver = await start();
    await succeeds(...bench.joinArguments(await bench.invite("fra"), "fra"));
  }
  await bench.addService("fra", { name: "pos" });
  await bench.addService("fra", { name: "pay", hosts: ["pay.example.org"] });
  await Deno.rename(root.at("hq/data"), root.at("backup"));

  await using receiver = await start();
  await using edge = new InProcess(bench.config("fra"));
  const shows = (pattern: RegExp): Promise<string> =>
    edge.expect(`the fleet shows ${pattern}`, async () => {
      const text = await succeeds("fleet", "fra", ...config);
      return pattern.test(text) && text;
    }, { deadline: 90_000 });
  await shows(
    /is refused: its unverified certificate .*restore a backup \(`sites\/`.*there is none/,
  );
  await receiver.expect("it logs the remedy", () => /restore a backup/.test(receiver.stderr));
  assertMatch(await bench.check("fra"), /restore them there from a backup/);

  await cp(root.at("backup/sites"), root.at("hq/data/sites"), { recursive: true });
  const text = await shows(
    /SERVICES\n.*\nshop\/pay +blocked.*\nshop\/pos +pos\.shop\S+ +80\/HTTP +served/,
  );
  assertMatch(
    text,
    /fra may declare only `\*\.shop\.svc\.cluster\.local` and its registries' hosts/,
  );
  const [, command] = /`pinnace (grant .*)`/.exec(text)!;
  await succeeds(...command!.replaceAll("'", "").split(" "));
  await shows(/shop\/pay +pay\.example\.org +80\/HTTP +served/);
  const { services } = JSON.parse(await succeeds("fleet", "fra", "-o", "json", ...config));
  assertEquals(services.length, 2);
});
