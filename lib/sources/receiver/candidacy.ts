/** Follows one stream while it stands by, and keeps the verdict on it. No I/O or clock. */
import { editionOf, isSameEdition } from "../../base/model/edition.ts";
import type { SiteReport } from "../../base/model/fleet.ts";
import { obstacleOf, type StandbyVerdict } from "../../base/model/standby.ts";
import {
  isSeconded,
  type MachineCandidate,
  machineOf,
  type SiteState,
  takesOver,
} from "./active_machine.ts";

/** The time between two reviews of a standby if no event causes one. Milliseconds. */
export const REVIEW_INTERVAL = 1000;

/** The time for which a machine stands by before it counts as steady. Milliseconds. */
const STEADY_AFTER = 5000;

/** A report that arrives this soon after the active machine has left may be older. Milliseconds. */
const REPORT_DELAY = 2000;

export class Candidacy {
  /** Called when {@link verdict} has changed. */
  onVerdict: () => void = () => {};
  readonly #stream: Pick<MachineCandidate, "machine" | "process">;
  #startedAt: number | undefined;
  /** Undefined while a machine is served. A stream may also have begun without one. */
  #vacantSince: number | undefined = -Infinity;
  /** Its files at the time when a machine was last served, or else when it first reported them. */
  #knownFiles: string | undefined;
  #verdict: StandbyVerdict | undefined;
  #unreadySince: number | undefined;

  constructor({ machine, process }: Pick<MachineCandidate, "machine" | "process">) {
    this.#stream = { machine, process };
  }

  get verdict(): StandbyVerdict | undefined {
    return this.#verdict;
  }

  /** The time since which the verdict has had an obstacle, in RFC 3339. */
  get unreadySince(): string | undefined {
    return this.#unreadySince === undefined
      ? undefined
      : new Date(this.#unreadySince).toISOString();
  }

  /**
   * Takes the stream's newest report, and that of the other machine if it stands by too. Returns the
   * facts about the machine if it takes over now.
   */
  review(
    report: SiteReport | undefined,
    site: SiteState,
    other?: SiteReport,
  ): MachineCandidate | undefined {
    const { digest, obstacle } = report?.files ?? {};
    const files = obstacle === "errors" ? obstacle : digest;
    this.#vacantSince = site.active ? undefined : this.#vacantSince ?? site.now;
    const isEarlier = Math.abs(site.now - (this.#vacantSince ?? site.now)) <= REPORT_DELAY;
    if (isEarlier || this.#knownFiles === undefined) this.#knownFiles = files;
    this.#startedAt ??= site.now;
    const candidate = {
      ...this.#stream,
      report,
      wasSaved: digest !== undefined && digest !== this.#knownFiles,
      isSeconded: isSeconded({ ...this.#stream, report }, other, site.served),
      isSteady: Math.abs(site.now - this.#startedAt) >= STEADY_AFTER,
    };
    if (takesOver(candidate, site)) return candidate;
    this.#judge(report, site);
    return undefined;
  }

  #judge(report: SiteReport | undefined, { active, served, now }: SiteState): void {
    const edition = editionOf(report);
    const verdict = {
      content: edition?.content,
      obstacle: obstacleOf({ machine: machineOf(this.#stream), report }, served),
      isServed: active?.report?.files?.isConfirmed === true &&
        isSameEdition(edition, editionOf(active.report)),
      isVacant: active === undefined,
    };
    this.#unreadySince = verdict.obstacle && (this.#unreadySince ?? now);
    if (JSON.stringify(verdict) === JSON.stringify(this.#verdict)) return;
    this.#verdict = verdict;
    this.onVerdict();
  }
}
