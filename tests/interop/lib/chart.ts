/**
 * Runs Helm on the receiver chart.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { TempFolder } from "../../core/net/tls/certificates.ts";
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

/** Runs a line of shell in a folder that has `packaging/`, as a checkout does. */
export async function inCheckout(
  folder: TempFolder,
  line: string,
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  const packaging = folder.at("packaging");
  if (!existsSync(packaging)) await Deno.symlink(resolve(CHART, "../.."), packaging);
  const PATH = `${dirname(binary("helm"))}:${Deno.env.get("PATH")}`;
  return await outputOf("sh", {
    args: ["-c", line],
    cwd: folder.path,
    env: { HOME: folder.path, PATH, ...env },
  });
}

function run(args: string[], home: TempFolder): Promise<string> {
  return outputOf(binary("helm"), { args, env: { HOME: home.path } });
}

async function outputOf(program: string, options: Deno.CommandOptions): Promise<string> {
  const command = new Deno.Command(program, { ...options, clearEnv: true });
  const { success, stdout, stderr } = await command.output();
  const [out, err] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
  if (!success) throw new Error(`${basename(program)} ${options.args?.join(" ")}: ${err}${out}`);
  return out!;
}
