/**
 * What each kind of client gets of a service, and what it does not.
 *
 * @module
 */
import { endpointsInService } from "../../convert/drain.ts";
import { REVISION_LABEL } from "../../model/resource.ts";
import type { Service } from "../../model/service.ts";
import type { ClientKind } from "../../model/settings.ts";
import type { ViewKind } from "../../view/client_views.ts";
import { NO_ADDRESSES } from "../../view/translator.ts";
import type { Catalogue } from "../../view/served_service.ts";
import { type SharedResource, shareOf } from "../../view/share.ts";
import { isHidden } from "../../view/shared/served_parts.ts";
import type { ConfigObject } from "../config_objects.ts";
import type { KnownService } from "./find.ts";
import type { ClientExplanation, Explanation } from "./schema.ts";
import { summarise } from "../probe/summary.ts";
import { ruleLink } from "../validate/rule_docs.ts";
import { VIEW_MAKERS } from "../../view/view_makers.ts";

/** What clients are served out of. */
export interface ClientSources {
  readonly catalogue: Catalogue;
  /** Objects of Istio that say something of the service. */
  readonly objects: readonly ConfigObject[];
  /** Kinds of clients to speak of. */
  readonly kinds: readonly ClientKind[];
}

type Without = ClientExplanation["without"][number];

/** What these kinds of clients get of a service. */
export function clientsOf(known: KnownService, sources: ClientSources): Explanation["clients"] {
  return Object.fromEntries(
    sources.kinds.map((kind) => [
      kind,
      kind === "istio" ? ofIstio(known, sources) : ofView(kind, known, sources),
    ]),
  );
}

function ofIstio({ service }: KnownService, { objects }: ClientSources): ClientExplanation {
  return {
    gets: objects.map(({ kind, resource: { name, bytes } }) => ({
      type: kind,
      name,
      bytes: bytes.length,
      shared: false,
      says: [],
    })),
    without: [
      ...otherRevisions(service, "for control planes of another revision"),
      ...drained(service),
      ...said(service.aliases, (texts) => `aliases, for Istio has none: ${texts}`),
    ],
    lookUps: [],
  };
}

/** Who gets nothing of a service that names a revision. */
function otherRevisions({ labels }: Service, who: string): Without[] {
  const revision = labels[REVISION_LABEL];
  return revision === undefined
    ? []
    : [{ what: `it is of revision ${revision}: none of this ${who}` }];
}

/** Endpoints that clients do not get that know no draining. */
function drained(service: Service): Without[] {
  const kept = new Set(endpointsInService(service).endpoints);
  const gone = service.endpoints.filter((one) => !kept.has(one)).map(({ address }) => address);
  return said(gone, (texts) => `endpoints that drain: ${texts}`);
}

function said(texts: readonly string[], say: (texts: string) => string): Without[] {
  return texts.length === 0 ? [] : [{ what: say(texts.join(", ")) }];
}

function ofView(
  kind: ViewKind,
  { key, service }: KnownService,
  { catalogue }: ClientSources,
): ClientExplanation {
  if (!catalogue.services.has(key)) {
    return { gets: [], without: [{ what: "all its hosts lead to other services" }], lookUps: [] };
  }
  const makers = VIEW_MAKERS[kind];
  const { resources, findings, lookUps } = shareOf({ key }, catalogue, {
    makers,
    addresses: NO_ADDRESSES,
  });
  const without: Without[] = [
    ...otherRevisions(service, "unless a rule of `peers` gives the client that revision"),
    ...(isHidden(service) ? [{ what: "`exportTo` shows it to nobody" }] : []),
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
