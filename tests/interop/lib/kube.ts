/**
 * Runs a real Kubernetes API on loopback: etcd and kube-apiserver, with RBAC, Istio's CRDs and an
 * audit log.
 *
 * There are no nodes and no controllers. No pod runs, nothing is garbage-collected, and a deleted
 * namespace stays Terminating.
 *
 * @module
 */
import { loadAll } from "js-yaml";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { binary } from "./binaries.ts";
import { AUDIT_POLICY, type KubeWrite, readWrites } from "./kube_audit.ts";
import { ADMIN, KubeCredentials } from "./kube_credentials.ts";
import { KubeRecorder } from "./kube_recorder.ts";
import { type KubeObject, pathOf, type Resource } from "./kube_resources.ts";
import { ISTIO_CRDS } from "./module_files.ts";
import { freePorts } from "./ports.ts";
import { Process } from "./process.ts";

/** Several API servers may start at once, each with many seconds of CPU time. In milliseconds. */
const START_DEADLINE = 180_000;

/** The peers that {@link Kube} needs, for `interopTest`. */
export const KUBE_PEERS: readonly string[] = [
  "etcd",
  "kube-apiserver",
  "kubectl",
  ISTIO_CRDS.binary,
];

export interface KubeOptions {
  /** The Istio kinds whose CRDs are installed. Default: all. Fewer start faster. */
  readonly crds?: readonly string[];
  /** Namespaces to create. */
  readonly namespaces?: readonly string[];
  /** The users that get a token, besides `admin`. They start without permissions. */
  readonly users?: readonly string[];
  /** Whether etcd syncs writes to disk, as in production. Default: false. */
  readonly fsync?: boolean;
  /** Additional flags for kube-apiserver. */
  readonly flags?: readonly string[];
}

/** A rule of a Role or ClusterRole. */
export interface PolicyRule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
}

/** A request to authorize. Without `namespace` it is cluster-wide. */
export interface Access {
  readonly verb: string;
  readonly group: string;
  readonly resource: string;
  readonly subresource?: string;
  readonly namespace?: string;
}

/** Thrown when the API server answers with an error status. */
export class KubeError extends Error {
  override readonly name = "KubeError";

  constructor(readonly status: number, message: string) {
    super(message);
  }
}

interface Crd {
  readonly spec: {
    readonly group: string;
    readonly names: { readonly kind: string; readonly plural: string };
    readonly versions: readonly { readonly name: string }[];
  };
}

const RBAC = "rbac.authorization.k8s.io";

/** A Kubernetes API. Disposing it stops both servers and deletes their data. */
export class Kube implements AsyncDisposable {
  /** The API server's port on 127.0.0.1. It stays the same across restarts. */
  readonly port: number;
  readonly credentials: KubeCredentials;
  readonly #folder: TempFolder;
  readonly #options: KubeOptions;
  readonly #etcdUrl: string;
  readonly #client: Deno.HttpClient;
  readonly #recorders: KubeRecorder[] = [];
  #etcd: Process | undefined;
  #api: Process | undefined;

  private constructor(folder: TempFolder, credentials: KubeCredentials, options: KubeOptions) {
    const [port, etcd] = freePorts(2);
    this.port = port!;
    this.credentials = credentials;
    this.#folder = folder;
    this.#options = options;
    this.#etcdUrl = `http://127.0.0.1:${etcd}`;
    this.#client = Deno.createHttpClient({ caCerts: [credentials.ca] });
  }

  /** Starts both servers, and waits until the CRDs are served and the namespaces exist. */
  static async start(options: KubeOptions = {}): Promise<Kube> {
    const folder = await TempFolder.create();
    let kube: Kube | undefined;
    try {
      kube = new Kube(folder, await KubeCredentials.create(folder, options.users ?? []), options);
      await folder.write("audit-policy.json", JSON.stringify(AUDIT_POLICY));
      await kube.tokenKubeconfig(ADMIN);
      await kube.#startEtcd();
      await kube.startApi();
      await kube.installCrds(options.crds);
      await kube.createNamespaces(options.namespaces ?? []);
      return kube;
    } catch (error) {
      await (kube ?? folder)[Symbol.asyncDispose]();
      throw error;
    }
  }

  get url(): string {
    return `https://127.0.0.1:${this.port}`;
  }

