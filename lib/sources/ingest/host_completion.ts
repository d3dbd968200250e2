/**
 * A source's traffic rule may name a short host such as `orders`, which needs a namespace and the
 * cluster's domain. This file completes such hosts. A source's objects are stored as received and
 * completed when they are served, so a change of the domain also applies to disconnected sources.
 */
import { isDomain } from "../../core/convert/rules/names.ts";
import { completeShortHosts } from "../../core/convert/short_hosts.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { Collection, Collections } from "../../core/snapshot/collection.ts";
import { specCodec } from "../../base/wire/istio.ts";
import { keepUnknownFields } from "../../base/wire/keep_unknown_fields.ts";
import { mcpResourceCodec } from "../../base/wire/messages.ts";
import { WireError } from "../../base/wire/wire_error.ts";
import { encodeResource } from "../../base/wire/encode_resource.ts";

const RULE_KINDS = ["VirtualService", "DestinationRule"] as const;

type RuleKind = typeof RULE_KINDS[number];

/** Completes the successive sets of one source. Only changed rules are decoded. */
export class HostCompletion {
  #domain: string | undefined;
  readonly #last = new Map<RuleKind, { received: Collection; completed: Collection }>();

  get domain(): string | undefined {
    return this.#domain;
  }

  /** Sets the suffix, such as `svc.cluster.local`. Returns true if it has changed. */
  setDomain(domain: string | undefined): boolean {
    if (domain === this.#domain) return false;
    this.#domain = domain;
    this.#last.clear();
    return true;
  }

  /** Returns `collections` itself if no rule has a short host, or if there is no domain. */
  complete(collections: Collections): Collections {
    const domain = this.#domain;
    let result = collections;
    for (const kind of RULE_KINDS) {
      const received = collections.get(kind);
      if (received === undefined || domain === undefined) continue;
      const completed = this.#completeKind(kind, received, domain);
      this.#last.set(kind, { received, completed });
      if (completed !== received) result = new Map(result).set(kind, completed);
    }
    return result;
  }

  /** Completes one resource that is not in the set. */
  completeOne(kind: string, resource: Resource): Resource {
    const ruleKind = RULE_KINDS.find((one) => one === kind);
    return ruleKind && this.#domain ? completeResource(ruleKind, resource, this.#domain) : resource;
  }

  #completeKind(kind: RuleKind, received: Collection, domain: string): Collection {
    const last = this.#last.get(kind);
    if (last?.received === received) return last.completed;
    const { changed, removed } = last === undefined
      ? { changed: [...received], removed: [] }
      : received.diff(last.received);
    const completed = changed.map((resource) => completeResource(kind, resource, domain));
    return last === undefined || last.completed === last.received
      ? received.patch(completed, [])
      : last.completed.patch(completed, removed);
  }
}

function completeResource(kind: RuleKind, resource: Resource, domain: string): Resource {
  const [namespace, name] = resource.name.split("/") as [string, string];
  // istiod would reject the whole rule for a host made from a namespace such as `dev_1`.
  if (!isDomain(`${namespace}.${domain}`)) return resource;
  try {
    const { metadata, body } = mcpResourceCodec.decode(resource.bytes);
    if (metadata === undefined || body === undefined) return resource;
    const codec = specCodec(kind);
    const spec = codec.decode(body.value);
    const completed = completeShortHosts(kind, spec, { namespace, domain });
    if (completed === spec) return resource;
    const value = keepUnknownFields(body.value, codec.encode(spec), codec.encode(completed));
    const { labels, annotations, createTime } = metadata;
    const parts = { namespace, name, labels, annotations };
    const timeCounts = encodeResource(parts, body, createTime).version !== resource.version;
    return encodeResource(parts, { ...body, value }, createTime, { timeCounts });
  } catch (error) {
    // Validation has decoded the rule, but an older release may have stored it.
    if (error instanceof WireError) return resource;
    throw error;
  }
}
