/** A site that has its key gets its stream and its tunnel back, and `join` never loses that key. */
import { assert, assertEquals, assertMatch, assertNotEquals, assertNotMatch } from "@std/assert";
import { Buffer } from "node:buffer";
import { X509Certificate } from "node:crypto";
import { dirname, join } from "node:path";
import { recordId } from "../../../lib/sites/enrol/record.ts";
import { replaceFile } from "../../../lib/sites/enrol/replace_file.ts";
import { formatToken, parseToken } from "../../../lib/sites/enrol/token.ts";
import type { FleetSite } from "../../../lib/base/model/fleet.ts";
import { certificatesToPem } from "../../../lib/core/net/tls/pem.ts";
import { announceRenewed } from "../../../lib/core/net/tls/renewed_files.ts";
import { sparePathOf } from "../../../lib/core/net/tls/spare_files.ts";
import { InProcess } from "../../app/cli/in_process.ts";
import { Bench, fails, succeeds } from "../../interop/enrolment/bench.ts";
import { freePort } from "../../interop/lib/ports.ts";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { fullTest, scaled } from "../../scale.ts";
import { stub } from "../../stub.ts";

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

/** On a full disk, the blocks that a file already has can still be written. */
function limitStoredCas(disk: "full" | "read-only"): Disposable {
  const { open } = Deno;
  return stub(Deno, "open", (path: string | URL, options?: Deno.OpenOptions) => {
    if (!String(path).endsWith(".cas") || !options?.write) return open(path, options);
    if (disk === "read-only" || options.truncate) return Promise.reject(new Error(disk));
    return open(path, { ...options, create: false });
  });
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

  await t.step("a token file may be UTF-16, as Windows PowerShell writes it", async () => {
    const file = root.at("token.txt");
    await Deno.writeFile(file, Buffer.from(`\ufeff${await bench.invite("osl")}\r\n`, "utf16le"));
    assertMatch(await succeeds("join", "--token-file", file, "--dir", root.at("osl")), /Joined/);
  });

  await t.step("more joins at once than one address may send all succeed", async () => {
    const joins: string[][] = [];
    for (let site = 0; site < scaled(200, 20); site++) {
      joins.push(["join", await bench.invite(`shop${site}`), "--dir", root.at(`box${site}/edge`)]);
    }
    // As many processes would leave no CPU time to the tests that run beside this one.
    const runs = joins.map((args) => new InProcess(args));
    for (const run of runs) assertEquals(await run.exited, 0, run.stderr);
    assertEquals(receiver.stderr.match(/site joined.*shop/g)?.length, joins.length);
  });
});

fullTest("enrolment: a site that cannot save a new root CA needs no visit", async (t) => {
  await using stack = new AsyncDisposableStack();
  const root = stack.use(await TempFolder.create());
  const roots = { old: "ca", new: "new-ca" };
  for (const [name, ca] of Object.entries(roots)) {
    await succeeds("certs", "ca", root.at(ca));
    await succeeds("certs", "issue", root.at(name), "127.0.0.1", "--server", "--ca", root.at(ca));
  }
  const bench = await prepareReceiver(root, "hq");
  let receiver = await startReceiver(stack, bench);
  await succeeds(...bench.joinArguments(await bench.invite("fra", "--tunnel"), "fra"));
  const serve = async (certificate: string, trusted: readonly string[]): Promise<void> => {
    await receiver[Symbol.asyncDispose]();
    for (const file of ["tls.crt", "tls.key"]) {
      await Deno.copyFile(root.at(`${certificate}/${file}`), root.at(`hq/tls/${file}`));
    }
    const cas = await Promise.all(trusted.map((name) => bench.read(`${name}/ca.crt`)));
    await Deno.writeTextFile(root.at("hq/tls/ca.crt"), cas.join(""));
    receiver = await startReceiver(stack, bench);
  };
  const isNamed = async (): Promise<boolean> =>
    /fra: .*has not confirmed/.test(await succeeds("sites", "list", ...bench.receiver));
  const startEdge = (): InProcess => {
    // A new process would have nothing in memory.
    for (const path of [root.at(CERT), root.at(CA)]) {
      announceRenewed(path);
      announceRenewed(sparePathOf(path));
    }
    return new InProcess(bench.config("fra"));
  };
  const runUntil = async (...lines: RegExp[]): Promise<string> => {
    await using edge = startEdge();
    await edge.expect(
      `it logs ${lines}`,
      () => lines.every((one) => one.test(edge.stderr)),
      PATIENCE,
    );
    return edge.stderr;
  };
  const connected = /sink connected/;
  const distrusts = async (): Promise<void> =>
    assertNotMatch(await runUntil(/cannot renew.*certificate from a new CA/), connected);
  const storedFile = (): string | undefined =>
    [...Deno.readDirSync(root.at("fra/data"))].map(({ name }) => root.at(`fra/data/${name}`))
      .find((path) => path.endsWith(".cas") && Deno.statSync(path).size > 0);
  const first = stack.use(startEdge());
  const stored = await first.expect("it reserves space", storedFile, PATIENCE);
  await first[Symbol.asyncDispose]();
  const reserved = Deno.statSync(stored).size;
  using folder = failWritesIn(root.at("fra/tls"));

  await t.step(
    "if it can save nothing, it is named, and the old certificate brings it back",
    async () => {
      using _ = limitStoredCas("read-only");
      await serve("old", ["old", "new"]);
      const edge = stack.use(startEdge());
      await edge.expect("it warns", () => /restart would lose/.test(edge.stderr), PATIENCE);
      // This makes it ask again while it has the CAs in memory.
      await succeeds("sites", "rotate-ca", ...bench.receiver);
      await edge.expect("it renews", () => /renewed the certificate/.test(edge.stderr), PATIENCE);
      assert(await isNamed());
      await edge[Symbol.asyncDispose]();
      assertNotMatch(receiver.stderr, /certificateUntrusted/);
      await serve("new", ["old", "new"]);
      const hasAlert = () => /firing.*certificateUntrusted.*fra/.test(receiver.stderr);
      await receiver.expect("it raises an alert", hasAlert, PATIENCE);
      await distrusts();
      await serve("old", ["old", "new"]);
      await runUntil(connected, /restart would lose/);
      assert(await isNamed());
    },
  );

  await t.step("on a full disk, the CAs outlast a restart in the store", async () => {
    using _ = limitStoredCas("full");
    assertNotMatch(await runUntil(/cannot save the renewal/), /restart would lose/);
    assertEquals(Deno.statSync(stored).size, reserved);
    await serve("new", ["new"]);
    await runUntil(connected, /cannot save the renewal/);
    assertEquals(await bench.read(CA), await bench.read("old/ca.crt"));
  });

  await t.step("they do not count if they are damaged, or if ca.crt was edited", async () => {
    for (const path of [stored, root.at(CA)]) {
      const intact = await Deno.readTextFile(path);
      await Deno.writeTextFile(path, intact.replace("MII", " MII"));
      await distrusts();
      await Deno.writeTextFile(path, intact);
    }
  });

  await t.step("they are saved and confirmed once the folder is writable", async () => {
    folder[Symbol.dispose]();
    await using edge = startEdge();
    await edge.expect("it confirms them", async () => !await isNamed(), PATIENCE);
    assertEquals(await bench.read(CA), await bench.read("new/ca.crt"));
  });
});
