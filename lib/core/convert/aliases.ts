/** Finds aliases that shadow a name by which xDS clients look up another service. */
import type { ServiceFinding } from "../../base/model/conversion.ts";
import type { ServiceOutline } from "../../base/model/service.ts";
import { formatNames } from "./rules/names.ts";
import { type RuleInfo, toFinding } from "./rules/rule.ts";

/** An alias is also a name of another service. */
export const ALIAS_RULE: RuleInfo = { id: "pinnace/alias-taken", severity: "warning" };

/**
 * Reports aliases that equal a derived name of another service: NAME, NAME.NAMESPACE,
 * NAME.NAMESPACE.svc or one of its addresses.
 */
export function checkAliases(
  services: readonly ServiceOutline[],
): ServiceFinding[] {
  const claims = new Map<string, { readonly index: number; readonly aliasIndex: number }>();
  services.forEach(({ aliases }, index) =>
    aliases.forEach((alias, aliasIndex) => claims.set(alias.toLowerCase(), { index, aliasIndex }))
  );
  if (claims.size === 0) return [];
  const shadowed = new Map<string, string[]>();
  services.forEach((service, index) => {
    for (const name of new Set(derivedNames(service))) {
      const claim = claims.get(name);
      if (claim === undefined || claim.index === index) continue;
      const owners = shadowed.get(name) ?? [];
      owners.push(`${service.namespace}/${service.name}`);
      shadowed.set(name, owners);
    }
  });
  return [...shadowed].map(([name, owners]) => {
    const { index, aliasIndex } = claims.get(name)!;
    const { namespace, name: serviceName, aliases } = services[index]!;
    return {
      service: index,
      finding: toFinding(ALIAS_RULE, `${namespace}/${serviceName}`, [], {
        path: ["aliases", aliasIndex],
        message: `the alias ${aliases[aliasIndex]} is also a name of ${formatNames(owners)}, ` +
          "which clients can no longer reach by that name",
        hint: "choose an alias that no other service uses",
      }),
    };
  });
}

/** Returns the names in lower case. Hosts are omitted because `pinnace/same-alias` covers them. */
function derivedNames({ name, namespace, addresses }: ServiceOutline): readonly string[] {
  return [
    name,
    `${name}.${namespace}`,
    `${name}.${namespace}.svc`,
    ...addresses.map((address) => address.toLowerCase()),
  ];
}
