/**
 * Each archive contains the configurations, stores and expected output of one release.
 * `tests/interop/fixtures/stores.ts` records and describes them.
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { dump, load } from "js-yaml";
import { FileSiteStore } from "../../../lib/sites/enrol/file_store.ts";
import { ConfigRecordStore, readConfigRecord } from "../../../lib/core/store/config_record.ts";
import { disk } from "../../../lib/core/store/file_system.ts";
import { readSnapshotFile, storedFiles } from "../../../lib/core/store/stored_file.ts";
import { folder, pinnace } from "../cli/command.ts";
import { assertRecordsAreWhole, Sites } from "../../interop/fixtures/sites.ts";
import { freePort } from "../../interop/lib/ports.ts";
import { RELEASES, TUNNEL_RELEASES } from "../../interop/lib/releases.ts";
import { fullTest } from "../../scale.ts";
import { quickLaunch, Running } from "./running.ts";
import { served } from "./served.ts";

const ARCHIVES = fileURLToPath(new URL("../../testdata/stores/", import.meta.url));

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
  const open = async (role, one) => {
    await Deno.rename(`${path}/${role}.store`, one.store);
    await markAsOriginal(one.store);
    for (const file of storedFiles(one.store)) {
      assertEquals(`${readSnapshotFile(file).snapshot.id}.snapshot`, file.split("-").at(-1));
    }
    await one.run();
    assertEquals(one.process.text.filter((line) => /damaged|set is lost|ignoring/.test(line)), []);
  };
  const start = async (role) => {
    const one = stack.use(await Running.prepare(quickLaunch()));
    // The included files are missing and no source connects, so only the store can answer.
    const config = load(read(`${role}/p.yaml`));
    for (const key of ["admin", "listen", "log", "sinks"]) delete config[key];
    const address = `127.0.0.1:${freePort()}`;
    config.receive &&= typeof config.receive === "string"
      ? address
      : { ...config.receive, address };
    await one.write(dump(config));
    await open(role, one);
    return one;
  };
  return { read, open, start };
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

for (const release of TUNNEL_RELEASES) {
  fullTest(`released stores: ${release} keeps its sites, reports, ports and views`, async () => {
    await using stack = new AsyncDisposableStack();
    const { read, open } = await unpack(`${RELEASES[release].slice(0, 8)}.tgz`, stack);
    const authority = read("hub.store/sites/enrolment-ca.pem");
    const sites = await Sites.create(stack, "shop");
    const hub = await sites.prepareReceiver();
    const { services, receive } = load(read("hub/p.yaml"));
    await hub.write({ services });
    await open("hub", hub.running);
    await hub.running.logged(/for Envoys: UDP port 53/);
    const records = new FileSiteStore(hub.running.store, new AbortController().signal);
    assertRecordsAreWhole(await records.list());
    await sites.assertFleet(release);

    await sites.reconnect();
    const { address } = receive.tunnel;
    const expected = read("expected/hub.yaml").replaceAll(address, sites.tunnelAddress);
    await hub.eventually("the same ports", () => served(hub.running), expected);
    await sites.assertIssuer(authority);
  });
}
