/**
 * The interface that generates xDS resources for one kind of client. Translators are pure, which
 * allows incremental updates: a contribution is cached until its service changes, and a shared
 * resource until one of its parts changes.
 */
import type { Addresses } from "../../base/model/service.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { XdsTypeName } from "../../base/model/xds_type.ts";
import type { ServedService, ViewContext } from "./served_service.ts";
import type { RuleOrigin } from "./rules/omission.ts";
import type { RouteTarget } from "./rules/route_features.ts";

/** A warning about a view. */
export interface ViewFinding {
  /** `namespace/name` of the service. */
  readonly key: string;
  /** A rule id such as `view/dubbo-split`. Each is documented in docs/reference/rules.md. */
  readonly rule: string;
  /** States what the clients do not get, the cause and the remedy. */
  readonly message: string;
  /** The field of a traffic rule that causes it. */
  readonly origin?: RuleOrigin | undefined;
  /** For `view/unserved-traffic`, what the clients do not get. The message names them too. */
  readonly omitted?: string;
  /** Set if the message has a remedy that replaces the usual one of its rule. */
  readonly hasRemedy?: true;
  /** The hosts, or their ports or subsets, that rules name and no service has. */
  readonly missing?: readonly RouteTarget[];
}

/** A finding without its service's key. */
export type ViewIssue = Omit<ViewFinding, "key">;

/** A service's contribution to a view. `Data` is the translator's input for shared resources. */
export interface Contribution<Data> {
  /** Resources of this service alone. In a name conflict, the first service by key wins. */
  readonly resources: { readonly [Type in XdsTypeName]?: readonly Resource[] };
  /** The service's parts of shared resources. */
  readonly parts: readonly Part<Data>[];
  /** DNS names that the contribution depends on. It is rebuilt when their addresses change. */
  readonly lookUps: readonly string[];
  readonly findings: readonly ViewFinding[];
}

/** One service's part of a shared resource. */
export interface Part<Data> {
  readonly type: XdsTypeName;
  /** Name of the resource. */
  readonly name: string;
  readonly data: Data;
}

/** A part and the service that contributed it. */
export interface OwnedPart<Data> {
  /** `namespace/name` of the service. */
  readonly key: string;
  readonly data: Data;
}

/** An assembled shared resource. `resource` is absent if the parts produce none. */
export interface Assembled {
  readonly resource?: Resource;
  readonly findings: readonly ViewFinding[];
}

/** Changes to the resources of one type. */
export interface ResourceUpdates {
  readonly changed: Resource[];
  readonly removed: string[];
}

/** Generates xDS resources for one kind of client. */
export interface Translator<Data> {
  /** The types that the view has. Default: all. */
  readonly types?: readonly XdsTypeName[];
  /** Returns the resources and parts that exist even without services. The parts get the key "". */
  standing?(context: ViewContext): Pick<Contribution<Data>, "resources" | "parts">;
  /** Translates one service. Every name read from `addresses` must be listed in `lookUps`. */
  contribute(served: ServedService, context: ViewContext, addresses: Addresses): Contribution<Data>;
  /** Assembles a shared resource. `parts` is non-empty and sorted by key. */
  assemble(
    type: XdsTypeName,
    name: string,
    parts: readonly OwnedPart<Data>[],
    context: ViewContext,
  ): Assembled;
  /**
   * Like {@link assemble}, for resources that can take long. It may be abandoned at any yield, so
   * it must yield only after work that the next call does not repeat.
   */
  assembleSteps?(...inputs: Parameters<Translator<Data>["assemble"]>): Generator<void, Assembled>;
}

/**
 * Returns a translator for streams that request only endpoints. `contribute` must give the same
 * endpoints and lookups as the full translator of that kind of client.
 */
export function endpointsTranslator<Data>(
  contribute: Translator<Data>["contribute"],
): Translator<Data> {
  return { types: ["ClusterLoadAssignment"], contribute, assemble: () => ({ findings: [] }) };
}

/** Resolves no names. */
export const NO_ADDRESSES: Addresses = { get: () => undefined };
