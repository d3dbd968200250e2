import { assert, assertEquals } from "@std/assert";
import { Daemon } from "../../../lib/app/daemon/daemon.ts";
import { disk } from "../../../lib/core/store/file_system.ts";
import { services } from "../../core/config/testdata/load_case.ts";
import { stub } from "../../stub.ts";
import { Peer, PEER_PROTOCOLS } from "./peer.ts";
import { Running } from "./running.ts";
import { readSnapshotFile, storedFiles } from "../../../lib/core/store/stored_file.ts";
import { fullTest } from "../../scale.ts";

const many = (count) => services(...Array.from({ length: count }, (_, i) => `s${i}`));

fullTest("early reload: a SIGHUP while the store is read does not bypass the guard", async () => {
  await using edge = await Running.start("in-process", many(40));
  await edge.end("SIGTERM");
  await edge.write(many(1));

  const loads = [];
  const { reload } = Daemon.prototype;
  using _recordLoads = stub(Daemon.prototype, "reload", function () {
    loads.push(reload.call(this));
    return loads.at(-1);
  });
  const { read } = disk;
  // The disk is slower than any load that the signal starts.
  using _slowDisk = stub(disk, "read", async (path, ...rest) => {
    if (path.startsWith(edge.store) && path.endsWith(".snapshot")) {
      edge.process.signal("SIGHUP");
      await Promise.all(loads);
    }
    return await read(path, ...rest);
  });
  await edge.run();
  await edge.logged(/snapshots are kept/);

  assert(loads.length > 0, "the signal reached the daemon");
  assertEquals((await edge.status()).alerts.map(({ kind }) => kind), ["held"]);
  using peer = await Peer.open(edge.address, PEER_PROTOCOLS.sotw);
  await edge.process.expect("the stored services are served", () => peer.held.size === 40);
  await edge.end("SIGTERM");
  const stored = storedFiles(edge.store).map((file) => readSnapshotFile(file).snapshot);
  assertEquals(stored.map(({ services }) => services.size), [40]);
});
