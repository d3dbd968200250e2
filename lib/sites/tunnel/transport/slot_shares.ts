/**
 * Divides connection slots between sites, and between the backends of a site. Anyone may use free
 * slots. When none is free, a newcomer below its fair share displaces a connection of the member
 * that is furthest above it.
 */

/** The share of a member that answers, relative to one with mostly unanswered connections. */
const ANSWERING_WEIGHT = 16;

export interface SlotHolder {
  /** Ticks since the connection last moved data. */
  readonly quietTicks: number;
}

/** A node of the tree of process, sites and backends. Only backends hold connections themselves. */
export class SlotShare<T extends SlotHolder> {
  readonly #parent: SlotShare<T> | undefined;
  /** The members that have connections. */
  readonly #members = new Set<SlotShare<T>>();
  readonly #holders = new Set<T>();
  readonly #unansweredHolders = new Set<T>();
  #taken = 0;
  #unanswered = 0;

  constructor(parent?: SlotShare<T>) {
    this.#parent = parent;
  }

  get taken(): number {
    return this.#taken;
  }

  add(holder: T): void {
    this.#holders.add(holder);
    this.#count(1, 0);
  }

  delete(holder: T): void {
    this.setUnanswered(holder, false);
    if (this.#holders.delete(holder)) this.#count(-1, 0);
  }

  setUnanswered(holder: T, isUnanswered: boolean): void {
    if (this.#unansweredHolders.has(holder) === isUnanswered) return;
    if (isUnanswered) this.#unansweredHolders.add(holder);
    else this.#unansweredHolders.delete(holder);
    this.#count(0, isUnanswered ? 1 : -1);
  }

  /** Returns the connection that must make room for a member, which is undefined if it is new. */
  displacedBy(member: SlotShare<T> | undefined): T | undefined {
    const wanted = member === undefined ? 1 : member.#loadWith(1);
    const heaviest = this.#heaviestMember();
    if (heaviest === undefined || heaviest.#loadWith(0) <= wanted) return undefined;
    return heaviest.#leastUseful();
  }

  #loadWith(more: number): number {
    const isHung = this.#unanswered > this.#taken / 2;
    return (this.#taken + more) * (isHung ? ANSWERING_WEIGHT : 1);
  }

  #heaviestMember(): SlotShare<T> | undefined {
    return highest(this.#members, (member) => member.#loadWith(0));
  }

  #leastUseful(): T | undefined {
    const member = this.#heaviestMember();
    if (member !== undefined) return member.#leastUseful();
    const [longestUnanswered] = this.#unansweredHolders;
    return longestUnanswered ?? highest(this.#holders, ({ quietTicks }) => quietTicks);
  }

  #count(taken: number, unanswered: number): void {
    this.#taken += taken;
    this.#unanswered += unanswered;
    if (this.#parent === undefined) return;
    if (this.#taken > 0) this.#parent.#members.add(this);
    else this.#parent.#members.delete(this);
    this.#parent.#count(taken, unanswered);
  }
}

function highest<T>(items: Iterable<T>, valueOf: (item: T) => number): T | undefined {
  let best: T | undefined;
  for (const item of items) {
    if (best === undefined || valueOf(item) > valueOf(best)) best = item;
  }
  return best;
}
