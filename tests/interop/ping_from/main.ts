/**
 * Starts every case's service, checks that it works, changes it, and compares the verdict of
 * `ping --from` with real requests. `ping_from_test.ts` starts this script in a network namespace of
 * its own.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { type PingReport, pingSchema } from "../../../lib/app/daemon/ping/report.ts";
import { forEachConcurrently } from "../../../lib/base/util/semaphore.ts";
import { runsInFull } from "../../scale.ts";
import { SEED } from "../../seed.ts";
import { AmbientMesh } from "../lib/ambient/mesh.ts";
import { Pinnace } from "../lib/pinnace.ts";
import { PortForwards } from "../lib/port_forward.ts";
import { run } from "../lib/run_command.ts";
import { pause, until } from "../lib/wait.ts";
import { type Caller, startAmbientPod, startSidecar } from "./callers.ts";
import { BREAKING, type Case, type Cases, HARMLESS, UNSEEN, WITHOUT_ISTIOD } from "./cases.ts";
import { observe } from "./observe.ts";
import { BACKEND_RANGE, Subject } from "./subject.ts";

/** One case, as one caller sees it. */
interface Trial {
  readonly subject: Subject;
  readonly caller: Caller;
  readonly planned: Case;
}

/** An instance answers four pings at a time. */
const PARALLEL = 4;

/** A difference at the proxy takes the whole timeout, and a pass returns at once. */
const TIMEOUTS = { short: "8s", long: "40s" };

await using stack = new AsyncDisposableStack();
await run("ip", "route", "add", "local", BACKEND_RANGE, "dev", "lo");
const mesh = stack.use(await AmbientMesh.start(["shop", "depot", "app"]));
await mesh.kube.createNamespaces(["web"]);
await mesh.kube.installCrds(["Sidecar"]);
const forwards = stack.use(await PortForwards.create(mesh.kube));
const callers = await Promise.all([
  startSidecar(mesh, forwards, stack),
  startAmbientPod(mesh, forwards),
]);

// The harmless rules come first, so a proxy that has the breaking ones has them too.
const WITH_ISTIOD = { ...HARMLESS, ...UNSEEN, ...BREAKING };
const ALL = { ...WITH_ISTIOD, ...WITHOUT_ISTIOD };
const subjects = new Map(
  Object.keys(ALL).map((name, at) => [name, new Subject(name, at + 1, mesh.authority)]),
);
const SSL_CERT_FILE = await mesh.tools.write("roots.crt", mesh.authority.cert);
const env = { ...forwards.envFor(), SSL_CERT_FILE };
const edge = stack.use(await Pinnace.prepare({ services: [] }, { env }));

const usesBothCallers = runsInFull("each case of ping --from with both of its callers");

function trialsOf(cases: Cases): Trial[] {
  return Object.entries(cases).flatMap(([name, planned]) => {
    const all = callers.map((caller) => ({ subject: subjects.get(name)!, caller, planned }));
    const telling = all.some(isBroken) ? all.filter(isBroken) : all;
    return usesBothCallers
      ? all
      : [telling[(Object.keys(ALL).indexOf(name) + SEED) % telling.length]!];
  });
}

function nameOf({ subject, caller }: Trial): string {
  return `${subject.name}, by ${caller.kind}`;
}

function isBroken({ planned: { breaks, unseen }, caller: { kind } }: Trial): boolean {
  return breaks?.[kind] !== undefined || (unseen?.includes(kind) ?? false);
}

async function applyRules(): Promise<void> {
  const items = [...subjects.values()].flatMap(({ pending }) => pending.splice(0));
  if (items.length === 0) return;
  const list = JSON.stringify({ apiVersion: "v1", kind: "List", items });
  await mesh.kube.kubectl(["apply", "--validate=false", "--filename", "-"], list);
}

function writeFile(): Promise<void> {
  return edge.write({
    sinks: [{ name: "cluster", kubernetes: { kubeconfig: mesh.kube.kubeconfig } }],
    push: { stagePause: "200ms" },
    log: { level: "info" },
    defaults: { exportTo: [] }, // as `join` writes it
    services: [...subjects].map(([name, { keys }]) => ({ name, ...keys })),
  });
}

