/**
 * A Kubernetes API server in memory, as far as a replica and `pinnace cluster` use one. The interop
 * form of the comparison runs the same cases against a real one.
 *
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import type { HttpResponse } from "../../lib/core/net/http/client.ts";
import type { PooledRequest } from "../../lib/core/net/http/pool.ts";

// deno-lint-ignore no-explicit-any -- JSON of any kind
export type Json = any;

/** The objects that a request addresses. An empty namespace means all. */
export interface Target {
  readonly plural: string;
  readonly namespace: string;
  readonly name: string | undefined;
  readonly query: URLSearchParams;
}

interface Change {
  readonly plural: string;
  readonly before: Json;
  /** For a deletion, the last state. */
  readonly object: Json;
  readonly isDeletion: boolean;
}

class StatusError extends Error {
  constructor(readonly status: number, message: string) {
    super(message);
  }
}

const PATH = /^\/(?:api|apis\/[^/]+)\/[^/]+(?:\/namespaces\/([^/]+))?\/([^/]+)(?:\/([^/]+))?$/;

/** The version before the first change. A writer relies on no object having the version 1. */
const FIRST_VERSION = 100;

export function targetOf(path: string): Target {
  const { pathname, searchParams: query } = new URL(path, "http://localhost");
  const match = PATH.exec(pathname);
  if (match === null) throw new Error(`unexpected request for ${path}`);
  const [, namespace = "", plural, name] = match;
  return { plural: plural!, namespace, name, query };
}

export function jsonResponse(status: number, value: unknown): HttpResponse {
  async function* body() {
    yield JSON.stringify(value);
  }
  return responseOf(status, body());
}

function responseOf(status: number, body: HttpResponse["body"]): HttpResponse {
  const date = 1000 * Math.floor(Date.now() / 1000);
  return { status, ok: status < 300, date, header: () => undefined, body, [Symbol.dispose]() {} };
}

export class MemoryApi {
  /** By plural, and then by `namespace/name`. */
  readonly #objects = new Map<string, Map<string, Json>>();
  /** The metadata of the last apply, by UID. */
  readonly #applied = new Map<string, Json>();
  readonly #changes: Change[] = [];
  readonly #watchers = new Set<() => void>();

  answer({ method, path, headers, json, signal }: PooledRequest): HttpResponse {
    const target = targetOf(path);
    if (target.query.has("watch")) return responseOf(200, this.#watch(target, signal));
    try {
      const action = method === "PATCH" ? headers!["content-type"]! : method;
      return jsonResponse(200, this.#perform(action, target, json && JSON.parse(json)));
    } catch (error) {
      if (!(error instanceof StatusError)) throw error;
      return jsonResponse(error.status, { kind: "Status", message: error.message });
    }
  }

  list(plural: string): Json[] {
    const table = this.#table(plural);
    return [...table.keys()].sort().map((key) => table.get(key));
  }

  get #version(): number {
    return FIRST_VERSION + this.#changes.length;
  }

  #perform(action: string, target: Target, body: Json): Json {
    switch (action) {
      case "GET":
        if (target.plural === "namespaces") return { metadata: { name: target.name } };
        return target.name === undefined ? this.#list(target) : this.#require(target);
      case "POST":
        return this.#create({ ...target, name: body.metadata.name }, body);
      case "PUT":
        return this.#update(target, body);
      case "DELETE":
        return this.#delete(target, body);
      case "application/apply-patch+yaml":
        return this.#apply(target, body);
      case "application/merge-patch+json":
        return this.#patch(target, mergePatch(this.#require(target), body));
      case "application/json-patch+json":
        return this.#patch(target, jsonPatch(this.#require(target), body));
      default:
        throw new Error(`unexpected request: ${action}`);
    }
  }

  #table(plural: string): Map<string, Json> {
    if (!this.#objects.has(plural)) this.#objects.set(plural, new Map());
    return this.#objects.get(plural)!;
  }

