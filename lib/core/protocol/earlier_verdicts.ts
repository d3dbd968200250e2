/** A receiver up to 0.7.0 suggests grants that cannot help. This file corrects its verdicts. */
import type { Block } from "../../base/model/blocks.ts";
import { withRootCauses } from "../../base/model/root_causes.ts";
import { SERVICE_CLASH_REMEDY } from "../../base/model/service_clash.ts";
import { FUTILE_GRANT_PHRASES } from "../../base/model/wire_phrases.ts";

const ENTRY = "ServiceEntry";

export function withoutFutileGrants(blocks: readonly Block[]): readonly Block[] {
  const { noEntry, ofService } = FUTILE_GRANT_PHRASES;
  return withRootCauses(blocks.map((block) => {
    const { kind, name, reason } = block;
    const isClash = reason.includes(ofService) && !reason.includes("*");
    if (kind === ENTRY) return isClash ? { ...block, remedy: SERVICE_CLASH_REMEDY } : block;
    if (!isClash && !reason.startsWith(noEntry)) return block;
    // A verdict has no hosts, but the rules of a service have the name of its entry.
    return { ...block, causedBy: { kind: ENTRY, name } };
  }));
}
