import { assertEquals } from "@std/assert";
import { setImmediate } from "node:timers/promises";
import { LoadedFiles } from "../../../../lib/app/daemon/fleet/loaded_files.ts";

const CLEAN = { id: 1, ok: true, kept: [], settings: { sinks: [{}] } };

Deno.test("loaded files: a digest appears only once its own load is published", async () => {
  const published = Promise.withResolvers<void>();
  let hashed = { load: 1, text: "first" };
  const files = new LoadedFiles({
    flushed: () => published.promise,
    digest: () => Promise.resolve(hashed),
  });
  const after = async (load: object) => {
    files.loaded({ ...CLEAN, ...load });
    await setImmediate();
    return files.state;
  };
  assertEquals(await after({}), { obstacle: "loading" });
  published.resolve();
  await setImmediate();
  assertEquals(files.state, { digest: "first" });

  // The worker has already read files whose result has not arrived.
  hashed = { load: 3, text: "third" };
  assertEquals(await after({ id: 2 }), { obstacle: "loading" });
  assertEquals(await after({ id: 3, unfinished: { files: ["a"] } }), { obstacle: "loading" });
  assertEquals(await after({ id: 3, kept: ["a"] }), { obstacle: "loading" });
  files.loaded({ ...CLEAN, id: 3 });
  assertEquals(await after({ id: 4, ok: false }), { obstacle: "errors" });
});
