/** The namespaces and Secrets that the chart needs. */
import { Buffer } from "node:buffer";
import { hasStatus } from "../../../../kubernetes/api/errors.ts";
import type { Connection } from "../../cluster/connection.ts";
import type { SecretData } from "./secrets.ts";

export interface Manifest {
  readonly apiVersion: "v1";
  readonly kind: "Namespace" | "Secret";
  readonly metadata: { readonly name: string; readonly namespace?: string };
  /** In Base64. */
  readonly data?: SecretData;
}

export function namespaceManifest(name: string): Manifest {
  return { apiVersion: "v1", kind: "Namespace", metadata: { name } };
}

export function secretManifest(namespace: string, name: string, text: SecretData): Manifest {
  const data = recode(text, "utf8", "base64");
  return { apiVersion: "v1", kind: "Secret", metadata: { name, namespace }, data };
}

export async function readSecret(
  cluster: Connection,
  namespace: string,
  name: string,
): Promise<SecretData | undefined> {
  const secret = await find(cluster, secretManifest(namespace, name, {}));
  return secret && recode(secret.data ?? {}, "base64", "utf8");
}

/** Returns a line for the report. It reads first, because not every user may create namespaces. */
export async function createUnlessExists(cluster: Connection, body: Manifest): Promise<string> {
  const { name, namespace } = body.metadata;
  const what = body.kind === "Secret" ? `Secret ${namespace}/${name}` : `namespace ${name}`;
  if (await find(cluster, body) !== undefined) return `Kept the ${what}.`;
  const request = { method: "POST", path: collectionOf(body), body };
  await cluster.resources.client.call(request, cluster.signal);
  return `Created the ${what}.`;
}

async function find(cluster: Connection, manifest: Manifest): Promise<Manifest | undefined> {
  const path = `${collectionOf(manifest)}/${manifest.metadata.name}`;
  try {
    return await cluster.resources.client.call<Manifest>({ path }, cluster.signal);
  } catch (error) {
    if (hasStatus(error, 404)) return undefined;
    throw error;
  }
}

function collectionOf({ kind, metadata: { namespace } }: Manifest): string {
  return kind === "Secret" ? `/api/v1/namespaces/${namespace}/secrets` : "/api/v1/namespaces";
}

function recode(data: SecretData, from: "utf8" | "base64", to: "utf8" | "base64"): SecretData {
  return Object.fromEntries(
    Object.entries(data).map(([key, value]) => [key, Buffer.from(value, from).toString(to)]),
  );
}
