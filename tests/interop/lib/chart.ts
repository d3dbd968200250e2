/**
 * Runs Helm on the receiver chart.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { TempFolder } from "../../net/tls/certificates.ts";
import { binary } from "./binaries.ts";

export const CHART = fileURLToPath(
  new URL("../../../packaging/helm/pinnace-receiver", import.meta.url),
);

export type Values = Readonly<Record<string, unknown>>;

/** Runs `helm ARGS CHART` with the values and returns its standard output. Throws if it fails. */
export async function helm(args: readonly string[], values: Values): Promise<string> {
  await using home = await TempFolder.create();
  const file = await home.write("values.json", JSON.stringify(values));
  return await run([...args, CHART, "--values", file], home);
}

/** Runs `helm uninstall ARGS`, which waits for the chart's hook. */
export async function helmUninstall(args: readonly string[]): Promise<string> {
  await using home = await TempFolder.create();
  return await run(["uninstall", ...args], home);
}

async function run(args: string[], home: TempFolder): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(binary("helm"), {
    args,
    clearEnv: true,
    env: { HOME: home.path },
  }).output();
  const [out, err] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
  if (!success) throw new Error(`helm ${args.join(" ")}: ${err}${out}`);
  return out!;
}
