import { assert, assertEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import ipaddr from "ipaddr.js";
import { checkAcrossServices, FINDINGS_PER_PORT } from "../../../lib/core/convert/cross_service.ts";
import { allocateAddress, AUTO_RANGE } from "../../../lib/base/model/auto_address.ts";
import type { Service } from "../../../lib/base/model/service.ts";
import { service } from "./service.ts";
import { fullTest, runs } from "../../scale.ts";
import { assertLinearCost } from "../../cpu_time.ts";

function tcp(name: string, parts: Partial<Service> = {}, number = 5432): Service {
  return service({ name, ports: [{ name: "tcp", number, protocol: "TCP" }], ...parts });
}

function found(...services: Service[]): number[] {
  return checkAcrossServices(services).map(({ service }) => service);
}

Deno.test("cross-service checks: warns if two TCP services without addresses share a port", () => {
  const findings = checkAcrossServices([tcp("a"), tcp("b"), tcp("c", {}, 3306)]);
  assertEquals(findings.length, 1);
  const [{ service, finding }] = findings as [typeof findings[0] & object];
  assertEquals(service, 1);
  assertEquals([finding.rule, finding.severity], ["pinnace/tcp-port-taken", "warning"]);
  assertEquals([finding.subject, finding.path], ["default/b", ["ports", 0]]);
  assert(finding.message.includes("default/a"), finding.message);
});

Deno.test("cross-service checks: only overlapping addresses clash", () => {
  const [a, b] = [tcp("a", { addresses: ["10.0.0.0/8"] }), tcp("b", { addresses: ["10.1.2.3"] })];
  assertEquals(found(a, b), [1]);
  assertEquals(found(b, a), [0]);
  assertEquals(found(a, tcp("c", { addresses: ["11.0.0.1", "2001:db8::1"] })), []);
  assertEquals(found(a, tcp("c")), [], "a service without addresses has its own listener");
  assertEquals(found(tcp("x", { addresses: ["::/0"] }), tcp("y", { addresses: ["::1"] })), [1]);
});

Deno.test("cross-service checks: an overlap is an error between services, but not for a manifest", () => {
  const rulesOf = (...all: Service[]) =>
    checkAcrossServices(all).map(({ finding }) => finding.rule);
  const db = (name: string, address: string, more = {}) =>
    tcp(name, { hosts: [`${name}.test`], resolution: "STATIC", addresses: [address], ...more });
  const wide = db("a", "10.0.0.0/24");
  for (const address of ["10.0.0.0/24", "10.0.0.0/16", "10.0.0.7"]) {
    assertEquals(rulesOf(wide, db("b", address)), ["pinnace/address-collision"]);
    for (const more of [
      { isManifest: true },
      { resolution: "NONE" },
      { hosts: ["a.test"], namespace: "x" },
    ]) {
      assert(!rulesOf(wide, db("b", address, more)).includes("pinnace/address-collision"));
    }
  }
  const virtual = db("b", allocateAddress(AUTO_RANGE, "default", "b.test"));
  assertEquals(rulesOf(db("a", "0.0.0.0/0"), virtual), ["pinnace/tcp-port-taken"]);
});

Deno.test("cross-service checks: TLS and HTTP services can share a port", () => {
  for (const protocol of ["HTTP", "GRPC", "TLS", "HTTPS", "tls"]) {
    const ports = [{ name: "p", number: 443, protocol }];
    assertEquals(found(service({ name: "a", ports }), service({ name: "b", ports })), []);
  }
  for (const protocol of ["", "TCP", "MONGO", "redis", "MYSQL"]) {
    const ports = [{ name: "p", number: 443, protocol }];
    assertEquals(found(service({ name: "a", ports }), service({ name: "b", ports })), [1]);
  }
});

Deno.test("cross-service checks: services clash only if some namespace sees both", () => {
  const own = (name: string, namespace: string) => tcp(name, { namespace, exportTo: ["."] });
  assertEquals(found(own("a", "one"), own("b", "two")), []);
  assertEquals(found(own("a", "one"), own("b", "one")), [1]);
  assertEquals(found(own("a", "one"), tcp("b", { exportTo: ["two", "one"] })), [1]);
  assertEquals(found(own("a", "one"), tcp("b")), [1]);
  assertEquals(found(tcp("b"), own("a", "one")), [1]);
  assertEquals(found(tcp("a", { exportTo: ["~"] }), tcp("b"), tcp("c", { exportTo: ["~"] })), []);
});

Deno.test("cross-service checks: a service does not clash with itself", () => {
  assertEquals(found(tcp("a", { addresses: ["10.0.0.0/8", "10.0.0.1", "10.0.0.1"] })), []);
});

Deno.test("cross-service checks: caps the findings per port and counts the rest", () => {
  const findings = checkAcrossServices(Array.from({ length: 1_000 }, (_, i) => tcp(`s${i}`)));
  assertEquals(findings.length, FINDINGS_PER_PORT);
  assert(findings.at(-1)!.finding.message.includes(`and ${999 - FINDINGS_PER_PORT} more`));
});

Deno.test("cross-service checks: agrees with a pairwise reference check", async () => {
  const address = fc.constantFrom(
    "10.0.0.1",
    "10.0.0.2",
    "10.0.0.0/30",
    "10.0.0.4/30",
    "10.0.0.0/24",
    "10.1.0.0/16",
    "10.0.0.0/8",
    "::1",
    "::/64",
  );
  const any = fc.record({
    namespace: fc.constantFrom("one", "two"),
    exportTo: fc.constantFrom(["*"], ["."], ["one"], ["two"], ["one", "two"], ["~"]),
    addresses: fc.array(address, { maxLength: 2 }),
  });
  await fc.assert(
    fc.property(fc.array(any, { maxLength: FINDINGS_PER_PORT }), (parts) => {
      const services = parts.map((part, i) => tcp(`s${i}`, part));
      const expected = services.some((a, i) => services.some((b, j) => i < j && clash(a, b)));
      const actual = checkAcrossServices(services);
      assertEquals(actual.length > 0, expected);
      for (const { service: index, finding } of actual) {
        const other = services.find(({ namespace, name }) =>
          new RegExp(`(used by|one of) ${namespace}/${name}\\b`).test(finding.message)
        )!;
        assert(clash(services[index]!, other), finding.message);
      }
      const unreported = services.map((_, i) => i).filter((i) =>
        !actual.some((f) => f.service === i)
      );
      for (const i of unreported) {
        for (const j of unreported) {
          assert(
            i === j || !clash(services[i]!, services[j]!),
            `${i} and ${j} clash but are not reported`,
          );
        }
      }
    }),
    runs(500),
  );
});

/** Whether two services clash, by comparing every pair of addresses. */
function clash(a: Service, b: Service): boolean {
  if (!seenTogether(a, b)) return false;
  if (a.addresses.length === 0 || b.addresses.length === 0) {
    return a.addresses.length === b.addresses.length;
  }
  return a.addresses.some((x) => b.addresses.some((y) => overlap(x, y)));
}

function seenTogether(a: Service, b: Service): boolean {
  const sees = (namespace: string, { exportTo, namespace: own }: Service) =>
    exportTo.some((to) => to === "*" || to === namespace || (to === "." && own === namespace));
  return ["one", "two", "three"].some((namespace) => sees(namespace, a) && sees(namespace, b));
}

function overlap(x: string, y: string): boolean {
  const [[a, aBits], [b, bBits]] = [x, y].map((text) => {
    const cidr = text.includes("/") ? text : text + (text.includes(":") ? "/128" : "/32");
    return ipaddr.parseCIDR(cidr);
  }) as [[ipaddr.IPv4, number], [ipaddr.IPv4, number]];
  return a.kind() === b.kind() && a.match(b, Math.min(aBits, bBits));
}

fullTest("cross-service checks: take linear time", () => {
  const one = tcp("one");
  assertLinearCost(100_000, (length) => {
    const alike = Array.from({ length }, (_, i) => ({ ...one, name: `s${i}` }));
    const nested = alike.map((service, i) => {
      const network = i % (length * 0.6);
      return { ...service, addresses: [`10.${network & 255}.${network >> 8}.0/${24 + i % 9}`] };
    });
    return () => {
      assertEquals(checkAcrossServices(alike).length, FINDINGS_PER_PORT);
      assert(checkAcrossServices(nested).length > 0);
    };
  });
});
