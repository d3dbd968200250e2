/** Reads and writes the Leases and ConfigMaps that hold the records of invited sites. */
import { EnrolError } from "../../../sites/enrol/error.ts";
import { hasStatus } from "../../api/errors.ts";
import type { ApiObject, ApiResources, Scope } from "../../api/resources.ts";

export const LABEL = "pinnace/enrolment";
export const ANNOTATION = "pinnace/record";

/** The name of the Secret, and of the Lease with the receiver's profile. */
export const SHARED_NAME = "pinnace-enrolment";

/** Attempts at a write that conflicts with others. */
const MAX_ATTEMPTS = 10;

export interface StoredObject extends ApiObject {
  readonly data?: Readonly<Record<string, string>>;
}

/** Other labels and annotations of the object are kept. */
interface Content {
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly data?: Readonly<Record<string, string>>;
}

/** Returns undefined to write nothing. It runs again if another writer came first. */
type Change = (
  before: StoredObject | undefined,
) => Content | undefined | Promise<Content | undefined>;

export function textOf({ metadata }: ApiObject): string {
  return metadata.annotations?.[ANNOTATION] ?? "";
}

export function leaseContent(role: "site" | "receiver", text: string): Content {
  return { labels: { [LABEL]: role }, annotations: { [ANNOTATION]: text } };
}

export function undefinedIfMissing(error: unknown): undefined {
  if (!hasStatus(error, 404)) throw error;
}

/** The objects of one kind in one namespace. */
export class Objects {
  constructor(
    readonly resources: ApiResources,
    readonly scope: Scope,
    readonly signal: AbortSignal,
  ) {}

  async list<T>(read: (object: StoredObject) => T): Promise<T[]> {
    return (await this.resources.list(this.scope, {}, read, this.signal)).objects;
  }

  find(name: string): Promise<StoredObject | undefined> {
    return this.#call("GET", `/${name}`).catch(undefinedIfMissing);
  }

  async delete(name: string): Promise<void> {
    await this.#call("DELETE", `/${name}`).catch(undefinedIfMissing);
  }

  /**
   * The write carries the version that was read, so only one of two racing writers succeeds.
   * https://kubernetes.io/docs/reference/using-api/api-concepts/#updates-to-existing-resources
   */
  async edit(name: string, change: Change): Promise<StoredObject | undefined> {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const before = await this.find(name);
      const content = await change(before);
      if (content === undefined) return before;
      const metadata = {
        ...before?.metadata,
        name,
        labels: { ...before?.metadata.labels, ...content.labels },
        annotations: { ...before?.metadata.annotations, ...content.annotations },
      };
      const body = { metadata, data: content.data ?? before?.data };
      try {
        return await (before ? this.#call("PUT", `/${name}`, body) : this.#call("POST", "", body));
      } catch (error) {
        if (!hasStatus(error, 409)) throw error;
      }
    }
    const { kind, namespace } = this.scope;
    throw new EnrolError(`the ${kind} ${namespace}/${name} keeps changing`, "try again");
  }

  #call(method: string, suffix: string, body?: object): Promise<StoredObject> {
    const path = this.resources.path(this.scope) + suffix;
    return this.resources.client.call({ method, path, ...(body && { body }) }, this.signal);
  }
}
