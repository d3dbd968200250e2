/** Determines what each client type does and does not receive for a service. */
import { endpointsInService } from "../../../core/convert/drain.ts";
import { REVISION_LABEL } from "../../../base/model/resource.ts";
import type { Service } from "../../../base/model/service.ts";
import type { ClientKind } from "../../../base/model/settings.ts";
import type { ViewKind } from "../../../core/view/client_views.ts";
import { NO_ADDRESSES } from "../../../core/view/translator.ts";
import type { Catalogue } from "../../../core/view/served_service.ts";
import { type SharedResource, shareOf } from "../../../core/view/share.ts";
import { isHidden } from "../../../core/view/shared/served_parts.ts";
import type { ConfigObject } from "../config_objects.ts";
import type { KnownService } from "../../daemon/find_service.ts";
import type { ClientExplanation, Explanation } from "./schema.ts";
import { summarise } from "../probe/summary.ts";
import { ruleLink } from "../validate/rule_docs.ts";
import { VIEW_BUILDERS } from "../../../core/view/view_builders.ts";

export interface ClientSources {
  readonly catalogue: Catalogue;
  /** The Istio objects that apply to the service. */
  readonly objects: readonly ConfigObject[];
  /** The client types to explain. */
  readonly kinds: readonly ClientKind[];
}

type Omission = ClientExplanation["without"][number];

/** Returns an explanation for each requested client type. */
export function clientsOf(known: KnownService, sources: ClientSources): Explanation["clients"] {
  return Object.fromEntries(
    sources.kinds.map((kind) => [
      kind,
      kind === "istio" ? explainIstio(known, sources) : explainView(kind, known, sources),
    ]),
  );
}

function explainIstio({ service }: KnownService, { objects }: ClientSources): ClientExplanation {
  return {
    gets: objects.map(({ kind, resource: { name, bytes } }) => ({
      type: kind,
      name,
      bytes: bytes.length,
      shared: false,
      says: [],
    })),
    without: [
      ...otherRevisions(service, "to control planes of other revisions"),
      ...drained(service),
      ...omissionFor(service.aliases, (items) => `aliases (not supported by Istio): ${items}`),
    ],
    lookUps: [],
  };
}

/** Returns a note that a service with a revision label is not served to other revisions. */
function otherRevisions({ labels }: Service, audience: string): Omission[] {
  const revision = labels[REVISION_LABEL];
  return revision === undefined
    ? []
    : [{ what: `the service has revision ${revision} and is not served ${audience}` }];
}

/** Returns a note on draining endpoints, which are omitted for clients that cannot drain. */
function drained(service: Service): Omission[] {
  const kept = new Set(endpointsInService(service).endpoints);
  const omitted = service.endpoints.filter((one) => !kept.has(one)).map(({ address }) => address);
  return omissionFor(omitted, (items) => `draining endpoints: ${items}`);
}

function omissionFor(items: readonly string[], format: (items: string) => string): Omission[] {
  return items.length === 0 ? [] : [{ what: format(items.join(", ")) }];
}

function explainView(
  kind: ViewKind,
  { key, service }: KnownService,
  { catalogue }: ClientSources,
): ClientExplanation {
  if (!catalogue.services.has(key)) {
    return {
      gets: [],
      without: [{ what: "all of its hosts belong to other services" }],
      lookUps: [],
    };
  }
  const { resources, findings, lookUps } = shareOf({ key }, catalogue, {
    createBuilder: VIEW_BUILDERS[kind],
    addresses: NO_ADDRESSES,
  });
  const without: Omission[] = [
    ...otherRevisions(service, "unless a `peers` rule assigns that revision to the client"),
    ...(isHidden(service) ? [{ what: "`exportTo` hides the service from all namespaces" }] : []),
    ...(kind === "dubbo" ? drained(service) : []),
    ...findings.map(({ rule, message }) => ({ what: message, rule, docs: ruleLink(rule) })),
  ];
  return { gets: resources.map(describe), without, lookUps: [...lookUps] };
}

function describe(
  { type, resource, own, shared }: SharedResource,
): ClientExplanation["gets"][number] {
  const { text, lines } = summarise({ typeUrl: type.typeUrl, value: own.bytes });
  return {
    type: type.name,
    name: resource.name,
    bytes: resource.bytes.length,
    shared,
    says: [text, ...lines].filter((line) => line !== ""),
  };
}
