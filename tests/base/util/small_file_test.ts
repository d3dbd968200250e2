import { assert, assertEquals } from "@std/assert";
import { denial, readSmallFile } from "../../../lib/base/util/small_file.ts";
import { readSystemCas } from "../../../lib/core/net/tls/system_roots.ts";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { makeFifo } from "../../fifo.ts";

Deno.test("small file: allocates for the file's size, not for the limit", async () => {
  await using folder = await TempFolder.create();
  const path = folder.at("token");
  await Deno.writeTextFile(path, "secret\n");
  let bytes = 0;
  const before = globalThis.Uint8Array;
  globalThis.Uint8Array = new Proxy(before, {
    construct(target, [first, ...rest], of) {
      if (typeof first === "number") bytes += first;
      return Reflect.construct(target, [first, ...rest], of);
    },
  });
  try {
    assertEquals(await readSmallFile(path, 8 * 1024 * 1024), { ok: true, text: "secret\n" });
  } finally {
    globalThis.Uint8Array = before;
  }
  assert(bytes < 1000, `${bytes} bytes were allocated`);
});

Deno.test("small file: reads a file up to the limit and rejects a larger one", async () => {
  await using folder = await TempFolder.create();
  const path = folder.at("file");
  for (const length of [0, 1, 99, 100]) {
    await Deno.writeTextFile(path, "x".repeat(length));
    assertEquals(await readSmallFile(path, 100), { ok: true, text: "x".repeat(length) });
  }
  await Deno.writeTextFile(path, "x".repeat(101));
  const reason = "is larger than 100 bytes";
  assertEquals(await readSmallFile(path, 100), { ok: false, missing: false, reason });
});

Deno.test("small file: reads a growing file completely, or rejects it over the limit", async () => {
  await using folder = await TempFolder.create();
  const path = folder.at("file");
  await Deno.writeTextFile(path, "x".repeat(5000));
  const { stat } = Deno;
  Deno.stat = async (at) => ({ ...await stat(at), size: 3 }); // simulates growth after stat
  try {
    assertEquals(await readSmallFile(path, 5000), { ok: true, text: "x".repeat(5000) });
    const reason = "is larger than 4999 bytes";
    assertEquals(await readSmallFile(path, 4999), { ok: false, missing: false, reason });
  } finally {
    Deno.stat = stat;
  }
});

Deno.test("system CAs: caches the file until it changes", async () => {
  await using folder = await TempFolder.create();
  const path = folder.at("ca.crt");
  const write = async (text: string, at: number, to = path) => {
    await Deno.writeTextFile(to, text);
    await Deno.utime(to, at, at);
  };
  const { open } = Deno;
  let opened = 0;
  Deno.open = (...args) => {
    opened++;
    return open(...args);
  };
  try {
    const read = () => readSystemCas(() => path);
    await write("one", 1_700_000_000);
    assertEquals([await read(), await read(), opened], ["one", "one", 1]);
    await write("two", 1_700_000_001);
    assertEquals([await read(), await read(), opened], ["two", "two", 2]);
    await write("six", 1_700_000_001, folder.at("new"));
    await Deno.rename(folder.at("new"), path);
    assertEquals([await read(), opened], ["six", 3]);
    await Deno.writeTextFile(path, "ten"); // too recent to cache, given the mtime resolution
    assertEquals([await read(), await read(), opened], ["ten", "ten", 5]);
  } finally {
    Deno.open = open;
  }
});

Deno.test("small file: reads a pipe only on request, up to the limit", async () => {
  await using folder = await TempFolder.create();
  // Each read has its own pipe. A child that another test forks holds the previous reader's
  // descriptor until it executes, so a second writer could end before the second reader opens.
  const read = async (text: string) => {
    const path = makeFifo(folder.at(text));
    const writer = new Deno.Command("sh", { args: ["-c", 'printf "$1" > "$0"', path, text] });
    return (await Promise.all([readSmallFile(path, 8, { pipes: true }), writer.output()]))[0];
  };
  assertEquals((await readSmallFile(makeFifo(folder.at("unread")), 8)).ok, false);
  assertEquals(await read("secret"), { ok: true, text: "secret" });
  assertEquals((await read("more than eight")).ok, false);
});

Deno.test("small file: a denied read names the owner, the mode and the remedy", async () => {
  await using folder = await TempFolder.create();
  const path = await folder.write("my key", "");
  await Deno.chmod(path, 0o600);
  const { uid, gid } = await Deno.stat(path);
  const { reason, remedy } = await denial(path);
  assertEquals(reason, `is not readable by this user (owner uid ${uid}, group ${gid}, mode 0600)`);
  assert(remedy!.endsWith(`chgrp GROUP '${path}' && chmod g+r '${path}'`), remedy);
  assert((await denial(folder.at("hidden/key"))).reason.includes(`the folder ${folder.path} has`));
});
