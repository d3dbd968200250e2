/**
 * Validates and stores the services that one entry of `include`, such as a registry, reports.
 * Validation runs on this thread in short slices, because a worker would cost more memory than
 * thousands of services.
 */
import { systemSlices } from "../../base/util/slices.ts";
import type { AcceptedPush, PushHead } from "../ingest/received.ts";
import type { ManagedConnection, TakeResult } from "../ingest/source_connection.ts";
import { describeFinding, FindingCollector } from "../ingest/validate/finding_collector.ts";
import type { Finding } from "../../base/model/finding.ts";
import { kindByName } from "../../base/model/kind.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { Collection } from "../../core/snapshot/collection.ts";
import type { PatchResult, ServiceSet } from "./source.ts";
import {
  checkService,
  decodeService,
  type SourceService,
  type StoredService,
} from "./source_service.ts";

const KIND = kindByName("ServiceEntry")!;

export interface ServiceSetOptions {
  /** Returns the connection, if it is open. It must be open if the source has stored services. */
  readonly current: () => ManagedConnection | undefined;
  /** Returns the connection, and opens it if necessary. */
  readonly connect: () => ManagedConnection;
  /** Called with the errors of all rejected services when they change. */
  readonly onFindings: (findings: readonly Finding[]) => void;
  readonly signal: AbortSignal;
}

/** The valid and the invalid services of one call, by name. */
interface Checked {
  readonly resources: Map<string, Resource>;
  readonly errors: Map<string, Finding>;
}

export class StoredServices implements ServiceSet {
  readonly #options: ServiceSetOptions;
  readonly #errors = new Map<string, Finding>();
  /** Counts the calls that were accepted whole (`acks`), and those that were not (`nacks`). */
  readonly answers = { acks: 0, nacks: 0 };

  constructor(options: ServiceSetOptions) {
    this.#options = options;
  }

  names(): string[] {
    return Array.from(this.#collection ?? [], ({ name }) => name);
  }

  get(name: string): StoredService | undefined {
    const resource = this.#collection?.get(name);
    return resource && decodeService(resource);
  }

  async patch(changed: readonly SourceService[], removed: readonly string[]): Promise<PatchResult> {
    const { resources, errors } = await this.#check(changed);
    const gone = removed.filter((name) => !resources.has(name) && !errors.has(name));
    const before = this.#errors.size;
    for (const name of [...resources.keys(), ...gone]) this.#errors.delete(name);
    const isChanged = this.#errors.size !== before || errors.size > 0;
    for (const [name, error] of errors) this.#errors.set(name, error);
    if (isChanged) this.#options.onFindings([...this.#errors.values()]);
    const push = toPush(resources, gone, true);
    const taken = await this.#options.connect().patch(push, this.#options.signal);
    this.answers[taken.ok && errors.size === 0 ? "acks" : "nacks"]++;
    const rejected = new Map(errors.entries().map(([name, one]) => [name, describeFinding(one)]));
    // A set that could not be saved is served all the same, but one that is too large is not.
    for (const { name, version } of taken.ok ? [] : resources.values()) {
      if (!taken.ok && this.#collection?.get(name)?.version !== version) {
        rejected.set(name, taken.message);
      }
    }
    return { rejected };
  }

  /** See `SourceContext.replace`. */
  async replace(services: readonly SourceService[]): Promise<TakeResult> {
    const { resources, errors } = await this.#check(services);
    const connection = this.#options.connect();
    const push = toPush(resources, [], false);
    const taken = errors.size > 0
      ? refuse(connection, push.head, errors.values(), services.length)
      : await connection.take([push], this.#options.signal);
    this.answers[taken.ok ? "acks" : "nacks"]++;
    return taken;
  }

  get #collection(): Collection | undefined {
    return this.#options.current()?.collections.get(KIND.kind);
  }

  async #check(services: readonly SourceService[]): Promise<Checked> {
    if (!Array.isArray(services)) throw new TypeError("expected an array of services");
    const { connect, signal } = this.#options;
    const checked = await systemSlices().finish(checkAll(services, connect().namespaces, signal));
    signal.throwIfAborted();
    return checked;
  }
}

function* checkAll(
  services: readonly unknown[],
  namespaces: readonly string[],
  signal: AbortSignal,
): Generator<void, Checked> {
  const { resources, errors }: Checked = { resources: new Map(), errors: new Map() };
  for (const [index, input] of services.entries()) {
    signal.throwIfAborted();
    const checked = checkService(input, index, namespaces);
    const { name } = checked;
    if (resources.delete(name) || errors.has(name)) errors.set(name, duplicate(name));
    else if ("error" in checked) errors.set(name, checked.error);
    else resources.set(name, checked.resource);
    yield;
  }
  return { resources, errors };
}

function duplicate(subject: string): Finding {
  const message = "several services have this name";
  return { severity: "error", rule: "receive/duplicate", message, subject };
}

function toPush(
  resources: Checked["resources"],
  removed: readonly string[],
  incremental: boolean,
): AcceptedPush {
  return {
    kind: "accepted",
    head: { type: KIND.collection, nonce: "", version: "", incremental },
    kindName: KIND.kind,
    resources: Array.from(resources.values(), (one) => (
      { resource: one, upstreamVersion: one.version }
    )),
    removed,
    findings: [],
  };
}

function refuse(
  connection: ManagedConnection,
  head: PushHead,
  errors: Iterable<Finding>,
  count: number,
): TakeResult {
  const collector = new FindingCollector();
  for (const error of errors) collector.add([error]);
  const message = collector.message(count);
  connection.refused({ kind: "refused", head, findings: collector.errors, message });
  return { ok: false, message };
}
