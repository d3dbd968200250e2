/**
 * Applies the pushes of several sources to a draft of a receiver. They are judged together, because
 * two sites may add one name, and a service may move from one site to another.
 */
import type { BlockedObject } from "../../base/model/blocks.ts";
import {
  type DraftVerdict,
  type Preview,
  type PreviewedSource,
  PreviewError,
} from "../../base/model/preview.ts";
import type { Settings, SourceRule } from "../../base/model/settings.ts";
import { monotonicClock } from "../../base/util/clock.ts";
import { ruleOf, type SiteRecord } from "../../sites/enrol/record.ts";
import { shortName } from "../../sites/fleet/fleet.ts";
import { refusalFor } from "../../sources/grants/remedies.ts";
import type { AcceptedPush, PushValidator } from "../../sources/ingest/received.ts";
import { policyOf, siteSourceName } from "../../sources/ingest/source_rules.ts";
import type { ReceiverDraft, ScreenedSource } from "../../sources/receiver/draft.ts";
import { type ScreenHost, screenSource } from "./source_dry_run.ts";

export interface PreviewHost extends ScreenHost {
  readonly draft: ReceiverDraft;
  readonly validate: PushValidator;
}

/** A site may free a name for one that came before it, and that one another name in turn. */
const MAX_ROUNDS = 20;

const NO_VERDICT: DraftVerdict = { blocked: [], untested: [] };

/** Adds the rules of the sites. One that has not joined yet has the grants of its invitation. */
export function withInvitedSites(settings: Settings, records: readonly SiteRecord[]): Settings {
  const receive = settings.receive!;
  const invited = records.flatMap((one) =>
    ruleOf({ ...one, grants: one.grants ?? one.invitation?.grants }) ?? []
  );
  const anyone: SourceRule[] = [{ source: "*", namespaces: [] }];
  const from = [...invited, ...receive.from.length > 0 ? receive.from : anyone];
  return { ...settings, receive: { ...receive, from } };
}

export async function preview(
  host: PreviewHost,
  sources: readonly PreviewedSource[],
  signal: AbortSignal,
): Promise<Preview> {
  const { draft, rules } = host;
  const admitted: Admitted[] = [];
  for (const { source, pushes } of sources) {
    if (pushes !== undefined) admitted.push(await admit(host, source, pushes, signal));
  }
  const verdicts = await settle(draft, admitted, signal);
  return {
    sources: sources.map(({ source }) => {
      const owner = ownerOf(source, rules);
      const before = draft.objectsOf(owner, "before");
      const after = draft.objectsOf(owner, "after");
      return { source, before, after, ...verdicts.get(source) ?? NO_VERDICT };
    }),
    affected: [...draft.affected()],
  };
}

export function ownerOf(source: string, rules: PreviewHost["rules"]): string {
  const site = policyOf({ name: source }, rules)?.site;
  return site === undefined ? source : siteSourceName(site);
}

interface Admitted {
  readonly screened: ScreenedSource;
  /** The objects of the kinds that the receiver would not ask the source for. */
  readonly unrequested: readonly BlockedObject[];
}

async function settle(
  draft: ReceiverDraft,
  sources: readonly Admitted[],
  signal: AbortSignal,
): Promise<Map<string, DraftVerdict>> {
  const verdicts = new Map<string, DraftVerdict>();
  for (let round = 0; round < MAX_ROUNDS; round++) {
    let isSettled = true;
    for (const { screened, unrequested } of sources) {
      const { blocked, held, untested, hasChanged } = await draft.apply(screened);
      verdicts.set(screened.source, { blocked: [...blocked, ...unrequested], held, untested });
      isSettled &&= !hasChanged;
      await monotonicClock.sleep(0, signal); // A receiver serves its sites meanwhile.
      signal.throwIfAborted();
    }
    if (isSettled) return verdicts;
  }
  throw new PreviewError(
    "the sites would keep undoing each other's changes; preview fewer with --site",
  );
}

async function admit(
  host: PreviewHost,
  name: string,
  encoded: readonly Uint8Array[],
  signal: AbortSignal,
): Promise<Admitted> {
  const { collections: accepted, tunnel } = host.rules.receive!;
  const policy = policyOf({ name }, host.rules);
  if (policy === undefined) {
    throw new PreviewError(
      `${name} may no longer connect; invite it, or add it to \`receive.from\``,
    );
  }
  const { namespaces, kinds } = policy;
  const options = { protocol: "mcp", namespaces, queue: name, perObject: true } as const;
  const pushes: AcceptedPush[] = [];
  const unrequested: BlockedObject[] = [];
  for (const bytes of encoded) {
    const push = await host.validate(bytes, options, signal);
    if (push.kind !== "accepted") throw new PreviewError(`${shortName(name)}: ${push.message}`);
    const kind = push.kindName ?? "";
    const isAccepted = accepted.length === 0 || accepted.includes(push.head.type);
    if (isAccepted && kinds?.includes(kind) !== false) {
      pushes.push(push);
      continue;
    }
    const reason = `the receiver takes no ${kind} from this site`;
    const remedy = isAccepted
      ? refusalFor({ reason, grant: ["kinds", kind] }, policy).remedy
      : "add the kind to the chart's `kinds`, or to `receive.collections`";
    for (const { resource } of [...push.resources, ...push.refused ?? []]) {
      unrequested.push({ kind, name: resource.name, code: "unsupported", reason, remedy });
    }
  }
  const source = { name, mayTunnel: tunnel !== undefined };
  return { screened: await screenSource(host, source, pushes), unrequested };
}