  /** The kube-apiserver process. */
  get api(): Process {
    if (this.#api === undefined) throw new Error("kube-apiserver is not running");
    return this.#api;
  }

  /** The path of a kubeconfig for `admin`, who may do everything. */
  get kubeconfig(): string {
    return this.#folder.at(`${ADMIN}.token.kubeconfig`);
  }

  /** Writes a kubeconfig with the token of one of the `users`, and returns its path. */
  tokenKubeconfig(user: string, namespace?: string): Promise<string> {
    return this.#writeKubeconfig(`${user}.token`, {
      token: this.credentials.token(user),
    }, namespace);
  }

  /** Writes a kubeconfig with a client certificate for any user name, and returns its path. */
  async certificateKubeconfig(user: string, namespace?: string): Promise<string> {
    const { cert, key } = await this.credentials.certificate(user);
    const data = { "client-certificate-data": btoa(cert), "client-key-data": btoa(key) };
    return await this.#writeKubeconfig(`${user}.certificate`, data, namespace);
  }

  /** Requests a token for an existing service account, as the kubelet does for a pod. */
  async serviceAccountToken(namespace: string, name: string, pod?: string): Promise<string> {
    const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`;
    const spec = { boundObjectRef: pod && { apiVersion: "v1", kind: "Pod", name: pod } };
    const answer = await this.request<{ status: { token: string } }>("POST", path, { spec });
    return answer.status.token;
  }

  /**
   * Sends a JSON request as `admin`. A PATCH is a merge patch.
   * @throws {KubeError} unless the status is 2xx
   */
  async request<T = KubeObject>(
    method: string,
    path: string,
    body?: unknown,
    headers: Readonly<Record<string, string>> = {},
  ): Promise<T> {
    const response = await fetch(this.url + path, {
      method,
      client: this.#client,
      headers: {
        authorization: `Bearer ${this.credentials.token(ADMIN)}`,
        "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json",
        ...headers,
      },
      body: body === undefined ? null : JSON.stringify(body),
    });
    const text = await response.text();
    if (!response.ok) {
      throw new KubeError(response.status, `${method} ${path}: ${response.status} ${text}`);
    }
    const json = response.headers.get("content-type")?.startsWith("application/json");
    return json ? JSON.parse(text) : text as T;
  }

  /** Lists the objects of one namespace, or of all. */
  async list(resource: Resource, namespace?: string): Promise<readonly KubeObject[]> {
    return (await this.request<{ items: KubeObject[] }>("GET", pathOf(resource, namespace))).items;
  }

  /** Returns an object, or undefined if it does not exist. */
  async get(resource: Resource, namespace: string, name: string): Promise<KubeObject | undefined> {
    try {
      return await this.request("GET", pathOf(resource, namespace, name));
    } catch (error) {
      if (error instanceof KubeError && error.status === 404) return undefined;
      throw error;
    }
  }

  /** Runs kubectl as `admin` and returns its standard output. Throws if it fails. */
  async kubectl(args: readonly string[], stdin = ""): Promise<string> {
    const child = new Deno.Command(binary("kubectl"), {
      args: ["--kubeconfig", this.kubeconfig, "--cache-dir", this.#folder.at("cache"), ...args],
      clearEnv: true,
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    // If kubectl exits without reading, its own error says more than the broken pipe.
    const written = new Blob([stdin]).stream().pipeTo(child.stdin).catch(() => {});
    const [{ success, stdout, stderr }] = await Promise.all([child.output(), written]);
    if (!success) throw new Error(`kubectl ${args.join(" ")}: ${new TextDecoder().decode(stderr)}`);
    return new TextDecoder().decode(stdout);
  }

  async createNamespaces(names: readonly string[]): Promise<void> {
    await Promise.all(
      names.map((name) => this.request("POST", "/api/v1/namespaces", { metadata: { name } })),
    );
  }

  /** Installs the CRDs of the given Istio kinds, by default all, and waits until they are served. */
  async installCrds(kinds?: readonly string[]): Promise<void> {
    const all = loadAll(await Deno.readTextFile(binary(ISTIO_CRDS.binary))) as Crd[];
    const chosen = kinds?.map((kind) => {
      const crd = all.find(({ spec }) => spec.names.kind === kind);
      if (crd === undefined) throw new Error(`Istio has no CRD for ${kind}`);
      return crd;
    });
    await Promise.all((chosen ?? all).map(async (crd) => {
      await this.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", crd);
      const { group, names, versions } = crd.spec;
      const version = `/apis/${group}/${versions[0]!.name}`;
      await this.api.expect(`${names.kind} is served`, async () => {
        const { resources } = await this.request<{ resources: { name: string }[] }>("GET", version);
        return resources.some(({ name }) => name === names.plural) &&
          await this.request("GET", `${version}/${names.plural}`);
      });
    }));
  }

  /** Binds a user to a new role, cluster-wide or in one namespace, and waits until it applies. */
  async grant(user: string, rules: readonly PolicyRule[], namespace?: string): Promise<void> {
    const kind = namespace === undefined ? "ClusterRole" : "Role";
    const path = (plural: string) => pathOf({ group: RBAC, version: "v1", plural }, namespace);
    const metadata = { name: `test-${crypto.randomUUID()}` };
    await this.request("POST", path(`${kind.toLowerCase()}s`), { metadata, rules });
    await this.request("POST", path(`${kind.toLowerCase()}bindings`), {
      metadata,
      roleRef: { apiGroup: RBAC, kind, name: metadata.name },
      subjects: [{ apiGroup: RBAC, kind: "User", name: user }],
    });
    const scope = namespace === undefined ? {} : { namespace };
    for (const { apiGroups, resources, verbs } of rules) {
      const access = { group: apiGroups[0]!, resource: resources[0]!, verb: verbs[0]!, ...scope };
      await this.api.expect(`the role of ${user} applies`, () => this.allows(user, access));
    }
  }

  /** Asks the authorizer whether a user may make a request. */
  async allows(user: string, access: Access): Promise<boolean> {
    const { status } = await this.request<{ status: { allowed: boolean } }>(
      "POST",
      "/apis/authorization.k8s.io/v1/subjectaccessreviews",
      { spec: { user, groups: ["system:authenticated"], resourceAttributes: access } },
    );
    return status.allowed;
  }

  /**
   * Returns the write requests so far, of one user or of all, including those that failed or
   * changed nothing. A request is listed before its client gets the response.
   */
  async writes(user?: string): Promise<readonly KubeWrite[]> {
    const writes = await readWrites(this.#folder.at("audit.log"));
    return writes.filter((write) => user === undefined || write.user === user);
  }

  /** Records every later change to the objects of a resource, until this is disposed. */
  async record(resource: Resource): Promise<KubeRecorder> {
    const recorder = await KubeRecorder.start(this.#etcdUrl, resource);
    this.#recorders.push(recorder);
    return recorder;
  }

  /** Starts the API server, at first or after {@link stopApi}, and waits until it is ready. */
  async startApi(): Promise<void> {
    if (this.#api !== undefined) throw new Error("kube-apiserver is already running");
    const values = {
      ...this.credentials.serverFlags,
      "etcd-servers": this.#etcdUrl,
      "storage-media-type": "application/json", // for the recorder
      "bind-address": "127.0.0.1",
      "secure-port": this.port,
      "advertise-address": "127.0.0.1",
      "endpoint-reconciler-type": "none", // it rejects a loopback address
      "authorization-mode": "RBAC",
      "service-account-issuer": "https://kubernetes.default.svc",
      "service-cluster-ip-range": "10.96.0.0/16",
      "shutdown-watch-termination-grace-period": "1s",
      "audit-policy-file": this.#folder.at("audit-policy.json"),
      "audit-log-path": this.#folder.at("audit.log"),
      "audit-log-maxsize": 100_000, // in MB; the log is never rotated
    };
    this.#api = Process.start({
      name: "kube-apiserver",
      command: binary("kube-apiserver"),
      args: [...flags(values), ...this.#options.flags ?? []],
      env: { GOGC: "300" }, // saves CPU time
    });
    await this.#api.expect("/readyz is 200", () => this.request("GET", "/readyz"), {
      every: 100,
      deadline: START_DEADLINE,
    });
  }

  /** Stops the API server and leaves etcd running. */
  async stopApi(signal: "SIGTERM" | "SIGKILL" = "SIGKILL"): Promise<void> {
    this.api.signal(signal);
    await this.api.end(90_000);
    this.#api = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const recorder of this.#recorders) await recorder[Symbol.asyncDispose]();
    this.#client.close();
    for (const process of [this.#api, this.#etcd]) {
      process?.signal("SIGKILL"); // a graceful stop takes seconds, and the data is deleted anyway
      await process?.end();
    }
    await this.#folder[Symbol.asyncDispose]();
  }

  async #startEtcd(): Promise<void> {
    const peer = `http://127.0.0.1:${freePorts(1)[0]}`;
    this.#etcd = Process.start({
      name: "etcd",
      command: binary("etcd"),
      args: flags({
        "data-dir": this.#folder.at("etcd"),
        "listen-client-urls": this.#etcdUrl,
        "advertise-client-urls": this.#etcdUrl,
        "listen-peer-urls": peer,
        "initial-advertise-peer-urls": peer,
        "initial-cluster": `default=${peer}`,
        "unsafe-no-fsync": this.#options.fsync !== true,
        // A single member waits for up to one election timeout before it elects itself.
        "heartbeat-interval": 20,
        "election-timeout": 100,
      }),
    });
    await this.#etcd.expect("/health is 200", async () => {
      const response = await fetch(`${this.#etcdUrl}/health`);
      await response.body?.cancel();
      return response.ok;
    });
  }

  #writeKubeconfig(name: string, user: object, namespace: string | undefined): Promise<string> {
    const cluster = { server: this.url, "certificate-authority-data": btoa(this.credentials.ca) };
    const config = {
      apiVersion: "v1",
      kind: "Config",
      "current-context": "test",
      contexts: [{ name: "test", context: { cluster: "test", user: "test", namespace } }],
      clusters: [{ name: "test", cluster }],
      users: [{ name: "test", user }],
    };
    const file = [name, namespace, "kubeconfig"].filter((part) => part !== undefined).join(".");
    return this.#folder.write(file, JSON.stringify(config));
  }
}

function flags(values: Readonly<Record<string, string | number | boolean>>): string[] {
  return Object.entries(values).map(([name, value]) => `--${name}=${value}`);
}
