/**
 * Each archive contains the configurations, stores and expected output of one release.
 * `tests/interop/fixtures/stores.ts` records and describes them.
 */
import { assert, assertEquals, assertMatch, assertNotMatch, assertObjectMatch } from "@std/assert";
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { dump, load } from "js-yaml";
import { parseReport } from "../../../lib/sites/fleet/report.ts";
import { FileSiteStore } from "../../../lib/sites/enrol/file_store.ts";
import { ConfigRecordStore, readConfigRecord } from "../../../lib/core/store/config_record.ts";
import { disk } from "../../../lib/core/store/file_system.ts";
import { readSnapshotFile, storedFiles } from "../../../lib/core/store/stored_file.ts";
import { FLEET_STATE, RETAINED_STATE, StateFile } from "../../../lib/core/store/state_file.ts";
import { PermittedTargets } from "../../../lib/sites/tunnel/edge/permitted_targets.ts";
import { RetainedTargets } from "../../../lib/sites/tunnel/retained_targets.ts";
import { FakeIstiod } from "../../core/rollout/stages/fake_istiod.ts";
import { folder, pinnace } from "../cli/command.ts";
import { ENDING_FILES } from "../../interop/fixtures/endings.ts";
import { assertSecondMachines, filesOf, staysStandby } from "../../interop/fixtures/machines.ts";
import { PRIMARY, SPARED } from "../../interop/fixtures/primary.ts";
import { assertRecordsAreWhole, Sites } from "../../interop/fixtures/sites.ts";
import { TLS_STAGES, TlsIstiod } from "../../interop/fixtures/tls_stages.ts";
import { CHECKED, REMOVED_TARGET, STAGES } from "../../interop/fixtures/unfinished.ts";
import { clusterFixtureUrl } from "../../interop/kubernetes/released_cluster.ts";
import { freePort } from "../../interop/lib/ports.ts";
import {
  ALL_RELEASES,
  defaultsOf,
  EDITION_RELEASES,
  FILE_ENDING_RELEASES,
  ISTIOD_WATCH_RELEASES,
  PRIMARY_RELEASES,
  RELEASES,
  STAGING_RELEASES,
  STANDBY_RELEASES,
  TUNNEL_RELEASES,
} from "../../interop/lib/releases.ts";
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

function archiveOf(release) {
  return `${RELEASES[release].slice(0, 8)}.tgz`;
}

async function unpack(name, stack) {
  const { path } = stack.use(await folder({}));
  execFileSync("tar", ["xzf", ARCHIVES + name], { cwd: path });
  const release = ALL_RELEASES.find((one) => RELEASES[one].startsWith(name.split(".")[0]));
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
  const start = async (role, files = {}) => {
    const one = stack.use(await Running.prepare(quickLaunch()));
    for (const [name, text] of Object.entries(files)) {
      await Deno.writeTextFile(`${one.folder}/${name}`, text);
    }
    // Other included files are missing and no source connects, so only the store can answer.
    const config = load(read(`${role}/p.yaml`));
    for (const key of ["admin", "listen", "log", "sinks"]) delete config[key];
    config.defaults = { ...defaultsOf(release), ...config.defaults };
    const address = `127.0.0.1:${freePort()}`;
    config.receive &&= typeof config.receive === "string"
      ? address
      : { ...config.receive, address };
    await one.write(dump(config));
    await open(role, one);
    return one;
  };
  return { path, read, open, start };
}

async function snapshots({ admin, store }, ...args) {
  const { code, stderr } = await pinnace("snapshots", ...args, "--admin", admin, "--store", store);
  assertEquals(code, 0, stderr);
}

