/**
 * A case of the comparison, and the manifest fields from which its probes are derived.
 *
 * @module
 */

export interface Case {
  readonly name: string;
  readonly manifests: readonly Manifest[];
  /** The client's namespace. */
  readonly namespace: string;
}

/** The labels of the client in every case. */
export const CLIENT_LABELS = { app: "web" };

export interface Manifest<Spec = object> {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly creationTimestamp?: string;
  };
  readonly spec: Spec;
  readonly status?: object;
}

export interface Port {
  readonly name: string;
  readonly number: number;
  readonly protocol?: string;
  readonly targetPort?: number;
}

export interface StringMatch {
  readonly exact?: string;
  readonly prefix?: string;
  readonly regex?: string;
}

export interface HttpMatch {
  readonly uri?: StringMatch;
  readonly method?: StringMatch;
  readonly authority?: StringMatch;
  readonly headers?: Readonly<Record<string, StringMatch>>;
  readonly withoutHeaders?: Readonly<Record<string, StringMatch>>;
  readonly queryParams?: Readonly<Record<string, StringMatch>>;
}

interface Specs {
  readonly ServiceEntry: {
    readonly hosts: readonly string[];
    readonly addresses?: readonly string[];
    readonly ports?: readonly Port[];
    readonly resolution?: string;
    readonly exportTo?: readonly string[];
  };
  readonly VirtualService: {
    readonly hosts?: readonly string[];
    readonly http?: readonly { match?: readonly HttpMatch[]; corsPolicy?: object }[];
    readonly tls?: readonly { match: readonly { sniHosts: readonly string[] }[] }[];
    readonly tcp?: readonly { match?: readonly { destinationSubnets?: readonly string[] }[] }[];
  };
}

export function ofKind<Kind extends keyof Specs>(
  { manifests }: Case,
  kind: Kind,
): Manifest<Specs[Kind]>[] {
  return manifests.filter((one): one is Manifest<Specs[Kind]> => one.kind === kind);
}

/** Returns every port number that a case mentions, and 80. */
export function portsOf({ manifests }: Case): number[] {
  const found = new Set([80]);
  const visit = (value: unknown, isPort: boolean) => {
    if (isPort && typeof value === "number") found.add(value);
    if (typeof value !== "object" || value === null) return;
    for (const [key, inner] of Object.entries(value)) {
      visit(inner, isPort || /^(ports?|targetPort)$/.test(key));
    }
  };
  for (const { apiVersion, spec } of manifests) if (isIstio(apiVersion)) visit(spec, false);
  return [...found];
}

export function isIstio(apiVersion: string): boolean {
  return apiVersion.includes(".istio.io/");
}
