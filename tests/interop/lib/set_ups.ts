/**
 * The guide is written for the chart's receiver and for sites under systemd. These functions adapt
 * its commands to other set-ups, by the rules that they read from the manual.
 *
 * @module
 */
import { assert, assertStringIncludes } from "@std/assert";
import { section } from "./guide.ts";

const WITHOUT_SYSTEMD = await section("install.md", "Without systemd");
assertStringIncludes(WITHOUT_SYSTEMD, "- Leave out every other `sudo` and `service install`.");
const REPLACEMENTS = [...WITHOUT_SYSTEMD.matchAll(/^- In place of `(.+?)`, write `(.+?)`/gm)];

const SINGLE_RECEIVER = await section("single-receiver.md", "Adapt the guide's commands");
const [, OMITTED_FLAG] = /^- Leave out `(.+?)`/m.exec(SINGLE_RECEIVER)!;

/** Applies the rule "Add FLAG to COMMANDS" of a section, to the commands that name no file yet. */
function withConfig(commands: string, rules: string, folder: string): string {
  const [, flag, list] = /^- Add `(.+?)` to (.+?)\.$/ms.exec(rules)!;
  const names = [...list!.matchAll(/`(\w+)`/g)].map(([, name]) => name);
  const command = new RegExp(`^pinnace (${names.join("|")})\\b(?!.*\\.yaml).*`, "gm");
  return commands.replace(command, `$& ${flag!.replace(/\w+(?=\/)/, folder)}`);
}

/** Adapts a site's commands to a Pinnace that was started by hand, with its file in `folder`. */
export function withoutSystemd(commands: string, folder = "fra"): string {
  let adapted = commands;
  for (const [, printed, written] of REPLACEMENTS) {
    adapted = adapted.replaceAll(printed!, written!.replace("fra", folder));
  }
  adapted = adapted.replace(/^sudo pinnace service install$/gm, "");
  return adapted.replace(/^sudo (.*)/gm, (_, line) => withConfig(line, WITHOUT_SYSTEMD, folder));
}

/** Adapts the workstation's commands to a single receiver, with its file in `folder`. */
export function onSingleReceiver(commands: string, folder = "receiver"): string {
  return withConfig(commands.replaceAll(` ${OMITTED_FLAG}`, ""), SINGLE_RECEIVER, folder);
}

/** Returns the command that the manual gives a single receiver for a task. */
export function singleReceiverCommand(start: string): string {
  const commands = [...SINGLE_RECEIVER.matchAll(/\| `([^`]+)`/g)].map(([, command]) => command!);
  const command = commands.find((one) => one.startsWith(start));
  assert(command !== undefined, `docs/single-receiver.md has no command "${start}"`);
  return command;
}
