/** When `ping --from` fails because an edit may not have applied. */
import { assertEquals, assertMatch } from "@std/assert";
import { followRequest } from "../../../../lib/app/daemon/ping/follow.ts";
import { problemsOf, siteOrigin } from "../../../../lib/app/daemon/ping/origins.ts";
import { failure } from "../../../../lib/app/daemon/ping/verdicts.ts";
import { TO_CLUSTER_ANNOTATION } from "../../../../lib/base/model/cluster_move.ts";
import { withoutReadyPod } from "../../../../lib/base/model/service_clash.ts";
import { failed } from "../../../../lib/core/plugin/diagnosis/step.ts";

const PORT = { name: "http", number: 80, protocol: "HTTP" };
const SERVICE = {
  ...{ name: "pay", namespace: "shop", hosts: ["pay.example"], ports: [PORT] },
  ...{ resolution: "STATIC", addresses: [], endpoints: [], exportTo: [] },
  ...{ subjectAltNames: [], aliases: [], annotations: {} },
};

const TYPO = { kind: "config", severity: "error", message: "unknown protocol", file: "a.yaml" };

function blocked(subject: string, more = {}): object {
  return { kind: "blocked", severity: "error", subject, message: "frozen", remedy: "ask", ...more };
}

function alert(subject: string, more = {}): object {
  return { kind: "alert", severity: "warning", subject, message: subject, ...more };
}

function site(name: string, problems: readonly object[] = [], more = {}): object {
  return { name, source: name, isConnected: true, state: "ok", problems, ...more };
}

interface Situation {
  /** The sources that serve the service. Default: `fra`. */
  readonly owners?: readonly string[];
  readonly delivered?: object;
  readonly request?: object;
  /** The verdict on the endpoint. */
  readonly dialled?: object;
}

function report(sites: readonly object[], situation: Situation) {
  const origins = (situation.owners ?? ["fra"]).map((name) => siteOrigin(name, sites));
  const place = { address: "192.0.2.1", port: 80, servicePort: PORT };
  const endpoints = [{ ...place, origin: origins[0], workload: { labels: {}, network: "" } }];
  const delivered = { service: SERVICE, origins, endpoints, steps: [], routeSteps: [], rules: [] };
  const destination = {
    services: [{ key: "shop/pay", service: SERVICE }],
    problems: problemsOf(sites),
    portsOf: () => [PORT],
    follow: () => Promise.resolve({ ...delivered, ...situation.delivered }),
  };
  const tester = {
    mesh: () => Promise.resolve([]),
    dial: () => Promise.resolve([situation.dialled ?? { status: "ok", detail: "accepted" }]),
    isStaged: () => false,
  };
  const request = { service: "pay", timeout: 1, callerNamespace: "web", ...situation.request };
  return followRequest(request, destination, tester);
}

/** Returns the result, and a line for each step that is not `ok`. */
async function follow(sites: readonly object[], situation: Situation = {}): Promise<string> {
  const { result, steps, endpoints } = await report(sites, situation);
  assertEquals(endpoints.length, 1, "the other steps are still taken");
  const findings = steps.filter(({ status }) => status !== "ok")
    .map(({ status, step, detail }) => `${status} ${step}: ${detail}`);
  return [result, ...findings].join("\n");
}

const FAILS = /^failed\nfailed delivery: an edit may not have applied: fra: [^\n]*$/;

Deno.test("ping --from: fails in one line for an error, a block, a hold or a pin", async () => {
  const cases = [
    [TYPO, TYPO],
    [blocked("ServiceEntry shop/pay"), blocked("VirtualService shop/pay")],
    [blocked("DestinationRule shop/pay-host-2", { severity: "warning" })],
    [alert("pinned")],
    [alert("held")],
    [alert("held", { heldObjects: ["shop/other", "shop/pay"] })],
  ];
  for (const problems of cases) {
    assertMatch(await follow([site("fra", problems)]), FAILS);
    const request = { callerNamespace: undefined };
    assertMatch(await follow([site("fra", problems)], { request }), /^passed/);
  }
});

