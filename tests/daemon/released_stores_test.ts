/**
 * Each archive contains the configurations, stores and expected output of one release.
 * `tests/interop/fixtures/stores.ts` records and describes them.
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { dump, load } from "js-yaml";
import { ConfigRecordStore, readConfigRecord } from "../../lib/store/config_record.ts";
import { disk } from "../../lib/store/file_system.ts";
import { readSnapshotFile, storedFiles } from "../../lib/store/stored_file.ts";
import { folder, pinnace } from "../cli/command.ts";
import { freePort } from "../interop/lib/ports.ts";
import { fullTest } from "../scale.ts";
import { quickLaunch, Running } from "./running.ts";
import { served } from "./served.ts";

const ARCHIVES = fileURLToPath(new URL("../testdata/stores/", import.meta.url));

/** An upgrade finds its store in place, but an unpacked one would count as a restored backup. */
async function markAsOriginal(store) {
  const stored = await readConfigRecord(store, disk);
  if (stored === undefined) return;
  const id = JSON.stringify({ ...stored, copied: undefined });
  await new ConfigRecordStore(store, disk, async () => {}).save({ id }, new AbortController());
}

async function unpack(name, stack) {
  const { path } = stack.use(await folder({}));
  execFileSync("tar", ["xzf", ARCHIVES + name], { cwd: path });
  const read = (file) => Deno.readTextFileSync(`${path}/${file}`);
  const start = async (role) => {
    const one = stack.use(await Running.prepare(quickLaunch()));
    await Deno.rename(`${path}/${role}.store`, one.store);
    await markAsOriginal(one.store);
    for (const file of storedFiles(one.store)) {
      assertEquals(`${readSnapshotFile(file).snapshot.id}.snapshot`, file.split("-").at(-1));
    }
    // The included files are missing and no source connects, so only the store can answer.
    const config = load(read(`${role}/p.yaml`));
    for (const key of ["admin", "listen", "log", "sinks"]) delete config[key];
    const address = `127.0.0.1:${freePort()}`;
    config.receive &&= typeof config.receive === "string"
      ? address
      : { ...config.receive, address };
    await one.write(dump(config));
    await one.run();
    assertEquals(one.process.text.filter((line) => /damaged|set is lost|ignoring/.test(line)), []);
    return one;
  };
  return { read, start };
}

async function snapshots({ admin, store }, ...args) {
  const { code, stderr } = await pinnace("snapshots", ...args, "--admin", admin, "--store", store);
  assertEquals(code, 0, stderr);
}

for (const { name } of Deno.readDirSync(ARCHIVES)) {
  fullTest(`released stores: ${name} opens with its history, sources and pin`, async () => {
    await using stack = new AsyncDisposableStack();
    const { read, start } = await unpack(name, stack);
    assertEquals(await served(await start("receiver")), read("expected/receiver.yaml"));
    const edge = await start("edge");
    assertEquals(await served(edge), read("expected/edge.yaml"));
    await snapshots(edge, "unpin");
    assertEquals(await served(edge), read("expected/edge-unpinned.yaml"));
  });

  if (name === "fdd16bf.tgz") continue; // 0.1.0 stored none of the following
  fullTest(`released stores: ${name} keeps its health, hold and warm-up`, async () => {
    await using stack = new AsyncDisposableStack();
    const { start } = await unpack(name, stack);
    assertEquals((await served(await start("edge"))).match(/127\.0\.77\.\d/g), ["127.0.77.1"]);

    const receiver = await start("receiver");
    const bulk = async () => (await served(receiver)).match(/name: bulk/g).length;
    assertEquals(await bulk(), 30);
    const { sources } = await receiver.status();
    await snapshots(receiver, "confirm", sources.find(({ held }) => held).held.id);
    await receiver.process.expect("the deletion applies", async () => await bulk() === 1);

    const { withheld } = await (await start("warming")).status();
    assertMatch(JSON.stringify(withheld), /absent/);
    assertNotMatch(JSON.stringify(withheld), /fixture-edge/);
  });
}
