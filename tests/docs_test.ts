import { assert, assertEquals, assertNotMatch } from "@std/assert";
import { helmCommands } from "./helm_manual.ts";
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

Deno.test("docs: other pages have the README's eight commands, which the cluster test runs", () => {
  const commandsOf = (page: string): string[] => {
    const text = Deno.readTextFileSync(`${ROOT}/${page}`);
    const blocks = [...text.matchAll(/```sh\n(.*?)\n```/gs)].map(([, block]) => block!);
    const lines = blocks.join("\n").replace(/ *#.*/g, "").split("\n").filter(Boolean);
    return lines.slice(lines.findIndex((line) => line.startsWith("docker build")));
  };
  const path = commandsOf("README.md");
  const request = path.pop();
  assertEquals(request, "kubectl exec POD -- curl http://orders.shop.svc.cluster.local/");
  assertEquals(path.length, 8);
  // Without the flag, a Mac with Apple silicon builds an image that amd64 nodes cannot start.
  assert(path[0]!.includes(" --platform linux/amd64 "));
  assertEquals(commandsOf("docs/getting-started.md").slice(0, 8), path);
  assertEquals(
    commandsOf("packaging/helm/pinnace-receiver/README.md").slice(0, 5),
    path.slice(0, 5),
  );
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
