/**
 * `trafficPolicy` beside the other keys, and a DestinationRule beside a generated one.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { Caller } from "./caller.ts";
import { fileOf, hostOf, manifest } from "./mesh.ts";
import {
  answeredBy,
  at,
  backend,
  eventually,
  HTTPS_API,
  responders,
  sample,
  type Scenarios,
  vendor,
  versioned,
} from "./scenario.ts";

export const KEEPALIVE_PORT = 6383;

const STICKY = { loadBalancer: { consistentHash: { httpHeaderName: "x-user" } } };

/** Waits until one user stays on one backend, while many users reach all of `addresses`. */
function assertSticky(caller: Caller, host: string, addresses: string[]): Promise<void> {
  return eventually(`${host} is sticky`, async () => {
    assertEquals((await responders(caller, host, { "x-user": "first" })).length, 1);
    const newUser = async () => {
      const headers = { "x-user": crypto.randomUUID() };
      return (await caller.get(host, "/", { headers })).from;
    };
    assertEquals(await sample(newUser), addresses);
  });
}

/** Waits until the proxy's connection for a host will be probed within a minute. */
export function assertKeptAlive(caller: Caller, host: string, port: number): Promise<void> {
  return eventually(`${host} has keepalive`, async () => {
    const seconds = await caller.secondsToKeepalive(host, port);
    assert(seconds > 0 && seconds <= 60, `the next probe is due in ${seconds} s`);
  });
}

export const POLICIES: Scenarios = {
  "keepalive works beside `tls`": {
    async run(mesh, fixtures) {
      const host = "db.vendor.example";
      await fixtures.provider({ address: at(120), port: 6380, sites: [host], isStream: true });
      await mesh.save(
        "db",
        fileOf([{
          name: "db",
          hosts: [host],
          ports: [`${KEEPALIVE_PORT}:6380/TCP`],
          tls: true,
          trafficPolicy: { connectionPool: { tcp: { tcpKeepalive: { time: "60s" } } } },
        }]),
      );
      await assertKeptAlive(mesh.caller, host, KEEPALIVE_PORT);
      assertEquals(await mesh.caller.greeting(host, KEEPALIVE_PORT), `${at(120)} ${host}`);
    },
  },

  "adding sticky sessions to a live service with `tls` and `split` fails no request": {
    async run(mesh, fixtures) {
      await fixtures.providers([vendor(121), vendor(122), vendor(123)]);
      const service = {
        ...HTTPS_API,
        name: "sticky",
        endpoints: [versioned(121, "blue"), versioned(122, "blue"), versioned(123, "green")],
        split: { blue: 100, green: 0 },
      };
      await mesh.save("sticky", fileOf([service]));
      await answeredBy(mesh.caller, hostOf("sticky"), at(121), at(122));
      const calls = fixtures.calls(hostOf("sticky"));
      await mesh.save("sticky", fileOf([{ ...service, trafficPolicy: STICKY }]));
      await assertSticky(mesh.caller, hostOf("sticky"), [at(121), at(122)]);
      await calls.succeed();
      assertEquals(calls.failures, []);
    },
  },

  "the user's `portLevelSettings` keep `tls` and `failover`": {
    async run(mesh, fixtures) {
      const [first] = await fixtures.providers([vendor(124), vendor(125)]);
      const connectionPool = { tcp: { tcpKeepalive: { time: "60s" } } };
      await mesh.save(
        "by-port",
        fileOf([{
          ...HTTPS_API,
          name: "by-port",
          endpoints: [{ address: at(124), locality: "eu" }, { address: at(125), locality: "us" }],
          failover: ["eu", "us"],
          trafficPolicy: { portLevelSettings: [{ port: { number: 80 }, connectionPool }] },
        }]),
      );
      await answeredBy(mesh.caller, hostOf("by-port"), at(124));
      await assertKeptAlive(mesh.caller, hostOf("by-port"), 80);
      await first![Symbol.asyncDispose]();
      await answeredBy(mesh.caller, hostOf("by-port"), at(125));
    },
  },

  "`outlierDetection` lets `failover` react to errors, and keeps its other fields": {
    async run(mesh, fixtures) {
      const [first] = await fixtures.providers([vendor(126), vendor(127)]);
      await mesh.save(
        "ejecting",
        fileOf([{
          ...HTTPS_API,
          name: "ejecting",
          endpoints: [{ address: at(126), locality: "eu" }, { address: at(127), locality: "us" }],
          failover: ["eu", "us"],
          // This ejects one of two endpoints only with the `maxEjectionPercent` of `failover`.
          trafficPolicy: { outlierDetection: { consecutive5xxErrors: 3 } },
        }]),
      );
      await answeredBy(mesh.caller, hostOf("ejecting"), at(126));
      first!.condition = "failing";
      await answeredBy(mesh.caller, hostOf("ejecting"), at(127));
    },
  },

  "adding a DestinationRule to the file of a live `split` fails no request": {
    async run(mesh, fixtures) {
      await fixtures.providers([backend(128), backend(129), backend(130)]);
      const service = {
        name: "live",
        ports: ["80:8080/HTTP"],
        endpoints: [versioned(128, "blue"), versioned(129, "blue"), versioned(130, "green")],
        split: { blue: 100, green: 0 },
      };
      await mesh.save("live", fileOf([service]));
      await answeredBy(mesh.caller, hostOf("live"), at(128), at(129));
      const calls = fixtures.calls(hostOf("live"));
      const rule = manifest("DestinationRule", "live-sticky", {
        host: "live",
        trafficPolicy: STICKY,
      });
      await mesh.save("live", fileOf([service], rule));
      await assertSticky(mesh.caller, hostOf("live"), [at(128), at(129)]);
      await calls.succeed();
      assertEquals(calls.failures, []);
    },
  },
};
