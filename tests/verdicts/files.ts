/**
 * Turns a site's folder into the services that it declares, and into the text of its files.
 *
 * @module
 */
import { type Folder, type Role, type Service, type SiteName, SITES } from "./events.ts";

export const NAMESPACE = "shop";
export const TARGET_PORT = 8080;
export const SERVICES_FILE = "services.yaml";
export const UNLISTED_FILE = "more.yaml";

/** `last` ends every file, and `extra` comes with a flaw. */
const KINDS = ["orders", "pos", "till", "last", "extra"] as const;

const PLAIN: Service = { port: 80, endpoints: ["b1"], drained: [], isChecked: false };

/** Only the endpoint of the flaw `denied` has an address that ends with this. */
export const DENIED_SUFFIX = ".4.19";

export interface Declared extends Service {
  readonly name: string;
  readonly namespace: string;
  /** The first three numbers of its addresses. */
  readonly network: string;
}

/** Every name that a service can have. */
export const SERVICE_NAMES: ReadonlySet<string> = new Set(
  SITES.flatMap((site) => KINDS.map((kind) => nameOf(site, kind))),
);

export function nameOf(site: SiteName, kind: typeof KINDS[number]): string {
  return kind === "pos" || kind === "till" ? kind : `${kind}-${site}`;
}

export function hostOf(name: string, namespace = NAMESPACE): string {
  return `${name}.${namespace}.svc.cluster.local`;
}

export function addressOf({ network }: Declared, endpoint: string): string {
  return `${network}.${endpoint[0] === "b" ? 1 : 2}${endpoint[1]}`;
}

export function siteOfAddress(address: string): SiteName | undefined {
  return SITES[Number(/^10\.(\d+)\./.exec(address)?.[1]) - 1];
}

/** Returns what a reader of the files would take them to say, whatever an edge makes of them. */
export function servicesOf(site: SiteName, { services, flaw }: Folder): Declared[] {
  const declare = (kind: typeof KINDS[number], service: Service, namespace = NAMESPACE) => {
    const network = `10.${SITES.indexOf(site) + 1}.${KINDS.indexOf(kind)}`;
    return { ...service, name: nameOf(site, kind), namespace, network };
  };
  if (flaw === "emptied") return [];
  const edited = Object.keys(services).sort()
    .map((role) => declare(role as Role, services[role as Role]!));
  if (flaw === "cut") return edited;
  const further = flaw === "denied" ? { ...PLAIN, endpoints: ["b9"] } : PLAIN;
  const extra = flaw ? [declare("extra", further, flaw === "forbidden" ? "lab" : NAMESPACE)] : [];
  return [...edited, ...extra, declare("last", PLAIN)];
}

/** Returns the text of each file beside `pinnace.yaml`, by name. */
export function filesOf(site: SiteName, folder: Folder): Record<string, string> {
  const { flaw } = folder;
  const { listed = [], extra = [] } = Object.groupBy(
    servicesOf(site, folder),
    ({ name }) => flaw === "unlisted" && name === nameOf(site, "extra") ? "extra" : "listed",
  );
  const lineOf = (service: Declared) => {
    const line = `  - ${JSON.stringify(keysOf(service))}\n`;
    const isMisspelt = flaw === "misspelt" && service.name === nameOf(site, "extra");
    return isMisspelt ? line.replace("endpoints", "endpionts") : line;
  };
  const textOf = (all: Declared[]) =>
    `services:${all.length ? "" : " []"}\n${all.map(lineOf).join("")}`;
  if (flaw === "emptied") return { [SERVICES_FILE]: "# The site's services.\n" };
  if (flaw === "cut") return { [SERVICES_FILE]: textOf(listed).trimEnd() };
  return {
    [SERVICES_FILE]: textOf(listed),
    ...(extra.length && { [UNLISTED_FILE]: textOf(extra) }),
  };
}

function keysOf(service: Declared): object {
  const { name, namespace, port, endpoints, drained, isChecked, blue, toCluster } = service;
  return {
    name,
    namespace,
    ports: [`${port}:${TARGET_PORT}/HTTP`],
    endpoints: endpoints.map((one) => ({
      address: addressOf(service, one),
      labels: { version: one[0] },
      ...(drained.includes(one) && { drain: true }),
    })),
    ...(blue !== undefined && { split: { b: blue, g: 100 - blue } }),
    ...(isChecked && { healthCheck: { tcp: true, interval: "2s" } }),
    toCluster,
  };
}
