/** Gives the warnings about misdirected traffic that a running edge would give for a sink's objects. */
import { isOffered, type LeavingObject } from "../../daemon/loopback_routes.ts";
import { MisdirectedTraffic, type ObjectFinding } from "../../daemon/misdirected_traffic.ts";
import { LOOPBACK_REMEDIES, LOOPBACK_RULE } from "../../../base/model/loopback_endpoint.ts";
import type { SinkSettings } from "../../../base/model/settings.ts";
import { loopbackStep } from "../../../core/plugin/diagnosis/dry_run_steps.ts";
import { type CheckStep, warning } from "../../../core/plugin/diagnosis/step.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";

/** The findings that get a step. The rest are counted. */
const MAX_STEPS = 5;

export class MisdirectedSteps {
  readonly #leaving: readonly LeavingObject[];
  readonly #ofPorts: readonly ObjectFinding[];

  constructor(snapshot: Snapshot) {
    const traffic = new MisdirectedTraffic();
    this.#ofPorts = traffic.allFindings(snapshot)
      .filter(({ finding }) => finding.rule !== LOOPBACK_RULE);
    this.#leaving = traffic.leaving;
  }

  /** `view` is the sink's part of the files, and `earlier` are its other steps. */
  of(sink: SinkSettings, view: Snapshot, earlier: readonly CheckStep[]): CheckStep[] {
    return [...this.#loopbackSteps(sink, earlier), ...this.#portSteps(sink, view)];
  }

  /** The receiver may have said the same. */
  #loopbackSteps({ name }: SinkSettings, earlier: readonly CheckStep[]): CheckStep[] {
    const remedies = Object.values(LOOPBACK_REMEDIES);
    if (earlier.some(({ remedy = "" }) => remedies.includes(remedy))) return [];
    const objects = this.#leaving.filter(({ sinks }) => sinks.includes(name));
    const byRemedy = Map.groupBy(objects, ({ remedy }) => remedy);
    return Array.from(byRemedy, ([remedy, some]) => loopbackStep(some, remedy));
  }

  #portSteps(sink: SinkSettings, view: Snapshot): CheckStep[] {
    const sent = this.#ofPorts
      .filter((one) => isOffered(one, sink))
      .filter(({ kind, finding }) => view.collections.get(kind)!.get(finding.subject!));
    const rest = sent.length - MAX_STEPS;
    return sent.slice(0, MAX_STEPS).map(({ finding: { subject, message, hint } }, index) => {
      const isLast = rest > 0 && index === MAX_STEPS - 1;
      const more = isLast ? `; \`pinnace validate\` lists ${rest} more` : "";
      return warning("ports", `${subject}: ${message}${more}`, hint!);
    });
  }
}
