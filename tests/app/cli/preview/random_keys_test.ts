/** Edits one key of a random service, and expects exactly that service and key in each comparison. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { seeded } from "../../../chaos/random.mjs";
import { fullTest, scaled } from "../../../scale.ts";
import { SEED } from "../../../seed.ts";
import { run } from "../diff/two_files.ts";
import { RECEIVERS, Repository } from "./repository.ts";

/** No endpoint becomes unhealthy while a test runs. */
const check = (more: object) => ({ interval: "60s", unhealthyAfter: 10, ...more });

const endpoint = (last: number, version: string, locality: string) => ({
  ...{ address: `127.0.9.${last}`, locality },
  labels: { version },
});
const THREE = [endpoint(1, "blue", "eu"), endpoint(2, "green", "us"), endpoint(3, "blue", "us")];

/** The values of each key. `drain` stands for that key of the last endpoint. */
const VALUES = {
  hosts: [["cart.example"], ["basket.example"], ["cart.example", "basket.example"]],
  ports: [["80/HTTP"], ["80:8080/HTTP"], ["80/GRPC"], ["80/HTTP", "81/HTTP"]],
  endpoints: [
    THREE,
    [endpoint(4, "green", "eu"), ...THREE],
    [endpoint(5, "blue", "eu"), ...THREE.slice(1)],
    [{ ...THREE[0], weight: 3 }, ...THREE.slice(1)],
  ],
  drain: [undefined, true],
  split: [undefined, { blue: 90, green: 10 }, { blue: 1, green: 1 }, { blue: 100, green: 0 }],
  failover: [undefined, ["eu"], ["us", "eu"]],
  tls: [undefined, true, { sni: "a.example" }, { subjectAltNames: ["b.example"] }],
  timeout: [undefined, "1500ms", "5s"],
  retries: [undefined, 0, 2, { attempts: 2, perTryTimeout: "1s" }],
  trafficPolicy: [
    undefined,
    { connectionPool: { tcp: { maxConnections: 5 } } },
    { loadBalancer: { simple: "RANDOM" } },
  ],
  healthCheck: [
    undefined,
    check({ tcp: true, port: 9, tls: false }),
    check({ tcp: true, port: 19, tls: false }),
    check({ http: "/up", host: "a.example", port: 9, tls: false }),
  ],
  minHealthy: [undefined, "10%", "20%"],
  exportTo: [undefined, ["."]],
  labels: [undefined, { team: "a" }],
  toCluster: [undefined, 0, 20, 100],
  movingFrom: [undefined, "ber"],
  tunnel: [undefined, false],
};

const COMMON = ["endpoints", "drain", "timeout", "retries", "healthCheck", "labels"];

/** The keys that go together, by service. */
const KEYS = {
  cart: [...COMMON, "hosts", "ports", "split", "tls", "failover", "trafficPolicy", "exportTo"],
  mail: [...COMMON, "minHealthy", "movingFrom"],
  stock: [...COMMON, "toCluster", "trafficPolicy"],
  // At replicas, a `split` would also give the tunnelled endpoints the labels that it uses.
  till: [...COMMON, "ports", "tunnel"],
};

function serviceOf(name: string, { ports = ["80/HTTP"], endpoints, drain, ...more }) {
  const last = { ...endpoints.at(-1), drain };
  return { name, ports, endpoints: [...endpoints.slice(0, -1), last], ...more };
}

class Author {
  readonly #random = seeded(SEED);
  readonly #values = Object.fromEntries(
    Object.entries(KEYS).map(([name, keys]) => [
      name,
      Object.fromEntries(keys.map((key) => [key, this.#random.pick(VALUES[key])])),
    ]),
  );

  get services() {
    return Object.entries(this.#values).map(([name, values]) => serviceOf(name, values));
  }

  /** Edits each key once, in one of the services that may have it. */
  *edits() {
    for (const key of Object.keys(VALUES)) {
      const name = this.#random.pick(Object.keys(KEYS).filter((one) => KEYS[one].includes(key)));
      const values = this.#values[name];
      const value = this.#random.pick(VALUES[key].filter((one) => one !== values[key]));
      const edited = serviceOf(name, { ...values, [key]: value });
      const services = this.services.map((one) => one.name === name ? edited : one);
      yield { name, key, services, title: JSON.stringify({ SEED, name, key, value, values }) };
    }
  }

  reroll(): void {
    for (const values of Object.values(this.#values)) {
      for (const key of Object.keys(values)) values[key] = this.#random.pick(VALUES[key]);
    }
  }
}

function assertShowsOnly(text: string, { name, key, title }): void {
  const message = `${title}\n${text}`;
  assertMatch(text, /^1 service changed$/m, message);
  const [first, ...more] = text.split("\n").filter((line) => /^ *[-+~] /.test(line));
  assert(new RegExp(`^ *~ shop/${name} +${key}[:.]`).test(first), message);
  for (const line of more) assert(new RegExp(`^ *~ +${key}[:.]`).test(line), message);
}

Deno.test("random keys: diff names the edited service and key", async () => {
  const author = new Author();
  const fileOf = (services) => JSON.stringify({ defaults: { namespace: "shop" }, services });
  for (let round = 0; round < scaled(8, 1); round++) {
    for (const edit of author.edits()) {
      const { code, stdout, stderr } = await run(fileOf(author.services), fileOf(edit.services));
      assertEquals(code, 1, edit.title + stderr);
      assertShowsOnly(stdout, edit);
    }
    author.reroll();
  }
});

for (const kind of RECEIVERS) {
  fullTest(`random keys: the preview names the edited service and key (${kind})`, async () => {
    await using repository = await Repository.open(kind);
    const author = new Author();
    const own = (site: string, services) =>
      services.filter(({ name }) => (name === "till") === (site === "lis"));
    await repository.addSite("ams", own("ams", author.services));
    await repository.addSite("lis", own("lis", author.services), { tunnel: true });
    assertEquals(await repository.merge(), []);
    for (const edit of author.edits()) {
      const site = edit.name === "till" ? "lis" : "ams";
      repository.propose(site, { services: own(site, edit.services) });
      const { stdout, stderr } = await repository.check();
      assertShowsOnly(stdout + stderr, edit);
      repository.reset();
    }
  });
}
