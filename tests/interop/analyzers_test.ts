// timing: none
/** Istio's analyzers, which `istioctl analyze` runs too, find no fault in the generated routes. */
import { assert, assertEquals } from "@std/assert";
import { loadAll } from "js-yaml";
import { folder, pinnace } from "../app/cli/command.ts";
import { ROOT } from "../source_files.ts";
import { interopTest } from "./lib/binaries.ts";
import { blocks } from "./lib/guide.ts";
import { Istiod } from "./lib/istiod.ts";
import { Kube, KUBE_PEERS } from "./lib/kube.ts";
import { until } from "./lib/wait.ts";

const ANALYSIS = { PILOT_ENABLE_ANALYSIS: "true", PILOT_ANALYSIS_INTERVAL: "1s" };

const PORTS = "ports: [80/HTTP, 9090/GRPC, 5432/TCP, 6432/TCP, 8200/HTTPS]";
const ENDPOINTS = `endpoints:
      - { address: 192.0.2.1, labels: { version: v1 } }
      - { address: 192.0.2.2, labels: { version: v2 } }`;

/** Every key that generates a route, on a service with several ports of each kind. */
const SEVERAL_PORTS = [
  "split: { v1: 90, v2: 10 }",
  "timeout: 5s",
  "retries: 2",
  "healthCheck: { http: /primary, port: 8008, primary: true }",
].map((key) => `services:\n  - name: wide\n    ${PORTS}\n    ${ENDPOINTS}\n    ${key}\n`);

/** `toCluster` takes no HTTPS port. */
const MOVING = [0, 5, 100].map((share) =>
  `services: [{ name: moving, ports: [80/HTTP, 9090/GRPC, 5432/TCP], endpoints: [192.0.2.1], toCluster: ${share} }]\n`
);

function manualExamples(): string[] {
  const pages = ["docs", "docs/reference"].flatMap((path) =>
    Array.from(Deno.readDirSync(`${ROOT}/${path}`), ({ name }) => `${path}/${name}`)
  );
  return ["README.md", ...pages].filter((path) =>
    path.endsWith(".md") && !path.endsWith("rules.md")
  )
    .flatMap((path) => blocks(Deno.readTextFileSync(`${ROOT}/${path}`), "yaml"))
    .filter((text) => text.startsWith("services:"));
}

/** Examples share names and hosts, so each is visible only in a namespace of its own. */
async function render(example: string, namespace: string) {
  const defaults = `defaults: { namespace: ${namespace}, addresses: auto, exportTo: [.] }\n`;
  const text = example.replace(/(?<=namespace: )[\w-]+|(?<=\.)shop\b/g, namespace);
  await using dir = await folder({ "pinnace.yaml": defaults + text });
  const { code, stdout, stderr } = await pinnace("render", `${dir.path}/pinnace.yaml`);
  assertEquals(code, 0, `${example}\n${stderr}`);
  return loadAll(stdout);
}

/** Shows that an analysis has ended, by adding a route that it must report. */
async function awaitAnalysis(kube: Kube, name: string): Promise<void> {
  const route = [{ destination: { host: "missing.example" } }];
  const faulty = {
    apiVersion: "networking.istio.io/v1",
    kind: "VirtualService",
    metadata: { name, namespace: "faulty" },
    spec: { hosts: [`${name}.example`], http: [{ route }] },
  };
  await kube.kubectl(["create", "-f", "-"], JSON.stringify(faulty));
  await until(
    "istiod reports the faulty route",
    async () => `faulty/${name}` in await reports(kube),
  );
}

async function reports(kube: Kube): Promise<Record<string, unknown>> {
  const { items } = await kube.request("GET", "/apis/networking.istio.io/v1/virtualservices");
  const reported = items.filter(({ status }) => status?.validationMessages?.length > 0);
  return Object.fromEntries(
    reported.map((
      { metadata: { namespace, name }, status },
    ) => [`${namespace}/${name}`, status.validationMessages.map(({ type }) => type.code)]),
  );
}

interopTest(
  "analyzers: the routes of the manual's examples pass, and so do those for several ports",
  [...KUBE_PEERS, "istiod"],
  async () => {
    const routed = new Map<string, object[]>();
    for (const [at, example] of [...manualExamples(), ...SEVERAL_PORTS, ...MOVING].entries()) {
      const objects = await render(example, `example-${at}`);
      if (objects.some(({ kind }) => kind === "VirtualService")) {
        routed.set(`example-${at}`, objects);
      }
    }
    assert(
      routed.size > SEVERAL_PORTS.length + MOVING.length + 3,
      `only ${routed.size} examples have a route`,
    );
    await using kube = await Kube.start({
      namespaces: ["istio-system", "faulty", ...routed.keys()],
    });
    const list = { apiVersion: "v1", kind: "List", items: [...routed.values()].flat() };
    await kube.kubectl(["create", "-f", "-"], JSON.stringify(list));
    await using _ = await Istiod.inCluster(kube.kubeconfig, {}, ANALYSIS);

    // The second analysis starts after the reports of the first have been queued.
    await awaitAnalysis(kube, "first");
    await awaitAnalysis(kube, "second");
    assertEquals(await reports(kube), {
      "faulty/first": ["IST0101"],
      "faulty/second": ["IST0101"],
    });
  },
);