/** Waits until the requests of each trial are broken or intact, as `expectsFault` says. */
async function settle(
  trials: readonly Trial[],
  expectsFault: (one: Trial) => boolean,
): Promise<void> {
  await Promise.all(
    trials.map((trial) =>
      until(`the requests of ${nameOf(trial)} settle`, async () => {
        const fault = await observe(trial.subject, trial.caller);
        assertEquals(fault !== undefined, expectsFault(trial), fault ?? "they work");
        return true;
      }, { every: 1000 })
    ),
  );
}

async function ping({ subject, caller }: Trial, timeout: string): Promise<PingReport> {
  const store = `${edge.folder}/store`;
  const flags = ["--from", caller.from, "--store", store, "--timeout", timeout, "--format", "json"];
  const { code, out, err } = await edge.command(["ping", subject.name, ...flags]);
  const report = pingSchema.parse(JSON.parse(out || JSON.stringify(err)));
  assertEquals(code, report.ok ? 0 : 1);
  return report;
}

/** On a busy machine, `ping` may only say that the time was too short. That is no verdict. */
async function pingBriefly(trial: Trial): Promise<PingReport> {
  const report = await ping(trial, TIMEOUTS.short);
  const isLate = report.steps.some(({ remedy }) => remedy?.includes("raise --timeout"));
  return isLate ? await ping(trial, TIMEOUTS.long) : report;
}

/** Returns how `ping` disagrees with the requests, if it does. */
async function compare(trial: Trial): Promise<string | undefined> {
  const { subject, caller, planned } = trial;
  const cause = planned.breaks?.[caller.kind];
  const [fault, { ok, steps }] = await Promise.all([
    observe(subject, caller),
    cause === undefined ? ping(trial, TIMEOUTS.long) : pingBriefly(trial),
  ]);
  const failures = steps.filter(({ status }) => status === "failed")
    .map(({ step, detail, remedy }) => `${step}: ${detail}; ${remedy}`).join("\n");
  const hasReadProxy = steps.some(({ step }) => step === "caller");
  const agrees = cause === undefined ? ok && hasReadProxy : !ok && cause.test(failures);
  if (agrees && (fault !== undefined) === isBroken(trial)) return undefined;
  const said = steps.map(({ status, step, detail, remedy = "" }) =>
    `  ${status} ${step}: ${detail} ${remedy}`
  );
  return [
    `${nameOf(trial)}: ${fault ?? "the requests work"}; expected ${cause ?? "a pass"}`,
    ...said,
  ]
    .join("\n");
}

async function runCases(cases: Cases): Promise<string[]> {
  for (const [name, planned] of Object.entries(cases)) await planned.change(subjects.get(name)!);
  await applyRules();
  await writeFile();
  const trials = trialsOf(cases);
  await settle(trials, isBroken);
  const { code, out, err } = await edge.command(["status", "--wait"]);
  assertEquals(code, 0, out + err);
  const disagreements: string[] = [];
  await forEachConcurrently(trials, PARALLEL, async (trial) => {
    const found = await compare(trial);
    if (found !== undefined) disagreements.push(found);
  });
  return disagreements;
}

for (const [name, subject] of subjects) {
  ALL[name]!.prepare?.(subject);
  await subject.startBackends();
}
await applyRules();
await pause(1000); // Istio orders rules by their creation time, which has whole seconds
await writeFile();
await edge.run();
await settle(trialsOf(ALL), () => false);

const disagreements = await runCases(WITH_ISTIOD);
mesh.istiod.process.signal("SIGSTOP");
try {
  disagreements.push(...await runCases(WITHOUT_ISTIOD));
} finally {
  mesh.istiod.process.signal("SIGCONT");
}
await stack.disposeAsync();
assertEquals(disagreements.length, 0, `\n${disagreements.join("\n\n")}`);
Deno.exit();
