/** Plans and writes one owner's objects in a draft, phase by phase, until nothing more can be done. */
import { Log } from "../../../base/log/log.ts";
import type { ObjectName } from "../../../base/model/blocks.ts";
import { type DraftVerdict, PreviewError } from "../../../base/model/preview.ts";
import { type ClusterDryRunOptions, DryPlanner } from "../dry_run.ts";
import type { SinkProblem } from "../findings.ts";
import { withoutMoving } from "../judge/site_moves.ts";
import { firstPhase } from "../order/phases.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import type { DesiredState } from "../plan/planner.ts";
import { StepRunner } from "../write/step_runner.ts";
import type { DraftCluster } from "./cluster.ts";
import { DraftWriter } from "./writer.ts";

export interface OwnerDraftOptions extends ClusterDryRunOptions {
  readonly cluster: DraftCluster;
  /** Whether the API server is asked about each write, as far as the account may. */
  readonly asksServer: boolean;
  /** Gets each plan before it is carried out. */
  readonly onPlan?: (plan: ClusterPlan) => void;
}

export interface OwnerOutcome extends DraftVerdict {
  readonly problems: readonly SinkProblem[];
  /** The objects that the state lacks, but which stay because it is incomplete. */
  readonly kept: readonly ObjectName[];
}

/** Several times the number of phases. */
const MAX_BATCHES = 100;

const ADMISSION = "the cluster's admission policies, which only an account that may write can test";

const AMBIENT = "whether the mesh has ambient mode, in which `toCluster` needs a waypoint";

/** A log would say that the cluster has changed. */
const SILENT = new Log({ level: "error", format: "text", sink: () => {} }).logger("draft");

export class OwnerDraft {
  readonly #options: OwnerDraftOptions;
  readonly #runner: StepRunner;
  readonly #planner: DryPlanner;
  readonly #writer: DraftWriter;

  constructor(options: OwnerDraftOptions) {
    const { cluster, owner, asksServer } = this.#options = options;
    this.#runner = new StepRunner(cluster.clock, SILENT, () => {});
    this.#planner = new DryPlanner(options, this.#runner);
    this.#writer = new DraftWriter(cluster, owner, asksServer);
  }

  async settle(state: DesiredState): Promise<OwnerOutcome> {
    const { cluster: { clock, signal }, onPlan, removes } = this.#options;
    await this.#planner.read(state.collections, signal);
    for (let batch = 0; batch < MAX_BATCHES; batch++) {
      const planned = await this.#planner.plan(state, signal);
      onPlan?.(planned.plan);
      const due = firstPhase(planned.steps.ready());
      if (due.length > 0) {
        await this.#runner.run(due, this.#writer, clock.now(), () => false);
        while (this.#runner.running.size > 0) await clock.sleep(100, signal);
        continue;
      }
      const { blocked, warnings } = this.#planner.judge(state.collections, planned);
      const { problems, hold } = planned.steps.outcome();
      return {
        blocked,
        held: hold?.verdict,
        untested: [
          ...this.#writer.hasUntested ? [ADMISSION] : [],
          ...planned.moves.some(({ ambientBlock }) => ambientBlock) ? [AMBIENT] : [],
        ],
        problems: withoutMoving([...problems, ...warnings], blocked),
        kept: planned.plan.orphans.filter((one) => !removes(one)),
      };
    }
    throw new PreviewError(
      `the writes for ${this.#options.owner} would not end; try a smaller change`,
    );
  }
}
