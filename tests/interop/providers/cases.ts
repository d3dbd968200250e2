/**
 * Services that call providers, and what their callers must see after a single save.
 *
 * @module
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import type { ServiceConfig } from "../lib/pinnace.ts";
import { until } from "../lib/wait.ts";
import type { Caller, Refusal } from "./caller.ts";
import { fileOf, hostOf, manifest } from "./mesh.ts";
import type { Provider } from "./provider.ts";
import {
  at,
  eventually,
  HTTPS_API,
  responders,
  sample,
  type Scenario,
  type Scenarios,
  SNI,
  vendor,
  type VendorOptions,
  versioned,
} from "./scenario.ts";

export interface Case {
  readonly providers: readonly VendorOptions[];
  readonly services: readonly ServiceConfig[];
  /** Istio objects in the same file. */
  readonly manifests?: readonly object[];
  readonly atSecondSite?: readonly ServiceConfig[];
  /** Is repeated until it passes, because the services take time to reach the proxy. */
  check(caller: Caller, providers: readonly Provider[]): Promise<void>;
  /** Runs once, when `check` has passed. */
  afterwards?(caller: Caller, providers: readonly Provider[]): Promise<void>;
}

export type Cases = Readonly<Record<string, Case>>;

export const PROVIDER_HOSTS = {
  "app.paas.example": "192.0.2.10",
  "cache.paas.example": "192.0.2.11",
  "merged.paas.example": "192.0.2.12",
  "api.pay.example": "192.0.2.13",
  "files.pay.example": "192.0.2.13",
  "mail.pay.example": "192.0.2.14",
  "db.vendor.example": "192.0.2.120",
  [SNI]: "192.0.2.160",
};

/** Without addresses, each TCP service needs a port number of its own. */
const TCP = { plain: 6379, wrongName: 6380, wrongCa: 6381, split: 6382 };

const GRPC_PORT = 9000;

/** The ports that callers dial. */
export const PORTS: readonly number[] = [80, 443, GRPC_PORT, ...Object.values(TCP)];

/** Returns scenarios that each save a case while the proxy is running. */
export function scenariosOf(cases: Cases): Scenarios {
  const entries = Object.entries(cases).map(([title, one]) => [title, scenarioOf(one)]);
  return Object.fromEntries(entries);
}

function scenarioOf(one: Case): Scenario {
  return {
    async run(mesh, fixtures) {
      const providers = await fixtures.providers(one.providers);
      const name = String(one.services[0]!.name);
      await mesh.save(name, fileOf(one.services, ...one.manifests ?? []));
      if (one.atSecondSite !== undefined) await mesh.save(name, fileOf(one.atSecondSite), "ams");
      await eventually("the check passes", () => one.check(mesh.caller, providers));
      await one.afterwards?.(mesh.caller, providers);
    },
  };
}

/** Returns how often one request for a failing path reaches the provider. */
async function tries(caller: Caller, service: string, path: string): Promise<number> {
  const { body } = await caller.request(hostOf(service), `${path}?${crypto.randomUUID()}`);
  assertMatch(body, /"tries"/);
  return JSON.parse(body).tries;
}

async function assertTimesOut(caller: Caller, service: string): Promise<void> {
  const expected = { status: 504, body: "upstream request timeout" };
  assertEquals(await caller.request(hostOf(service), "/slow"), expected);
}

/** The case uses the address `lastByte`, and the next. */
function refused(cause: Refusal, lastByte: number, tcpPort: number): Case {
  const more = cause === "san" ? { certified: "other.example" } : { isUntrusted: true };
  const name = `refused-${cause}`;
  const stream = { ...HTTPS_API, name: `${name}-tcp`, ports: [`${tcpPort}:443/TCP`] };
  return {
    providers: [vendor(lastByte, more), vendor(lastByte + 1, { ...more, isStream: true })],
    services: [
      { ...HTTPS_API, name, endpoints: [at(lastByte)] },
      { ...stream, endpoints: [at(lastByte + 1)] },
    ],
    async check(caller, [web]) {
      assertEquals((await caller.request(hostOf(name))).status, 503);
      assertEquals(web!.requests.size, 0);
      assertEquals(await caller.greeting(hostOf(stream.name), tcpPort), "");
      for (const host of [name, stream.name].map(hostOf)) {
        assert(await caller.refusals(host, cause) > 0, `${host} failed for another reason`);
      }
    },
  };
}

