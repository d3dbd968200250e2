// timing: light
/**
 * Tests a Pinnace process whose store is on a real disk that is filled, made read-only, emptied and
 * unmounted.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { readSnapshotFile, storedFiles } from "../../lib/core/store/stored_file.ts";
import { Peer, PEER_PROTOCOLS } from "../app/daemon/peer.ts";
import { Running } from "../app/daemon/running.ts";
import { until } from "./lib/wait.ts";
import { processLaunch } from "../program.ts";

const DISK_SIZE = "512k";

/** Returns a config of `count` services. Their shared address identifies the revision. */
function services(address: string, count = 20): string {
  const one = (i: number) =>
    `  - name: service-${i}\n    ports: [443/GRPC]\n    endpoints: [${address}]\n`;
  return `services:\n${Array.from({ length: count }, (_, i) => one(i)).join("")}`;
}

async function system(command: string, ...args: string[]): Promise<void> {
  const { code, stderr } = await new Deno.Command(command, { args }).output();
  assertEquals(code, 0, `${command} ${args.join(" ")}: ${new TextDecoder().decode(stderr)}`);
}

/** Mounts a tmpfs at `place`. Disposing the result unmounts it. */
async function mounted(place: string): Promise<AsyncDisposable> {
  await Deno.mkdir(place);
  await system("mount", "-t", "tmpfs", "-o", `size=${DISK_SIZE}`, "tmpfs", place);
  const unmount = () => new Deno.Command("umount", { args: ["--lazy", place] }).output();
  return { [Symbol.asyncDispose]: async () => void await unmount() };
}

/** Writes to a file until the disk is completely full. */
async function fill(path: string): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const file = stack.adopt(await Deno.open(path, { write: true, create: true }), (f) => {
    f.close();
    return Promise.resolve();
  });
  for (const size of [65536, 4096, 512, 1]) {
    try {
      for (;;) await file.write(new Uint8Array(size));
    } catch (error) {
      assertMatch(String(error), /os error 28/);
    }
  }
}

Deno.test("store disk: keeps serving, alerts and recovers when the disk fails", async (t) => {
  await using pinnace = await Running.prepare(processLaunch());
  await using _ = await mounted(pinnace.store);
  await pinnace.write(services("192.0.2.1"));
  await pinnace.run();
  using peer = await Peer.open(pinnace.address, PEER_PROTOCOLS.delta);
  const served = (address: string) =>
    pinnace.process.expect(
      `the peer has ${address}`,
      () =>
        [...peer.held.values()].filter((held) => JSON.stringify(held).includes(address)).length ===
        20,
    );
  const alerts = async () =>
    (await pinnace.status()).alerts.map(({ kind }: { kind: string }) => kind) as string[];
  const writable = async () =>
    /^pinnace_store_writable(?:\{.*\})? (\d)$/m.exec((await pinnace.get("/metrics")).text)?.[1];
  /** Waits for the storeUnwritable alert and for its reason in the log. */
  const alerted = async (why: RegExp) => {
    await until("the alert", async () => (await alerts()).includes("storeUnwritable"));
    await pinnace.logged(why);
    assertEquals(await writable(), "0");
    assertEquals((await pinnace.get("/readyz")).status, 200);
  };
  /** Waits until the alert has cleared and the served snapshot is on disk. */
  const recovered = async () => {
    await until("no alert", async () => !(await alerts()).includes("storeUnwritable"));
    const { snapshot } = await pinnace.status();
    await until("the served snapshot is on disk", () => {
      const [newest] = storedFiles(pinnace.store);
      return newest !== undefined && readSnapshotFile(newest).snapshot.id === snapshot.id;
    });
    assertEquals(await writable(), "1");
  };
  await served("192.0.2.1");
  await recovered();

  await t.step("recovers from a full disk", async () => {
    await fill(`${pinnace.store}/ballast`);
    await pinnace.write(services("192.0.2.2"));
    await served("192.0.2.2");
    await alerted(/cannot save to the store.*os error 28.*free up disk space/);
    await Deno.remove(`${pinnace.store}/ballast`);
    await recovered();
  });

  await t.step("recovers from a read-only mount", async () => {
    // Use a bind mount, because a disk cannot be remounted read-only while a file is open for
    // writing.
    await system("mount", "--bind", pinnace.store, pinnace.store);
    await system("mount", "-o", "remount,bind,ro", pinnace.store);
    await pinnace.write(services("192.0.2.3"));
    await served("192.0.2.3");
    await alerted(/cannot save to the store.*os error 30.*remount the disk read-write/);
    await system("umount", pinnace.store);
    await recovered();
  });

  await t.step("saves again after the store is emptied", async () => {
    for (const { name } of Deno.readDirSync(pinnace.store)) {
      await Deno.remove(`${pinnace.store}/${name}`, { recursive: true });
    }
    await pinnace.logged(/state was missing from the store .* and has been saved again/);
    await recovered();
  });

  await t.step("saves to the mount point while unmounted, then to the disk", async () => {
    const disk = `${pinnace.folder}/disk`;
    await Deno.mkdir(disk);
    await system("mount", "--bind", pinnace.store, disk);
    await system("umount", "--lazy", pinnace.store);
    await recovered();
    await pinnace.write(services("192.0.2.4"));
    await served("192.0.2.4");
    await recovered();
    await system("mount", "--bind", disk, pinnace.store);
    await system("umount", "--lazy", disk);
    await until("the remounted disk has the served snapshot", async () => {
      const [newest] = storedFiles(pinnace.store);
      const { snapshot } = await pinnace.status();
      return newest !== undefined && readSnapshotFile(newest).snapshot.id === snapshot.id;
    });
  });

  await t.step("starts from the store after a crash with a broken config", async () => {
    await pinnace.end("SIGKILL");
    await pinnace.write("services: [{ nmae: x }]\n");
    await pinnace.run();
    using late = await Peer.open(pinnace.address, PEER_PROTOCOLS.sotw);
    await pinnace.process.expect("the peer has 20 services", () => late.held.size === 20);
    assert(JSON.stringify([...late.held.values()]).includes("192.0.2.4"));
    await pinnace.end("SIGKILL");
  });

  await t.step(
    "starts from a read-only disk and saves once it is writable",
    async () => {
      await system("mount", "--bind", pinnace.store, pinnace.store);
      await system("mount", "-o", "remount,bind,ro", pinnace.store);
      await pinnace.run();
      using late = await Peer.open(pinnace.address, PEER_PROTOCOLS.sotw);
      await pinnace.process.expect("the peer has 20 services", () => late.held.size === 20);
      assertEquals((await pinnace.status()).store.durable, false);
      await pinnace.write(services("192.0.2.5"));
      await pinnace.process.expect(
        "the peer has the change",
        () => [...late.held.values()].every(([address]) => address === "192.0.2.5"),
      );
      await system("umount", pinnace.store);
      await until(
        "the store is durable",
        async () => (await pinnace.status()).store.durable === true,
      );
      await recovered();
      assertEquals((await pinnace.end("SIGTERM")).code, 0);
      const [newest] = storedFiles(pinnace.store);
      const { snapshot } = readSnapshotFile(newest!);
      assert(snapshot.services.size === 20);
    },
  );
});
