/** A receiver up to 0.7.0 suggests grants that cannot help. This file corrects its verdicts. */
import { type Block, keyOf } from "../../base/model/blocks.ts";
import { withRootCauses } from "../../base/model/root_causes.ts";
import { SERVICE_CLASH_REMEDY } from "../../base/model/service_clash.ts";
import { futileGrantIn } from "../../base/model/futile_grants.ts";

const ENTRY = "ServiceEntry";

export function withoutFutileGrants(blocks: readonly Block[]): readonly Block[] {
  // An entry that waits for a rule has a copy of that rule's cause, whose grant does help.
  const waiting = blocks.filter(({ kind, waitsFor }) =>
    kind === ENTRY && waitsFor !== undefined && !waitsFor.startsWith(ENTRY)
  );
  const exempt = new Set(waiting.flatMap((entry) => [keyOf(entry), entry.waitsFor]));
  return withRootCauses(blocks.map((block) => {
    const { kind, name, reason } = block;
    if (futileGrantIn(reason) === undefined || exempt.has(keyOf(block))) return block;
    if (kind === ENTRY) return { ...block, remedy: SERVICE_CLASH_REMEDY };
    // A verdict has no hosts, but the rules of a service have the name of its entry.
    return { ...block, causedBy: { kind: ENTRY, name } };
  }));
}
