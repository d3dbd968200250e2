/** Runs the smoke test on Deno for Linux arm64, with QEMU's user-mode emulation. */
import { assertStringIncludes } from "@std/assert";
import { join } from "node:path";
import { ENTRY } from "../../scripts/compile.ts";
import { smoke } from "../app/cli/smoke.ts";
import { TempFolder } from "../core/net/tls/certificates.ts";
import { unpackDebian } from "../interop/lib/debian.ts";
import { step } from "../interop/lib/installs.ts";
import { bundleArguments } from "./bundle_arguments.ts";
import { fetchOnce, foreignDeno } from "./downloads.ts";

const PACKAGES = ["qemu-user-static", "libc6-arm64-cross", "libgcc-s1-arm64-cross"];

/** That of a Raspberry Pi 4. With QEMU's default, a start takes three times as long. */
const CPU = "cortex-a72";

/** `bundle` is the folder of the bundled program. */
export async function smokeOnArm64(bundle: string): Promise<void> {
  const deno = await foreignDeno("@deno/linux-arm64-glibc", "deno");
  const root = await fetchOnce("qemu", PACKAGES, (path) => unpackDebian(PACKAGES, path));
  const command = join(root, "usr/bin/qemu-aarch64-static");
  const emulated = ["-cpu", CPU, "-L", join(root, "usr/aarch64-linux-gnu"), deno];
  assertStringIncludes(await step(root, command, [...emulated, "--version"]), "aarch64");

  await using folder = await TempFolder.create();
  await smoke({
    command,
    args: [...emulated, ...bundleArguments(join(bundle, ENTRY))],
    cwd: folder.path,
    // The code cache must not mix with that of this machine's own Deno.
    env: { DENO_DIR: folder.at("cache"), DENO_NO_UPDATE_CHECK: "1" },
  });
}
