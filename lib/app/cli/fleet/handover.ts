/** The last section of `pinnace fleet SITE`: the commands that hand objects over to the site. */
import { RELEASE_STEP, REMOVE_METADATA } from "../../../base/model/adoption.ts";
import type { FleetSite } from "../../../base/model/fleet.ts";
import { KEEP_ANNOTATIONS } from "../../../kubernetes/sink/live/managers.ts";
import { CAPTURE_PREFIX } from "../../../sources/grants/captured_ports.ts";
import { cell, type TableLayout, textLine } from "../output/text_table.ts";

const INTRODUCTION = "These commands let the site replace objects that Pinnace does not manage. " +
  "Read them, run them in this order, and then remove the objects from their old manifests.";

/** The commands are unindented, and the lines between them are comments, so that a shell runs all. */
export function handoverLines({ problems }: FleetSite, layout: TableLayout): string[] {
  const commands = problems.flatMap((one) => one.commands ?? []);
  if (commands.length === 0) return [];
  const hasMetadata = commands.some((one) => one.includes(" --metadata "));
  const text = hasMetadata ? `${INTRODUCTION} But ${REMOVE_METADATA}.` : INTRODUCTION;
  const labelling = commands.findIndex((one) => one.startsWith("kubectl label "));
  const lines = [
    ...addressComments(commands, problems.flatMap((one) => one.addressCommands ?? [])),
    ...commands.toSpliced(labelling, 0, ...releaseComments(commands)),
  ];
  return ["", ...[cell("HANDOVER", "bold"), text, ...lines].map((one) => textLine([one], layout))];
}

function addressComments(commands: readonly string[], instead: readonly string[]): string[] {
  if (instead.length === 0) return [];
  const keeps = commands.some((one) => one.includes(CAPTURE_PREFIX))
    ? `The grants of ${CAPTURE_PREFIX}PORT.HOST below keep them that way.`
    : "To keep them that way, give their services addresses: [] at the site.";
  return [
    `Some entries have no addresses, and get all connections to their ports. ${keeps}`,
    "To give one an address instead, which only callers with DNS capture use, skip its part and run:",
    ...instead.map((command) => `  ${command}`),
  ].map((line) => `# ${line}`);
}

function releaseComments(commands: readonly string[]): string[] {
  return (["Helm", "Argo CD", "Flux"] as const)
    .filter((tool) => commands.some((one) => one.includes(KEEP_ANNOTATIONS[tool][0])))
    .map((tool) => `# For each object from ${tool}: ${RELEASE_STEP[tool]}.`);
}
