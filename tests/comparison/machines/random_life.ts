/**
 * Gives a site with two machines random events, and checks the properties of its election at both
 * receivers. `site.ts` checks the first property, that nothing changes unasked, at every write.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { randomFrom } from "../../interop/lib/random_services.ts";
import type { Edge } from "./machine.ts";
import { type Backup, type Sink, SINKS, Site } from "./site.ts";

const EVENTS = 10;

/** All in milliseconds. */
const PAUSES = [0, 50, 1000, 3000, 8000, 30_000];
/** A standby learns this much later that the other machine has replaced its files. */
const VERDICT_DELAY = 1000;
const RECOVERY_TIME = 30_000;
const RETURN_INTERVAL = 600_000;

export async function runSeed(seed: number): Promise<void> {
  const random = randomFrom(seed);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
  await using site = new Site();
  const history: string[] = [];
  try {
    await site.start();
    const events = Object.entries(eventsOf(site, pick));
    for (let count = 0; count < EVENTS; count++) {
      const [[name, run], edge, sink] = [pick(events), pick(site.edges), pick(SINKS)];
      const pause = pick(PAUSES);
      history.push(`${name} (${edge.name}, ${sink}), then ${pause} ms`);
      if (site.machines.includes(edge.name)) await run(edge, sink);
      await site.pass(pause);
      for (const one of SINKS) checkStatus(site, one);
      if (pause >= RECOVERY_TIME) { for (const one of SINKS) checkRecovery(site, one); }
    }
    history.push("the end");
    await checkEnd(site);
  } catch (cause) {
    throw new Error(`after\n${history.join("\n")}`, { cause });
  }
}

function eventsOf(
  site: Site,
  pick: <T>(items: readonly T[]) => T,
): Record<string, (edge: Edge, sink: Sink) => unknown> {
  const backups = new Map(site.edges.map((edge) => [edge, edge.disk]));
  const receiverBackups = new Map<Sink, Backup>();
  let newest = 1;
  const saveBoth = (): void => {
    newest++;
    for (const edge of site.edges) site.ask(edge, { files: newest });
  };
  return {
    "save": (edge) => site.ask(edge, { files: ++newest }),
    "save on both": saveBoth,
    "copy the files": (edge) => {
      const { files } = site.edges.find((one) => one !== edge)!.disk;
      site.ask(edge, { files });
    },
    "pin or unpin": (edge) =>
      site.ask(edge, { pin: edge.disk.pin ? undefined : pick([1, Math.max(1, newest - 1)]) }),
    "crash": (edge) => edge.stop(),
    "start": (edge) => edge.start(),
    "upgrade": (edge) => {
      edge.release++;
      return edge.start();
    },
    "reconnect": (edge, sink) => edge.streams.get(sink)?.leave(),
    "cut or mend the uplink": (edge, sink) => {
      if (edge.unreachable.delete(sink)) return;
      edge.unreachable.add(sink);
      edge.streams.get(sink)?.leave();
    },
    "cut or mend the LAN": (edge) => edge.hasLan = !edge.hasLan,
    "fail or pass a check": (edge) => edge.missesBackend = !edge.missesBackend,
    "restart the receiver": (_, sink) => site.restart(sink),
    "restore the backup, and make one": (edge) => {
      const backup = backups.get(edge)!;
      // A site with one machine serves whatever that has.
      if (site.machines.length === 1) return;
      edge.stop();
      backups.set(edge, edge.disk);
      edge.disk = backup;
      return edge.start();
    },
    "start a new image": (edge) => {
      if (site.machines.length === 2) return site.reimage(edge, pick([1, newest]));
    },
    "start new images with an edit": async () => {
      saveBoth();
      for (const edge of site.edges) {
        if (site.machines.includes(edge.name)) await site.reimage(edge, newest);
      }
    },
    "save while it is stopped": (edge) => {
      edge.stop();
      site.ask(edge, { files: ++newest });
      return edge.start();
    },
    "lose the receiver's records": (_, sink) => site.restore(sink),
    "back the receiver up, or restore it": async (_, sink) => {
      const backup = receiverBackups.get(sink);
      if (backup === undefined) receiverBackups.set(sink, await site.backUp(sink));
      else await site.restore(sink, backup);
    },
    "switch the primary": (edge) => edge.member = edge.member % 3 + 1,
    "revoke if it is down": async (edge) => {
      if (edge.process !== undefined || site.machines.length === 1) return;
      const other = site.edges.find((one) => one !== edge)!;
      for (const sink of SINKS) site.served[sink].asked.add(other.pushed);
      await site.revoke(edge);
    },
  };
}