/** These have default hosts, so an invited site needs no grant for them. */
export const DEFAULT_HOSTS: Cases = {
  "`tls: true` takes the endpoint's name, on HTTP, gRPC and TCP ports": {
    providers: [
      { address: at(10), sites: ["app.paas.example"] },
      { address: at(11), sites: ["cache.paas.example"], isStream: true },
    ],
    services: [
      {
        name: "app",
        ports: ["80:443/HTTP", `${GRPC_PORT}:443/GRPC`],
        endpoints: ["app.paas.example"],
        tls: true,
      },
      {
        name: "cache",
        ports: [`${TCP.plain}:443/TCP`],
        endpoints: ["cache.paas.example"],
        tls: true,
      },
    ],
    async check(caller) {
      for (const port of [80, GRPC_PORT]) {
        assertEquals((await caller.get(hostOf("app"), "/", { port })).sni, "app.paas.example");
      }
      const greeting = await caller.greeting(hostOf("cache"), TCP.plain);
      assertEquals(greeting, `${at(11)} cache.paas.example`);
    },
  },

  "a certificate with another name is refused": refused("san", 20, TCP.wrongName),

  "a certificate of another CA is refused": refused("error", 22, TCP.wrongCa),

  "`subjectAltNames` and `insecureSkipVerify` accept another name": {
    providers: [
      vendor(24, { certified: "other.example" }),
      vendor(25, { certified: "other.example", isUntrusted: true }),
    ],
    services: [
      { ...HTTPS_API, name: "listed", endpoints: [at(24)], subjectAltNames: ["other.example"] },
      {
        ...HTTPS_API,
        name: "any",
        endpoints: [at(25)],
        tls: { sni: SNI, insecureSkipVerify: true },
      },
    ],
    async check(caller) {
      assertEquals((await caller.get(hostOf("listed"))).from, at(24));
      assertEquals((await caller.get(hostOf("any"))).from, at(25));
    },
  },

  "`timeout` and `retries` limit and repeat requests": {
    providers: [vendor(30)],
    services: Object.entries({
      plain: {},
      limited: { timeout: "1s", retries: 4 },
      once: { retries: 0 },
      errors: { retries: { attempts: 3, retryOn: "503" } },
    }).map(([name, keys]) => ({ ...HTTPS_API, name, endpoints: [at(30)], ...keys })),
    async check(caller) {
      assertEquals(await tries(caller, "limited", "/unavailable"), 5);
      assertEquals(await tries(caller, "once", "/unavailable"), 1);
      assertEquals(await tries(caller, "limited", "/error"), 1);
      assertEquals(await tries(caller, "errors", "/error"), 4);
      await assertTimesOut(caller, "limited");
      await caller.get(hostOf("plain"), "/slow");
    },
  },

  "the keys work with `split`, on HTTP and TCP ports": {
    providers: [40, 41, 42].flatMap((lastByte) => [
      vendor(lastByte),
      vendor(lastByte, { port: 8443, isStream: true }),
    ]),
    services: [{
      ...HTTPS_API,
      name: "split",
      ports: ["80:443/HTTP", `${TCP.split}:8443/TCP`],
      endpoints: [versioned(40, "blue"), versioned(41, "green"), versioned(42, "red")],
      split: { blue: 50, green: 50, red: 0 },
      timeout: "1s",
      retries: 4,
    }],
    async check(caller) {
      assertEquals(await responders(caller, hostOf("split")), [at(40), at(41)]);
      const greetings = await sample(() => caller.greeting(hostOf("split"), TCP.split));
      assertEquals(greetings, [`${at(40)} ${SNI}`, `${at(41)} ${SNI}`]);
      assertEquals(await tries(caller, "split", "/unavailable"), 5);
      await assertTimesOut(caller, "split");
    },
  },

  "the keys work with `failover` and `split`": {
    providers: [vendor(50), vendor(51), vendor(52)],
    services: Object.entries({
      failover: { timeout: "1s", retries: { attempts: 4, retryRemoteLocalities: false } },
      remote: { retries: 2 },
    }).map(([name, keys]) => ({
      ...HTTPS_API,
      name,
      endpoints: [
        versioned(50, "blue", { locality: "eu" }),
        versioned(51, "blue", { locality: "us" }),
        versioned(52, "green", { locality: "eu" }),
      ],
      split: { blue: 100, green: 0 },
      failover: ["eu", "us"],
      ...keys,
    })),
    async check(caller) {
      assertEquals(await responders(caller, hostOf("failover")), [at(50)]);
      assertEquals(await responders(caller, hostOf("remote")), [at(50)]);
      assertEquals(await tries(caller, "failover", "/unavailable"), 5);
      await assertTimesOut(caller, "failover");
    },
    async afterwards(caller, [primary]) {
      await primary![Symbol.asyncDispose]();
      await until("the second locality answers", async () => {
        assertEquals(await responders(caller, hostOf("failover")), [at(51)]);
        return true;
      });
      // This service's endpoint is not ejected yet, so only a retry can save its first request.
      assertEquals(await responders(caller, hostOf("remote")), [at(51)]);
    },
  },

  "the user's own VirtualService follows the keys": {
    providers: [vendor(60), vendor(61)],
    services: [{
      ...HTTPS_API,
      name: "own",
      endpoints: [versioned(60, "blue"), versioned(61, "green")],
      split: { blue: 100, green: 0 },
      timeout: "1s",
      retries: 4,
    }],
    manifests: [
      manifest("VirtualService", "own", {
        hosts: [hostOf("own")],
        http: [
          {
            match: [{ headers: { canary: { exact: "yes" } } }],
            route: [{ destination: { host: hostOf("own"), subset: "green" } }],
          },
          { rewrite: { authority: SNI }, route: [{ destination: { host: hostOf("own") } }] },
        ],
      }),
    ],
    async check(caller) {
      const canary = await caller.get(hostOf("own"), "/", { headers: { canary: "yes" } });
      assertEquals(canary.from, at(61));
      assertEquals((await caller.get(hostOf("own"))).host, SNI);
      assertEquals(await responders(caller, hostOf("own")), [at(60)]);
      assertEquals(await tries(caller, "own", "/unavailable"), 5);
      await assertTimesOut(caller, "own");
    },
  },

  "a health check sends and verifies the proxy's name": {
    providers: [vendor(70), vendor(71, { certified: "other.example" })],
    services: [{
      ...HTTPS_API,
      name: "checked",
      endpoints: [at(70), at(71)],
      // A retry would hide a request to the endpoint that the check must withdraw.
      retries: 0,
      healthCheck: { http: "/healthz", interval: "1s" },
    }],
    async check(caller, [right, wrong]) {
      assert(right!.requests.has("/healthz"), "no check has arrived");
      assertEquals(await responders(caller, hostOf("checked")), [at(70)]);
      assertEquals(wrong!.requests.size, 0);
    },
  },
};

