/**
 * A traffic rule is often blocked only because its ServiceEntry is: it then has no host, or that of
 * another owner. Its own remedy, such as a grant for that host, would hide the cause and not end it.
 * The checks that block such a rule cannot tell why the entry is blocked, so the cause is filled in
 * here, where all blocks of a source are known.
 */

/** The parts of a `BlockedObject` that matter here. */
interface Blocked {
  readonly kind: string;
  readonly name: string;
  readonly code: string;
  readonly reason: string;
  readonly remedy: string;
  readonly waitsFor?: string | undefined;
  readonly causedBy?: Pick<Blocked, "kind" | "name"> | undefined;
  readonly contested?: string | undefined;
}

const ENTRY = "ServiceEntry";

/** Gives each object that is blocked only because of another one that object's cause. */
export function withRootCauses<T extends Blocked>(objects: readonly T[]): readonly T[] {
  const isEffect = ({ kind, causedBy, contested }: T): boolean =>
    causedBy !== undefined || (contested !== undefined && kind !== ENTRY);
  if (!objects.some(isEffect)) return objects;

  const causes = objects.filter((one) => !isEffect(one));
  const byName = Map.groupBy(causes, ({ name }) => name);
  const losers = new Map<string, T>();
  for (const one of causes) {
    // An entry that waits for its rule has only a copy of that rule's cause.
    if (one.contested === undefined || one.waitsFor !== undefined) continue;
    losers.set(one.name, one).set(one.contested, one);
  }
  const rootOf = ({ name, causedBy, contested = "" }: T): T | undefined =>
    causedBy === undefined
      ? losers.get(contested) ?? losers.get(name)
      : byName.get(causedBy.name)?.findLast(({ kind }) => kind === causedBy.kind);

  return objects.map((object) => {
    const root = isEffect(object) ? rootOf(object) : undefined;
    if (root === undefined) return object;
    const { kind, name, code, reason, remedy, waitsFor = `${kind} ${name}` } = root;
    return { ...object, code, reason, remedy, waitsFor };
  });
}
