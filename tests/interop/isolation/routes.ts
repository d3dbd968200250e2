/** The four routes from an edge to istiod, behind one interface. */
import { assertEquals } from "@std/assert";
import { dump } from "js-yaml";
import { startReplica } from "../kubernetes/replicas.ts";
import { Istiod } from "../lib/istiod.ts";
import { until } from "../lib/wait.ts";

export const API_VERSIONS = {
  ServiceEntry: "networking.istio.io/v1",
  DestinationRule: "networking.istio.io/v1",
  AuthorizationPolicy: "security.istio.io/v1",
};

const NO_FILE = "{ apiVersion: v1, kind: List, items: [] }\n";

/**
 * Each function starts what lies between the edge and istiod. It returns the edge's settings, the
 * instance in the middle, and istiod's config source unless that is the cluster. Only the scenario's
 * namespace can be written.
 */
const ROUTES = {
  async "xds://"(s, edge) {
    const include = [{ xds: edge.running.address, namespaces: [s.name], warmup: "0s" }];
    const middle = await s.start({ instance: "relay", sinks: [], include, services: [] });
    return { config: { sinks: [] }, middle, source: middle.running.address, include };
  },
  async "a single receiver"(s) {
    const receive = { warmup: "0s", from: [{ source: "*", namespaces: [s.name] }] };
    const middle = await s.receiver("receiver", { sinks: [], receive, services: [] });
    return {
      config: { sinks: [middle.sink] },
      middle,
      source: middle.running.address,
      include: [],
    };
  },
  async "a replica"(s) {
    const receive = { from: [{ source: "*", namespaces: [s.name] }] };
    const middle = await startReplica(s, "replica", { receive });
    return { config: { sinks: [middle.sink] }, middle };
  },
  "a Kubernetes sink": () => ({ config: {} }),
};

export const ROUTE_NAMES = Object.keys(ROUTES);

export class Route {
  #rivals = [];

  static async start(s, name) {
    const edge = await s.prepare({});
    const route = Object.assign(new Route(), { s, edge }, await ROUTES[name](s, edge));
    // The guard of the instance in the middle is under test, if there is one.
    route.push = { guard: route.middle ? 1 : 0.5 };
    await edge.write({
      ...route.config,
      push: route.push,
      services: [],
      include: ["istio.yaml"],
    });
    await route.edge.writeFile("istio.yaml", NO_FILE);
    await route.edge.start();
    const starting = route.source
      ? Istiod.start(route.source)
      : Istiod.inCluster(s.kube.kubeconfig);
    route.istiod = s.stack.use(await starting);
    return route;
  }

  get typo() {
    return `${this.s.name}-typo`;
  }

  manifest(kind, name, spec, namespace = this.s.name) {
    return { apiVersion: API_VERSIONS[kind], kind, metadata: { name, namespace }, spec };
  }

  setManifests(manifests) {
    return this.edge.writeFile(
      "istio.yaml",
      manifests.map((one) => dump(one)).join("---\n") || NO_FILE,
    );
  }

  /** Replaces the objects that someone else has at the destination. They have the label `rival`. */
  async setRivals(objects) {
    const yaml = (all) => all.map((one) => dump(one)).join("---\n");
    const rivals = objects.map((one) => ({
      ...one,
      metadata: { ...one.metadata, labels: { rival: "yes" } },
    }));
    if (this.source) {
      await this.middle.writeFile("rivals.yaml", yaml(rivals) || NO_FILE);
      await this.middle.write({ include: [...this.include, "rivals.yaml"] });
    } else {
      if (this.#rivals.length > 0) {
        await this.s.kube.kubectl(["delete", "--wait=false", "-f", "-"], yaml(this.#rivals));
      }
      if (rivals.length > 0) {
        await this.s.kube.kubectl(["create", "--validate=false", "-f", "-"], yaml(rivals));
      }
    }
    this.#rivals = rivals;
    await until(
      "istiod has the rivals",
      async () => (await this.#objects(true)).length === rivals.length,
    );
  }

  async restartEdge() {
    await this.edge.stop();
    await this.edge.start();
  }

  /** A replica comes back with an empty store. */
  async restartDestination() {
    const instance = this.middle ?? this.edge;
    await instance.stop({ loseStore: this.middle !== undefined && !this.source });
    await instance.start();
  }

  /** Returns the edge's objects in istiod: the addresses of each entry, and `true` for other kinds. */
  async content() {
    return Object.fromEntries(
      (await this.#objects(false)).map(({ kind, metadata: { name }, spec }) =>
        kind === "ServiceEntry"
          ? [name, (spec.endpoints ?? []).map(({ address }) => address).sort().join()]
          : [`${kind} ${name}`, true]
      ),
    );
  }

  /** Returns the edge's blocked objects as `CODE KIND NAME`. A forbidden and a missing namespace are alike. */
  async blocked() {
    const { blocked } = await this.edge.status();
    return (blocked?.objects ?? []).map(({ code, kind, name }) => {
      const short = name.replace(`${this.s.name}/`, "").replace(this.typo, "typo");
      return `${code.replace("unwritable", "rejected")} ${kind} ${short}`;
    }).sort();
  }

  async heldId() {
    const { held, sources } = await (this.middle ?? this.edge).status();
    return (held ?? sources.find((one) => one.held)?.held)?.id;
  }

  /** Waits until istiod has exactly `content`, and the edge reports exactly `blocked`. */
  async settles(content, blocked = [], observe = () => {}) {
    await until("the route settles", async () => {
      const { synced, peers, sinks, waitingFor } = JSON.parse(
        (await this.edge.running.get("/api/v1/sync")).text,
      );
      // A hold of the edge's own guard is not a block at a destination.
      const reported = blocked.filter((one) => this.middle || !one.startsWith("held"));
      const actual = await this.content();
      observe(actual);
      assertEquals(
        { content: actual, blocked: await this.blocked() },
        { content, blocked: reported.toSorted() },
      );
      assertEquals(synced, blocked.length === 0, JSON.stringify(waitingFor));
      return peers + sinks > 0 &&
        !waitingFor.some(({ kind, message }) => kind === "config" || /not connected/.test(message));
    }, { every: 200 });
  }

  async #objects(areRivals) {
    return (await this.istiod.allObjects()).filter(({ metadata }) =>
      metadata.namespace === this.s.name && (metadata.labels?.rival === "yes") === areRivals
    );
  }
}
