/** A site that has its key gets its stream and its tunnel back, and `join` never loses that key. */
import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { X509Certificate } from "node:crypto";
import { dirname, join } from "node:path";
import { recordId } from "../../lib/enrol/record.ts";
import { replaceFile } from "../../lib/enrol/replace_file.ts";
import { formatToken, parseToken } from "../../lib/enrol/token.ts";
import type { FleetSite } from "../../lib/model/fleet.ts";
import { certificatesToPem } from "../../lib/net/tls/pem.ts";
import { InProcess } from "../cli/in_process.ts";
import { Bench, fails, succeeds } from "../interop/enrolment/bench.ts";
import { freePort } from "../interop/lib/ports.ts";
import { TempFolder } from "../net/tls/certificates.ts";
import { fullTest, scaled } from "../scale.ts";

const CERT = "fra/tls/tls.crt";
const KEY = "fra/tls/tls.key";
const CA = "fra/tls/ca.crt";
const PATIENCE = { deadline: 90_000 };

/** Both receivers of the test have one root CA, as a cluster and its standby would. */
async function prepareReceiver(root: TempFolder, name: string): Promise<Bench> {
  await succeeds(
    "certs",
    "issue",
    root.at(`${name}/tls`),
    "127.0.0.1",
    "localhost",
    "--server",
    "--ca",
    root.at("ca"),
  );
  const port = freePort();
  const tunnel = { address: `127.78.${port >> 8}.${port & 255}`, ports: "21000-21019" };
  const receive = {
    address: `127.0.0.1:${port}`,
    tls: "tls",
    enrol: {},
    merge: "endpoints",
    tunnel,
  };
  const addresses = { admin: `127.0.0.1:${freePort()}`, listen: `127.0.0.1:${freePort()}` };
  const file = root.at(`${name}/pinnace.yaml`);
  await Deno.writeTextFile(file, JSON.stringify({ ...addresses, receive, services: [] }));
  return new Bench(root, ["--config", file, "--store", root.at(`${name}/data`)]);
}

async function startReceiver(stack: AsyncDisposableStack, bench: Bench): Promise<InProcess> {
  const run = stack.use(new InProcess([...bench.receiver]));
  await run.expect("it listens", () => /accepting connections from/.test(run.stderr), PATIENCE);
  return run;
}

/** Permissions would not stop root. */
function failWritesIn(folder: string): Disposable {
  const { rename } = Deno;
  Deno.rename = (from, to) =>
    dirname(String(to)) === Deno.realPathSync(folder)
      ? Promise.reject(new Error("No space left on device"))
      : rename(from, to);
  return { [Symbol.dispose]: () => void (Deno.rename = rename) };
}

/** Changes the names of the CA and of the site, so that the certificate still parses. */
async function corruptNames(path: string): Promise<void> {
  const { raw } = new X509Certificate(await Deno.readTextFile(path));
  const changed = raw.toString("latin1").replaceAll("innace", "innabe");
  const certificate = new X509Certificate(Buffer.from(changed, "latin1"));
  await Deno.writeTextFile(path, certificatesToPem([certificate]));
}

