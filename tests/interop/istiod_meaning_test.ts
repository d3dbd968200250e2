// timing: none
/**
 * Gives the same manifests to two unmodified istiods, one as files and one through Pinnace, and
 * compares the clusters, listeners, routes and endpoints that they send to proxies. `SEED` selects
 * the generated manifests, and `CASES=REGEX` loads only some files.
 */
import { assertEquals } from "@std/assert";
import { dump } from "js-yaml";
import { SEED } from "../seed.ts";
import { type Case, examples, fixtures, type Manifest } from "./behind_istiod/cases.ts";
import {
  differences,
  type Proxy,
  type ProxyConfig,
  readConfig,
  valuesOf,
} from "./behind_istiod/proxy_config.ts";
import {
  GATEWAY_LABELS,
  NAMESPACES,
  randomCases,
  SCOPED_LABELS,
} from "./behind_istiod/random_cases.ts";
import { interopTest } from "./lib/binaries.ts";
import { Istiod } from "./lib/istiod.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { until } from "./lib/wait.ts";
import { withXdsAddress } from "./lib/xds_address.ts";

const SELECTED = new RegExp(Deno.env.get("CASES") ?? "");

const PROXIES: readonly Proxy[] = [
  ...NAMESPACES.flatMap((namespace): Proxy[] => [
    { type: "sidecar", namespace, labels: { app: "orders" } },
    { type: "sidecar", namespace, labels: SCOPED_LABELS },
  ]),
  { type: "router", namespace: "istio-system", labels: { istio: "ingressgateway" } },
  { type: "router", namespace: "shop", labels: GATEWAY_LABELS },
];

interopTest("manifests mean the same to istiod through Pinnace", ["istiod"], async () => {
  const domain = "cluster.local";
  await compare([...examples(), ...fixtures(domain), ...randomCases(SEED, 60, domain)], domain);
});

interopTest("manifests mean the same in another cluster domain", ["istiod"], async () => {
  const domain = "corp.internal";
  const defaults = { domain: "services.test", clusterDomain: domain };
  await compare([...fixtures(domain), ...randomCases(SEED + 1, 20, domain)], domain, defaults);
});

async function compare(all: readonly Case[], domain: string, defaults?: object): Promise<void> {
  const cases = all.filter(({ name }) => SELECTED.test(name));
  const settings = { include: ["istio/"], log: { level: "error" }, ...defaults && { defaults } };
  await using pinnace = await Pinnace.prepare({ services: [], ...settings });
  await writeCases(`${pinnace.folder}/istio`, cases, withoutSharedAddress);
  // From files, istiod allocates no addresses either.
  const asReference = (one: Manifest) =>
    withXdsAddress(withNamespace(withoutSharedAddress(one)), defaults?.domain);
  await writeCases(`${pinnace.folder}/reference`, cases, asReference);
  await Promise.all([pinnace.run(), pinnace.renderAll()]); // only `render` fails on a bad file
  await using reference = await Istiod.inDomain(`fs://${pinnace.folder}/reference`, domain);
  await using behind = await Istiod.inDomain(`xds://${pinnace.address}`, domain);

  const count = cases.flatMap(({ manifests }) => manifests).length;
  for (const istiod of [reference, behind]) {
    await istiod.process.expect(`${count} objects`, async () => {
      assertEquals((await istiod.allObjects()).length, count);
      return true;
    });
  }
  // istiod can be ready before it has processed its objects.
  await until(`equal proxy configuration (seed ${SEED})`, async () => {
    const found: string[] = [];
    const configs: ProxyConfig[] = [];
    for (const proxy of PROXIES) {
      const [expected, actual] = await Promise.all([
        readConfig(reference, proxy, domain),
        readConfig(behind, proxy, domain),
      ]);
      configs.push(expected);
      found.push(...differences(expected, actual).map((it) => `${JSON.stringify(proxy)} ${it}`));
    }
    assertExpectations(cases, configs);
    if (found.length === 0) return true;
    throw new Error(`${found.length} differences:\n${found.slice(0, 20).join("\n")}`);
  }, { deadline: 30_000, every: 500 });
}

/** Guards against a comparison of two configurations that both lack the cases. */
function assertExpectations(cases: readonly Case[], configs: readonly ProxyConfig[]): void {
  const resources = configs.flatMap((config) => [...config.values()]);
  const referenced = new Set(valuesOf(resources, "cluster"));
  for (const { name, endpoints = {}, routed = [] } of cases) {
    assertEquals(routed.filter((cluster) => !referenced.has(cluster)), [], `${name}: not routed`);
    for (const [cluster, addresses] of Object.entries(endpoints)) {
      const sockets = valuesOf(
        configs[0]!.get(`ClusterLoadAssignment ${cluster}`),
        "socketAddress",
      );
      assertEquals(valuesOf(sockets, "address").sort(), [...addresses], `${name}: ${cluster}`);
    }
  }
}

/** istiod lists an address of several hosts in the routes of a random one, so two would differ. */
function withoutSharedAddress(manifest: Manifest): Manifest {
  const { kind, metadata, spec } = manifest;
  if (kind !== "ServiceEntry" || spec.hosts.length === 1) return manifest;
  const labels = { ...metadata.labels, "networking.istio.io/enable-autoallocate-ip": "false" };
  return { ...manifest, metadata: { ...metadata, labels } };
}

/** Sets the default namespace, as kubectl does and istiod's file reader does not. */
function withNamespace(manifest: Manifest): Manifest {
  return { ...manifest, metadata: { namespace: "default", ...manifest.metadata } };
}

async function writeCases(
  folder: string,
  cases: readonly Case[],
  adapt: (manifest: Manifest) => Manifest,
): Promise<void> {
  await Deno.mkdir(folder);
  for (const { name, manifests } of cases) {
    const documents = manifests.map((one) => dump(JSON.parse(JSON.stringify(adapt(one)))));
    await Deno.writeTextFile(`${folder}/${name}.yaml`, documents.join("---\n"));
  }
}