Deno.test("ping --from: passes if the trouble is that of another service or site", async () => {
  const problems = [
    blocked("ServiceEntry shop/other"),
    blocked("ServiceEntry shop/pay", { isPlanned: true }),
    blocked("WorkloadEntry shop/vm"),
    alert("held", { heldObjects: ["shop/other"] }),
    { ...TYPO, severity: "warning" },
  ];
  assertMatch(await follow([site("fra", problems)]), /^passed/);
  const rival = site("ams", [TYPO, blocked("ServiceEntry shop/pay")]);
  assertMatch(await follow([site("fra"), rival]), /^passed\nwarning delivery: ams: /);
});

Deno.test("ping --from: a shared host fails only if all its sites are affected", async () => {
  const owners = ["fra", "ams"];
  assertMatch(
    await follow([site("fra"), site("ams", [TYPO])], { owners }),
    /^passed\nwarning delivery: an edit may not have applied: ams: a.yaml: unknown protocol$/,
  );
  const renamed = [site("fra"), site("ams", [blocked("ServiceEntry shop/billing")])];
  const delivered = { declaredAs: ["shop/billing"] };
  assertMatch(await follow(renamed, { owners, delivered }), /^passed\nwarning .* ams: .*frozen$/);
  const both = [site("fra", [alert("pinned")]), site("ams", [TYPO])];
  assertMatch(await follow(both, { owners }), /^failed\nfailed .* fra: .*\nfailed .* ams: /);
  const sink = site("hub", [blocked("ServiceEntry shop/pay", { affectsAllSites: true })]);
  assertMatch(await follow([site("fra"), site("ams"), sink], { owners }), /^failed\n[^\n]*$/);
});

Deno.test("ping --from: the old report of an HA site's absent edge does not count", async () => {
  const pair = (isConnected: boolean) => [
    site("lis-a", [], { memberOf: "lis" }),
    site("lis-b", [TYPO], { memberOf: "lis", isConnected }),
  ];
  assertMatch(await follow(pair(false), { owners: ["site://lis"] }), /^passed/);
  assertMatch(await follow(pair(true), { owners: ["site://lis"] }), /^failed/);
});

Deno.test("ping --from: finds a refusal that the site's problems have no room for", async () => {
  const report = { health: { groups: [{ isRefused: true, services: ["shop/pay"] }] } };
  assertMatch(await follow([site("fra", [], { report })]), FAILS);
});

Deno.test("ping --from: goes on after a sink has blocked an edit, and says so once", async () => {
  const delivered = { steps: [failed("delivery", "the sink has blocked it", "ask")] };
  assertEquals(
    await follow([site("fra", [blocked("ServiceEntry shop/pay")])], { delivered }),
    "failed\nfailed delivery: the sink has blocked it",
  );
});

Deno.test("ping: the file's shares do not count while the machines stand in for the pods", async () => {
  const { reason: message, ...advice } = withoutReadyPod({ service: "shop/pay", share: 100 });
  const standIn = {
    kind: "tolerated",
    severity: "warning",
    subject: "shop/pay",
    message,
    ...advice,
  };
  const annotations = { [TO_CLUSTER_ANNOTATION]: "100" };
  const service = { ...SERVICE, hosts: ["pay.shop.svc.cluster.local"], annotations };
  const verdictOn = async (problems: object[]) => {
    const { result, steps } = await report([site("fra", problems)], {
      delivered: { service },
      dialled: failure("refused", "refused"),
    });
    return [result, steps.some(({ detail }) => detail.includes("100% to the Kubernetes"))];
  };
  assertEquals(
    [await verdictOn([]), await verdictOn([standIn])],
    [["passed", true], ["failed", false]],
  );
});
