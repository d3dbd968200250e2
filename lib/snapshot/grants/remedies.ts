/** Gives a refused object its remedy, which is usually the grant that would allow it. */
import type { GrantKey, SourceGrants, Violation } from "./rights.ts";
import type { BlockCause } from "../../model/blocks.ts";
import { GENERATED_KINDS } from "../../model/generated_names.ts";
import { leadsToCaller, LOOPBACK_REMEDY } from "../../model/loopback_endpoint.ts";

/** The flags of `pinnace grant`, by the key in `receive.from`. */
const FLAGS: Readonly<Record<GrantKey, string>> = {
  namespaces: "--namespace",
  kinds: "--kind",
  hosts: "--host",
  addresses: "--address-range",
  gateways: "--gateway",
  metadata: "--metadata",
  fields: "--field",
  endpointRanges: "--endpoint-range",
  allowEndpoints: "--allow-endpoint",
  objects: "--max-objects",
  endpoints: "--max-endpoints",
};

/** The rule of an invited site has its exact name. `pinnace grant` cannot change any other rule. */
const INVITED_SITE = /^spiffe:\/\/[\w.-]+\/edge\/(\w[\w.-]*)$/;

export function refusalFor(
  { reason, grant, isHostLost }: Violation,
  grants: SourceGrants,
): BlockCause {
  const [key, item] = grant;
  const refusal = { code: "rejected", reason: `${reason} [receive/grant]` } as const;
  // With a grant, every pod would call itself.
  const isEndpoint = key === "allowEndpoints" || key === "endpointRanges";
  if (isEndpoint && leadsToCaller(item)) return { ...refusal, remedy: LOOPBACK_REMEDY };
  const setting = `\`${settingFor(key, item, grants)}\` in the source's entry of receive.from`;
  // Operators paste this command, and the item is a peer's text.
  const argument = /^[\w./:*-]+$/.test(item) ? `'${item}'` : "…";
  const site = INVITED_SITE.exec(grants.source ?? "")?.[1];
  const command = `\`pinnace grant ${site} ${FLAGS[key]} ${argument}\``;
  const release = isHostLost ? "have that owner give up the host; to share it, " : "";
  return {
    ...refusal,
    ...(isHostLost && { isHostLost }),
    remedy: `change or remove it, or ${release}have it granted at the receiver: ${
      grants.isInvited && site ? command : setting
    }`,
  };
}

/** Keeps what the source may do already, because a list that is set allows nothing else. */
function settingFor(key: GrantKey, item: string, grants: SourceGrants): string {
  if (key === "objects" || key === "endpoints") return `quota: { ${key}: ${item} }`;
  const implied = {
    namespaces: ["*"],
    kinds: GENERATED_KINDS,
    hosts: grants.confined ? [] : ["*"],
    gateways: grants.confined ? [] : grants.namespaces.map((one) => `${one}/*`),
    addresses: [],
    metadata: [],
    fields: [],
    endpointRanges: [],
    allowEndpoints: [],
  };
  const current = grants[key]?.length ? grants[key] : implied[key];
  const shown = current.length > 5 ? ["…"] : current.map((one) => JSON.stringify(one));
  return `${key}: [${[...shown, JSON.stringify(item)].join(", ")}]`;
}
