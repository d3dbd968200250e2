/** Messages of `envoy.type.matcher.v3`, limited to the fields that Pinnace sets or reads. */
import type { NoSettings, Wrapped } from "./common.ts";

/** `envoy.type.matcher.v3.StringMatcher`: at most one of the patterns is set. */
export interface StringMatcher {
  readonly exact?: string;
  readonly prefix?: string;
  readonly suffix?: string;
  readonly safeRegex?: RegexMatcher;
  readonly contains?: string;
  readonly ignoreCase: boolean;
}

/** `envoy.type.matcher.v3.RegexMatcher`: an RE2 pattern that must match the whole string. */
export interface RegexMatcher {
  readonly regex: string;
  /** Deprecated in Envoy. `maxProgramSize` replaces the runtime limit for this pattern. */
  readonly googleRe2?: { readonly maxProgramSize?: Wrapped<number> };
}

/** `envoy.type.matcher.v3.NodeMatcher`: every matcher that is set must match. */
export interface NodeMatcher {
  readonly nodeId?: StringMatcher;
  readonly nodeMetadatas: readonly StructMatcher[];
}

/** `envoy.type.matcher.v3.StructMatcher`. */
export interface StructMatcher {
  readonly path: readonly { readonly key?: string }[];
  readonly value?: ValueMatcher;
}

/** `envoy.type.matcher.v3.ValueMatcher`: at most one of these is set. */
export interface ValueMatcher {
  readonly nullMatch?: NoSettings;
  readonly doubleMatch?: DoubleMatcher;
  readonly stringMatch?: StringMatcher;
  readonly boolMatch?: boolean;
  readonly presentMatch?: boolean;
  readonly listMatch?: { readonly oneOf?: ValueMatcher };
  readonly orMatch?: { readonly valueMatchers: readonly ValueMatcher[] };
}

/** `envoy.type.matcher.v3.DoubleMatcher`: at most one of these is set. */
export interface DoubleMatcher {
  /** `start` is inclusive and `end` is exclusive. */
  readonly range?: { readonly start: number; readonly end: number };
  readonly exact?: number;
}
