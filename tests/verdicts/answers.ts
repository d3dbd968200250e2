/**
 * Asks Pinnace as a user would, through its commands and pages.
 *
 * @module
 */
import type { Json } from "../comparison/memory_api.ts";
import { type Process, runCommand } from "../comparison/process.ts";
import type { Deployment } from "./deployment.ts";
import { type SiteName, SITES } from "./events.ts";
import { SERVICE_NAMES } from "./files.ts";

/** The result of a command that people or jobs wait for. */
export interface Gate {
  readonly passes: boolean;
  /** What it has printed about its failure. */
  readonly text: string;
}

export interface FleetGate extends Gate {
  /** What it says of each site that it fails. */
  readonly failing: ReadonlyMap<SiteName, string>;
}

export interface Preview extends FleetGate {
  /** What it cannot know about each site. */
  readonly unknown: ReadonlyMap<SiteName, string>;
}

/** What `status` and the overview page of one instance say. */
export interface Displays {
  readonly status: string;
  readonly hasProblem: boolean;
  readonly isStandby: boolean;
  /** The services that the status marks. */
  readonly needAttention: readonly string[];
  /** The titles of the page's alerts. */
  readonly alerts: readonly string[];
}

const ONCE = ["--wait", "--timeout", "0"];

export async function statusWait({ time }: Deployment, edge: Process): Promise<Gate> {
  const { ended, stderr } = await runCommand(time, ["status", ...ONCE, ...edge.adminFlags]);
  return { passes: ended!.success, text: stderr.replace(/^warning: .*\n( .*\n)*/gm, "") };
}

export async function fleetWait(deployment: Deployment): Promise<FleetGate> {
  const files = ["--files", deployment.repository];
  const { passes, json } = await askReceiver(deployment, "fleet", ...files, ...ONCE);
  return gateOf(passes, json.waitingFor.map(({ name, lacks }: Json) => [name, lacks]));
}

export async function preview(deployment: Deployment): Promise<Preview> {
  const { passes, json } = await askReceiver(deployment, "check", "--files", deployment.repository);
  const failing = json.sites.filter(({ result }: Json) => result === "fails")
    .map(({ name, problems }: Json) => [name, JSON.stringify(problems)]);
  const unknown = json.sites.map(({ name, unknown }: Json) => [name, unknown.join("; ")]);
  const gate = gateOf(passes, failing);
  const text = `${gate.text}\nnot known: ${unknown.join(" | ")}`;
  return { ...gate, text, unknown: new Map(unknown) };
}

/** Returns the sites that `fleet --problems` lists, with their problems. */
export async function fleetProblems(deployment: Deployment): Promise<Map<SiteName, string>> {
  const { json } = await askReceiver(deployment, "fleet", "--problems");
  return new Map(json.sites.map(({ name, state, problems }: Json) => [
    name,
    [state, ...problems.map(({ message }: Json) => message)].join("; "),
  ]));
}

export async function displays({ time }: Deployment, instance: Process): Promise<Displays> {
  const { ended, stdout, stderr } = await runCommand(time, ["status", ...instance.adminFlags]);
  if (!ended!.success) throw new Error(`pinnace status has failed:\n${stderr}`);
  const { services, sinks } = JSON.parse(await instance.admin("GET", "/api/v1/status"));
  const page = await instance.admin("GET", "/ui/");
  const cards = page.matchAll(/<article class="alert (?:bad|warn)">.*?<h3>(.*?)<\/h3>/gs);
  return {
    status: stdout,
    hasProblem: !stdout.includes("no known problem"),
    isStandby: sinks.some(({ links }: Json) => links.some((one: Json) => one.isStandby)),
    needAttention: services.listed.filter((one: Json) => one.needsAttention)
      .map(({ name }: Json) => name.split("/")[1]),
    alerts: Array.from(cards, ([, title]) => title!),
  };
}

/** Returns the services that a text names, also as part of the name of an object or a host. */
export function servicesIn(text: string): string[] {
  return [...SERVICE_NAMES].filter((name) => new RegExp(`(?<![\\w-])${name}\\b`).test(text));
}

export function sitesIn(text: string): SiteName[] {
  return SITES.filter((site) => new RegExp(`\\b${site}\\b`).test(text));
}

async function askReceiver(
  { time, receiver }: Deployment,
  ...args: string[]
): Promise<{ passes: boolean; json: Json }> {
  const { ended, stdout, stderr } = await runCommand(time, [...args, "-ojson", ...receiver!.flags]);
  if (!stdout.startsWith("{")) throw new Error(`pinnace ${args[0]} has no result:\n${stderr}`);
  return { passes: ended!.success, json: JSON.parse(stdout) };
}

function gateOf(passes: boolean, failing: [SiteName, string][]): FleetGate {
  return {
    passes,
    failing: new Map(failing),
    text: failing.map((one) => one.join(": ")).join("\n"),
  };
}