export const PAY_HOSTS: readonly string[] = ["api.pay.example", "files.pay.example"];

export const MAIL_HOST = "mail.pay.example";

export const OWN_HOSTS: Cases = {
  "`tls: true` takes the host's name, and leaves an HTTPS port alone": {
    providers: [{ address: at(14), sites: [MAIL_HOST] }],
    services: [{
      name: "mail",
      hosts: [MAIL_HOST],
      ports: ["80:443/HTTP", "443/HTTPS"],
      tls: true,
    }],
    async check(caller) {
      for (const port of [80, 443]) {
        assertEquals((await caller.get(MAIL_HOST, "/", { port })).sni, MAIL_HOST);
      }
    },
  },

  "each of two hosts has its own name, also with `timeout`": {
    providers: [{ address: at(13), sites: PAY_HOSTS }],
    services: [{
      name: "pay",
      hosts: PAY_HOSTS,
      ports: ["80:443/HTTP"],
      tls: true,
      timeout: "1s",
      tunnel: false, // a tunnel cannot carry several hosts without endpoints
    }],
    async check(caller) {
      for (const host of PAY_HOSTS) {
        assertEquals((await caller.get(host)).sni, host);
        assertEquals((await caller.request(host, "/slow")).status, 504);
      }
    },
  },
};

