/**
 * Records every change to the objects of one Kubernetes resource.
 *
 * It watches etcd, through its JSON gateway. A watch on the API server would lose events in a
 * restart, because the new watch cache rejects older resource versions.
 *
 * @module
 */
import type { KubeObject, Resource } from "./kube_resources.ts";
import { AbortWaitError, until } from "./wait.ts";

/** A change, as a Kubernetes watch reports it. */
export interface KubeEvent {
  readonly type: "ADDED" | "MODIFIED" | "DELETED";
  /** The object in its storage version. For a deletion, this is its last state. */
  readonly object: KubeObject;
  /** The value of `performance.now()` when the event arrived. */
  readonly at: number;
}

/** etcd's JSON has keys and values in base64, and 64-bit numbers as strings. */
interface KeyValue {
  readonly key: string;
  readonly value: string;
  readonly mod_revision: string;
}

interface EtcdEvent {
  readonly type?: "DELETE";
  readonly kv: KeyValue;
  readonly prev_kv?: KeyValue;
}

export class KubeRecorder implements AsyncDisposable {
  readonly #etcd: string;
  /** A key that is in the watched range but is no object's key. */
  readonly #marker: string;
  readonly #events: KubeEvent[] = [];
  readonly #stop = new AbortController();
  readonly #done: Promise<void>;
  #revision = 0;
  #failure: unknown;

  private constructor(etcd: string, prefix: string, revision: number) {
    this.#etcd = etcd;
    this.#marker = markerOf(prefix);
    this.#done = this.#watch(prefix, revision).catch((error) => {
      if (!this.#stop.signal.aborted) this.#failure = error;
    });
  }

  /** Starts to record. Supports custom resources, and built-in ones such as Leases. */
  static async start(etcd: string, { group, plural }: Resource): Promise<KubeRecorder> {
    const builtIn = !group.includes(".") || group.endsWith(".k8s.io");
    const prefix = builtIn ? `/registry/${plural}` : `/registry/${group}/${plural}`;
    return new KubeRecorder(etcd, prefix, await put(etcd, markerOf(prefix)));
  }

  /** The events received so far, in the order of their commits. Throws if the watch has failed. */
  get events(): readonly KubeEvent[] {
    this.#check();
    return this.#events;
  }

  /** Returns the events, including every change that was committed before this call. */
  async sync(): Promise<readonly KubeEvent[]> {
    const revision = await put(this.#etcd, this.#marker);
    await until("the recorder is up to date", () => {
      this.#check();
      return this.#revision >= revision;
    }, { every: 10 });
    return [...this.#events];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#done;
  }

  #check(): void {
    if (this.#failure === undefined) return;
    throw new AbortWaitError(`the watch on etcd failed: ${this.#failure}`);
  }

  async #watch(prefix: string, revision: number): Promise<void> {
    const range = { key: btoa(`${prefix}/`), range_end: btoa(`${this.#marker}\0`) };
    const response = await fetch(`${this.#etcd}/v3/watch`, {
      method: "POST",
      body: JSON.stringify({
        create_request: { ...range, start_revision: revision, prev_kv: true },
      }),
      signal: this.#stop.signal,
    });
    let rest = "";
    // Deno drops the signal of a `fetch` once its Response is garbage-collected.
    const text = response.body!.pipeThrough(new TextDecoderStream(), { signal: this.#stop.signal });
    for await (const chunk of text) {
      const lines = (rest + chunk).split("\n");
      rest = lines.pop()!;
      for (const line of lines) {
        const { result } = JSON.parse(line);
        if (result === undefined || result.canceled) throw new Error(line);
        for (const event of result.events ?? []) this.#add(event);
      }
    }
    throw new Error("etcd ended the stream");
  }

  #add({ type, kv, prev_kv: previous }: EtcdEvent): void {
    this.#revision = Number(kv.mod_revision);
    if (atob(kv.key) === this.#marker) return;
    const { value } = type === "DELETE" ? previous! : kv;
    const object = JSON.parse(new TextDecoder().decode(Uint8Array.fromBase64(value)));
    object.metadata.resourceVersion = kv.mod_revision;
    this.#events.push({
      type: type === "DELETE" ? "DELETED" : previous === undefined ? "ADDED" : "MODIFIED",
      object,
      at: performance.now(),
    });
  }
}

/** Returns the first key after all that start with `prefix/`. */
function markerOf(prefix: string): string {
  return `${prefix}0`;
}

/** Writes an empty key and returns the revision of the write. */
async function put(etcd: string, key: string): Promise<number> {
  const body = JSON.stringify({ key: btoa(key) });
  const response = await fetch(`${etcd}/v3/kv/put`, { method: "POST", body });
  if (!response.ok) throw new Error(`etcd put ${response.status}: ${await response.text()}`);
  return Number((await response.json()).header.revision);
}
