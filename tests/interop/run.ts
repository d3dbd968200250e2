/**
 * `deno task interop [--full] [--build-only] [FILE…] [options of deno test]` builds the peers and
 * runs the interop tests, in their short form unless `--full` is given. The default is all files,
 * except that the short form leaves out `soak`. It ends by naming what it left out, and the value of
 * `VARIANT` that repeats its choice of clients and protocol variants.
 *
 * If a peer cannot be built, the task reports it and skips its tests. If `CI` is set, the task
 * fails instead. If the machine cannot run a Kubernetes node, the task says that it left out the
 * tests that need one, or fails if one of them was named.
 *
 * @module
 */
import { basename } from "node:path";
import { fileURLToPath } from "node:url";
import { print, runScript } from "../../scripts/script.ts";
import type { Job } from "../runner/jobs.ts";
import { runSuite } from "../runner/suite.ts";
import { FULL } from "../scale.ts";
import { variantKey } from "../variant.ts";
import { ALL, buildPeers } from "./lib/build.ts";
import { missingForNode, NODE_PEERS } from "./lib/node_peers.ts";
import { RELEASE_PEERS } from "./lib/releases.ts";
import { type Timing, timingIn, TIMINGS } from "./lib/timing.ts";

const FOLDER = fileURLToPath(new URL(".", import.meta.url));
const SUFFIX = "_test.ts";

/** The number of files of each kind that run at once. Those that are timed then fit into two cores. */
const WIDTHS: Readonly<Record<Timing, number>> = { heavy: 1, light: 2, none: 4 };

/** The longest files start first, so that none of them runs alone at the end. */
const LONG = [
  "soak",
  "requests",
  "kubernetes_sink",
  "kubernetes_receiver",
  "nacos",
  "git",
  "databases",
  "service",
  "two_machines",
  "ping_from",
  "waypoint",
  "network",
  "recipes",
  "dubbo",
  "tunnel",
  "kubernetes_mesh",
  "backends",
  "merge",
  "confinement",
  "guide",
  "enrolment",
  "ambient",
  "install",
  "isolation",
  "alert_rules",
  "receiver",
  "receiver_comparison",
  "tls_matrix",
  "status_page",
];

/**
 * These boot systemd, the first also a Kubernetes node. At full size they run alone, because a large
 * push would leave the others no CPU time.
 */
const WITH_SYSTEMD = ["requests", "service", "git"];

/** These are endurance tests at any size. They run with `--full`, or if named. */
const FULL_ONLY = ["soak"];

/** These download packages. */
const ONLINE = ["install", "sarif"];

/** These save CPU time in the test process. Pinnace's own processes have its usual flags. */
const V8_FLAGS = "--v8-flags=--single-threaded-gc,--min-semi-space-size=16";

const OWN_FLAGS = ["--full", "--build-only"];

function pathOf(name: string): string {
  return `${FOLDER}${name}${SUFFIX}`;
}

function timingOf(name: string): Timing {
  return timingIn(Deno.readTextFileSync(pathOf(name)), `tests/interop/${name}${SUFFIX}`);
}

/** Returns the names of the chosen files, or else of all, in the order in which they start. */
function selectFiles(chosen: readonly string[]): string[] {
  const all = [...Deno.readDirSync(FOLDER)]
    .filter(({ name }) => name.endsWith(SUFFIX))
    .map(({ name }) => basename(name, SUFFIX));
  const unknown = chosen.find((name) => !all.includes(name));
  if (unknown !== undefined) {
    throw new Error(
      `there is no tests/interop/${unknown}${SUFFIX}; correct the name, or join an option's value with =`,
    );
  }
  const ordered = new Set([...LONG, ...all.sort()]);
  return [...ordered].filter((name) => chosen.length === 0 || chosen.includes(name));
}

/** Prints the line when the task ends. `.ci/run` repeats it in its summary. */
function reportNotRun(reason: string): void {
  addEventListener("unload", () => print(`not run: ${reason}`));
}

function leaveOutFullOnly(names: string[]): string[] {
  for (const name of FULL_ONLY) reportNotRun(`the test \`${name}\` needs --full`);
  return names.filter((name) => !FULL_ONLY.includes(name));
}

/** Fixes the choice of variants for all jobs, so that a commit during the run does not change it. */
function prepareShortForm(): void {
  const key = variantKey();
  Deno.env.set("VARIANT", key);
  addEventListener("unload", () => print(`variants: VARIANT=${key} repeats this run's choice`));
}

/** Returns the files that this machine can run. Throws if it cannot run a chosen one. */
async function leaveOutImpossible(names: string[], chosen: readonly string[]): Promise<string[]> {
  const demanding = names.filter((name) => WITH_SYSTEMD.includes(name));
  const missing = demanding.length > 0 ? await missingForNode() : undefined;
  if (missing === undefined) return names;
  for (const name of demanding) {
    const reason = `the test \`${name}\` needs ${missing}`;
    if (chosen.includes(name)) throw new Error(reason);
    reportNotRun(reason);
  }
  return names.filter((name) => !demanding.includes(name));
}

async function preparePeers(
  areRequired: boolean,
  hasNode: boolean,
): Promise<void> {
  const releases = RELEASE_PEERS.slice(-1);
  const failures = [
    ...await buildPeers(print, { ...ALL, releases }),
    ...hasNode ? await buildPeers(print, NODE_PEERS) : [],
  ];
  for (const [reason, group] of Map.groupBy(failures, ({ reason }) => reason)) {
    print(`cannot build ${group.map(({ peer }) => peer.binary).join(", ")}: ${reason}`);
  }
  if (failures.length === 0) return;
  if (areRequired) throw new Error("some peers are missing");
  print("skipping the tests of those peers");
}

async function main(args: readonly string[]): Promise<void> {
  const chosen = args.filter((arg) => !arg.startsWith("-")).map((arg) => basename(arg, SUFFIX));
  const isBuildOnly = args.includes("--build-only");
  const isFull = args.includes("--full");
  const isShort = !isFull && !FULL;
  const selected = selectFiles(chosen);
  if (isShort && !isBuildOnly) prepareShortForm();
  const possible = await leaveOutImpossible(selected, chosen);
  const hasNode = possible.some((name) => WITH_SYSTEMD.includes(name));
  await preparePeers(isBuildOnly || Boolean(Deno.env.get("CI")), hasNode);
  if (isBuildOnly) return print("the peers are ready in tests/interop/bin");

  const names = isShort && chosen.length === 0 ? leaveOutFullOnly(possible) : possible;
  if (names.includes("ambient") && !Deno.env.get("ZTUNNEL")) {
    const reason = "the requests of the test `ambient` need a ztunnel binary in ZTUNNEL";
    reportNotRun(reason);
  }
  if (isFull) Deno.env.set("TEST_FULL", "1");
  const options = args.filter((arg) => arg.startsWith("-") && !OWN_FLAGS.includes(arg));
  const jobOf = (name: string): Job => ({
    name,
    args: ["test", V8_FLAGS, "--allow-all", "--no-check", ...options, pathOf(name)],
    isOnline: ONLINE.includes(name),
    isBackground: timingOf(name) === "none",
  });
  const alone = isFull ? names.filter((name) => WITH_SYSTEMD.includes(name)) : [];
  const groups = TIMINGS.map((timing) => ({
    jobs: names.filter((name) => timingOf(name) === timing && !alone.includes(name)).map(jobOf),
    width: WIDTHS[timing],
  }));
  await runSuite(groups, [{ jobs: alone.map(jobOf), width: 1 }]);
}

await runScript(() => main(Deno.args));
