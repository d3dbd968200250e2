import { assertEquals, assertRejects, assertStringIncludes, assertThrows } from "@std/assert";
import { load } from "js-yaml";
import { VERSION } from "../../lib/base/util/version.ts";
import { NOTICES } from "../../scripts/notices.ts";
import { ASSETS, checkTag, finish, stage, TARGETS } from "../../scripts/release.ts";
import { folder } from "../app/cli/command.ts";
import { ROOT } from "../source_files.ts";

interface Job {
  readonly needs?: string | readonly string[];
  readonly permissions?: unknown;
  readonly strategy?: { readonly matrix: { readonly include: { readonly target: string }[] } };
}

const text = Deno.readTextFileSync(`${ROOT}/.github/workflows/release.yml`);
const workflow = load(text) as { permissions: unknown; jobs: Record<string, Job> };

Deno.test("release: the workflow builds every target, and uses only tasks that exist", () => {
  assertEquals(workflow.jobs["binary"]!.strategy!.matrix.include.map((one) => one.target), TARGETS);
  const { tasks } = JSON.parse(Deno.readTextFileSync(`${ROOT}/deno.json`));
  const used = [...text.matchAll(/deno task (?:--quiet )?(\S+)/g)].map(([, name]) => name!);
  assertEquals(used.filter((name) => !(name in tasks)), []);
  assertEquals(used.includes("test:all"), true, "a release runs every test at full size");
});

Deno.test("release: only the last job can write, and it waits for all others", () => {
  const { publish, ...others } = workflow.jobs;
  assertEquals(workflow.permissions, { contents: "read" });
  assertEquals(Object.values(others).filter((job) => "permissions" in job), []);
  const needed = (job: Job): string[] =>
    [job.needs ?? []].flat().flatMap((name) => [name, ...needed(others[name]!)]);
  assertEquals(needed(publish!).sort(), Object.keys(others).sort());
});

Deno.test("release: the tag must match the version", () => {
  checkTag(`v${VERSION}`);
  for (const tag of [VERSION, `v${VERSION}-rc1`, ""]) {
    assertThrows(() => checkTag(tag), Error, `the tag is ${tag}, but the version is v${VERSION}`);
  }
});

Deno.test("release: checksums are written only for a complete set of files", async () => {
  await using dist = await folder({
    "pinnace": "abc",
    "pinnace.exe": "abc",
    "pinnace.cdx.json": "{}",
    [NOTICES]: "",
  });
  const release = `${dist.path}/release`;
  await assertRejects(() => stage("sparc", dist.path), Error, "unknown target sparc");
  for (const target of TARGETS) await stage(target, dist.path);
  await assertRejects(() => finish(dist.path), Error, `pinnace-${VERSION}.tgz is missing`);
  for (const name of ASSETS.filter((one) => one.endsWith("gz"))) {
    await Deno.writeTextFile(`${release}/${name}`, "");
  }
  await finish(dist.path);
  const sums = await Deno.readTextFile(`${release}/SHA256SUMS`);
  assertEquals(sums.trim().split("\n").map((line) => line.slice(66)), ASSETS);
  const abc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"; // FIPS 180-2
  assertStringIncludes(sums, `${abc}  pinnace-${VERSION}-x86_64-pc-windows-msvc.exe\n`);
  await Deno.writeTextFile(`${release}/stray`, "");
  await assertRejects(() => finish(dist.path), Error, "stray is not part of a release");
});