/** A tunnel cannot carry a service whose callers choose the address. */
export const WILDCARDS: Cases = {
  "a wildcard sends and verifies the request's host": {
    providers: [
      { address: at(80), sites: ["a.store.example", "b.store.example"] },
      { address: at(81), sites: ["c.store.example"], certified: "a.store.example" },
    ],
    services: [{ name: "store", hosts: ["*.store.example"], ports: ["80:443/HTTP"], tls: true }],
    async check(caller) {
      for (const host of ["a.store.example", "b.store.example"]) {
        assertEquals((await caller.get(host, "/", { address: at(80) })).sni, host);
      }
      const { status } = await caller.request("c.store.example", "/", { address: at(81) });
      assertEquals(status, 503);
      assert(await caller.refusals("*.store.example", "san") > 0, "it failed for another reason");
    },
  },
};

export const GATEWAY_LABELS = { istio: "ingressgateway" };

const GATEWAY_PORT = 8088;

/** A gateway with {@link GATEWAY_LABELS} must run. */
export const GATEWAYS: Cases = {
  "a gateway's route follows the keys": {
    providers: [vendor(90), vendor(91)],
    services: [{
      ...HTTPS_API,
      name: "public",
      endpoints: [versioned(90, "blue"), versioned(91, "green")],
      split: { blue: 100, green: 0 },
      timeout: "1s",
    }],
    manifests: [
      manifest("Gateway", "ingress", {
        selector: GATEWAY_LABELS,
        servers: [{ port: { number: GATEWAY_PORT, name: "http", protocol: "HTTP" }, hosts: ["*"] }],
      }),
      manifest("VirtualService", "ingress", {
        hosts: ["www.example.org"],
        gateways: ["ingress"],
        http: [{ route: [{ destination: { host: hostOf("public") } }] }],
      }),
    ],
    async check(caller) {
      const gateway = { address: "127.0.0.1", port: GATEWAY_PORT };
      const call = async () => (await caller.get("www.example.org", "/", gateway)).from;
      assertEquals(await sample(call), [at(90)]);
      assertEquals((await caller.request("www.example.org", "/slow", gateway)).status, 504);
    },
  },
};

/** Returns one site's copy of a shared service. */
function mergedService(targetPort: number): ServiceConfig {
  const endpoints = [`merged.paas.example:${targetPort}`];
  return { name: "merged", ports: ["80/HTTP"], endpoints, tls: true, timeout: "1s", retries: 4 };
}

export const MERGED: Cases = {
  "the keys apply to the endpoints of both sites": {
    providers: [443, 8443].map((port) => ({
      address: at(12),
      port,
      sites: ["merged.paas.example"],
    })),
    services: [mergedService(443)],
    atSecondSite: [mergedService(8443)],
    async check(caller, providers) {
      await responders(caller, hostOf("merged"));
      assertEquals(providers.map(({ requests }) => requests.has("/")), [true, true]);
      const path = `/unavailable?${crypto.randomUUID()}`;
      await caller.get(hostOf("merged"), path);
      const [first, second] = providers.map(({ requests }) => requests.get(path) ?? 0);
      assertEquals(first! + second!, 5);
      await assertTimesOut(caller, "merged");
    },
  },
};