fullTest("enrolment: a good key is never locked out", async (t) => {
  await using stack = new AsyncDisposableStack();
  const root = stack.use(await TempFolder.create());
  await succeeds("certs", "ca", root.at("ca"));
  const bench = await prepareReceiver(root, "hq");
  let receiver = await startReceiver(stack, bench);
  await succeeds(...bench.joinArguments(await bench.invite("fra", "--tunnel"), "fra"));
  await bench.addService("fra", { name: "till", endpoints: ["127.0.77.3"] });
  const row = async (): Promise<FleetSite> =>
    JSON.parse(await succeeds("fleet", "-o", "json", ...bench.config("hq"))).sites[0];
  const isBack = (edge: InProcess) =>
    edge.expect("its stream and tunnel are up", async () => {
      const { isConnected, tunnel } = await row();
      return /sink connected/.test(edge.stderr) && isConnected && tunnel?.state === "up";
    }, PATIENCE);
  const record = `hq/data/sites/${recordId("spiffe://pinnace.local/edge/fra")}.json`;

  await t.step("the log has the fingerprint of the key", async () => {
    const { key } = JSON.parse(await bench.read(record)).credential;
    assertMatch(receiver.stderr, new RegExp(`site joined.*fingerprint=${key}`));
  });

  await t.step("an edge that starts with damaged certificates restores them", async () => {
    const read = () => Promise.all([CERT, CA].map((file) => bench.read(file).catch(() => "")));
    const intact = await read();
    const damages = [
      corruptNames,
      (path: string) => Deno.truncate(path),
      (path: string) => Deno.remove(path),
      (path: string) => Deno.writeFile(path, new Uint8Array(600).fill(0xff)),
      (path: string) => Deno.truncate(path, 300),
    ];
    for (const damage of damages.slice(0, scaled(5, 3))) {
      for (const file of [CERT, CA]) await damage(root.at(file));
      await using edge = new InProcess(bench.config("fra"));
      await isBack(edge);
      assertEquals(await read(), intact);
    }
  });

  await t.step("an unsaved certificate is used, shown and saved later", async () => {
    await succeeds("sites", "rotate-ca", ...bench.receiver);
    await Deno.truncate(root.at(CERT));
    using disk = failWritesIn(root.at("fra/tls"));
    await using edge = new InProcess(bench.config("fra"));
    const isShown = async () => /cannot save its renewal/.test(JSON.stringify(await row()));
    await isBack(edge);
    await edge.expect("the fleet shows it", isShown, PATIENCE);
    const { certificateExpires } = await row();
    assertEquals(await bench.read(CERT), "");
    assertMatch(await succeeds("status", ...bench.config("fra")), /not saved: cannot write/);
    disk[Symbol.dispose]();
    await edge.expect("the warning ends", async () => !await isShown(), PATIENCE);
    const { validTo } = new X509Certificate(await bench.read(CERT));
    assertEquals(certificateExpires, new Date(validTo).toISOString());
  });

  await t.step("an edge renews when a restored record refuses its certificate", async () => {
    const backup = await bench.read(record);
    await succeeds("sites", "rotate-ca", ...bench.receiver);
    await using edge = new InProcess(bench.config("fra"));
    await edge.expect("it renews", () => /renewed the certificate/.test(edge.stderr), PATIENCE);
    await receiver[Symbol.asyncDispose]();
    await replaceFile(root.at(record), backup, 0o600);
    receiver = await startReceiver(stack, bench);
    await isBack(edge);
    assertMatch(receiver.stderr, /not signed by a trusted CA/);
  });

  await t.step("--force works through another name of the receiver, and twice", async () => {
    const before = await bench.read(KEY);
    const token = parseToken(await bench.invite("fra"));
    const address = token.address.replace("127.0.0.1", "localhost");
    const args = [...bench.joinArguments(formatToken({ ...token, address }), "fra"), "--force"];
    await succeeds(...args);
    const replaced = await bench.read(KEY);
    assertNotEquals(replaced, before);
    await succeeds(...args);
    assertEquals(await bench.read(KEY), replaced);
  });

  await t.step("the key for another receiver stays", async () => {
    const standby = await prepareReceiver(root, "standby");
    await startReceiver(stack, standby);
    const key = await bench.read(KEY);
    const args = bench.joinArguments(await standby.invite("fra"), "fra");
    for (const flags of [[], ["--force"]]) await fails(/is for the receiver at/, ...args, ...flags);
    assertEquals(await bench.read(KEY), key);
    await Deno.remove(root.at("fra/pinnace.yaml"));
    const kept = /Kept the earlier key.* in (.*)\.$/m.exec(await succeeds(...args, "--force"));
    assert(kept);
    assertEquals(await Deno.readTextFile(join(kept[1]!, "tls.key")), key);
  });

  await t.step("more joins at once than one address may send all succeed", async () => {
    const joins: string[][] = [];
    for (let site = 0; site < scaled(200, 20); site++) {
      joins.push(["join", await bench.invite(`shop${site}`), "--dir", root.at(`box${site}/edge`)]);
    }
    await Promise.all(joins.map((args) => succeeds(...args)));
    assertEquals(receiver.stderr.match(/site joined.*shop/g)?.length, joins.length);
  });
});
