/**
 * Follows "Try it" in the README, with the service at its top. It needs the default ports.
 *
 * @module
 */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { ROOT } from "../../source_files.ts";
import { Machine } from "../recipes/machine.ts";
import { blocks } from "./guide.ts";
import { HttpUpstream } from "./upstreams.ts";

const README = await Deno.readTextFile(`${ROOT}/README.md`);
const trial = README.split("\n## Try it\n")[1]!.split("\n## ")[0]!;
const [setUp, use] = blocks(trial, "sh").map((block) => block.trimEnd().split("\n"));
const [, stop] = /`(kill .*?)`/.exec(trial)!;
assert([...setUp!, ...use!].flatMap((line) => line.split(" | ")).length <= 8);

await using machine = await Machine.create();
await using _first = new HttpUpstream({ name: "first", port: 8080 });
await using _second = new HttpUpstream({ name: "second", port: 8081 });
await machine.folder.write("service.yaml", blocks(README, "yaml")[0]!);
const [wait, ping, curl] = use!.slice(-3);
const request = [
  wait,
  `${ping} | tee pinged`,
  curl!.replace("URL", "$(grep -oP 'call it at \\K\\S+' pinged)"),
];
// One shell runs all lines without a pause, as when they are pasted.
const script = [
  `trap '${stop}; wait' EXIT`,
  ...setUp!,
  "sed -i '$d' fra/pinnace.yaml && cat service.yaml >> fra/pinnace.yaml",
  ...use!.slice(0, -3),
  ...request,
  "sed -i s/8080/8081/ fra/pinnace.yaml",
  ...request,
];
await machine.folder.write("trial.sh", script.join("\n"));
const printed = await machine.run("bash -e -o pipefail trial.sh");
assertEquals(printed.match(/(?<="who":")\w+/g), ["first", "second"], printed);
assertMatch(printed, /no mesh is connected yet/);
// The logs must not bury the result, and no istiod is there to be advised on.
assertNotMatch(printed, /\bINFO\b/);
assertNotMatch(await machine.run("cat receiver.log"), /istiod/);
