/**
 * Gives each kind of receiver the events of a case about policies, and compares the results.
 *
 * @module
 */
import { kindByName } from "../../../lib/base/model/kind.ts";
import type { ReceiverName } from "../checks.ts";
import { memoryCluster, Replica } from "../replica.ts";
import type { ServedObject, SiteStream } from "../streams.ts";
import { World } from "../world.ts";
import {
  describe,
  isValid,
  type Rest,
  type ServedPolicy,
  servedPolicyOf,
  violationsOf,
} from "./checks.ts";
import { type Case, type Event, objectsOf, type Policies, simplerCases } from "./events.ts";

const KIND = "AuthorizationPolicy";

const SETTINGS = {
  from: [{ source: "*", exceptNamespaces: ["istio-system"] }],
  collections: ["ServiceEntry", "WorkloadEntry", KIND].map((one) => kindByName(one)!.collection),
};

/** All in milliseconds. A receiver is quiet after a period without activity. */
const QUIET_PERIOD = 2000;
const REFUSAL_PERIOD = 8000;
const LONGEST_RETRY_DELAY = 10_000;

/** Far more than any event needs, retries included. */
const MAX_WRITES = 150;

/** One receiver, whose sites send policies. */
export class PolicyWorld extends World {
  readonly streams = new Map<string, SiteStream>();
  /** The policies after each write of the last event. */
  writes: ServedPolicy[][] = [];
  readonly #sent = new Map<string, Policies>();
  #claims: Rest["claims"] = new Set();

  constructor(kind: ReceiverName, mode: Case["mode"] = "separate") {
    super(kind, mode, SETTINGS, memoryCluster(["bank", "istio-system"]));
    this.receiver.onWrite = (objects) => this.writes.push(policiesAmong(objects));
  }

  static async after(kind: ReceiverName, events: readonly Event[]): Promise<PolicyWorld> {
    await using stack = new AsyncDisposableStack();
    const world = stack.use(new PolicyWorld(kind));
    await world.receiver.start();
    for (const event of events) await world.perform(event);
    stack.move();
    return world;
  }

  async perform(event: Event): Promise<Rest> {
    const { receiver, time } = this;
    const replica = receiver instanceof Replica ? receiver : undefined;
    this.writes = [];
    if (replica) replica.maxActivity = replica.activity + MAX_WRITES;
    if (replica && event.isRefusing) replica.refusing = KIND;
    const isDone = await this.#apply(event);
    if (event.isRefusing) {
      await time.sleep(REFUSAL_PERIOD);
      if (replica) replica.refusing = undefined;
      if (!isDone && event.do === "forget") await receiver.forget(event.site);
      await time.sleep(LONGEST_RETRY_DELAY);
    }
    for (let before = -1; receiver.activity !== before; await time.sleep(QUIET_PERIOD)) {
      before = receiver.activity;
      if (replica && before > replica.maxActivity) throw new Error("the replica keeps writing");
    }
    return await this.rest();
  }

  async rest(): Promise<Rest> {
    const blocksOf = ({ blocks }: SiteStream) =>
      new Map(blocks.ofKind(KIND).listed.map(({ name, code }) => [name, code]));
    const served = policiesAmong(await this.receiver.objects());
    const claims = [...this.#sent].flatMap(([site, policies]) =>
      served.filter(({ name }) => isValid(policies[name])).map(({ name }) => `${site} ${name}`)
        .filter((claim) => this.streams.has(site) || this.#claims.has(claim))
    );
    this.#claims = new Set(claims);
    return {
      served,
      claims: this.#claims,
      sent: new Map(this.#sent),
      blocked: new Map(Array.from(this.streams, ([site, stream]) => [site, blocksOf(stream)])),
    };
  }

  /** Resolves with false if the cluster has refused to forget a site. */
  async #apply(event: Event): Promise<boolean> {
    if (event.do === "restart") await this.#restart();
    else if (event.do === "save") await this.#save(event.site, event.policies);
    else this.#disconnect(event.site);
    const forgets = event.do === "forget" && this.#sent.delete(event.site);
    return !forgets || await this.receiver.forget(event.site);
  }

  async #save(site: string, policies: Policies): Promise<void> {
    this.#sent.set(site, policies);
    const stream = this.streams.get(site);
    if (stream) await this.publish(stream, objectsOf(site, policies));
    else this.streams.set(site, await this.connect(site, objectsOf(site, policies)));
  }

