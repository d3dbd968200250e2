/** Compares two configurations, with the command or only by their settings. */
import { assertEquals } from "@std/assert";
import { diffSettings } from "../../../../lib/app/cli/diff/settings.ts";
import type { FieldChange } from "../../../../lib/core/convert/field_changes.ts";
import { folder, pinnace } from "../command.ts";

export function changes(before: object, after: object): FieldChange[] {
  const [old, now] = [before, after].map((settings) => (
    { written: [{ file: "", path: [], settings }], services: [] }
  ));
  return diffSettings(old, now);
}

export async function run(
  before: string,
  after: string,
  ...flags: string[]
): ReturnType<typeof pinnace> {
  await using dir = await folder({ "old.yaml": `${before}\n`, "new.yaml": `${after}\n` });
  return await pinnace("diff", `${dir.path}/old.yaml`, `${dir.path}/new.yaml`, ...flags);
}

/** Returns the lines below "~ settings". */
export async function linesOf(before: string, after: string): Promise<string[]> {
  const { code, stdout, stderr } = await run(before, after);
  const lines = /^~ settings\n((?: {4}.*\n)*)/m.exec(stdout)?.[1].split("\n").slice(0, -1) ?? [];
  assertEquals(code, lines.length > 0 ? 1 : 0, stdout + stderr);
  return lines.map((line) => line.trim());
}
