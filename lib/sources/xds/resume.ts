/**
 * Shortens the first request after a reconnect. A delta xDS client lists every resource that it has
 * in `initial_resource_versions`, but a Pinnace server accepts a short digest in place of that
 * list. The client speaks first, so it learns only from the response headers whether the server
 * does.
 */
import type { SourceConnection } from "../ingest/source_connection.ts";
import {
  digestOf,
  listDifferences,
  type ResourceVersions,
} from "../../core/protocol/resume/digest.ts";
import { VERSION_LENGTH } from "../../base/wire/hash.ts";

const PINNACE_VERSION = new RegExp(`^[0-9a-f]{${VERSION_LENGTH}}$`);

export class PullResume {
  /** Whether the server has declared that it accepts digests. */
  acceptsDigests = false;
  readonly #source: Pick<SourceConnection, "initialVersions">;
  /** The types whose digest the server has not answered yet. */
  readonly #digested = new Set<string>();
  /** The answers to the server's buckets that are not written yet, by type. */
  readonly #answers = new Map<string, ResourceVersions>();

  constructor(source: Pick<SourceConnection, "initialVersions">) {
    this.#source = source;
  }

  /**
   * Whether a type's request should wait for the response headers, because its stored resources
   * seem to come from a Pinnace. Requests to other servers never wait.
   */
  shouldWait(typeUrl: string): boolean {
    const versions = Object.values(this.#source.initialVersions(typeUrl));
    return versions.length > 0 && PINNACE_VERSION.test(versions[0]!);
  }

  /** Returns the versions for the request that is being written. */
  versions(typeUrl: string): ResourceVersions {
    const answer = this.#answers.get(typeUrl);
    if (this.#answers.delete(typeUrl)) return answer!;
    const held = this.#source.initialVersions(typeUrl);
    if (!this.acceptsDigests || Object.keys(held).length === 0) return held;
    this.#digested.add(typeUrl);
    return digestOf(held);
  }

  /** Returns true if a response has buckets instead of resources. Request its type again then. */
  receive({ type, version }: { readonly type: string; readonly version: string }): boolean {
    if (!this.#digested.delete(type)) return false;
    const answer = listDifferences(() => this.#source.initialVersions(type), version);
    if (answer !== undefined) this.#answers.set(type, answer);
    return answer !== undefined;
  }
}
