/** Says whether the calls of a service are encrypted, and for which name. */
import { isOriginated, serverNames } from "../../../base/model/origination.ts";
import { callerEncrypts } from "../../../base/model/port_tls.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { tlsOf, type TlsPolicy } from "../../../base/model/rule_tls.ts";
import { CacheByIdentities } from "../../../base/util/cached_by_identity.ts";
import { listFirst } from "../../../base/util/text.ts";
import { coveringHosts } from "../../../core/convert/analysis/visibility_index.ts";
import { referencesOfResource } from "../../../core/safety/references.ts";
import { HostIndex } from "../../../core/safety/resolve/host_index.ts";
import { allPoliciesAt } from "../../../core/safety/rule_policies.ts";
import { callersOf, readRule, RuleSet } from "../../../core/safety/tls/rule_set.ts";
import { calledEntryOf } from "../../../core/safety/tls/wrong_calls.ts";
import { hostsOfEntry } from "../../../core/snapshot/entry_hosts.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { type ServiceSpec, specOf } from "../service_spec.ts";

const RULE = "DestinationRule";

const MAX_LISTED = 4;

const index = new HostIndex(RULE);

/** By the entry and the rules that may apply to it. */
const known = new CacheByIdentities<string>();

/** Reads the rules in slices, which the first call of {@link encryptionOf} would do at once. */
export function* readRules({ collections }: Snapshot): Generator<void, void> {
  for (const run of collections.get(RULE)!.runs()) {
    for (const rule of run) referencesOfResource(RULE, rule);
    yield;
  }
}

/** Returns a text such as `TLS for api.example.com`, or `plaintext`. It follows every rule here. */
export function encryptionOf(entry: Resource, { collections }: Snapshot): string {
  const patterns = hostsOfEntry(entry).flatMap((host) => [...coveringHosts(host)]);
  const rules = [...new Set(patterns)].flatMap((one) => index.find(collections.get(RULE)!, one));
  return known.get([entry, ...rules], () => describe(entry, new RuleSet(rules.flatMap(readRule))));
}

function describe(entry: Resource, rules: RuleSet): string {
  const spec = specOf(entry) ?? {};
  const called = calledEntryOf(entry.name, spec);
  const ports = (spec.ports ?? []).map(({ number = 0, protocol = "" }) => {
    const texts = called.hosts.flatMap((host) =>
      callersOf(host, called, rules.covering(host)).flatMap((caller) => {
        const policies = rules.appliedTo(caller).flatMap((rule) => allPoliciesAt(rule, number));
        return (policies.length > 0 ? policies : [{}]).map((one) => textOf(one, host, spec));
      })
    ).map((text) => text ?? withoutRule(callerEncrypts({ number, protocol }), spec));
    return { number, text: listFirst([...new Set(texts)], MAX_LISTED).replaceAll(", ", " or ") };
  });
  const byText = Map.groupBy(ports, ({ text }) => text);
  if (byText.size === 1) return ports[0]!.text;
  const parts = Array.from(
    byText,
    ([text, all]) => `${all.map((one) => one.number).join(" ")}: ${text}`,
  );
  return listFirst(parts, MAX_LISTED);
}

/** Returns undefined if the policy leaves a call as it is. */
function textOf(policy: TlsPolicy, host: string, spec: ServiceSpec): string | undefined {
  const tls = tlsOf(policy);
  if (tls?.mode === "ISTIO_MUTUAL") return "the mesh's mutual TLS";
  if (!isOriginated(tls)) return tls && spec.location === "MESH_INTERNAL" ? "plaintext" : undefined;
  const kind = tls.mode === "MUTUAL" ? "mutual TLS" : "TLS";
  if (tls.insecureSkipVerify) return `${kind} without verification`;
  const { subjectAltNames } = serverNames(
    { subjectAltNames: spec.subjectAltNames ?? [] },
    tls,
    host,
  );
  return `${kind} for ${subjectAltNames.join(" or ") || "the requested host"}`;
}

function withoutRule(isByCaller: boolean, { location }: ServiceSpec): string {
  if (isByCaller) return "TLS by the caller";
  return location === "MESH_INTERNAL" ? "mutual TLS to workloads with a proxy" : "plaintext";
}
