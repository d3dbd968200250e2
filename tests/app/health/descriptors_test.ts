import { assertEquals } from "@std/assert";
import { spareDescriptors } from "../../../lib/core/net/listen/open_files.ts";

Deno.test("health checks: spare descriptors exclude connections and the runtime's reserve", () => {
  const spare = (limit: string) => spareDescriptors(() => `Max open files ${limit} ${limit} files`);
  assertEquals(["64", "1024", "20000", "unlimited"].map(spare), [0, 0, 1808, undefined]);
});