  #disconnect(site: string): void {
    this.streams.get(site)?.leave();
    this.streams.delete(site);
  }

  /** The sites return in the reverse order, so that arriving first cannot pass for seniority. */
  async #restart(): Promise<void> {
    const connected = [...this.streams.keys()].reverse();
    await this.receiver.process.stop();
    for (const site of connected) this.#disconnect(site);
    await this.receiver.start();
    for (const site of connected) await this.#save(site, this.#sent.get(site)!);
  }
}

function policiesAmong(objects: readonly ServedObject[]): ServedPolicy[] {
  return objects.filter(({ kind }) => kind === KIND).map(servedPolicyOf)
    .sort((a, b) => a.name.localeCompare(b.name));
}

export interface Outcome {
  /** The state after each event that was run. */
  readonly rests: readonly Rest[];
  /** Those of the last event. */
  readonly violations: readonly string[];
}

/** Stops at the first event with a violation. */
export async function runOn(kind: ReceiverName, { mode, events }: Case): Promise<Outcome> {
  await using world = new PolicyWorld(kind, mode);
  await world.receiver.start();
  const rests = [await world.rest()];
  for (const event of events) {
    const before = rests.at(-1)!;
    const after = await world.perform(event);
    rests.push(after);
    const actor = event.do === "restart" ? undefined : event.site;
    const violations = [...violationsOf(before, world.writes, after, actor)];
    if (event.do === "restart" && servedIn(before) !== servedIn(after)) {
      violations.push(`changed by a restart: ${servedIn(after)}`);
    }
    if (violations.length > 0) return { rests: rests.slice(1), violations };
  }
  return { rests: rests.slice(1), violations: [] };
}

export interface Failure {
  /** The events up to the one that has caused it. */
  readonly failed: Case;
  /** It starts with the kind of failure and a colon. */
  readonly message: string;
}

export async function compareReceivers(one: Case): Promise<Failure | undefined> {
  const single = await runOn("single", one);
  const replica = await runOn("replica", one);
  const upTo = (length: number): Case => ({ ...one, events: one.events.slice(0, length) });
  for (const [kind, { rests, violations }] of Object.entries({ single, replica })) {
    if (violations.length === 0) continue;
    return { failed: upTo(rests.length), message: `${kind}, ${violations[0]}` };
  }
  for (const at of one.events.keys()) {
    for (const [aspect, read] of Object.entries({ served: servedIn, blocked: blockedIn })) {
      const [atSingle, atReplica] = [single, replica].map(({ rests }) => read(rests[at]!));
      if (atSingle === atReplica) continue;
      const message = `other policies are ${aspect}: single [${atSingle}], replica [${atReplica}]`;
      return { failed: upTo(at + 1), message };
    }
  }
}

/** Returns a failure of the same kind, from whose case nothing more can be left out. */
export async function shrink(failure: Failure): Promise<Failure> {
  const kindOf = ({ message }: Failure) => message.split(":")[0];
  for (const candidate of simplerCases(failure.failed)) {
    const found = await compareReceivers(candidate);
    if (found && kindOf(found) === kindOf(failure)) return await shrink(found);
  }
  return failure;
}

export function describeFailure({ failed: { mode, events }, message }: Failure): string {
  return [`${message}\nin mode ${mode}, after`, ...events.map((one) => JSON.stringify(one))]
    .join("\n  ");
}

function servedIn({ served }: Rest): string {
  return served.map(describe).join("; ");
}

function blockedIn({ blocked }: Rest): string {
  return [...blocked].flatMap(([site, codes]) =>
    Array.from(codes, ([name, code]) => `${site} ${name} ${code}`)
  ).sort().join("; ");
}
