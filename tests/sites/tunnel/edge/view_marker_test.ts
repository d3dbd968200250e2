/** Tests which objects an edge marks, and which targets they permit. */
import { assert, assertEquals, assertMatch, assertStrictEquals } from "@std/assert";
import { snapshotOf } from "../../../../lib/app/cli/config_snapshot.ts";
import { isMarked, TUNNEL_KINDS } from "../../../../lib/sites/tunnel/marks.ts";
import { targetsOf } from "../../../../lib/sites/tunnel/targets.ts";
import { TempFolder } from "../../../core/net/tls/certificates.ts";
import { readConfig } from "../../../../lib/app/cli/read_config.ts";
import { NO_ORIGINS, type Snapshot } from "../../../../lib/core/snapshot/snapshot.ts";
import { ViewMarker } from "../../../../lib/sites/tunnel/edge/view_marker.ts";
import { Slices } from "../../../../lib/base/util/slices.ts";
import { SlicedMarker } from "../../../../lib/sites/tunnel/edge/sliced_marker.ts";
import { MisdirectedTraffic } from "../../../../lib/app/daemon/misdirected_traffic.ts";
import { privateAddressSteps } from "../../../../lib/app/kinds/mcp/diagnose_tunnel.ts";
import type { MarkedView } from "../../../../lib/core/dialout/tunnel_hooks.ts";
import { PRIMARY_ANNOTATION } from "../../../../lib/base/model/primary.ts";
import { entry } from "../objects.ts";

async function load(...documents: object[]): Promise<Snapshot> {
  await using folder = await TempFolder.create();
  const text = documents.map((one) => JSON.stringify(one)).join("\n---\n");
  const read = readConfig(await folder.write("a.yaml", `${text}\n`));
  assertEquals(read.findings.filter(({ severity }) => severity === "error"), []);
  return snapshotOf(read)!;
}

function service(name: string, endpoints: unknown[], more: object = {}): object {
  return { name, ports: ["80/HTTP"], endpoints, ...more };
}

function selecting(name: string, app: string, port: unknown, more: object = {}): object {
  return { name, ports: [port], workloadSelector: { labels: { app } }, ...more };
}

function workload(name: string, address: string): object {
  const spec = { address, labels: { app: name } };
  return { apiVersion: "networking.istio.io/v1", kind: "WorkloadEntry", metadata: { name }, spec };
}

/** Attributes the objects with these names to another source. */
function from(source: string, view: Snapshot, ...names: string[]): Snapshot {
  const all = names.map((one) => ({
    name: `default/${one}`,
    version: source,
    bytes: new Uint8Array(),
  }));
  return {
    ...view,
    origins: new Map(TUNNEL_KINDS.map((kind) => [kind, NO_ORIGINS.patch(all, [])])),
  };
}

function mark(view: Snapshot, allowLocal = false): MarkedView {
  return new ViewMarker({ allowLocal }, []).apply(view);
}

/** Describes each sent object by its targets. `+` follows one that may be local, `!` a refused one. */
function outline({ view, permissions }: MarkedView): Record<string, string> {
  const described: Record<string, string> = {};
  for (const kind of TUNNEL_KINDS) {
    for (const resource of view.collections.get(kind)!) {
      const found = targetsOf(kind, resource);
      const texts = "unsupported" in found ? ["unsupported"] : found.targets.map((target) => {
        const permission = permissions.get(`${kind} ${resource.name}`)?.get(target);
        return target + (permission === undefined ? "!" : permission.mayBeLocal ? "+" : "");
      });
      described[resource.name.split("/")[1]!] = isMarked(kind, resource)
        ? texts.join(" ")
        : "direct";
    }
  }
  return described;
}

function misdirected(snapshot) {
  return new MisdirectedTraffic().allFindings(snapshot).map(({ finding }) => finding);
}