async function routesOf({ address }) {
  return (await pinnace("probe", address, "--collection", "VirtualService", "-o", "yaml")).stdout;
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
    const { read, open } = await unpack(archiveOf(release), stack);
    const authority = read("hub.store/sites/enrolment-ca.pem");
    const sites = await Sites.create(stack, "shop");
    const hub = await sites.prepareReceiver();
    const { services, receive } = load(read("hub/p.yaml"));
    await hub.write({ services, defaults: defaultsOf(release) });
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

for (const release of STAGING_RELEASES) {
  fullTest(`released stores: ${release} continues its stages`, async () => {
    await using stack = new AsyncDisposableStack();
    const { start } = await unpack(archiveOf(release), stack);
    const receiver = await start("staging");
    using istiod = new FakeIstiod();
    await istiod.connect(receiver.address);
    await istiod.reaches(STAGES.green);
    assertEquals([istiod.history[0], istiod.wasBroken], [STAGES.prepared, false]);
    assert(istiod.history.includes(STAGES.switched), istiod.history.join("\n"));
  });

  fullTest(`released stores: ${release} keeps a new endpoint waiting for its check`, async () => {
    await using stack = new AsyncDisposableStack();
    const { start } = await unpack(archiveOf(release), stack);
    const addresses = (await served(await start("checking"))).match(/127\.0\.77\.\d/g);
    assertEquals(addresses, [CHECKED.served]);
  });

  // The targets belong to the sink's recorded address and certificate, which no test can have again.
  fullTest(`released stores: ${release} keeps its retained tunnel targets`, async () => {
    await using stack = new AsyncDisposableStack();
    const { path } = await unpack(archiveOf(release), stack);
    const file = new StateFile(RETAINED_STATE, `${path}/retaining.store`, { files: disk });
    const [{ sink, targets }] = await file.load();
    const retained = new RetainedTargets(file);
    await retained.restore();
    const permitted = new PermittedTargets(retained.of(sink).get());
    assertEquals(permitted.lookUp(REMOVED_TARGET), { mayBeLocal: true });
    assertEquals(permitted.all, targets);
  });
}

for (const release of ISTIOD_WATCH_RELEASES) {
  fullTest(`released stores: ${release} keeps a change waiting for istiod`, async () => {
    await using stack = new AsyncDisposableStack();
    const { start } = await unpack(archiveOf(release), stack);
    const { admin, store } = await start("waiting");
    const { code, stdout } = await pinnace("ping", "web", "--admin", admin, "--store", store);
    assertEquals(code, 1);
    assertMatch(stdout, /FAILED +delivery +no istiod or Pilot is connected/);
  });
}

for (const release of FILE_ENDING_RELEASES) {
  fullTest(`released stores: ${release} knows how its files ended`, async () => {
    await using stack = new AsyncDisposableStack();
    const { read, start } = await unpack(archiveOf(release), stack);
    const unended = ENDING_FILES["unended.yaml"].replace("name: b", "name: c");
    const edge = await start("endings", { ...ENDING_FILES, "unended.yaml": unended });
    await edge.process.expect("the edit applies", async () => /name: c\n/.test(await served(edge)));
    // `b` stays, because it may have moved to the refused file.
    const objects = (await served(edge)).split("---\n").filter((one) => !/name: c\n/.test(one));
    const expected = read("expected/endings.yaml");
    assertEquals(objects.join("---\n"), expected);
    assertMatch(expected, /httpHeaderName: x-user/);
    const errors = (await edge.status()).findings.filter(({ severity }) => severity === "error");
    assertEquals(errors.map(({ rule }) => rule), ["config/cut-off"]);
    assertMatch(errors[0].file, /cut\.yaml$/);
  });

  Deno.test(`released stores: the reports of ${release} are read whole`, async () => {
    await using stack = new AsyncDisposableStack();
    const { path } = await unpack(archiveOf(release), stack);
    const sites = await new StateFile(FLEET_STATE, `${path}/receiver.store`, { files: disk })
      .load();
    const { objects } = JSON.parse(await Deno.readTextFile(clusterFixtureUrl(release)));
    const ofLeases = objects.flatMap(({ metadata }) =>
      metadata.annotations?.["pinnace/report"] ?? []
    );
    for (
      const reports of [
        sites.map(({ report }) => report),
        ofLeases.map((text) => JSON.parse(text)),
      ]
    ) {
      assertMatch(JSON.stringify(reports), /"failure":.*"groups":\[\{/);
      for (const report of reports) {
        const parsed = parseReport(JSON.stringify(report));
        // These two only ended the hold of a takeover, and held for one stream.
        delete report.files?.isAnswered;
        delete report.files?.firstDigest;
        assertObjectMatch(parsed, report);
      }
    }
  });
}

for (const release of PRIMARY_RELEASES) {
  fullTest(`released stores: ${release} keeps its primary and its spared endpoints`, async () => {
    await using stack = new AsyncDisposableStack();
    const { start } = await unpack(archiveOf(release), stack);
    const edge = await start("primary");
    assertEquals((await served(edge)).match(/127\.0\.77\.\d+/g), [PRIMARY, ...SPARED]);
    // Another weight than the stored one would end the connections to the primary.
    assertMatch(await routesOf(edge), /weight: 2\n/);
  });
}

for (const release of STANDBY_RELEASES) {
  fullTest(
    `released stores: ${release} keeps its second machines and a refused takeover`,
    async () => {
      await using stack = new AsyncDisposableStack();
      const { read, open } = await unpack(archiveOf(release), stack);
      const receiver = await (await Sites.create(stack, "shop")).prepareReceiver();
      await open("machines", receiver.running);
      const expected = read("expected/machines.yaml");
      assertEquals(await served(receiver.running), expected);
      const addresses = new Set(expected.match(/192\.0\.2\.\d/g));
      assertEquals(addresses, new Set(["192.0.2.2", "192.0.2.3", "192.0.2.4"]));
      await assertSecondMachines(receiver, release);

      const { alerts, sources } = await receiver.status();
      if (EDITION_RELEASES.includes(release)) {
        assertEquals(sources.filter(({ held }) => held), []);
        return;
      }
      assertMatch(alerts.find(({ kind }) => kind === "held").message, /remove 1 of 2 /);
      await receiver.confirm(sources.find(({ held }) => held).held.id);
      await receiver.expect(
        "the deletion",
        async () => !/till/.test(await served(receiver.running)),
      );
    },
  );

  fullTest(`released stores: ${release} keeps a move running`, async () => {
    await using stack = new AsyncDisposableStack();
    const { read, start } = await unpack(archiveOf(release), stack);
    const second = await start("second");
    assertEquals(await served(second), read("expected/second.yaml"));
    assertEquals((await routesOf(second)).match(/weight: \d+/g), Array(4).fill("weight: 50"));
    assertEquals((await served(await start("first"))).match(/192\.0\.2\.\d/g), ["192.0.2.1"]);
  });
}

for (const release of EDITION_RELEASES) {
  fullTest(`released stores: ${release} continues its TLS stages`, async () => {
    await using stack = new AsyncDisposableStack();
    const { start } = await unpack(archiveOf(release), stack);
    const edge = await start("encrypting");
    using istiod = new TlsIstiod();
    await istiod.connect(edge.address);
    await istiod.reaches(TLS_STAGES.after);
    assertEquals(istiod.history[0], TLS_STAGES.running);
    assertNotMatch(istiod.history.join("\n"), /8443 plain/);
  });

  // The edit is made before any connection, so only `editions.state` shows what it was edited from.
  fullTest(`released stores: ${release} tells a machine's edit from other files`, async () => {
    await using stack = new AsyncDisposableStack();
    const { open } = await unpack(archiveOf(release), stack);
    const sites = await Sites.create(stack, "shop");
    const receiver = await sites.prepareReceiver();
    await open("machines", receiver.running);
    await sites.join("rig", ["--second"], "rig2");
    await staysStandby(await sites.launch("rig2", filesOf("shop").rig2, false));

    await sites.join("osl", ["--second"], "osl2");
    const edited = filesOf("shop").osl2.map((one) => ({ ...one, endpoints: ["192.0.2.9"] }));
    const second = await sites.prepareEdge("osl2", edited, false);
    await open("second", second.running);
    await second.synced();
    assertMatch(await served(receiver.running), /192\.0\.2\.9/);
  });
}
