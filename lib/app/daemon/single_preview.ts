/** Answers a preview at a single receiver, on a copy of its state. It is loaded on first use. */
import type { Log } from "../../base/log/log.ts";
import { type Preview, type PreviewedSource, PreviewError } from "../../base/model/preview.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import type { PushValidator } from "../../sources/ingest/received.ts";
import { UnionDraft } from "../../sources/receiver/single/draft.ts";
import { ownerOf, preview, withInvitedSites } from "./preview.ts";
import type { ReceiverState } from "./source_dry_run.ts";
import { rulesOf } from "./source_rules.ts";

/** The answer repeats a site's objects for each of its machines. */
const MAX_MACHINES = 2;

/** Of the pushes together. One push may have as many. */
const MAX_OBJECTS = 150_000;

/** In seconds. The admin port closes a connection after 70. */
const MAX_TIME = 60;

const REMEDY = "preview fewer sites with --site";

/** Resolves with the reason if this instance has no state to preview on, or a limit is exceeded. */
export async function previewAtSingleReceiver(
  state: ReceiverState | undefined,
  log: Log,
  asked: readonly PreviewedSource[],
  published: Snapshot,
): Promise<Preview | string> {
  if (state?.settings.receive === undefined || !state.backend.hasAllSources) {
    return "this is not a single receiver; for replicas, use --context or --kubeconfig";
  }
  const { backend, sources, merge, portLeases, records, signal } = state;
  const settings = withInvitedSites(state.settings, records);
  const rules = rulesOf(settings, backend);
  const byOwner = Map.groupBy(asked, ({ source }) => ownerOf(source, rules));
  if (byOwner.values().some((machines) => machines.length > MAX_MACHINES)) {
    return `a preview takes at most ${MAX_MACHINES} machines of one site; ${REMEDY}`;
  }
  using draft = await UnionDraft.of({
    ...{ published, settings, sources, portLeases, log },
    domain: rules.domain,
    network: merge.conflictsOf("")?.existingHosts(rules.domain!, new Set()).network,
  });
  const deadline = AbortSignal.timeout(MAX_TIME * 1000);
  const host = { ...state, draft, rules, validate: withObjectLimit(state.validate) };
  try {
    return await preview(host, asked, AbortSignal.any([signal, deadline]));
  } catch (error) {
    if (deadline.aborted) return `the preview took more than ${MAX_TIME} s; ${REMEDY}`;
    throw error;
  }
}

function withObjectLimit(validate: PushValidator): PushValidator {
  let count = 0;
  return async (...parameters) => {
    const push = await validate(...parameters);
    if (push.kind === "accepted") count += push.resources.length + (push.refused?.length ?? 0);
    if (count <= MAX_OBJECTS) return push;
    throw new PreviewError(`a preview takes at most ${MAX_OBJECTS} objects; ${REMEDY}`);
  };
}
