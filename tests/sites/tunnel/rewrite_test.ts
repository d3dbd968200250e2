import { assert, assertEquals, assertObjectMatch, assertStringIncludes } from "@std/assert";
import { asWithdrawn } from "../../../lib/app/health/withdraw_workloads.ts";
import {
  OUT_OF_SERVICE_ANNOTATION,
  REGISTRY_ANNOTATION,
  SHARED_ADDRESS_ANNOTATION,
} from "../../../lib/base/model/registry_annotation.ts";
import { decodeObject } from "../../../lib/core/snapshot/decode_object.ts";
import { rewrite, withSelectedPorts } from "../../../lib/sites/tunnel/rewrite.ts";
import { targetsOf } from "../../../lib/sites/tunnel/targets.ts";
import { decodeEntry } from "../../../lib/base/wire/decode_entry.ts";
import { entry, MARK, workload } from "./objects.ts";

const PORTS = [{ name: "http", number: 80, targetPort: 8080 }, { name: "db", number: 5432 }];
const at = (ports: Record<string, number>) => ({
  address: "10.0.0.5",
  portOf: (target: string) => ports[target],
});

Deno.test("a target has the endpoint's port, or else the target port, or else the service's", () => {
  const endpoints = [{ address: "DB.lan", ports: { db: 6432 } }, { address: "fd00::1" }];
  assertEquals(targetsOf("ServiceEntry", entry({ ports: PORTS, endpoints, resolution: "DNS" })), {
    targets: ["db.lan:8080", "db.lan:6432", "[fd00::1]:8080", "[fd00::1]:5432"],
  });
});

Deno.test("a DNS entry without endpoints leads to its host, unless it selects or is out of service", () => {
  const dns = { resolution: "DNS", endpoints: [] } as const;
  const served = rewrite("ServiceEntry", entry(dns), at({ "web.example.org:80": 21000 }));
  assertObjectMatch(decodeEntry(served!)!.entry, {
    resolution: "STATIC",
    endpoints: [{ address: "10.0.0.5", ports: { http: 21000 } }],
  });
  const selecting = entry({ ...dns, workloadSelector: { labels: { app: "web" } } });
  const emptied = entry(dns, { annotations: { [OUT_OF_SERVICE_ANNOTATION]: "true" } });
  for (const one of [selecting, emptied]) {
    assertEquals(targetsOf("ServiceEntry", one), { targets: [] });
  }
});

Deno.test("an unsupported entry has a cause, and is never rewritten", () => {
  const cases = {
    "UDP port 53": entry({ ports: [{ name: "dns", number: 53, protocol: "udp" }] }),
    "resolution NONE": entry({ resolution: "NONE", endpoints: [] }),
    "wildcard": entry({ resolution: "DNS", endpoints: [], hosts: ["*.example.org"] }),
    "several hosts": entry({ resolution: "DNS", endpoints: [], hosts: ["a.lan", "b.lan"] }),
    "without an IP address": entry({ endpoints: [{ address: "unix:///run/web.sock" }] }),
    "without ports": entry({ ports: [] }),
  };
  for (const [reason, resource] of Object.entries(cases)) {
    const found = targetsOf("ServiceEntry", resource);
    assert("unsupported" in found, reason);
    assertStringIncludes(found.unsupported.reason, reason);
    assertEquals(rewrite("ServiceEntry", resource, at({})), undefined);
  }
});

Deno.test("a rewrite keeps weights, labels, localities and registry marks, and drops the network", () => {
  const kept = { weight: 3, locality: "eu/fra", serviceAccount: "web" };
  const labels = { version: "v1", "topology.istio.io/network": "fra" };
  const endpoints = [{ ...kept, address: "192.168.1.10", network: "fra", labels }];
  const sent = entry({ endpoints }, { annotations: { ...MARK, [REGISTRY_ANNOTATION]: "{}" } });
  const served = decodeEntry(rewrite("ServiceEntry", sent, at({ "192.168.1.10:80": 21000 }))!)!;
  assertEquals(served.entry.endpoints, [
    {
      ...kept,
      address: "10.0.0.5",
      ports: { http: 21000 },
      network: "",
      labels: { version: "v1" },
    },
  ]);
  assertEquals(Object.keys(served.annotations), [REGISTRY_ANNOTATION, SHARED_ADDRESS_ANNOTATION]);
});

Deno.test("an endpoint that lacks one of its ports is left out", () => {
  const entrance = at({ "192.168.1.10:8080": 21000 });
  const served = decodeEntry(rewrite("ServiceEntry", entry({ ports: PORTS }), entrance)!)!;
  assertEquals(served.entry.endpoints, []);
  assert(OUT_OF_SERVICE_ANNOTATION in served.annotations);
  assertEquals(rewrite("WorkloadEntry", workload({ ports: { db: 5432 } }), entrance), undefined);
});

Deno.test("a WorkloadEntry gets the ports of the entries that select it", () => {
  const sent = withSelectedPorts(workload({ ports: { db: 6432 } }), [entry({ ports: PORTS })]);
  assert("bytes" in sent);
  const served = rewrite(
    "WorkloadEntry",
    sent,
    at({ "192.168.1.10:8080": 1, "192.168.1.10:6432": 2 }),
  );
  assertObjectMatch(decodeObject("WorkloadEntry", served!).spec, {
    address: "10.0.0.5",
    ports: { http: 1, db: 2 },
  });
  assert("unsupported" in withSelectedPorts(workload(), [entry(), entry({ ports: PORTS })]));
  assert("unsupported" in targetsOf("WorkloadEntry", workload()));
  assertEquals(targetsOf("WorkloadEntry", asWithdrawn(workload())), { targets: [] });
});