  #find({ plural, namespace, name }: Target): Json {
    return this.#table(plural).get(`${namespace}/${name}`);
  }

  #require(target: Target): Json {
    const found = this.#find(target);
    if (found !== undefined) return found;
    throw new StatusError(404, `${target.plural} "${target.name}" not found`);
  }

  #list(target: Target): Json {
    const items = this.list(target.plural).filter((one) => isSelected(one, target));
    return { metadata: { resourceVersion: `${this.#version}` }, items };
  }

  #create(target: Target, object: Json): Json {
    if (this.#find(target)) throw new StatusError(409, `"${target.name}" already exists`);
    const creationTimestamp = new Date(Date.now()).toISOString().replace(/\.\d+/, "");
    // Like real ones, the UIDs do not tell which object is older.
    const uid = (Math.imul(this.#version, 0x9e3779b1) >>> 0).toString(16).padStart(8, "0");
    const assigned = { namespace: target.namespace, uid, creationTimestamp, generation: 1 };
    return this.#store(target, { ...object, metadata: { ...object.metadata, ...assigned } });
  }

  #update(target: Target, object: Json): Json {
    const before = this.#require(target);
    requireVersion(before, object.metadata);
    const { namespace, uid, resourceVersion, creationTimestamp } = before.metadata;
    const generation = before.metadata.generation + Number(hasOtherSpec(before, object));
    const kept = { namespace, uid, resourceVersion, creationTimestamp, generation };
    const next = { ...object, metadata: { ...object.metadata, ...kept } };
    return isDeepStrictEqual(before, next) ? before : this.#store(target, next);
  }

  /** An apply removes the labels and annotations of the one before, and keeps those of patches, and the status. */
  #apply(target: Target, object: Json): Json {
    const before = this.#find(target);
    const { uid, resourceVersion: _, ...metadata } = object.metadata;
    if (before === undefined && uid !== undefined) throw new StatusError(409, "uid mismatch");
    if (before !== undefined) requireVersion(before, object.metadata);
    for (const field of ["labels", "annotations"]) {
      const last = this.#applied.get(before?.metadata.uid)?.[field] ?? {};
      const others = Object.entries(before?.metadata[field] ?? {}).filter(([key]) =>
        !(key in last)
      );
      metadata[field] = { ...Object.fromEntries(others), ...metadata[field] };
    }
    metadata.managedFields = withManager(before, target, "Apply", object.metadata.labels);
    const next = { ...object, metadata, ...(before?.status && { status: before.status }) };
    const stored = before === undefined ? this.#create(target, next) : this.#update(target, next);
    if (!target.query.has("dryRun")) this.#applied.set(stored.metadata.uid, object.metadata);
    return stored;
  }

  #patch(target: Target, patched: Json): Json {
    if (hasOtherSpec(this.#require(target), patched)) {
      patched.metadata.managedFields = withManager(patched, target, "Update");
    }
    return this.#update(target, patched);
  }

  #delete(target: Target, options: Json): Json {
    const before = this.#require(target);
    requireVersion(before, options?.preconditions ?? {});
    if (options?.dryRun === undefined) this.#store(target, before, true);
    return { kind: "Status", status: "Success", metadata: {} };
  }

  #store(target: Target, content: Json, isDeletion = false): Json {
    const { plural, namespace, name, query } = target;
    if (query.has("dryRun")) return { ...content, metadata: { name: "dry", ...content.metadata } };
    const resourceVersion = `${this.#version + 1}`;
    const object = { ...content, metadata: { ...content.metadata, resourceVersion } };
    this.#changes.push({ plural, before: this.#find(target), object, isDeletion });
    if (isDeletion) this.#table(plural).delete(`${namespace}/${name}`);
    else this.#table(plural).set(`${namespace}/${name}`, object);
    for (const wake of this.#watchers) wake();
    return object;
  }

  async *#watch(target: Target, signal: AbortSignal): HttpResponse["body"] {
    let seen = Number(target.query.get("resourceVersion")) - FIRST_VERSION;
    let hasExpired = false;
    let changed = Promise.withResolvers<void>();
    const wake = () => changed.resolve();
    const timer = setTimeout(() => {
      hasExpired = true;
      wake();
    }, 1000 * Number(target.query.get("timeoutSeconds")));
    signal.addEventListener("abort", wake, { once: true });
    this.#watchers.add(wake);
    try {
      while (!hasExpired) {
        signal.throwIfAborted();
        const change = this.#changes[seen];
        if (change === undefined) {
          await (changed = Promise.withResolvers()).promise;
          continue;
        }
        seen++;
        const type = change.plural === target.plural ? eventTypeOf(change, target) : undefined;
        if (type !== undefined) yield `${JSON.stringify({ type, object: change.object })}\n`;
      }
    } finally {
      clearTimeout(timer);
      this.#watchers.delete(wake);
    }
  }
}

