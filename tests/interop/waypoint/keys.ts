/**
 * Shows each traffic key of a service with requests through its waypoint.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { AmbientPod } from "../lib/ambient/pod.ts";
import type { Envoy } from "../lib/envoy.ts";
import { sendMany } from "../lib/load.ts";
import { callStream, HttpUpstream, StreamUpstream } from "../lib/upstreams.ts";
import { until } from "../lib/wait.ts";
import { type Answer, Provider } from "../providers/provider.ts";
import { HOSTS, type Publisher, REPLICA_ADDRESS, type World } from "./world.ts";

const PROVIDER = "reports.paas.example";

/** Its certificate has another name. */
const IMPOSTOR = "forged.paas.example";

/** A service whose provider accepts only TLS. */
export const SECURE = { ports: ["80:443/HTTP"], endpoints: [PROVIDER], tls: true };

const BLUE = "192.0.2.20";
const GREEN = "192.0.2.21";

/** Two equal backends both answer some of so many requests, except once in 500 million. */
const SAMPLE = 30;

export async function startProviders({ stack, mesh: { authority } }: World): Promise<void> {
  stack.use(await Provider.start(authority, { address: HOSTS[PROVIDER], sites: [PROVIDER] }));
  const impostor = { address: HOSTS[IMPOSTOR], sites: [IMPOSTOR], certified: "other.example" };
  stack.use(await Provider.start(authority, impostor));
}

/** The services of one publisher, and their backends. */
export class Keys {
  readonly publisher: Publisher;
  readonly #world: World;
  readonly #pod: AmbientPod;
  readonly #blue: HttpUpstream;
  readonly #green: HttpUpstream;
  /** The backend that `failover` prefers. */
  readonly #primary: HttpUpstream;
  readonly #streams: readonly StreamUpstream[];

  constructor(world: World, publisher: Publisher, pod: AmbientPod) {
    const { stack } = this.#world = world;
    this.publisher = publisher;
    this.#pod = pod;
    this.#blue = stack.use(new HttpUpstream({ name: "blue", hostname: BLUE }));
    this.#green = stack.use(new HttpUpstream({ name: "green", hostname: GREEN }));
    this.#primary = new HttpUpstream({ name: "primary", hostname: BLUE });
    this.#streams = [["blue", BLUE] as const, ["green", GREEN] as const]
      .map(([name, hostname]) => stack.use(new StreamUpstream({ name, hostname })));
  }

  publish(): Promise<void> {
    const ports = ["80/HTTP"];
    const endpoints = [this.#blue, this.#green].map(asVersion);
    const split = { blue: 100, green: 0 };
    const trafficPolicy = { loadBalancer: { consistentHash: { httpQueryParameterName: "user" } } };
    const localities = [
      { address: addressOf(this.#primary), locality: "eu/fra" },
      { address: addressOf(this.#green), locality: "eu/ams" },
    ];
    return this.publisher.publish([
      { name: "secure", ...SECURE, timeout: "2s", retries: 4 },
      { name: "forged", ...SECURE, endpoints: [IMPOSTOR] },
      { name: "sticky", ports, endpoints, trafficPolicy },
      { name: "split", ports, endpoints, split },
      { name: "stream", ports: ["5432/TCP"], endpoints: this.#streams.map(asVersion), split },
      { name: "failover", ports, endpoints: localities, failover: ["eu/fra", "eu/ams"] },
    ]);
  }

  async check(waypoint: Envoy): Promise<void> {
    await this.#eventually("tls", () => this.#checkTls(waypoint));
    await this.#eventually("timeout", () => this.#checkTimeout());
    await this.#eventually("retries", () => this.#checkRetries());
    await this.#eventually("trafficPolicy", () => this.#checkTrafficPolicy());
    await this.#eventually("split", () => this.#checkSplit());
    await this.#eventually("failover", () => this.#assertAnswers("failover", ["primary"]));
    await this.#primary[Symbol.asyncDispose]();
    await this.#eventually("the standby", () => this.#assertAnswers("failover", ["green"]));
    this.#checkTunnel();
  }

  async #checkTls(waypoint: Envoy): Promise<void> {
    assertEquals((await this.#get("/")).sni, PROVIDER);
    const forged = this.publisher.hostOf("forged");
    assertEquals((await this.#pod.request(forged)).status, 503);
    const refusals = await waypoint.stats(`${forged}.*ssl.fail_verify_san$`);
    assert(refusals.values().some((count) => count > 0), "the waypoint has refused no name");
  }

  async #checkTimeout(): Promise<void> {
    const answer = await this.#pod.request(this.publisher.hostOf("secure"), "/slow");
    assertEquals(answer, { status: 504, body: "upstream request timeout" });
  }

  async #checkRetries(): Promise<void> {
    assertEquals((await this.#get(`/unavailable?${crypto.randomUUID()}`)).tries, 5);
  }

  async #checkTrafficPolicy(): Promise<void> {
    await this.#assertAnswers("sticky", ["blue", "green"]);
    assertEquals((await this.#answering("sticky", "/?user=7")).length, 1);
  }

  async #checkSplit(): Promise<void> {
    await this.#assertAnswers("split", ["blue"]);
    const at = await this.#pod.entrance(this.publisher.hostOf("stream"), 5432);
    for (let call = 0; call < SAMPLE; call++) assertEquals(await callStream({ at }), "blue");
  }

  /** Every address is local here, so only the endpoints show which way the requests took. */
  #checkTunnel(): void {
    const { namespace, isTunnelled } = this.publisher;
    const name = `${namespace}/${this.publisher.hostOf("split")}`;
    const backends = this.#world.mesh.ztunnel.backends(name, 80);
    const expected = isTunnelled ? [REPLICA_ADDRESS, REPLICA_ADDRESS] : [BLUE, GREEN];
    assertEquals(backends.map((one) => one.split(":")[0]), expected);
  }

  async #get(path: string): Promise<Answer> {
    const { status, body } = await this.#pod.request(this.publisher.hostOf("secure"), path);
    assert(status === 200, `${status} ${body}`);
    return JSON.parse(body);
  }

  async #assertAnswers(service: string, backends: readonly string[]): Promise<void> {
    assertEquals(await this.#answering(service, "/"), backends);
  }

  async #answering(service: string, path: string): Promise<string[]> {
    const target = await this.#pod.target(this.publisher.hostOf(service), path);
    const { answers, failures } = await sendMany(target, SAMPLE, 3);
    assertEquals(Object.fromEntries(failures), {});
    return [...answers.keys()].sort();
  }

  async #eventually(key: string, check: () => Promise<void>): Promise<void> {
    const what = `${key} applies to the services of ${this.publisher.name}`;
    await until(what, () => check().then(() => true), { every: 500 });
  }
}

type Upstream = HttpUpstream | StreamUpstream;

function addressOf({ hostname, port }: Upstream): string {
  return `${hostname}:${port}`;
}

function asVersion(upstream: Upstream): object {
  return { address: addressOf(upstream), labels: { version: upstream.name } };
}