/** `status --wait` succeeds only for files that are served. */
function checkStatus(site: Site, sink: Sink): void {
  for (const edge of site.edges.filter((one) => one.isSyncedAt(sink))) {
    const { configuration, replacedAt } = site.served[sink];
    const age = configuration === edge.pushed ? 0 : Date.now() - (replacedAt.get(edge.pushed) ?? 0);
    assert(age <= VERDICT_DELAY, `${sink}: the ${edge.name} machine takes its files for served`);
  }
}

/**
 * If a connected machine has the configuration and reaches the backends, the site works. If both are
 * connected with the same files, those are served.
 */
function checkRecovery(site: Site, sink: Sink): void {
  const { configuration, member } = site.served[sink];
  const { pushed } = site.first;
  if (site.edges.every((edge) => edge.isConnectedTo(sink) && edge.pushed === pushed)) {
    assert(site.activeAt(sink), `${sink}: neither of two equal machines is served`);
    assertEquals(configuration, pushed, `${sink}: the files of both machines`);
  }
  const works = (edge: Edge): boolean =>
    edge.isConnectedTo(sink) && edge.hasLan && edge.pushed === configuration;
  if (!site.edges.some(works)) return;
  const active = site.activeAt(sink);
  assert(active && works(active), `${sink}: the active machine is ${active?.name}`);
  assertEquals(member, active.member, `${sink}: the primary`);
}

async function checkEnd(site: Site): Promise<void> {
  for (const edge of site.edges) edge.unreachable.clear();
  await site.pass(RECOVERY_TIME);
  for (const sink of SINKS) checkRecovery(site, sink);
  const agree = (): boolean =>
    site.served.single.configuration === site.served.replica.configuration;
  if (agree() && SINKS.every((sink) => site.activeAt(sink))) {
    assertEquals(site.served.single.member, site.served.replica.member, "the primaries");
  }

  const before = SINKS.map((sink) => site.served[sink].moves.length);
  // Nothing waits for a time unless the second machine is active beside the first.
  const mayReturn = site.first.process !== undefined &&
    SINKS.some((sink) => site.second.isActiveAt(sink));
  await site.pass(mayReturn ? RETURN_INTERVAL : RECOVERY_TIME);
  SINKS.forEach((sink, at) => {
    assert(site.served[sink].moves.length <= before[at] + 1, `${sink}: the site keeps moving`);
  });
  if (agree()) assertEquals(site.activeAt("single")?.name, site.activeAt("replica")?.name);

  for (const sink of SINKS) await checkFleet(site, sink);
}

/** The fleet is free of warnings only if a takeover would happen. */
async function checkFleet(site: Site, sink: Sink): Promise<void> {
  const { state, problems } = await site.fleetAt(sink);
  const active = site.activeAt(sink);
  assertEquals(state === "disconnected", active === undefined, `${sink}: the state`);
  if (active === undefined || problems.length > 0 || site.machines.length === 1) return;
  active.unreachable.add(sink);
  active.streams.get(sink)!.leave();
  await site.pass(2000);
  assert(site.activeAt(sink)?.hasLan, `${sink}: no takeover, although the fleet had no warning`);
}
