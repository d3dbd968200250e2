/** A receiver of either kind, its sites, and the repository with their files, all in this process. */
import { assertEquals } from "@std/assert";
import { dump } from "js-yaml";
import { ENTRY_KEY, OWNER_KEY } from "../../../../lib/kubernetes/sink/live/objects.ts";
import { SELECTOR_KEY } from "../../../../lib/kubernetes/sink/live/spec_summary.ts";
import { previewSchema } from "../../../../lib/app/cli/preview/report.ts";
import { jsonResponse, MemoryApi, targetOf } from "../../../comparison/memory_api.ts";
import { interceptRequests, prepareThread } from "../../../comparison/process.ts";
import { Authority, TempFolder } from "../../../core/net/tls/certificates.ts";
import { type Config, Instance } from "../../../interop/kubernetes/instance.ts";
import { freePort } from "../../../interop/lib/ports.ts";
import { until } from "../../../interop/lib/wait.ts";
import { pinnace } from "../command.ts";
import { Checkout } from "../fleet/checkout.ts";

export const RECEIVERS = ["single", "replicas"] as const;

const KINDS = ["ServiceEntry", "WorkloadEntry", "DestinationRule", "VirtualService"];

/** A job needs no Secret, and no kind that the sites do not use. */
const UNREADABLE = ["secrets", "telemetries"];

const READER = "a-token-that-may-only-read-0123456789";

export const sourceOf = (site: string) => `spiffe://example.org/edge/${site}`;

export class Repository implements AsyncDisposable {
  readonly api = new MemoryApi();
  checkout: Checkout;
  receiver: Instance;
  /** The flags of an account that may only read. */
  flags: string[];
  /** The flags of one that may write, to a cluster whose admission policy denies this address. */
  writerFlags: string[];
  deniedAddress = "192.0.2.255";
  readonly #stack = new AsyncDisposableStack();
  readonly #edges = new Map<string, { edge: Instance; config: Config }>();
  readonly #address = `127.0.0.1:${freePort()}`;
  #authority: Authority;

  private constructor(readonly kind: typeof RECEIVERS[number]) {}

  static async open(kind: typeof RECEIVERS[number], receive: Config = {}): Promise<Repository> {
    await using starting = new AsyncDisposableStack();
    const repository = starting.use(new Repository(kind));
    await repository.#start(receive);
    starting.move();
    return repository;
  }

