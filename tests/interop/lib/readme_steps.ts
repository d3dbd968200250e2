/**
 * Follows "Try it" in the README, with the file at its top. It needs the default ports.
 *
 * @module
 */
import { assert, assertNotMatch, assertStringIncludes } from "@std/assert";
import { ROOT } from "../../source_files.ts";
import { Machine } from "../recipes/machine.ts";
import { blocks } from "./guide.ts";

const README = await Deno.readTextFile(`${ROOT}/README.md`);
const trial = README.split("\n## Try it\n")[1]!;
const [commands] = blocks(trial, "sh");
const [shown] = blocks(trial, "text");
const [, stop] = /`(kill .*?)`/.exec(trial)!;

await using machine = await Machine.create();
await machine.folder.write("pinnace.yaml", blocks(README, "yaml")[0]!);
// One shell runs all lines without a pause, as when they are pasted.
const script = `trap '${stop}; wait' EXIT\n${commands}pinnace check pinnace.yaml > checked\n`;
await machine.folder.write("trial.sh", script);
await machine.run("bash -e trial.sh > printed 2> errors");
const printed = await machine.run("cat printed");
assert(printed.endsWith(shown!), printed);
// The logs must not bury the result.
assertNotMatch(await machine.run("cat printed errors"), /\bINFO\b/);
assertStringIncludes(await machine.run("cat checked"), "passed");
