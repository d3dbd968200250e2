/**
 * Keeps the records of sites in Leases, and the enrolment CA in a Secret. Commands create the
 * Secret with the operator's credentials, so a replica needs only to read that one name, and no
 * chart upgrade or GitOps sync replaces it.
 */
import { monotonicClock } from "../../base/clock.ts";
import { EnrolError } from "../../enrol/error.ts";
import { type Profile, profileSchema } from "../../enrol/profile.ts";
import { parseJson, type RecordTexts, type SiteStore, type TextEdit } from "../../enrol/record.ts";
import type { ApiClient, ApiRequest } from "../../sinks/kubernetes/api/client.ts";
import { hasStatus } from "../../sinks/kubernetes/api/errors.ts";
import {
  type ApiObject,
  LEASE,
  Resources,
  type Scope,
} from "../../sinks/kubernetes/api/resources.ts";

const LABEL = "pinnace/enrolment";
const ANNOTATION = "pinnace/record";

/** The name of the Secret, and of the Lease with the receiver's profile. */
const SHARED_NAME = "pinnace-enrolment";
const SECRET_KEY = "enrolment-ca.pem";

/** Attempts at a write that conflicts with others. */
const MAX_ATTEMPTS = 10;

function entryOf({ metadata }: ApiObject): [id: string, text: string] {
  return [metadata.name, metadata.annotations?.[ANNOTATION] ?? ""];
}

/** Returns the namespaces in which a receiver has published its profile. */
export async function receiverNamespaces(
  resources: Resources,
  signal: AbortSignal,
): Promise<string[]> {
  const scope = { kind: LEASE, namespace: "", labelSelector: `${LABEL}=receiver` };
  return (await resources.list(scope, {}, ({ metadata }) => metadata.namespace, signal)).objects;
}

export class ClusterSiteStore implements SiteStore {
  readonly place: string;
  readonly #resources: Resources;
  readonly #scope: Scope;
  readonly #leases: string;
  readonly #secrets: string;
  readonly #signal: AbortSignal;

  constructor(client: ApiClient, namespace: string, signal: AbortSignal) {
    this.place = `the namespace ${namespace}`;
    this.#resources = new Resources(client);
    this.#scope = { kind: LEASE, namespace, labelSelector: `${LABEL}=site` };
    this.#leases = this.#resources.path(this.#scope);
    this.#secrets = `/api/v1/namespaces/${encodeURIComponent(namespace)}/secrets`;
    this.#signal = signal;
  }

  async list(): Promise<RecordTexts> {
    return new Map((await this.#resources.list(this.#scope, {}, entryOf, this.#signal)).objects);
  }

  async *follow(): AsyncGenerator<RecordTexts> {
    let texts = new Map<string, string>();
    const events = this.#resources.follow(this.#scope, entryOf, monotonicClock, this.#signal);
    for await (const event of events) {
      if (event.type === "listed") texts = new Map(event.objects);
      else if (event.type === "deleted") texts.delete(event.object[0]);
      else texts.set(...event.object);
      yield texts;
    }
  }

  edit(id: string, change: TextEdit): Promise<void> {
    return this.#edit(id, "site", change);
  }

  async readProfile(): Promise<Profile | undefined> {
    const lease = await this.#find<ApiObject>(`${this.#leases}/${SHARED_NAME}`);
    return lease && parseJson(profileSchema, entryOf(lease)[1]);
  }

  writeProfile(profile: Profile): Promise<void> {
    return this.#edit(SHARED_NAME, "receiver", () => JSON.stringify(profile));
  }

  async readAuthority(): Promise<string | undefined> {
    const path = `${this.#secrets}/${SHARED_NAME}`;
    const secret = await this.#find<{ data?: Record<string, string> }>(path);
    return secret && atob(secret.data?.[SECRET_KEY] ?? "");
  }

  async writeAuthority(pem: string, { replace }: { readonly replace: boolean }): Promise<void> {
    const metadata = { name: SHARED_NAME, labels: { [LABEL]: "ca" } };
    const body = { metadata, data: { [SECRET_KEY]: btoa(pem) } };
    try {
      await this.#call({ method: "POST", path: this.#secrets, body });
    } catch (error) {
      if (!hasStatus(error, 409)) throw error;
      const path = `${this.#secrets}/${SHARED_NAME}`;
      if (replace) await this.#call({ method: "PUT", path, body });
    }
  }

  /**
   * The write carries the version that was read, so only one of two racing writers succeeds.
   * https://kubernetes.io/docs/reference/using-api/api-concepts/#updates-to-existing-resources
   */
  async #edit(name: string, role: string, change: TextEdit): Promise<void> {
    const path = `${this.#leases}/${name}`;
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const lease = await this.#find<ApiObject>(path);
      const before = lease && entryOf(lease)[1];
      const text = await change(before);
      if (text === before) return;
      const metadata = {
        ...lease?.metadata,
        name,
        labels: { ...lease?.metadata.labels, [LABEL]: role },
        annotations: { ...lease?.metadata.annotations, [ANNOTATION]: text },
      };
      const target = lease ? { method: "PUT", path } : { method: "POST", path: this.#leases };
      try {
        await this.#call({ ...target, body: { metadata } });
        return;
      } catch (error) {
        if (!hasStatus(error, 409)) throw error;
      }
    }
    throw new EnrolError(`the Lease ${name} in ${this.place} keeps changing`, "try again");
  }

  async #find<T>(path: string): Promise<T | undefined> {
    try {
      return await this.#call<T>({ path });
    } catch (error) {
      if (hasStatus(error, 404)) return undefined;
      throw error;
    }
  }

  #call<T>(request: ApiRequest): Promise<T> {
    return this.#resources.client.call<T>(request, this.#signal);
  }
}