Deno.test("marking: only the edge's files can opt out", async () => {
  const optOut = { tunnel: false, annotations: { "pinnace-registry": "{}" } };
  const view = await load({
    include: [{ consul: "127.0.0.1:8500" }],
    services: [service("a", ["10.0.0.1:81"]), service("b", ["10.0.0.2"], optOut)],
  });
  assertEquals(outline(mark(view)), { a: "10.0.0.1:81+", b: "direct" });
  assertEquals([...mark(view).permissions.keys()], ["ServiceEntry default/a"]);
  assertEquals(outline(mark(from(view.settings.pull[0]!.url, view, "b"))).b, "direct");
  assertEquals(outline(mark(from("xds://other", view, "b"))).b, "10.0.0.2:80");
  const onlyRules = ["istio/networking/v1alpha3/virtualservices"];
  assertEquals(new ViewMarker({ allowLocal: false }, onlyRules).apply(view).permissions.size, 0);
});

Deno.test("marking: local endpoints of other sources are left out unless the sink allows them", async () => {
  const local = ["127.0.0.1", "169.254.1.1", "::1", "fe80::1"];
  const services = [service("a", [...local, "10.0.0.1"]), service("b", ["localhost"])];
  const view = from("other", await load({ services }, workload("vm", "127.0.0.1")), "a", "b");
  const marked = mark(view);
  assertEquals(outline(marked), { a: "10.0.0.1:80", b: "", vm: "unsupported" });
  assertMatch(marked.findings.get("ServiceEntry default/a")!.message, /leaves out 127.0.0.1:80/);
  assertEquals(outline(mark(view, true)).b, "localhost:80+");
  assert(!mark(view, true).findings.has("ServiceEntry default/a"));
});

Deno.test("marking: an endpoint that is merged into a local entry is not the edge's own", async () => {
  const labels = { "pinnace-source": "local" };
  const endpoints = ["127.0.0.1", "127.0.0.1:81", "10.0.0.1"].map((address) => ({
    address,
    labels,
  }));
  const { collections } = await load({ services: [service("a", endpoints)] });
  const manifest = {
    apiVersion: "networking.istio.io/v1",
    kind: "ServiceEntry",
    metadata: { name: "a" },
    spec: {
      hosts: ["a.example.com"],
      ports: [{ name: "http-80", number: 80, protocol: "HTTP" }],
      resolution: "STATIC",
      endpoints: [{ address: "127.0.0.1" }],
    },
  };
  for (const written of [{ services: [service("a", ["127.0.0.1"])] }, manifest]) {
    assertEquals(outline(mark({ ...await load(written), collections })), {
      a: "127.0.0.1:80+ 10.0.0.1:80",
    });
  }
});

Deno.test("marking: workloads follow their services, and each update equals a fresh start", async () => {
  const withVm = (...services: object[]) => load({ services }, workload("vm", "127.0.0.1"));
  const web = selecting("web", "vm", "80:8080/HTTP");
  const two = await withVm(web, selecting("db", "vm", 5432));
  const steps: readonly (readonly [Snapshot, string | undefined])[] = [
    [await withVm(web), "127.0.0.1:8080+"],
    [two, "127.0.0.1:8080+ 127.0.0.1:5432+"],
    [from("other", two, "db"), "127.0.0.1:8080+ 127.0.0.1:5432!"],
    [from("other", two, "vm"), undefined],
    [await withVm({ ...web, tunnel: false }), "direct"],
    [await withVm(web, selecting("clash", "vm", "80/HTTP")), "unsupported"],
    [await load({ services: [web] }), undefined],
  ];
  const marker = new ViewMarker({ allowLocal: false }, []);
  for (const [view, expected] of [...steps, ...steps.toReversed()]) {
    const marked = marker.apply(view);
    const fresh = mark(view);
    assertEquals(outline(marked).vm, expected);
    assertEquals(outline(marked), outline(fresh));
    assertEquals([marked.permissions, marked.findings], [fresh.permissions, fresh.findings]);
  }
});

Deno.test("marking: an edit leaves the other objects as they were encoded", async () => {
  const marker = new ViewMarker({ allowLocal: false }, []);
  const encoded = async (address: string) => {
    const view = await load({ services: [service("a", ["10.0.0.1"]), service("b", [address])] });
    return marker.apply(view).permissions.get("ServiceEntry default/a")!;
  };
  assertStrictEquals(await encoded("10.0.0.2"), await encoded("10.0.0.3"));
});

