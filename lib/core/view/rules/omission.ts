/** Describes a part of a traffic rule that clients do not get, and where the user has written it. */
import type { Path } from "../../../base/util/value_path.ts";

/** A field of a VirtualService or DestinationRule. */
export interface RuleOrigin {
  readonly kind: "VirtualService" | "DestinationRule";
  /** `namespace/name`. */
  readonly name: string;
  /** If set, `path` starts at this subset of a DestinationRule, and not at `spec`. */
  readonly subset?: string;
  /**
   * The keys that lead to the field. Views see merged rules, so levels may be left out, such as the
   * index of a match or `portLevelSettings`. A key that the object lacks is to be skipped.
   */
  readonly path: Path;
}

export interface Omission {
  /** Names the part, and any consequence. */
  readonly text: string;
  readonly origin?: RuleOrigin | undefined;
  /** Set if the text says what to do instead. */
  readonly hasRemedy?: true;
  /** Set if the cause is that no service has these hosts. */
  readonly missing?: readonly { readonly host: string }[];
}

/** An omission that is found by code that does not know the name of the object. */
export interface FieldOmission extends Omit<Omission, "origin"> {
  readonly path: Path;
}

/** Receives the text of an omission, and the keys that lead to its field within a route. */
export type OnOmission = (text: string, ...path: Path) => void;

interface RoutedBy {
  readonly virtualService?: string | undefined;
}

/** The place of an HTTP route. Without a VirtualService, it is in the first one of its traffic. */
export interface RoutePlace extends RoutedBy {
  readonly index?: number | undefined;
}

/** Returns a field of the VirtualService that applies to the traffic, if there is one. */
export function virtualServiceOrigin(
  { virtualService: name }: RoutedBy,
  ...path: Path
): RuleOrigin | undefined {
  return name === undefined ? undefined : { kind: "VirtualService", name, path };
}

/** Returns a field of an HTTP route. */
export function routeOrigin(
  route: RoutePlace,
  traffic: RoutedBy,
  ...path: Path
): RuleOrigin | undefined {
  const owner = route.virtualService === undefined ? traffic : route;
  return virtualServiceOrigin(owner, ...routePath(route.index ?? 0, ...path));
}

/** Returns the path to a field of an HTTP route. A route that lacks it has it from its delegate. */
export function routePath(index: number, ...path: Path): Path {
  return ["http", index, ...path, "delegate"];
}

/** Returns the field of a match that has a condition on a header. */
export function headerPath(name: string): string[] {
  return name === ":authority" || name === ":scheme" ? [name.slice(1)] : ["headers", name];
}

/** Keeps one omission for each text, since ports and hosts repeat them. */
export function distinctOmissions<T extends { readonly text: string }>(all: readonly T[]): T[] {
  return [...new Map(all.map((one) => [one.text, one])).values()];
}
