import { assertEquals } from "@std/assert";
import { fileURLToPath } from "node:url";
import { PERMISSIONS } from "../../../../packaging/runtime_flags.js";
import { fullTest } from "../../../scale.ts";

fullTest(
  "file limit: is found without /proc, and ports and workers survive a shortage",
  async () => {
    const script = fileURLToPath(new URL("./shortage_steps.ts", import.meta.url));
    const deno = [Deno.execPath(), "run", "--quiet", "--no-check", ...PERMISSIONS, script, "512"];
    const { stdout, stderr } = await new Deno.Command("sh", {
      args: ["-c", 'ulimit -n 512; exec "$@"', "sh", ...deno],
      signal: AbortSignal.timeout(60_000),
    }).output();
    const decoder = new TextDecoder();
    assertEquals(decoder.decode(stdout), "budget\nports\nworkers\n", decoder.decode(stderr));
  },
);
