/**
 * The grants refuse a rule whose host has no served entry, and a route to a host or a delegate that
 * is not served. If that entry or delegate was sent, and is only blocked, then no grant is missing.
 * This file gives each refused object its cause: its own violations, or else that other object.
 */
import { type BlockCause, keyOf } from "../../base/model/blocks.ts";
import { MOVING_FROM_ANNOTATION } from "../../base/model/site_move.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import type { Claims } from "./claims.ts";
import { refusalFor, remedyWithoutGrant } from "./remedies.ts";
import type { SourceGrants, Violation } from "./rights.ts";
import { findWidening, identityOf } from "./widening.ts";

/** The check of one object that the grants refuse. */
export interface Refused {
  readonly served: Claims | undefined;
  readonly wanted: Claims;
  readonly refusal: Violation;
  /** All violations of `wanted`. */
  readonly violations: readonly Violation[];
  readonly checkServed: () => readonly Violation[];
}

interface Report {
  readonly refusal: Violation;
  /** Also has the violations of the service's other objects, so that one command grants them all. */
  readonly all: Violation[];
}

/** An entry or a delegate whose wanted version is not served. */
interface Absent {
  readonly claims: Claims;
  readonly violations: readonly Violation[];
}

/** An entry with `movingFrom` expects its host to be taken, so any other violation is its cause. */
function apartFromMove(refused: Refused): Refused {
  if (!refused.wanted.metadataKeys.includes(MOVING_FROM_ANNOTATION)) return refused;
  const violations = refused.violations.filter(({ isHostLost }) => !isHostLost);
  const [refusal] = violations;
  return refusal && refused.refusal.isHostLost ? { ...refused, refusal, violations } : refused;
}

/** Takes each object after those that its check depends on. */
export class RefusalCauses {
  readonly #grants: SourceGrants;
  readonly #check: (claims: Claims) => readonly Violation[];
  /** By each host that an entry would add, or by the name of a delegate. */
  readonly #absent = new Map<string, Absent>();
  /** By key. An object that has no violation of its own has the absent object instead. */
  readonly #reports = new Map<string, Report | Absent>();

  constructor(grants: SourceGrants, check: (claims: Claims) => readonly Violation[]) {
    this.#grants = grants;
    this.#check = check;
  }

  has(claims: Claims): boolean {
    return this.#reports.has(keyOf(claims));
  }

  /** `names` has the hosts, or the name, by which other objects would refer to this one. */
  noteAbsent(claims: Claims, names: readonly string[], violations: readonly Violation[]): void {
    for (const name of names) this.#absent.set(name, { claims, violations });
  }

  /** Another entry, or an earlier version, may serve a host that an absent one has too. */
  notePresent(names: readonly string[]): void {
    if (this.#absent.size === 0) return;
    for (const name of names) this.#absent.delete(name);
  }

  add(refused: Refused): void {
    const { served, wanted, refusal, violations, checkServed } = refused;
    const absent = this.#absentFor(wanted);
    if (absent === undefined) {
      this.#reports.set(keyOf(wanted), {
        refusal: this.#gravest(apartFromMove(refused)),
        all: [...violations],
      });
      return;
    }
    const isDerived = this.#derivedTest(wanted, absent);
    const own = violations.filter((one) => !isDerived(one));
    const cause = isDerived(refusal) ? findWidening(served, wanted, checkServed, own) : refusal;
    if (cause === undefined) {
      this.#reports.set(keyOf(wanted), absent);
      return;
    }
    const gravest = this.#gravest({ ...refused, refusal: cause, violations: own });
    this.#reports.set(keyOf(wanted), { refusal: gravest, all: [...own, ...absent.violations] });
    const ofAbsent = this.#reports.get(keyOf(absent.claims));
    if (ofAbsent !== undefined && "all" in ofAbsent) ofAbsent.all.push(...own);
  }

  /** Returns the causes by key. */
  causes(): Map<string, BlockCause> {
    return new Map(this.#reports.entries().map(([key, report]) => [key, this.#causeOf(report)]));
  }

  #causeOf(report: Report | Absent): BlockCause {
    if ("refusal" in report) {
      return refusalFor(report.refusal, this.#grants, report.all);
    }
    const further = this.#reports.get(keyOf(report.claims));
    if (further !== undefined && !("refusal" in further)) return this.#causeOf(further);
    const { kind, name } = report.claims;
    return {
      code: "rejected",
      reason: `it needs ${kind} ${name}, which is not served [receive/grant]`,
      remedy: "it follows once that object is served",
      causedBy: { kind, name },
    };
  }

  /** A grant is of no use while the change has another violation that no grant repairs. */
  #gravest({ served, wanted, refusal, violations, checkServed }: Refused): Violation {
    const futile = violations.filter((one) => remedyWithoutGrant(one, this.#grants) !== undefined);
    if (futile.length === 0 || futile.includes(refusal)) return refusal;
    const tolerated = served === undefined || served === wanted
      ? []
      : checkServed().map(identityOf);
    return futile.find((one) => !tolerated.includes(identityOf(one))) ?? refusal;
  }

  #absentFor({ kind, hosts, restricted }: Claims): Absent | undefined {
    if (kind === SERVICE_ENTRY || this.#absent.size === 0) return undefined;
    const references = restricted?.().flatMap(({ reference }) => reference?.name ?? []) ?? [];
    return [...hosts, ...references].map((name) => this.#absent.get(name)).find(Boolean);
  }

  /** A violation is derived if it concerns an absent object, or if that object has it too. */
  #derivedTest(wanted: Claims, absent: Absent): (violation: Violation) => boolean {
    const isPresent = (name: string | undefined): boolean => !this.#absent.has(name ?? "");
    const rest: Claims = {
      ...wanted,
      hosts: wanted.hosts.filter(isPresent),
      restricted: () => wanted.restricted?.().filter((one) => isPresent(one.reference?.name)) ?? [],
    };
    const identitiesOf = (all: readonly Violation[]): Set<string> => new Set(all.map(identityOf));
    const ofAbsent = identitiesOf(this.#check(wanted)).difference(identitiesOf(this.#check(rest)));
    const derived = ofAbsent.union(identitiesOf(absent.violations));
    return (violation) => derived.has(identityOf(violation));
  }
}
