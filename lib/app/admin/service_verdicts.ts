/**
 * Decides which services of an instance are in trouble, and gives each one state. `pinnace status`,
 * the overview and the list of services only count, order and display the result.
 */
import { awaitsIstiod, type Block, BLOCK_CODES, isFault } from "../../base/model/blocks.ts";
import { serviceOf } from "../../base/model/cluster_move.ts";
import { entriesOf } from "../../core/rollout/overlay.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { servicesOf } from "../../core/snapshot/services.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import { stateOfBackends } from "../../sites/fleet/reported_services.ts";
import { reportedOf } from "../../sites/fleet/service_health.ts";
import type { PageInput } from "./page_input.ts";
import { refusalsOf, type RefusedService } from "./refused_services.ts";
import {
  type ServiceBlock,
  type ServiceVerdicts,
  TROUBLE_STATES,
  type TroubledService,
  type TroubleState,
} from "./service_states.ts";
import { isShownFinding } from "./shown_findings.ts";
import { servicesWithoutSink } from "./unsent_services.ts";

export function* judgeServices(
  snapshot: Snapshot,
  input: PageInput,
): Generator<void, ServiceVerdicts> {
  const { entries } = servicesOf(entriesOf(snapshot));
  const blocks = yield* blocksByService(snapshot, input);
  const refusals = refusalsOf(input.fleet, snapshot);
  const withoutSink = new Set(yield* servicesWithoutSink(snapshot, input));
  const states = new Map<string, TroubleState>();
  const note = (name: string, state: TroubleState): void => {
    if (!states.has(name) || rankOfState(state) < rankOfState(states.get(name)!)) {
      states.set(name, state);
    }
  };

  const { served = [], absent = [] } = Object.groupBy(
    refusals,
    ({ isServed }) => isServed ? "served" : "absent",
  );
  for (const { name, state } of input.ailing) note(name, state === "failing" ? state : "degraded");
  for (const refusal of served) note(refusal.name, stateOfRefused(refusal));
  const unservedNames = new Set(absent.map(({ name }) => name));
  for (const [name, { block }] of blocks) {
    if (!needsAttention(block) || unservedNames.has(name)) continue;
    note(name, BLOCK_CODES[block.code].isRefusal ? "refused" : "delayed");
  }
  for (const { subject = "" } of input.status.findings.filter(isShownFinding)) {
    if (entries.get(subject) !== undefined) note(subject, "warned");
  }
  for (const name of withoutSink) note(name, "filtered");

  const troubled: TroubledService[] = [
    ...absent.map((one) => ({ name: one.name, state: stateOfRefused(one), unserved: one })),
    ...[...states.keys()].sort().map((name) => ({ name, state: states.get(name)! })),
  ];
  troubled.sort((a, b) => rankOfState(a.state) - rankOfState(b.state));
  return { troubled, blocks, refusals, withoutSink };
}

function rankOfState(state: TroubleState): number {
  return TROUBLE_STATES.indexOf(state);
}

/** As in the fleet's counts, a service that fails at its site is failing even if it is refused. */
function stateOfRefused({ name, site }: RefusedService): TroubleState {
  return stateOfBackends(reportedOf(name, site) ?? {}) === "failing" ? "failing" : "refused";
}

function needsAttention(block: Block): boolean {
  return isFault(block) || awaitsIstiod(block);
}

function* blocksByService(
  snapshot: Snapshot,
  { sources }: PageInput,
): Generator<void, Map<string, ServiceBlock>> {
  const services = servicesOf(entriesOf(snapshot));
  const found = new Map<string, ServiceBlock>();
  for (const { blocks, ...place } of sources.blocked?.() ?? []) {
    for (const block of blocks.listed) {
      // The service of that name is still the old site's, and is delivered.
      if (place.source !== undefined && block.code === "moving") continue;
      const isRefusedHere = place.source !== undefined && block.kind === SERVICE_ENTRY;
      const name = isRefusedHere ? serviceOf(block.name) : services.nameOf(block);
      yield;
      if (name === undefined) continue;
      const known = found.get(name);
      if (known === undefined || rankOf(block) < rankOf(known.block)) {
        found.set(name, { block, ...place });
      }
    }
  }
  return found;
}

/** A stage hides no fault, and a blocked entry says more than a blocked rule. */
function rankOf(block: Block): number {
  if (!isFault(block)) return awaitsIstiod(block) ? 2 : 3;
  return isOwnEntry(block) ? 0 : 1;
}

/** A service is served without its rules, and without the entry that `toCluster` derives. */
export function isOwnEntry({ kind, name }: Block): boolean {
  return kind === SERVICE_ENTRY && serviceOf(name) === name;
}
