/** Reads the address and credentials of a cluster from a kubeconfig or a pod's service account. */
import { dirname, resolve } from "node:path";
import { load, YAMLException } from "js-yaml";
import { isMapping } from "../../../base/is_mapping.ts";
import { isLoopback } from "../../../base/loopback.ts";
import { readSmallFile } from "../../../base/small_file.ts";
import { listFirst } from "../../../base/text.ts";
import { urlAddress } from "../../../base/url_address.ts";
import { type Environment, processEnvironment } from "../../../config/settings/expand.ts";
import { expandFile } from "../../../config/settings/expand_files.ts";
import type { KubernetesSettings } from "../../../model/settings.ts";

/** How to reach an API server. Certificates and keys are PEM. */
export interface ClusterAccess {
  /** The base URL, without a trailing slash. */
  readonly server: string;
  /** The namespace of the context or the pod. */
  readonly namespace: string;
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly token?: string | undefined;
  /** An absolute path. Takes precedence over `token`. */
  readonly tokenFile?: string | undefined;
  readonly proxyUrl?: string | undefined;
}

/** The credentials are missing or unusable. The message has the remedy, and never a secret. */
export class KubeconfigError extends Error {
  override readonly name = "KubeconfigError";
}

type Fields = Readonly<Record<string, unknown>>;

const SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";

const MAX_FILE_BYTES = 8 * 1024 * 1024;

const USE_TOKEN_FILE = "use a service account token or a client certificate, or have a timer " +
  "write the token to a file and name it in the user's `tokenFile`";

/** Fields that would change the identity or the server check, so they cannot be ignored. */
const UNSUPPORTED: Readonly<Record<string, string>> = {
  "exec": `Pinnace runs no other programs; ${USE_TOKEN_FILE}`,
  "auth-provider": USE_TOKEN_FILE,
  "username": USE_TOKEN_FILE,
  "as": "use the credentials of the impersonated user",
  "insecure-skip-tls-verify": "set `certificate-authority` instead",
  "tls-server-name": "use a name or address from the server's certificate in `server`",
};

/** `folder` is the base of a relative `kubeconfig`. Rejects with a {@link KubeconfigError}. */
export async function readAccess(
  { kubeconfig, context }: Pick<KubernetesSettings, "kubeconfig" | "context">,
  folder: string,
  environment: Environment = processEnvironment,
): Promise<ClusterAccess> {
  if (kubeconfig === undefined) return await readInCluster(environment);
  const file = expandFile(kubeconfig, { folder, environment });
  if (!file.ok) throw new KubeconfigError(`kubeconfig: ${file.message}; ${file.hint}`);
  if (kubeconfig.startsWith("~/")) {
    throw new KubeconfigError("kubeconfig: ~ is not expanded; write ${HOME} instead");
  }
  const text = await readText(file.path, "the kubeconfig");
  try {
    return await readContext(parse(text), context, dirname(file.path));
  } catch (error) {
    // The parser's own message quotes the file.
    const reason = error instanceof YAMLException
      ? `invalid YAML${
        error.mark ? ` in line ${error.mark.line + 1}` : ""
      }; indent with spaces only`
      : (error as Error).message;
    throw new KubeconfigError(`${file.path}: ${reason}`);
  }
}

async function readInCluster(environment: Environment): Promise<ClusterAccess> {
  const host = environment("KUBERNETES_SERVICE_HOST");
  if (!host) {
    throw new KubeconfigError(
      "not running in a pod (KUBERNETES_SERVICE_HOST is not set); set kubernetes.kubeconfig",
    );
  }
  const port = environment("KUBERNETES_SERVICE_PORT") || "443";
  const read = (name: string) =>
    readText(`${SERVICE_ACCOUNT}/${name}`, "the service account file").catch(({ message }) => {
      throw new KubeconfigError(`${message}; set automountServiceAccountToken: true on the pod`);
    });
  return {
    server: `https://${host.includes(":") ? `[${host}]` : host}:${port}`,
    ca: await read("ca.crt"),
    namespace: (await read("namespace")).trim(),
    tokenFile: `${SERVICE_ACCOUNT}/token`,
  };
}

