/** A receiver and istiod, through which batches of cases reach new proxies. */
import { assert } from "@std/assert";
import { Istiod, PLAIN_ENVOY } from "../lib/istiod.ts";
import { Pinnace } from "../lib/pinnace.ts";
import { fetchAsSidecar } from "../lib/sidecar.ts";
import { type Case, numberedObjects } from "./cases.ts";
import { ENTRIES, KINDS, NAMESPACE, type SiteObject } from "./ordinary.ts";
import { answersOf, GATEWAY, OTHER_NAMESPACE, type ProxyName } from "./proxies.ts";
import { Site } from "./site.ts";

const RECEIVE = {
  address: "127.0.0.1:9901",
  warmup: "0s",
  // The first rule is the one that `invite` makes.
  from: [{ source: "invited", namespaces: [NAMESPACE], confined: true }, { source: "trusted" }],
};

/** A service of another team, with which cases on the usual ports share listeners and routes. */
const LEDGER = {
  name: "ledger",
  namespace: OTHER_NAMESPACE,
  ports: ["80/HTTP", "443/TLS"],
  // istiod would crash if `failover` passed these localities on.
  endpoints: [{ address: "a.example", locality: "eu" }, { address: "b.example", locality: "us" }],
  failover: ["us"],
};

/** Ends each batch. Its subset shows that a proxy's configuration includes the batch. */
const MARKER_HOST = `marker.${NAMESPACE}.svc.cluster.local`;

const CRASH = "Envoy crashed";

export interface Fault {
  readonly proxy: ProxyName;
  readonly reason: string;
  /** Undefined if the rejected resource names no case, or several. */
  readonly culprit: Case | undefined;
}

export interface Outcome {
  /** The cases of which the receiver admitted every object. */
  readonly admitted: readonly Case[];
  readonly faults: readonly Fault[];
}

export class Mesh {
  readonly #istiod: Istiod;
  #batches = 0;

  private constructor(istiod: Istiod) {
    this.#istiod = istiod;
  }

  static async start(stack: AsyncDisposableStack): Promise<Mesh> {
    const receiver = stack.use(
      await Pinnace.prepare({
        services: [LEDGER],
        include: ["gateway.yaml"],
        receive: RECEIVE,
        push: { quiet: "10ms", guard: 1, stagePause: 0 },
        log: { level: "error" },
      }),
    );
    await Deno.writeTextFile(`${receiver.folder}/gateway.yaml`, JSON.stringify(GATEWAY));
    await receiver.run();
    const mesh = { defaultProviders: { metrics: [] } };
    return new Mesh(stack.use(await Istiod.start(receiver.address, {}, PLAIN_ENVOY.env, mesh)));
  }

  connect(source: "invited" | "trusted"): Site {
    return new Site(RECEIVE.address, source);
  }

  /** Has the site send the cases, asks the proxies, and removes the cases again. */
  async try(site: Site, cases: readonly Case[], proxies: readonly ProxyName[]): Promise<Outcome> {
    const port = 1000 + ++this.#batches;
    const named = cases.map((one, number) =>
      numberedObjects(one, number)
        .map((object, at) => [`${NAMESPACE}/case-${number}-${at}`, object] as const)
    );
    const served = await site.push(new Map([...named.flat(), ...markers(port)]));
    const faults: Fault[] = [];
    if (proxies.length > 0) await this.#waitFor(port);
    for (const proxy of proxies) {
      const answers = await answersOf(proxy, this.#istiod);
      if (answers === "crashed") {
        faults.push({ proxy, reason: CRASH, culprit: cases.length === 1 ? cases[0] : undefined });
        break;
      }
      const { accepted, rejections } = answers;
      const marker = `outbound|${port}|last-${port}|${MARKER_HOST}`;
      assert(rejections.length > 0 || accepted.has(marker), `the ${proxy} lacks the batch`);
      for (const { reason, content } of rejections) {
        const numbers = new Set(content.match(/(?<=case-)\d+(?=[-.])/gi));
        faults.push({
          proxy,
          reason,
          culprit: numbers.size === 1 ? cases[Number(...numbers)] : undefined,
        });
      }
    }
    // Otherwise an older object would stay in the place of a refused one.
    await site.push(new Map());
    if (cases.length > 1 && faults.some(({ reason }) => reason === CRASH)) {
      const middle = Math.ceil(cases.length / 2);
      for (const half of [cases.slice(0, middle), cases.slice(middle)]) {
        faults.push(...(await this.try(site, half, proxies)).faults);
      }
    }
    const admitted = cases.filter((_, at) => named[at]!.every(([name]) => served.has(name)));
    return { admitted, faults };
  }

  /** Waits until istiod configures proxies with the last object of each kind. */
  async #waitFor(port: number): Promise<void> {
    const typeUrl = "type.googleapis.com/envoy.config.route.v3.RouteConfiguration";
    await this.#istiod.process.expect("it has the batch", async () => {
      const [routes] = await fetchAsSidecar(this.#istiod.xds, typeUrl, [String(port)]);
      return new TextDecoder().decode(routes?.value).includes(`hash-${port}`);
    }, { every: 200 });
  }
}

/** The route of this port has a hash policy only once all three objects are in effect. */
function markers(port: number): [string, SiteObject][] {
  const host = MARKER_HOST;
  const subset = `last-${port}`;
  const trafficPolicy = { loadBalancer: { consistentHash: { httpHeaderName: `hash-${port}` } } };
  const specs = {
    ServiceEntry: {
      ...ENTRIES.static,
      hosts: [host],
      ports: [{ name: "http", number: port, protocol: "HTTP" }],
    },
    VirtualService: { hosts: [host], http: [{ route: [{ destination: { host, subset } }] }] },
    DestinationRule: { host, subsets: [{ name: subset, trafficPolicy }] },
  };
  return KINDS.map((kind, at) => [`${NAMESPACE}/marker-${at}`, { kind, spec: specs[kind] }]);
}