  async addSite(name: string, services: readonly Config[], sink: Config = {}): Promise<void> {
    const tls = await this.#tlsFor(`URI:${sourceOf(name)}`);
    const sinks = [{ name: "hub", address: this.#address, tls, ...sink }];
    const config = { instance: name, defaults: { namespace: "shop" }, sinks, services };
    this.#edges.set(name, { edge: await this.checkout.addSite(name, config), config });
  }

  edgeOf(name: string): Instance {
    return this.#edges.get(name)!.edge;
  }

  async stopSite(name: string): Promise<void> {
    await this.#edges.get(name)!.edge.stop();
    await this.checkout.passes(name, "offline");
  }

  /** Stops a site's edge, and removes its folder. */
  async removeSite(name: string): Promise<void> {
    await this.#edges.get(name)!.edge.stop();
    this.#edges.delete(name);
    await Deno.remove(`${this.checkout.path}/${name}`, { recursive: true });
  }

  sinkOf(name: string): Config {
    return this.#edges.get(name)!.config.sinks[0];
  }

  /** Creates an object in the cluster that Pinnace does not manage. */
  create(path: string, name: string, spec: Config): void {
    const json = JSON.stringify({ metadata: { name, namespace: "shop", annotations: {} }, spec });
    assertEquals(this.api.answer({ method: "POST", path, json }).status, 200);
  }

  /** Changes keys of a site's file in the checkout alone. */
  propose(name: string, changes: Config): void {
    const { edge, config } = this.#edges.get(name)!;
    const head = Deno.readTextFileSync(edge.running.config).split("\n").slice(0, 3);
    const text = dump(JSON.parse(JSON.stringify({ ...config, ...changes })));
    this.checkout.write(`${name}/pinnace.yaml`, [...head, text].join("\n"));
  }

  /** Gives each folder the file that its site runs. */
  reset(): void {
    for (const [name, { edge }] of this.#edges) this.checkout.copy(name, edge);
  }

  /** Gives each site its folder, and resolves with the sites that the receiver then blocks. */
  async merge(expected: readonly string[] = []): Promise<string[]> {
    for (const [name, { edge }] of this.#edges) {
      await edge.writeFile("pinnace.yaml", Deno.readTextFileSync(this.fileOf(name)));
    }
    let last = { state: "", since: 0 };
    return await until("the sites have settled", async () => {
      const { sites } = JSON.parse((await this.checkout.fleet("-o", "json")).stdout);
      const waiting = sites.filter(({ files }) => !files.isConfirmed);
      const state = JSON.stringify([waiting.map(({ files }) => files), [...await this.served()]]);
      if (state !== last.state) last = { state, since: performance.now() };
      for (const { name, files } of waiting) {
        if (!/blocks or holds/.test(files.lacks)) throw new Error(`${name}: ${files.lacks}`);
      }
      // A block may last only until another site's change has arrived, or is looked at again.
      const blocked = waiting.map(({ name }) => name).sort();
      const quiet = blocked.length === 0 ? 300 : `${blocked}` === `${expected}` ? 2500 : 15_000;
      return performance.now() - last.since > quiet && blocked;
    }, { every: 200 });
  }

  fileOf(site: string): string {
    return `${this.checkout.path}/${site}/pinnace.yaml`;
  }

  check(...args: string[]) {
    const flags = args.includes("--kubeconfig") ? [] : this.flags;
    return pinnace("check", "--files", this.checkout.path, ...flags, ...args);
  }

  async preview(...args: string[]) {
    const { code, stdout, stderr } = await this.check("-o", "json", ...args);
    assertEquals(stderr, "");
    const report = previewSchema.strict().parse(JSON.parse(stdout));
    assertEquals(code, report.ok ? 0 : 1);
    return report;
  }

  /** Returns what istiod would read, by `Kind namespace/name`. Endpoints count for their entry. */
  async served(): Promise<Map<string, string>> {
    const served = new Map<string, string>();
    const add = (key: string, value: unknown) =>
      served.set(key, (served.get(key) ?? "") + JSON.stringify(value));
    if (this.kind === "single") {
      const headers = { authorization: `Bearer ${READER}` };
      const url = `http://${this.receiver.running.admin}/api/v1/resources`;
      for (const line of (await (await fetch(url, { headers })).text()).trim().split("\n")) {
        const { kind, name, version, source } = JSON.parse(line);
        if (kind) add(`${kind} ${name}`, [version, source]);
      }
      return served;
    }
    const selectors = this.api.list("serviceentries")
      .map(({ spec }) => spec.workloadSelector?.labels[SELECTOR_KEY]);
    for (const kind of KINDS) {
      const plural = `${kind.toLowerCase().replace(/y$/, "ie")}s`;
      for (const { metadata: { namespace, name, annotations }, spec } of this.api.list(plural)) {
        const entry = annotations[ENTRY_KEY];
        // A site's vote on a shared host is a WorkloadEntry that nothing selects.
        if (entry && !selectors.includes(spec.labels?.[SELECTOR_KEY])) continue;
        add(entry ? `ServiceEntry ${entry}` : `${kind} ${namespace}/${name}`, [
          spec,
          annotations[OWNER_KEY],
        ]);
      }
    }
    return served;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }

  async #start(more: Config): Promise<void> {
    this.#stack.use(prepareThread());
    this.#authority = await Authority.create("test");
    const receive = {
      address: this.#address,
      tls: await this.#tlsFor("IP:127.0.0.1"),
      from: [{
        source: sourceOf("*"),
        namespaces: ["shop"],
        hosts: ["stock.shop.svc.cluster.local", "*.example"],
      }],
      enrol: { trustDomain: "example.org" },
      tunnel: { address: `127.77.${freePort() & 255}.1`, ports: "21000-21199" },
      warmup: "0s",
      ...more,
    };
    const config = { receive, push: { stagePause: "0s" } };
    this.receiver = await Instance.prepare(config, "in-process");
    if (this.kind === "replicas") await this.#addCluster();
    this.#stack.use(this.receiver);
    if (this.kind === "single") await this.#addReader();
    else {
      this.receiver.running.launch();
      await until(
        "the replica has published its settings",
        () => this.api.list("leases").some(({ metadata }) => metadata.name === "pinnace-enrolment"),
      );
    }
    this.checkout = this.#stack.use(new Checkout(this.flags));
  }

  async #addReader(): Promise<void> {
    const { admin, config, folder } = this.receiver.running;
    await this.receiver.writeFile("reader", READER);
    const access = { address: admin, tokens: { job: "reader" }, allow: [{ token: "job" }] };
    const text = Deno.readTextFileSync(config)
      .replace(/^admin: .*/m, `admin: ${JSON.stringify(access)}`);
    await this.receiver.writeFile("pinnace.yaml", text);
    await this.receiver.running.run();
    this.flags = ["--admin", admin, "--token-file", `${folder}/reader`];
  }

  async #addCluster(): Promise<void> {
    const flagsFor = async (token: string): Promise<string[]> => {
      await this.receiver.writeFile(
        token,
        JSON.stringify({
          "current-context": "test",
          contexts: [{ name: "test", context: { cluster: "one", user: "one", namespace: "hub" } }],
          clusters: [{ name: "one", cluster: { server: "https://127.0.0.1:1" } }],
          users: [{ name: "one", user: { token } }],
        }),
      );
      this.#stack.use(
        interceptRequests(token, (request) => Promise.try(() => this.#answer(token, request))),
      );
      return [
        "--kubeconfig",
        `${this.receiver.running.folder}/${token}`,
        "--receiver-namespace",
        "hub",
      ];
    };
    this.flags = await flagsFor("reader");
    this.writerFlags = await flagsFor("writer");
    await this.receiver.write({
      sinks: [{ name: "cluster", kubernetes: { kubeconfig: "writer" } }],
    });
  }

  #answer(token: string, request) {
    if (request.path === "/version") return jsonResponse(200, {});
    const { plural, query } = targetOf(request.path);
    const isRead = request.method === "GET" && !query.has("watch") && !UNREADABLE.includes(plural);
    if (token === "reader" && (!isRead || request.path.includes("/namespaces/private/"))) {
      return jsonResponse(403, { message: `User "job" cannot use resource "${plural}"` });
    }
    if (plural !== "leases" && request.json?.includes(this.deniedAddress)) {
      return jsonResponse(400, { message: "admission webhook denied the request" });
    }
    return this.api.answer(request);
  }

  async #tlsFor(names: string): Promise<string> {
    const folder = this.#stack.use(await TempFolder.create());
    await folder.writeTls({ ...await this.#authority.issue({ names }), ca: this.#authority.cert });
    return folder.path;
  }
}
