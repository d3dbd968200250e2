/** Logs published, held and saved snapshots. */
import {
  explain,
  type Fields,
  type Log,
  type Logger,
  suppressedField,
  type Throttle,
} from "../../../base/log/log.ts";
import { plainCommand, type Suggest } from "../../../base/util/shell.ts";
import type { Cause } from "../../../base/model/cause.ts";
import type { PublisherEvent } from "../../../core/publish/publisher.ts";
import { resourceCount, type Snapshot } from "../../../core/snapshot/snapshot.ts";
import { formatCauses } from "../../../base/model/cause.ts";
import { GRPC_DEFAULT_MAX_BYTES, LARGE_RESPONSE, largeKindsOf } from "../large_responses.ts";
import type { HoldEvent } from "../../../core/publish/types.ts";

/** Maximum number of resources to list by name. The rest are counted. */
const MAX_LISTED = 3;

/** Returns a function that warns once if a kind's full response nears the default message limit. */
function sizeWarner(logger: Logger): (snapshot: Snapshot) => void {
  let reported = new Set<string>();
  return (snapshot) => {
    const large = largeKindsOf(snapshot);
    for (const { kind, bytes } of large.filter(({ kind }) => !reported.has(kind))) {
      const { message, hint } = LARGE_RESPONSE;
      logger.warn(message, { kind, bytes, default: GRPC_DEFAULT_MAX_BYTES, hint });
    }
    reported = new Set(large.map(({ kind }) => kind));
  };
}

/**
 * Returns a function that logs publisher events. Repeated holds for one source are throttled, but
 * the last is always logged because the operator needs its id to confirm it.
 */
export function logPublisher(
  log: Log,
  changes: Throttle,
  suggest: Suggest = plainCommand,
): (event: PublisherEvent) => void {
  const logger = log.logger("snapshot");
  const checkSize = sizeWarner(logger);
  return (event) => {
    switch (event.kind) {
      case "published":
        checkSize(event.publication.snapshot);
        return logPublished(logger, event);
      case "restored":
        return logger.info("restored from the store", { id: event.stored.snapshot.id });
      case "restoreFailed":
        return logger.error("cannot read the store", { error: explain(event.error) });
      case "held":
      case "released":
        if (event.part === undefined) return logHeld(logger, event, suggest, 0);
        return changes.run(
          `held ${event.part}`,
          (suppressed) => logHeld(logger, event, suggest, suppressed),
        );
      case "saved":
        return logger.debug("saved", { id: event.id, ...event.report, ms: Math.round(event.ms) });
      case "saveFailed":
        return logger.error("cannot save snapshot; serving it anyway", {
          id: event.id,
          failures: event.failing.failures,
          error: explain(event.error),
        });
    }
  };
}

type Published = Extract<PublisherEvent, { kind: "published" }>;

function logPublished(logger: Logger, { publication, before, save }: Published): void {
  const { snapshot, causes = [] } = publication;
  // A registry can change many times a second.
  const level = save === "deferred" ? "debug" : "info";
  if (!logger.enabled(level)) return;
  const change = before === undefined ? "" : formatChange(before, snapshot);
  logger[level]("published", {
    id: snapshot.id,
    resources: resourceCount(snapshot),
    services: snapshot.services.size,
    ...(change === "" ? {} : { changed: change }),
    ...causeFields(causes),
    save,
  });
}

function logHeld(logger: Logger, event: HoldEvent, suggest: Suggest, suppressed: number): void {
  const { id, part: source } = event;
  const more = suppressedField(suppressed);
  if (event.kind === "released") {
    return logger.info("update is no longer held", { id, source, why: event.why, ...more });
  }
  const { removed, of, limit: guard } = event.verdict;
  const hint = `if this is intended, run: ${suggest("snapshots", "confirm", id)}`;
  const fields = { id, source, removed, of, guard, hint, ...more };
  logger.warn("update needs confirmation: it deletes too many resources", fields);
}

/** Groups causes into log fields: files, sources and all others. */
function causeFields(causes: readonly Cause[]): Fields {
  const of = (kinds: readonly Cause["kind"][]) => {
    const formatted = formatCauses(causes.filter(({ kind }) => kinds.includes(kind)));
    return formatted === "" ? undefined : formatted;
  };
  return {
    files: of(["file"]),
    sources: of(["source"]),
    why: of(["settings", "confirmed", "start", "more"]),
  };
}

/**
 * Formats the counts of added, changed and removed resources with the first few names: `+1 ~0 -2:
 * shop/a, shop/b, shop/c`. Names have a kind prefix, except for ServiceEntries. Returns an empty
 * string if nothing changed.
 */
function formatChange(before: Snapshot, after: Snapshot): string {
  const names: string[] = [];
  let [added, changed, removed] = [0, 0, 0];
  for (const [kind, collection] of after.collections) {
    const old = before.collections.get(kind);
    const diff = old && collection.diff(old);
    const nameOf = (name: string) => kind === "ServiceEntry" ? name : `${kind}/${name}`;
    for (const { name } of diff?.changed ?? collection) {
      if (diff?.adds(name) ?? true) added++;
      else changed++;
      if (names.length < MAX_LISTED) names.push(nameOf(name));
    }
    removed += diff?.removed.length ?? 0;
    for (const name of diff?.removed.slice(0, MAX_LISTED - names.length) ?? []) {
      names.push(nameOf(name));
    }
  }
  const all = added + changed + removed;
  if (all === 0) return "";
  const more = all > names.length ? ` and ${all - names.length} more` : "";
  return `+${added} ~${changed} -${removed}: ${names.join(", ")}${more}`;
}
