/**
 * A stand-in for a Kubernetes API that lists, gets and deletes, and a folder with its kubeconfig.
 *
 * @module
 */
import { MANAGED_BY, ownerLabel } from "../../../../lib/kubernetes/sink/live/objects.ts";
import { leaseName } from "../../../../lib/kubernetes/replica/lease_rules.ts";
import { folder } from "../command.ts";

interface Stored {
  readonly plural: string;
  readonly metadata: Readonly<Record<string, unknown> & { namespace: string; name: string }>;
  readonly spec: object;
  readonly status?: object;
}

export interface StubRequest {
  readonly verb: "list" | "get" | "delete";
  readonly plural: string;
  readonly namespace: string | undefined;
  readonly name: string | undefined;
}

const PATH =
  /^\/(?:apis\/[^/]+\/[^/]+|api\/v1(?=.*\/pods\b))(?:\/namespaces\/([^/]+))?\/([^/]+)(?:\/([^/]+))?$/;

/** The server's clock stands still. */
const NOW = Date.UTC(2026, 0, 2);

/** https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/#label-selectors */
function holds(term: string, labels: Readonly<Record<string, string>>): boolean {
  const [, not, key = "", operator, values = ""] = /^(!?)([\w./-]+)(!=|=| in )?\(?([^)]*)/.exec(
    term,
  )!;
  if (operator === undefined) return (key in labels) !== (not === "!");
  return values.split(",").includes(labels[key]!) !== (operator === "!=");
}

export class StubCluster implements AsyncDisposable {
  objects: Stored[] = [];
  /** If set, the objects with which a list at `resourceVersion=0` is answered. */
  cached: Stored[] | undefined;
  /** Whether a list applies its `labelSelector`. Many tests have objects without their labels. */
  selectsLabels = false;
  /** The names of the objects in all answers to lists. */
  readonly listed: string[] = [];
  /** The status with which getting a namespace fails, by its name. */
  readonly namespaceErrors = new Map<string, number>();
  /** Returns a status with which the request fails. It may also change the objects. */
  intercept: (request: StubRequest) => number | undefined = () => undefined;
  readonly #server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    (request) => this.#answer(request),
  );
  #folder!: Awaited<ReturnType<typeof folder>>;

  /** `files` are put next to the kubeconfig, whose name is `kubeconfig`. */
  static async start(files: Readonly<Record<string, string>> = {}): Promise<StubCluster> {
    const stub = new StubCluster();
    const kubeconfig = JSON.stringify({
      "current-context": "test",
      contexts: [{ name: "test", context: { cluster: "test", namespace: "hub" } }],
      clusters: [{ name: "test", cluster: { server: stub.url } }],
    });
    stub.#folder = await folder({ ...files, kubeconfig });
    return stub;
  }

  get url(): string {
    return `http://127.0.0.1:${this.#server.addr.port}`;
  }

  get flags(): string[] {
    return ["--kubeconfig", this.at("kubeconfig")];
  }

  get names(): string[] {
    return this.objects.map(({ metadata }) => metadata.name);
  }

  at(file: string): string {
    return `${this.#folder.path}/${file}`;
  }

  /** Adds a ServiceEntry as a sink writes it. */
  addEntry(id: string, owner: string, metadata: object = {}, spec: object = {}): void {
    this.#add("serviceentries", id, owner, metadata, spec);
  }

  addLease(owner: string, secondsAgo: number, namespaces = "shop"): void {
    const annotations = { "pinnace/owner": owner, "pinnace/namespaces": namespaces };
    const labels = { ...MANAGED_BY, "pinnace/owner": ownerLabel(owner) };
    this.#add(
      "leases",
      `hub/${leaseName(owner)}`,
      owner,
      { annotations, labels },
      { holderIdentity: "hub-0/abc/1", renewTime: new Date(NOW - 1000 * secondsAgo).toISOString() },
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.shutdown();
    await this.#folder[Symbol.asyncDispose]();
  }

  #add(plural: string, id: string, owner: string, more: object, spec: object): void {
    const [namespace, name] = id.split("/") as [string, string];
    const metadata = {
      ...{ namespace, name, uid: id, resourceVersion: "1" },
      labels: { "pinnace/owner": ownerLabel(owner) },
      annotations: { "pinnace/owner": owner },
      managedFields: [{ manager: "pinnace", operation: "Apply" }],
      ...more,
    };
    this.objects.push({ plural, metadata, spec });
  }

  #isSelected({ metadata }: Stored, query: URLSearchParams): boolean {
    const [, name = metadata.name] =
      /^metadata\.name=(.*)$/.exec(query.get("fieldSelector") ?? "") ?? [];
    const terms = query.get("labelSelector")?.match(/(?:\(.*?\)|[^,])+/g) ?? [];
    const labels = (metadata.labels ?? {}) as Readonly<Record<string, string>>;
    return name === metadata.name &&
      (!this.selectsLabels || terms.every((term) => holds(term, labels)));
  }

  async #answer(request: Request): Promise<Response> {
    const [, namespace, plural = "", name] = PATH.exec(new URL(request.url).pathname) ?? [];
    const verb = request.method === "DELETE" ? "delete" : name === undefined ? "list" : "get";
    const reply = (status: number, body: object = { message: `refused\x1b[2J` }) =>
      Response.json(body, { status, headers: { date: new Date(NOW).toUTCString() } });
    const wanted = /\/api\/v1\/namespaces\/([^/]+)$/.exec(request.url)?.[1];
    if (wanted !== undefined) return reply(this.namespaceErrors.get(wanted) ?? 200);
    const status = this.intercept({ verb, plural, namespace, name });
    if (status !== undefined) return reply(status);
    const query = new URL(request.url).searchParams;
    const isCached = query.get("resourceVersion") === "0";
    const items = ((isCached && this.cached) || this.objects).filter(({ metadata, ...one }) =>
      one.plural === plural && metadata.namespace === (namespace ?? metadata.namespace) &&
      metadata.name === (name ?? metadata.name)
    );
    if (verb === "list") {
      const selected = items.filter((one) => this.#isSelected(one, query));
      this.listed.push(...selected.map(({ metadata }) => metadata.name));
      return reply(200, { metadata: { resourceVersion: "1" }, items: selected });
    }
    const [found] = items;
    if (found === undefined) return reply(404);
    if (verb === "get") return reply(200, found);
    const { preconditions } = await request.json();
    const isCurrent = (key: string) => preconditions[key] === found.metadata[key];
    if (!["uid", "resourceVersion"].every(isCurrent)) return reply(409);
    this.objects = this.objects.filter((one) => one !== found);
    return reply(200, {});
  }
}
