/**
 * Decides which Consul services and instances a source serves, by `services`, `tags` and
 * `datacenter`.
 */
import type { RegistrySelection } from "../common/feed.ts";
import { selectsService } from "../common/keys.ts";
import type { ConsulConfig } from "./config.ts";
import { fold, type Registration } from "./queries.ts";

export type Selector = Pick<ConsulConfig, "services" | "tags" | "datacenter" | "tokenFile">;

/** The ACL rules that a token needs. */
export const RIGHTS = '`service_prefix "" { policy = "read" }` and ' +
  '`node_prefix "" { policy = "read" }`';

/** Returns the keys for the shared code, which would match `services` in their exact case. */
export function sharedKeys<Config extends Selector>(config: Config): Config {
  return { ...config, services: [] };
}

export function selectionOf(
  { services, tags, datacenter, tokenFile }: Selector,
): RegistrySelection {
  const keys = [
    ...(services.length > 0 ? ["`services`"] : []),
    ...(tags.length > 0 ? ["`tags`"] : []),
    "`datacenter`",
  ];
  const token = tokenFile === undefined ? "set `tokenFile` to a token with" : "give the token";
  return {
    selects: (names) =>
      selectsName({ services }, names.service ?? "") &&
      (datacenter === undefined || fold(names.datacenter ?? "") === fold(datacenter)),
    filter: tags.length === 0 ? undefined : JSON.stringify([...new Set(tags.map(fold))].sort()),
    emptyHint: `check that services are registered, and check ${keys.join(", ")}; if Consul has ` +
      `ACLs, which hide services without an error, ${token} ${RIGHTS}`,
  };
}

/**
 * Returns the names that may have selected instances, by their folded form. Consul treats names
 * that differ in case as one service, but lists each.
 */
export function selectNames(
  selector: Selector,
  listed: ReadonlyMap<string, readonly string[]>,
): Map<string, string> {
  const selected = new Map<string, string>();
  for (const [name, tags] of listed) {
    const id = fold(name);
    if (id === "consul" || !selectsName(selector, name) || !hasTags(selector, tags)) continue;
    if (name >= (selected.get(id) ?? "")) selected.set(id, name);
  }
  return selected;
}

/** Connect proxies and gateways accept only the certificates of Consul's own mesh. */
export function selectsInstance(selector: Selector, { kind, tags }: Registration): boolean {
  return kind === "" && hasTags(selector, tags);
}

function selectsName({ services }: Pick<Selector, "services">, name: string): boolean {
  return selectsService({ services: services.map(fold) }, fold(name));
}

function hasTags(selector: Selector, tags: readonly string[]): boolean {
  return selector.tags.every((wanted) => tags.some((tag) => fold(tag) === fold(wanted)));
}
