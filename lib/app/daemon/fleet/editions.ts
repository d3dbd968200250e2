/**
 * A site's machine is served only if it has the served configuration, or an edit of it. This file
 * hashes the configuration that an edge would push to each sink, and remembers what that was edited
 * from. The store keeps that memory, so an old backup has only old contents in it.
 */
import { withNewest } from "../../../base/model/edition.ts";
import { MAX_EARLIER_CONTENTS, type ReportedEdition } from "../../../base/model/fleet.ts";
import type { Settings } from "../../../base/model/settings.ts";
import type { StandbyVerdict } from "../../../base/model/standby.ts";
import { CacheByIdentities } from "../../../base/util/cached_by_identity.ts";
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { VERSION } from "../../../base/util/version.ts";
import { contentHash } from "../../../base/wire/hash.ts";
import type { ReportingSession } from "../../../core/plugin/sink.ts";
import { NO_MANIFESTS, type Snapshot } from "../../../core/snapshot/snapshot.ts";
import type { StateFile } from "../../../core/store/state_file.ts";
import type { FileProgress } from "./file_report.ts";

/** The settings that may differ between two machines. Any other key counts, also a future one. */
const MACHINE_SETTINGS: readonly (keyof Settings)[] = [
  "instance",
  "include",
  "listen",
  "receive",
  "admin",
  "adminAccess",
  "log",
  "limits",
  "watch",
  "webhook",
  "verify",
];

/** The same for an entry of `sinks` or `include`. They say how this machine reaches the server. */
const MACHINE_KEYS = ["name", "address", "tls", "tokenFile", "proxy", "headers", "heartbeat"];

type Progress = Pick<FileProgress, "loaded" | "ofWave" | "newest" | "isPinned" | "isWithheld">;

/** What the store keeps about one sink. Release 0.10.0 has only `contents`. */
interface Memory {
  /** The last content that its receiver has served or judged, and then the later ones. */
  readonly contents: readonly string[];
  /** See `ReportedEdition.ancestors`. */
  readonly ancestors: readonly string[];
  /** The last `digest` of the files that was reported, and the release that computed the content. */
  readonly digest?: string | undefined;
  readonly release?: string | undefined;
}

export class Editions {
  readonly #file: Pick<StateFile<unknown>, "load" | "save">;
  readonly #memories = new Map<string, Memory>();
  /** The memories of the last process, until the sink's receiver serves a machine of the site. */
  readonly #restored = new Map<string, Memory>();
  readonly #hashes = new CacheByIdentities<Map<string, string>>();

  constructor(file: Pick<StateFile<unknown>, "load" | "save">) {
    this.#file = file;
  }

  async restore(): Promise<void> {
    for (const stored of await this.#file.load() ?? []) {
      const { sink, contents, ancestors, digest, release } = isMapping(stored) ? stored : {};
      if (typeof sink !== "string" || !Array.isArray(contents)) continue;
      const memory = {
        contents: contents.map(String),
        ancestors: (Array.isArray(ancestors) ? ancestors : contents.slice(0, -1)).map(String),
        digest: typeof digest === "string" ? digest : undefined,
        release: typeof release === "string" ? release : undefined,
      };
      this.#memories.set(sink, memory);
      this.#restored.set(sink, memory);
    }
  }

  describe(progress: Progress, session: ReportingSession, sink: string): ReportedEdition {
    const pushed = progress.ofWave(session.wave);
    if (pushed === undefined || progress.isWithheld) return {};
    const content = this.#contentOf(pushed, progress, sink);
    const isServed = session.desired?.id === pushed.id && session.isAnswered &&
      session.subscriptions().some(({ acks }) => acks > 0);
    if (isServed) this.#restored.delete(sink);
    const before = this.#memories.get(sink) ?? { contents: [], ancestors: [] };
    const earlier = isServed ? [] : before.contents.filter((one) => one !== content);
    // The oldest is the one that the receiver is most likely to have.
    earlier.splice(1, earlier.length - MAX_EARLIER_CONTENTS);
    const last = before.contents.at(-1);
    const ancestors = withNewest(before.ancestors, last === content ? undefined : last)
      .filter((one) => one !== content);
    const digest = "digest" in progress.loaded ? progress.loaded.digest : undefined;
    const contents = [...earlier, content];
    this.#set(sink, { contents, ancestors, digest: digest ?? before.digest, release: VERSION });
    const editedWhileStopped = editSince(this.#restored.get(sink), content, digest);
    return {
      content,
      ...(earlier.length > 0 && { earlier }),
      ...(ancestors.length > 0 && { ancestors }),
      ...(editedWhileStopped && { editedWhileStopped }),
    };
  }

  /**
   * Forgets what the judged content was edited from, unless that edit is still waiting for its turn.
   * Otherwise it would undo a later return of the site to those contents, as by a pin.
   */
  judged(sink: string, { content, obstacle, isServed, isVacant }: StandbyVerdict): void {
    if (!isVacant) this.#restored.delete(sink);
    const memory = this.#memories.get(sink);
    const at = memory?.contents.findIndex((one) => one === content) ?? -1;
    if (memory === undefined || at <= 0 || !(isServed || obstacle === "otherFiles")) return;
    this.#set(sink, { ...memory, contents: memory.contents.slice(at) });
  }

  #set(sink: string, memory: Memory): void {
    if (JSON.stringify(memory) === JSON.stringify(this.#memories.get(sink))) return;
    this.#memories.set(sink, memory);
    void this.#file.save(Array.from(this.#memories, ([sink, memory]) => ({ sink, ...memory })));
  }

  #contentOf(pushed: Snapshot, { newest = pushed, isPinned }: Progress, sink: string): string {
    const hashes = this.#hashes.get([pushed, newest], () => new Map());
    return hashes.getOrInsertComputed(
      `${isPinned} ${sink}`,
      () => contentOf(pushed, newest.settings, sink, isPinned),
    );
  }
}

/** `digest` is undefined until the files are loaded. */
function editSince(
  before: Memory | undefined,
  content: string,
  digest: string | undefined,
): ReportedEdition["editedWhileStopped"] {
  if (before?.digest === undefined || digest === undefined) return undefined;
  if (content === before.contents.at(-1)) return digest === before.digest ? undefined : "text";
  // Another release may give the same files another content. Within one, a variable has changed.
  return digest !== before.digest || before.release === VERSION ? "content" : undefined;
}

/** Leaves out the published objects, which also depend on earlier edits, checks and registries. */
function contentOf(pushed: Snapshot, current: Settings, sink: string, isPinned: boolean): string {
  const { services, manifests = NO_MANIFESTS, settings } = pushed;
  const shared = {
    ...without(settings, MACHINE_SETTINGS),
    pull: settings.pull.map((entry) => without(entry, MACHINE_KEYS)),
    // A pin does not hold these back.
    peers: current.peers,
    sinks: without(current.sinks.find(({ name }) => name === sink) ?? {}, MACHINE_KEYS),
  };
  // A pin also freezes what the registries have sent, which no files can equal.
  const frozen = isPinned && settings.pull.length > 0 ? [pushed.id] : [];
  return contentHash([services.version, manifests.version, canonicalJson(shared), ...frozen]);
}

function without(value: object, keys: readonly string[]): object {
  return Object.fromEntries(Object.entries(value).filter(([key]) => !keys.includes(key)));
}
