/**
 * Looks for a kind under its older API versions if the newest has no resources. Some servers, such
 * as Nacos, serve a kind under one version and answer the others with an empty response or none.
 */
import { kindByTypeUrl } from "../../../base/model/kind.ts";
import type { ProbedPush } from "./push.ts";

/** Returns the older type URLs of an Istio kind, newest first. */
export function olderTypeUrls(typeUrl: string): string[] {
  const { group, versions, kind } = kindByTypeUrl(typeUrl)!;
  const all = versions.map((version) => `${group}/${version}/${kind}`);
  return all.slice(all.indexOf(typeUrl) + 1);
}

/** Tracks the versions of each kind on one stream. */
export class OlderVersions {
  /** The requested type URLs that stand for a kind. */
  readonly #newest: ReadonlySet<string>;
  /** The newest type URL of each older one that was requested. */
  readonly #requested = new Map<string, string>();
  readonly #unanswered = new Set<string>();
  /** The first version that had resources, by newest type URL. */
  readonly #selected = new Map<string, string>();

  constructor(newest: readonly string[]) {
    this.#newest = new Set(newest);
  }

  /** Whether an older version is unanswered, for a kind that has no resources so far. */
  get isWaiting(): boolean {
    return this.#unanswered.values().some((url) => !this.#selected.has(this.#requested.get(url)!));
  }

  /** Returns the requested type that a push answers. An empty older version answers none. */
  answeredType({ type, resources }: ProbedPush): string {
    return resources.length > 0 ? this.#requested.get(type) ?? type : type;
  }

  /** Records a push. Returns false if it only repeats what another version of its kind says. */
  record({ type, resources }: ProbedPush): boolean {
    const newest = this.#requested.get(type) ?? type;
    if (!this.#newest.has(newest)) return true;
    this.#unanswered.delete(type);
    if (resources.length > 0 && !this.#selected.has(newest)) this.#selected.set(newest, type);
    return type === (this.#selected.get(newest) ?? newest);
  }

  /**
   * Returns the type URLs that are still to be requested. The oldest version is first, because it
   * is the most likely, and a server may end the stream at one that it does not know.
   */
  takeRequests(): string[] {
    const urls: string[] = [];
    for (const newest of this.#newest) {
      if (this.#selected.has(newest)) continue;
      for (const url of olderTypeUrls(newest).reverse()) {
        if (this.#requested.has(url)) continue;
        this.#requested.set(url, newest);
        this.#unanswered.add(url);
        urls.push(url);
      }
    }
    return urls;
  }
}