function eventTypeOf({ before, object, isDeletion }: Change, target: Target): string | undefined {
  const wasSelected = before !== undefined && isSelected(before, target);
  if (!isDeletion && isSelected(object, target)) return wasSelected ? "MODIFIED" : "ADDED";
  return wasSelected ? "DELETED" : undefined;
}

function isSelected({ metadata }: Json, { namespace, query }: Target): boolean {
  if (namespace !== "" && namespace !== metadata.namespace) return false;
  const field = query.get("fieldSelector");
  if (field !== null && field !== `metadata.name=${metadata.name}`) return false;
  const terms = query.get("labelSelector")?.split(/,(?![^(]*\))/) ?? [];
  return terms.every((term) => {
    const [key, excluded] = term.split("!=");
    if (excluded !== undefined) return metadata.labels?.[key!] !== excluded;
    const match = /^([\w./-]+)(?:=([\w.-]*)| in \((.*)\))?$/.exec(term);
    if (match === null) throw new Error(`unexpected label selector ${term}`);
    const value = metadata.labels?.[match[1]!];
    return (match[2] ?? match[3])?.split(",").includes(value) ?? value !== undefined;
  });
}

function requireVersion({ metadata }: Json, expected: Json): void {
  for (const key of ["uid", "resourceVersion"]) {
    if (expected[key] === undefined || expected[key] === metadata[key]) continue;
    throw new StatusError(409, "the object has been modified");
  }
}

function hasOtherSpec(a: Json, b: Json): boolean {
  return !isDeepStrictEqual(a.spec, b.spec);
}

/** Returns `managedFields` with a claim to the whole spec, and to the labels of an apply. */
function withManager(object: Json, { query }: Target, operation: string, labels = {}): Json[] {
  const entries: Json[] = object?.metadata.managedFields ?? [];
  // The default is the first word of the user agent.
  const manager = query.get("fieldManager") ?? "pinnace";
  const claimed = Object.fromEntries(Object.keys(labels).map((key) => [`f:${key}`, {}]));
  const fieldsV1 = { "f:spec": {}, "f:metadata": { "f:labels": claimed } };
  const at = entries.findIndex((one) => one.manager === manager && one.operation === operation);
  return entries.toSpliced(at < 0 ? entries.length : at, 1, { manager, operation, fieldsV1 });
}

/** https://www.rfc-editor.org/rfc/rfc7386 */
function mergePatch(object: Json, patch: Json): Json {
  if (typeof patch !== "object" || Array.isArray(patch)) return patch;
  const merged = { ...object };
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete merged[key];
    else merged[key] = mergePatch(merged[key], value);
  }
  return merged;
}

/** https://www.rfc-editor.org/rfc/rfc6902, for members of objects. */
function jsonPatch(object: Json, operations: readonly Json[]): Json {
  const patched = structuredClone(object);
  for (const { op, path, value } of operations) {
    const keys: string[] = path.split("/").slice(1)
      .map((key: string) => key.replaceAll("~1", "/").replaceAll("~0", "~"));
    const parent = keys.slice(0, -1).reduce((inner, key) => inner[key], patched);
    if (op === "add" || op === "replace") parent[keys.at(-1)!] = value;
    else if (op === "remove") delete parent[keys.at(-1)!];
    else throw new Error(`unexpected operation ${op}`);
  }
  return patched;
}
