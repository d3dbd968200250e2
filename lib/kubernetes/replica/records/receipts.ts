/**
 * An operator who revokes a site must know when every replica has applied the revocation. So each
 * replica lists its applied revocations in a Lease of its own, a "receipt", which this reads and
 * writes. That Lease does not expire, because a replica keeps its tunnels for as long as it is cut
 * off from the API server.
 */
import { Buffer } from "node:buffer";
import { sha256 } from "../../../base/util/sha256.ts";
import * as z from "zod";
import { appliedSchema } from "../../../sites/enrol/applied.ts";
import { parseJson } from "../../../sites/enrol/record.ts";
import type { ApiClient } from "../../api/client.ts";
import { ApiResources, LEASE } from "../../api/resources.ts";
import { ANNOTATION, Objects, textOf } from "./objects.ts";

const LABEL = "pinnace/revocations";

const podSchema = z.object({
  namespace: z.string(),
  pod: z.object({ name: z.string(), uid: z.string() }),
});

const receiptSchema = z.object({
  instance: z.string(),
  hasTunnels: z.boolean(),
  /** Absent outside a pod of this cluster. */
  runsIn: podSchema.optional(),
  applied: appliedSchema,
});

export type Receipt = z.output<typeof receiptSchema>;

/** A process that restarts in the same place takes over the Lease of its predecessor. */
export function receiptName(storeFolder: string): string {
  return `pinnace-revocations-${sha256(`${Deno.hostname()} ${storeFolder}`).slice(0, 16)}`;
}

export class Receipts {
  readonly #leases: Objects;

  constructor(client: ApiClient, namespace: string, signal: AbortSignal) {
    const scope = { kind: LEASE, namespace, labelSelector: LABEL };
    this.#leases = new Objects(new ApiResources(client), scope, signal);
  }

  /** A receipt is undefined if it is unreadable. */
  list(): Promise<{ readonly name: string; readonly receipt: Receipt | undefined }[]> {
    return this.#leases.list((lease) => ({
      name: lease.metadata.name,
      receipt: parseJson(receiptSchema, textOf(lease)),
    }));
  }

  async write(name: string, receipt: Omit<Receipt, "runsIn">): Promise<void> {
    const text = JSON.stringify({ ...receipt, runsIn: await this.#ownPod() });
    const content = { labels: { [LABEL]: "applied" }, annotations: { [ANNOTATION]: text } };
    await this.#leases.edit(name, (lease) => lease && textOf(lease) === text ? undefined : content);
  }

  delete(name: string): Promise<void> {
    return this.#leases.delete(name);
  }

  /** https://kubernetes.io/docs/reference/access-authn-authz/service-accounts-admin/#bound-service-account-tokens */
  async #ownPod(): Promise<Receipt["runsIn"]> {
    const { tokenFile } = this.#leases.resources.client.access;
    if (tokenFile === undefined) return undefined;
    const [, payload = ""] = (await Deno.readTextFile(tokenFile)).split(".");
    const claims = Buffer.from(payload, "base64url").toString();
    return parseJson(z.object({ "kubernetes.io": podSchema }), claims)?.["kubernetes.io"];
  }
}