Deno.test("a registry's loopback endpoint is a warning only if a remote sink gets it", async () => {
  const warns = async (ofSink: boolean, ofService: boolean) => {
    const more = { tunnel: ofService, annotations: { "pinnace-registry": "{}" } };
    const sinks = [{ address: "hq.example.org:9901", tls: "tls", tunnel: ofSink }];
    return misdirected(
      await load({ sinks, services: [service("a", ["127.0.0.1"], more)] }),
    )
      .length;
  };
  assertEquals(
    [await warns(true, true), await warns(true, false), await warns(false, true)],
    [0, 1, 1],
  );
});

Deno.test("a loopback endpoint's remedy names what keeps it out of a tunnel", async () => {
  const hint = async (sink: object) => {
    const services = [service("a", ["127.0.0.1"], { tunnel: false })];
    return misdirected(await load({ sinks: [sink], services }))[0]!.hint!;
  };
  const remote = { address: "hq.example.org:9901", tls: "tls" };
  assertMatch(await hint(remote), /`tunnel: true` on the edge's sink, no `tunnel: false`/);
  assertMatch(await hint({ ...remote, tunnel: true }), /address, or remove `tunnel: false`/);
  assertEquals(await hint({ kubernetes: {} }), "list this machine's address");
});

Deno.test("check: private addresses without a tunnel get a hint that passes", async () => {
  const services = [service("a", ["192.168.1.10", "192.0.2.1", "::1"])];
  const [step] = privateAddressSteps(await load({ services }, workload("vm", "10.0.0.1")));
  assertEquals(step!.status, "ok");
  assertMatch(`${step!.detail}; ${step!.remedy}`, /to 192.168.1.10, 10.0.0.1; .*`tunnel: true`/);
  assertEquals(privateAddressSteps(await load({ services: [service("a", ["192.0.2.1"])] })), []);
});

Deno.test("a view is marked in slices, and a newer one waits for it", async () => {
  const first = await load({
    services: [service("a", ["192.0.2.1"]), service("b", ["192.0.2.2"])],
  });
  const second = await load({ services: [service("a", ["192.0.2.3"])] });
  const pending: (() => void)[] = [];
  const slices = new Slices({ longest: 0, now: () => 0, defer: (next) => pending.push(next) });
  let marked: MarkedView | undefined;
  const marker: SlicedMarker = new SlicedMarker(
    new ViewMarker({ allowLocal: false }, []),
    new AbortController().signal,
    () => marked = marker.apply({ ...second }),
    slices,
  );
  assertEquals([marker.apply(first), marker.apply(second)], [undefined, undefined]);
  for (const next of pending) next();
  assertEquals(outline(marked!), outline(mark(second)));
});

Deno.test("view marker: a primary is known by its endpoint, whatever the service's ports", async () => {
  const primaryOf = async (address: string, port: number, annotations: object) => {
    const ports = [{ name: "tcp", number: port, protocol: "TCP" }];
    const spec = { hosts: ["db.test"], ports, resolution: "STATIC", endpoints: [{ address }] };
    const view = await load({ services: [service("db", ["10.0.0.9"])] });
    const resource = entry(spec, { namespace: "default", name: "db", annotations });
    const entries = view.collections.get("ServiceEntry")!.patch([resource], []);
    const collections = new Map(view.collections).set("ServiceEntry", entries);
    const [permission] = mark({ ...view, collections }).permissions.get("ServiceEntry default/db")!;
    return permission![1].primary;
  };
  const key = { [PRIMARY_ANNOTATION]: "true" };
  const first = await primaryOf("10.0.0.1", 5432, key);
  assert(first !== undefined);
  assertEquals(await primaryOf("10.0.0.1", 6432, key), first);
  assert(await primaryOf("10.0.0.2", 5432, key) !== first);
  assertEquals(await primaryOf("10.0.0.1", 5432, {}), undefined);
});
