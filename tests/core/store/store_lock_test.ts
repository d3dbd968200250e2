import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import {
  holdStore,
  isStoreFree,
  lockStore,
  StoreLockedError,
} from "../../../lib/core/store/store_lock.ts";

const OWNER = { pid: 4711, host: "edge-1", started: "2026-01-02T03:04:05.000Z" };

async function inFolder(body: (folder: string) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir();
  try {
    await body(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

Deno.test("store lock: rejects a second locker and names the owner", () =>
  inFolder(async (folder) => {
    await using first = await lockStore(folder, OWNER);
    assertEquals([first.abandonedBy, first.unenforced], [undefined, undefined]);
    const second = { ...OWNER, pid: 4712 };
    const error = await assertRejects(() => lockStore(folder, second), StoreLockedError);
    assertEquals(error.owner, OWNER);
    for (const part of [folder, "4711", "edge-1", OWNER.started, "--store"]) {
      assertStringIncludes(error.message, part);
    }
  }));

Deno.test("store lock: a released lock is free and not reported as abandoned", () =>
  inFolder(async (folder) => {
    for (let i = 0; i < 3; i++) {
      await using lock = await lockStore(folder, OWNER);
      assertEquals(lock.abandonedBy, undefined);
    }
  }));

Deno.test("store lock: a released lock is free while another thread starts processes", () =>
  inFolder(async (folder) => {
    const script = `while (true) {
      await new Deno.Command("true").output();
      postMessage("started");
    }`;
    const url = `data:text/javascript,${encodeURIComponent(script)}`;
    const worker = new Worker(url, { type: "module" });
    let started = 0;
    worker.onmessage = () => started++;
    try {
      while (started < 300) {
        const lock = await lockStore(folder, OWNER);
        await lock[Symbol.asyncDispose]();
        const hold = await holdStore(folder);
        hold![Symbol.dispose]();
        assert(isStoreFree(folder));
      }
    } finally {
      worker.terminate();
    }
  }));

Deno.test("store lock: rejects a second locker even if the owner record is unreadable", () =>
  inFolder(async (folder) => {
    await using _ = await lockStore(folder, OWNER);
    for (const text of ["", "{", "null", "x".repeat(5000)]) {
      await Deno.writeTextFile(`${folder}/lock`, text);
      const error = await assertRejects(() => lockStore(folder, OWNER), StoreLockedError);
      assertEquals(error.owner, undefined);
      assertStringIncludes(error.message, "another process");
    }
  }));

Deno.test("store lock: SIGKILL frees the lock at once, and its last owner is reported", () =>
  inFolder(async (folder) => {
    const module = new URL("../../../lib/core/store/store_lock.ts", import.meta.url).href;
    const script = `const { lockStore } = await import(${JSON.stringify(module)});
      globalThis.lock = await lockStore(Deno.args[0], ${JSON.stringify(OWNER)});
      console.log("held");
      setInterval(() => {}, 1000);`;
    const child = new Deno.Command(Deno.execPath(), {
      args: ["eval", "--no-check", script, folder],
      stdout: "piped",
      stderr: "inherit",
    }).spawn();
    const reader = child.stdout.getReader();
    try {
      const { value } = await reader.read();
      assertStringIncludes(new TextDecoder().decode(value), "held");
      await assertRejects(() => lockStore(folder, OWNER), StoreLockedError, "4711");
    } finally {
      child.kill("SIGKILL");
      await reader.cancel();
      await child.status;
    }
    // A live process that reuses the dead owner's pid (here, this process) does not hold the lock.
    await Deno.writeTextFile(`${folder}/lock`, JSON.stringify({ ...OWNER, pid: Deno.pid }));
    await using lock = await lockStore(folder, OWNER);
    assert(lock.abandonedBy?.pid === Deno.pid);
  }));
