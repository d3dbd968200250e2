/**
 * Tracks the revisions written, received and ACKed across restarts, and records violations.
 *
 * @module
 */
import type { Held } from "./ads_client.ts";

/** A service in configuration syntax. */
export type ServiceConfig = Readonly<Record<string, unknown>>;

/** The number of services varies with the revision, so that a mix of two revisions is detected. */
function serviceCount(revision: number): number {
  return 20 + revision % 5;
}

/** Constant services that make a snapshot large enough to be saved as a patch. */
const BALLAST = Array.from({ length: 4 }, (_, i) => ({
  name: `ballast-${i}`,
  annotations: { ballast: "x".repeat(60_000) },
  ports: ["80:8080/HTTP"],
  endpoints: ["192.0.2.200"],
}));

/** Toggles the ballast, so that kills hit full files, patches and the transitions between them. */
function ballastOf(revision: number): typeof BALLAST {
  return revision % 200 < 100 ? BALLAST : [];
}

/** Returns the services of a revision. */
export function servicesOf(revision: number): readonly ServiceConfig[] {
  const changing = Array.from({ length: serviceCount(revision) }, (_, i) => ({
    name: `service-${i}`,
    ports: ["80:8080/HTTP"],
    endpoints: [{ address: `192.0.2.${i + 1}`, labels: { revision: `r${revision}` } }],
  }));
  return [...changing, ...ballastOf(revision)];
}

/** Returns the revision that has exactly this content, or undefined if there is none. */
function revisionOf(held: Held): number | undefined {
  const label = held.get("default/service-0");
  const revision = Number(label?.slice(1));
  if (label === undefined || !Number.isSafeInteger(revision)) return undefined;
  const names = Array.from({ length: serviceCount(revision) }, (_, i) => `default/service-${i}`);
  const ballast = ballastOf(revision);
  const isWhole = held.size === names.length + ballast.length &&
    names.every((name) => held.get(name) === label) &&
    ballast.every(({ name }) => held.has(`default/${name}`));
  return isWhole ? revision : undefined;
}

/** Checks each push against the earlier ones. */
export class History {
  /** The newest revision written to the configuration. */
  written = 0;
  /** The newest revision ACKed in any run. */
  acked = -1;
  /** The number of ACKs across all runs. */
  acks = 0;
  /** The newest revision received in this run. */
  seen: number | undefined;
  readonly violations: string[] = [];
  /** The number of runs whose first push was newer than the last ACK (saved but not yet ACKed). */
  ahead = 0;

  /** Starts a new run. */
  begin(): void {
    this.seen = undefined;
  }

  /** Records a push. `life` names the run in violation messages. */
  push(held: Held, life: string): void {
    const revision = revisionOf(held);
    if (revision === undefined || revision > this.written) {
      const labels = [...new Set(held.values())].slice(0, 5);
      this.#violation(`${life}: ${held.size} resources labelled ${labels} match no revision`);
      return;
    }
    if (this.seen === undefined) {
      if (revision < this.acked) {
        this.#violation(`${life}: started at r${revision}, but r${this.acked} was ACKed`);
      }
      if (revision > this.acked) this.ahead++;
    } else if (revision < this.seen) {
      this.#violation(`${life}: regressed from r${this.seen} to r${revision}`);
    }
    this.seen = revision;
  }

  /** Records the ACK of the last push. */
  ack(): void {
    this.acks++;
    this.acked = Math.max(this.acked, this.seen ?? -1);
  }

  #violation(what: string): void {
    this.violations.push(what);
  }
}
