import { assert, assertEquals, assertNotMatch, assertStringIncludes } from "@std/assert";
import { load } from "js-yaml";
import { folder, pinnace } from "./app/cli/command.ts";
import { helmCommands } from "./helm_manual.ts";
import { blocks, section } from "./interop/lib/guide.ts";
import { ROOT } from "./source_files.ts";

Deno.test("docs: the ADR index lists every decision in order, under its number", () => {
  const folder = `${ROOT}/docs/contributing/adr`;
  const files = [...Deno.readDirSync(folder)].map(({ name }) => name)
    .filter((name) => name !== "README.md").sort();
  const list = Deno.readTextFileSync(`${folder}/README.md`);
  const rows = [...list.matchAll(/^\| \[(\d+)\]\(([^)]+)\)/gm)];
  assertEquals(rows.map(([, , file]) => file), files);
  rows.forEach(([, number, file], at) => {
    assertEquals([Number(number), Number(file!.slice(0, 4))], [at + 1, at + 1]);
    const title = Deno.readTextFileSync(`${folder}/${file}`).split("\n")[0]!;
    assert(title.startsWith(`# ${number}. `), `${file} has the title ${title}`);
  });
});

Deno.test("docs: the guide has the README's eight commands, which the cluster test runs", () => {
  const commandsOf = (page: string): string[] => {
    const text = Deno.readTextFileSync(`${ROOT}/${page}`);
    const blocks = [...text.matchAll(/```sh\n(.*?)\n```/gs)].map(([, block]) => block!);
    const lines = blocks.join("\n").replace(/ *#.*/g, "").split("\n").filter(Boolean);
    return lines.slice(lines.findIndex((line) => line.startsWith("docker build")));
  };
  const path = commandsOf("README.md");
  assertEquals(commandsOf("docs/getting-started.md"), path);
  const request = path.pop();
  assertEquals(request, "kubectl exec POD -- curl http://orders.shop.svc.cluster.local/");
  assertEquals(path.length, 8);
  // Without the flag, a Mac with Apple silicon builds an image that amd64 nodes cannot start.
  assert(path[0]!.includes(" --platform linux/amd64 "));
});

Deno.test("docs: one `helm` command applies all settings, so that none undoes another", () => {
  const [command, ...others] = helmCommands("install", "upgrade");
  assertEquals(others, []);
  assert(command!.includes(" --values receiver.yaml "));
  const notes = Deno.readTextFileSync(
    `${ROOT}/packaging/helm/pinnace-receiver/templates/NOTES.txt`,
  );
  for (const text of [command!, notes]) assertNotMatch(text, /--set|--reuse-values/);
});

Deno.test("docs: the guide's service for a VM has the host that its request calls", async () => {
  const guide = await section("getting-started.md", "Put a VM's service into a cluster");
  const [meshConfig, services] = blocks(guide, "yaml");
  assertStringIncludes(Deno.readTextFileSync(`${ROOT}/README.md`), meshConfig!);
  // `join` writes the invitation's namespace as the default.
  await using dir = await folder({ "pinnace.yaml": `defaults: { namespace: shop }\n${services}` });
  const { stdout } = await pinnace("render", `${dir.path}/pinnace.yaml`);
  const { spec } = load(stdout) as { spec: { hosts: string[]; ports: { number: number }[] } };
  assertStringIncludes(guide, `curl http://${spec.hosts[0]}/\n`);
  assertEquals(spec.ports.map(({ number }) => number), [80]);
});
