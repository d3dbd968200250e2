/**
 * Which services clients of a namespace see, as Istio's Sidecars say: those of the client's namespace, of
 * which one that selects it by its labels goes first, else the one of the root namespace that is for all.
 *
 * @module
 */
import type { Resource } from "../../model/resource.ts";
import type { Collection } from "../../snapshot/collection.ts";
import { mcpResourceCodec } from "../../wire/messages.ts";
import { specCodec } from "../../wire/istio.ts";
import { WireError } from "../../wire/wire_error.ts";
import { type ClientPlace, hasLabels } from "../client_place.ts";
import { namespaceOf } from "./host_rule_index.ts";
import { covers } from "./virtual_routes.ts";

/** What a client sees. */
export interface SidecarScope {
  /** The same for all who see the same. */
  readonly key: string;
  /** Whether it sees a service of this namespace with this host. */
  sees(namespace: string, host: string): boolean;
  /** Where its clients are, as far as any object asks; absent: none does. */
  readonly client?: ClientPlace;
}

/** Istio's own name for the namespace whose Sidecar is for all that have none; who renames it writes one a namespace. */
export const ROOT_NAMESPACE = "istio-system";

/** A Sidecar. */
interface Sidecar {
  readonly name: string;
  /** Absent: it is for every client of its namespace. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Absent: they see everything. */
  readonly reach?: SidecarScope;
}

/** Knows the Sidecars of the collection taken last. */
export class Sidecars {
  /** By namespace, of each in the order of names. */
  #byNamespace = new Map<string, readonly Sidecar[]>();
  #taken: Collection | undefined;

  /** Takes the Sidecars there are. */
  take(collection: Collection | undefined): void {
    if (collection === this.#taken) return;
    this.#taken = collection;
    const all = [...collection ?? []].flatMap((resource) => sidecarOf(resource) ?? []);
    all.sort((a, b) => (a.name < b.name ? -1 : 1));
    this.#byNamespace = Map.groupBy(all, ({ name }) => namespaceOf(name));
  }

  /** What a client at this place sees; undefined: everything. */
  reachOf(client: ClientPlace): SidecarScope | undefined {
    const { namespace } = client;
    if (namespace === undefined) return undefined;
    const here = this.#byNamespace.get(namespace) ?? [];
    const mine = here.find((one) => one.labels !== undefined && hasLabels(client, one.labels)) ??
      here.find((one) => one.labels === undefined);
    if (mine !== undefined) return mine.reach;
    return this.#byNamespace.get(ROOT_NAMESPACE)?.find((one) => one.labels === undefined)?.reach;
  }
}

/** Undefined where the bytes are no Sidecar. */
function sidecarOf({ name, bytes }: Resource): Sidecar | undefined {
  try {
    const { body } = mcpResourceCodec.decode(bytes);
    if (body === undefined) return undefined;
    const { egress, workloadSelector } = specCodec("Sidecar").decode(body.value);
    const labels = workloadSelector?.labels ?? {};
    return {
      name,
      ...(Object.keys(labels).length === 0 ? {} : { labels }),
      ...(egress.length === 0 ? {} : { reach: reachOf(egress, namespaceOf(name)) }),
    };
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return undefined;
  }
}

/** What all its listeners together let through: which port one is for is not heeded. */
function reachOf(
  egress: readonly { readonly hosts: readonly string[] }[],
  own: string,
): SidecarScope {
  const texts = egress.flatMap(({ hosts }) => hosts).map((text) => {
    const slash = text.indexOf("/");
    const namespace = text.slice(0, Math.max(0, slash));
    const host = text.slice(slash + 1).toLowerCase();
    return `${namespace === "." ? own : namespace}/${host}`;
  });
  // `~` is nobody's namespace.
  const seen = [...new Set(texts)].filter((text) => !text.startsWith("~/")).sort();
  const pairs = seen.map((text) => {
    const slash = text.indexOf("/");
    return { namespace: text.slice(0, slash), host: text.slice(slash + 1) };
  });
  return {
    key: JSON.stringify(seen),
    sees: (namespace, host) =>
      pairs.some((one) =>
        (one.namespace === "*" || one.namespace === namespace) && covers(one.host, host)
      ),
  };
}
