/** An invited site's new service waits for its TLS rule, with merging and the tunnel on. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import type { FleetSite } from "../../../lib/base/model/fleet.ts";
import { pinnace } from "../../app/cli/command.ts";
import { InProcess } from "../../app/cli/in_process.ts";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { Bench, succeeds } from "../../interop/enrolment/bench.ts";
import { freePort } from "../../interop/lib/ports.ts";
import { fullTest } from "../../scale.ts";

const HOST = "ledger.example.org";
const PATIENCE = { deadline: 60_000 };
const LEDGER = { name: "ledger", hosts: [HOST], ports: ["80:443/HTTP"], endpoints: ["127.0.77.3"] };
const TLS = { caCertificates: "/etc/ledger/ca.crt" };

fullTest("enrolment: status and fleet show why a new service waits for TLS", async () => {
  await using stack = new AsyncDisposableStack();
  const root = stack.use(await TempFolder.create());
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
  const port = freePort();
  const listen = `127.0.0.1:${freePort()}`;
  const receive = {
    address: `127.0.0.1:${port}`,
    tls: "tls",
    warmup: "0s",
    enrol: {},
    merge: "endpoints",
    mergeSameName: true,
    tunnel: { address: `127.78.${port >> 8}.${port & 255}`, ports: "21000-21019" },
  };
  const config = { admin: `127.0.0.1:${freePort()}`, listen, receive, services: [] };
  const file = root.at("hq/pinnace.yaml");
  await Deno.writeTextFile(file, JSON.stringify(config));
  const bench = new Bench(root, ["--config", file, "--store", root.at("hq/data")]);
  const receiver = stack.use(new InProcess([...bench.receiver]));
  await receiver.expect(
    "it listens",
    () => /accepting connections/.test(receiver.stderr),
    PATIENCE,
  );

  const join = async (site: string): Promise<void> => {
    const token = await bench.invite(site, "--tunnel", "--host", HOST);
    await succeeds(...bench.joinArguments(token, site));
    await bench.addService(site, { ...LEDGER, tls: TLS });
    stack.use(new InProcess(bench.config(site)));
  };
  const served = async (): Promise<string> =>
    await succeeds(
      "probe",
      listen,
      "--type",
      "ServiceEntry",
      "--type",
      "DestinationRule",
      "--format",
      "yaml",
    );
  const problemsOf = async (site: string): Promise<FleetSite["problems"]> => {
    const { stdout } = await pinnace("fleet", "-o", "json", ...bench.config("hq"));
    const row = JSON.parse(stdout).sites.find(({ name }: FleetSite) => name.endsWith(site));
    return row?.report?.counts.blockedObjects > 0 ? row.problems : [];
  };

  await join("fra");
  await receiver.expect("fra reports", async () => (await problemsOf("fra")).length > 0, PATIENCE);
  assertNotMatch(await served(), /ledger/);
  const problems = (await problemsOf("fra")).filter(({ severity }) => severity === "error");
  assertEquals(problems.map(({ subject }) => subject), [
    "DestinationRule shop/ledger",
    "ServiceEntry shop/ledger",
  ]);
  assertEquals(problems[1]!.message, "waits for DestinationRule shop/ledger");
  const { stdout: status } = await pinnace("status", ...bench.config("fra"));
  assertMatch(status, /^shop\/ledger +not checked +no: /m);
  assertEquals(status.match(/^shop\/ledger: /gm)?.length, 1, status);
  const { stdout: verbose } = await pinnace("status", "--verbose", ...bench.config("fra"));
  assertMatch(verbose, /ServiceEntry shop\/ledger .* waits for DestinationRule shop\/ledger/);
  assertMatch(status.replace(/\s+/g, " "), /pinnace grant fra --field/);
  assertNotMatch(status + verbose, /not-encrypted/);

  await succeeds("grant", "fra", "--field", "DestinationRule.*", ...bench.receiver);
  const hasPorts = (count: number) => async (): Promise<boolean> =>
    new Set((await served()).match(/: 210[01]\d$/gm)).size === count;
  await receiver.expect("fra serves the host through its tunnel", hasPorts(1), PATIENCE);
  assertMatch(await served(), /caCertificates/);

  // The owner's rule is enough for a site that lacks the grant.
  await join("ams");
  await receiver.expect("ams joins the host", hasPorts(2), PATIENCE);
});
