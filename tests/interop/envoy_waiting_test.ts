// timing: none
/** Tests that Envoy is never left waiting for endpoints or routes that do not exist. */
import { assertEquals } from "@std/assert";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY, Envoy } from "./lib/envoy.ts";
import { bootstrapFor, type JsonObject } from "./lib/envoy_bootstrap.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePorts } from "./lib/ports.ts";
import { cluster, MODES } from "./lib/served_envoy.ts";

/** A config source without a timeout, so that only an answer ends the wait. */
const PATIENT = { ads: {}, resource_api_version: "V3", initial_fetch_timeout: "0s" };
const FILTERS = "type.googleapis.com/envoy.extensions.filters";

for (const mode of MODES) {
  interopTest(`envoy ${mode}: does not wait for names that do not exist`, [ENVOY], async (t) => {
    const [port, ownPort] = freePorts(2) as [number, number];
    const config = (...names: string[]) => ({
      push: { quiet: "10ms", guard: 1 },
      services: names.map((name) => ({ name, ports: [`${port}/HTTP`], endpoints: ["127.0.0.2"] })),
    });
    const clusterOf = (name: string) => cluster(port, `${name}.default.svc.cluster.local`);
    await using pinnace = await Pinnace.start(config("kept"));
    using relay = new Relay(Number(pinnace.address.split(":").at(-1)));
    const bootstrap = bootstrapFor({ ads: `127.0.0.1:${relay.port}`, delta: mode === "delta" });
    const { clusters } = bootstrap["static_resources"] as { clusters: JsonObject[] };
    await using envoy = await Envoy.run({
      ...bootstrap,
      static_resources: {
        clusters: [
          ...clusters,
          { name: "unknown", type: "EDS", eds_cluster_config: { eds_config: PATIENT } },
        ],
        // Envoy ignores a delta response that reports routes as missing.
        listeners: mode === "sotw" ? [listenerWithUnknownRoutes(ownPort)] : [],
      },
    });
    const publish = async (...names: string[]) => {
      const id = async () => ((await pinnace.status())["snapshot"] as JsonObject)["id"];
      const before = await id();
      await pinnace.write(config(...names));
      await pinnace.process.expect("the change is published", async () => await id() !== before);
    };

    await t.step("starts although its bootstrap names them", () => envoy.ready());

    await t.step("reconnects while a deleted cluster is warming", async () => {
      relay.dropRequests();
      await publish("kept", "brief");
      await envoy.process.expect("the cluster is warming", async () => {
        return await envoy.stat("cluster_manager.warming_clusters") === 1;
      });
      await publish("kept", "next");
      relay.disconnect();
      await envoy.process.expect("Envoy has the current clusters", async () => {
        const hosts = await envoy.hosts();
        return hosts.has(clusterOf("next")) && !hosts.has(clusterOf("brief"));
      });
      assertEquals((await envoy.hosts()).get(clusterOf("kept"))?.length, 1);
      assertEquals(envoy.process.text.filter((line) => line.includes("fetch timed out")), []);
    });
  });
}

function listenerWithUnknownRoutes(port_value: number): JsonObject {
  const router = { "@type": `${FILTERS}.http.router.v3.Router` };
  const typed_config = {
    "@type": `${FILTERS}.network.http_connection_manager.v3.HttpConnectionManager`,
    stat_prefix: "own",
    rds: { route_config_name: "unknown", config_source: PATIENT },
    http_filters: [{ name: "router", typed_config: router }],
  };
  return {
    address: { socket_address: { address: "127.0.0.1", port_value } },
    filter_chains: [{ filters: [{ name: "http", typed_config }] }],
  };
}

/** A TCP relay on loopback that can lose what the client sends. */
class Relay implements Disposable {
  readonly #listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  readonly #open = new Set<Deno.Conn>();
  #dropping = false;

  constructor(to: number) {
    this.#accept(to).catch(() => {}); // ends when the listener closes
  }

  get port(): number {
    return this.#listener.addr.port;
  }

  /** Discards the client's bytes until {@link disconnect}. */
  dropRequests(): void {
    this.#dropping = true;
  }

  disconnect(): void {
    for (const connection of this.#open) connection.close();
    this.#open.clear();
    this.#dropping = false;
  }

  [Symbol.dispose](): void {
    this.#listener.close();
    this.disconnect();
  }

  async #accept(port: number): Promise<void> {
    for await (const client of this.#listener) {
      const server = await Deno.connect({ hostname: "127.0.0.1", port });
      this.#open.add(client).add(server);
      // Both directions end with an error when their connection is closed.
      forward(client, server, () => this.#dropping).catch(() => {});
      forward(server, client, () => false).catch(() => {});
    }
  }
}

async function forward(from: Deno.Conn, to: Deno.Conn, drops: () => boolean): Promise<void> {
  const buffer = new Uint8Array(65_536);
  for (let read; (read = await from.read(buffer)) !== null;) {
    if (drops()) continue;
    for (let at = 0; at < read;) at += await to.write(buffer.subarray(at, read));
  }
}
