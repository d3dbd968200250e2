/**
 * An object is not served while another source has its name or host. This file records such objects
 * (lost claims) for one kind. They are indexed by source, so that the report for one source need
 * not read the losses of all other sources.
 */
import { Multimap } from "../../base/util/indexes/multimap.ts";
import { movesFrom } from "../hosts/site_moves.ts";
import { isCopy, type LostClaim, type MergeClaim, type MergeSource } from "./claim.ts";

export class LostClaims {
  readonly #byClaim = new Map<MergeClaim, LostClaim>();
  readonly #bySource = new Multimap<LostClaim>();
  /** The claims that have lost their name. */
  readonly #byName = new Multimap<LostClaim>();
  /** The claims that have lost their name, and differ from the winner. */
  readonly #differingByName = new Multimap<LostClaim>();
  /** The claims that have lost a host, oldest first. */
  readonly hosts: Set<LostClaim> = new Set();
  /** The entries whose `movingFrom` names their rival's source. */
  readonly moving: Set<LostClaim> = new Set();
  readonly #onChange: (source: MergeSource) => void;
  readonly #followsRivals: boolean;

  /**
   * `onChange` is called with each source whose lost claims change. With `followsRivals`, each new
   * version of a winner counts as such a change.
   */
  constructor(onChange: (source: MergeSource) => void, followsRivals = false) {
    this.#followsRivals = followsRivals;
    this.#onChange = onChange;
  }

  get(claim: MergeClaim): LostClaim | undefined {
    return this.#byClaim.get(claim);
  }

  of(source: string): ReadonlySet<LostClaim> {
    return this.#bySource.get(source);
  }

  /** Returns the claims that have lost their name, by that name. */
  names(withCopies: boolean): Pick<Multimap<LostClaim>, "keys" | "get" | "size"> {
    return withCopies ? this.#byName : this.#differingByName;
  }

  /** Records why a claim has lost. Undefined means that it is served, or gone. */
  set(claim: MergeClaim, lost: LostClaim | undefined): void {
    const before = this.#byClaim.get(claim);
    const hasNewRival = this.#followsRivals && before?.rival !== lost?.rival;
    if (before === lost || (before && lost && !hasNewRival && isSameLoss(before, lost))) return;
    if (before !== undefined) this.#delete(before);
    if (lost !== undefined) this.#add(lost);
    this.#onChange(claim.source);
  }

  clear(): void {
    for (const claim of this.#byClaim.keys()) this.set(claim, undefined);
  }

  #add(lost: LostClaim): void {
    const { source, resource: { name } } = lost.claim;
    this.#byClaim.set(lost.claim, lost);
    this.#bySource.add(source.name, lost);
    if (movesFrom(lost.claim.resource, lost.rival.source.name)) this.moving.add(lost);
    if (lost.host !== undefined) this.hosts.add(lost);
    else this.#byName.add(name, lost);
    if (lost.host === undefined && !isCopy(lost)) this.#differingByName.add(name, lost);
  }

  #delete(lost: LostClaim): void {
    const { source, resource: { name } } = lost.claim;
    this.#byClaim.delete(lost.claim);
    this.#bySource.delete(source.name, lost);
    this.hosts.delete(lost);
    this.moving.delete(lost);
    this.#byName.delete(name, lost);
    this.#differingByName.delete(name, lost);
  }
}

/** Ignores the rival's endpoints, or every endpoint change would have the losers judged again. */
function isSameLoss(a: LostClaim, b: LostClaim): boolean {
  return a.rival.source === b.rival.source && a.rival.resource.name === b.rival.resource.name &&
    a.host === b.host && isCopy(a) === isCopy(b) &&
    JSON.stringify(a.obstacle) === JSON.stringify(b.obstacle);
}