function parse(text: string): Fields {
  const config = text.trim() === "" ? undefined : load(text);
  if (isMapping(config) && Array.isArray(config["contexts"])) return config;
  throw new Error("not a kubeconfig: it has no `contexts`");
}

async function readContext(
  config: Fields,
  name: string | undefined,
  folder: string,
): Promise<ClusterAccess> {
  name ??= stringOf(config, "current-context");
  if (name === undefined) throw new Error("it has no current-context; set kubernetes.context");
  const context = entryOf(config, "context", name);
  const cluster = entryOf(config, "cluster", stringOf(context, "cluster") ?? "");
  const userName = stringOf(context, "user");
  const user = userName === undefined ? {} : entryOf(config, "user", userName);
  for (const [field, remedy] of Object.entries(UNSUPPORTED)) {
    if (!user[field] && !cluster[field]) continue;
    throw new Error(`the context ${name} uses \`${field}\`, which is not supported: ${remedy}`);
  }
  const tokenFile = stringOf(user, "tokenFile") ?? stringOf(user, "token-file");
  const access = {
    server: serverOf(cluster),
    namespace: stringOf(context, "namespace") ?? "default",
    ca: await pemOf(cluster, "certificate-authority", folder),
    cert: await pemOf(user, "client-certificate", folder),
    key: await pemOf(user, "client-key", folder),
    token: stringOf(user, "token")?.trim(),
    tokenFile: tokenFile && resolve(folder, tokenFile),
    proxyUrl: stringOf(cluster, "proxy-url"),
  };
  if ((access.cert === undefined) !== (access.key === undefined)) {
    throw new Error(`the user ${userName} needs both a client certificate and a client key`);
  }
  if (!/^[\x21-\x7e]*$/.test(access.token ?? "")) {
    throw new Error(`the token of the user ${userName} has characters that no token has`);
  }
  return access;
}

function serverOf(cluster: Fields): string {
  const url = URL.parse(stringOf(cluster, "server") ?? "");
  const isLocalHttp = url?.protocol === "http:" && isLoopback(urlAddress(url).host);
  if (url === null || !(url.protocol === "https:" || isLocalHttp)) {
    throw new Error("the cluster's `server` must be an https:// URL, or http:// on loopback");
  }
  return url.origin + url.pathname.replace(/\/+$/, "");
}

/** Returns the named item of `contexts`, `clusters` or `users`. */
function entryOf(config: Fields, type: "context" | "cluster" | "user", name: string): Fields {
  const list = config[`${type}s`];
  const items = Array.isArray(list) ? list.filter(isMapping) : [];
  const found = items.find((item) => String(item["name"]) === name);
  if (found !== undefined) return isMapping(found[type]) ? found[type] : {};
  const names = listFirst(items.map((item) => String(item["name"])), 10) || "none";
  throw new Error(`it has no ${type} ${JSON.stringify(name)}; its ${type}s: ${names}`);
}

function stringOf(fields: Fields, key: string): string | undefined {
  return String(fields[key] ?? "") || undefined;
}

/** Reads PEM text from the field `KEY-data`, or else from the file that `KEY` names. */
async function pemOf(fields: Fields, key: string, folder: string): Promise<string | undefined> {
  const [data, file] = [stringOf(fields, `${key}-data`), stringOf(fields, key)];
  if (data !== undefined) {
    const text = decodeBase64(data);
    if (text.includes("-----BEGIN ")) return text;
    throw new Error(`${key}-data is not base64-encoded PEM`);
  }
  if (file === undefined) return undefined;
  const text = await readText(resolve(folder, file), `its ${key}`);
  if (text.includes("-----BEGIN ")) return text;
  throw new Error(`its ${key} ${file} is not PEM`);
}

function decodeBase64(data: string): string {
  try {
    return atob(data);
  } catch {
    return ""; // the caller reports it
  }
}

async function readText(path: string, what: string): Promise<string> {
  const read = await readSmallFile(path, MAX_FILE_BYTES);
  if (read.ok) return read.text;
  throw new KubeconfigError(`${what} ${path} ${read.reason}`);
}
