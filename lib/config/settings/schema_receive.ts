/**
 * The schema of `receive`: being a ResourceSink for other sources.
 *
 * @module
 */
import * as z from "zod";
import { DEFAULT_WARMUP } from "../../model/settings.ts";
import { DEFAULTS } from "./defaults.ts";
import { bearerKeys, kindNames } from "./schema_access.ts";
import { serverTls } from "./schema_listen.ts";
import { duration, mapping } from "./fields.ts";
import { address, collections, namespacePatterns, rules } from "./schema_shared.ts";
import { parseDuration } from "./units.ts";

const sourcePattern = z.string().regex(
  /^\S{1,512}$/,
  "must be the name of a source, without spaces, in which * stands for any text",
).meta({ examples: ["spiffe://example.org/edge/*", "edge-fra-*"] });

const EMPTY_FROM =
  "must not be empty: that could mean nobody or everybody; leave it out for every source, or take out `receive` for none";

const from = rules(z.union([
  sourcePattern.describe("Sources that may fill every namespace."),
  mapping({
    source: sourcePattern.describe("Names of sources."),
    namespaces: namespacePatterns("Namespaces that they may fill. Default: all."),
    kinds: kindNames("Kinds that they may give. Default: all."),
    site: z.string().regex(/^[\w.-]{1,63}$/, "must be 1 to 63 letters, digits, '-', '_' or '.'")
      .describe("Groups the sources into a site (an HA pair). A connected member is served.")
      .optional(),
  }),
])).min(1, EMPTY_FROM).describe(
  "Which sources are taken in, and what they may fill; the first that matches counts. A source is named by its " +
    "certificate's SPIFFE URI or DNS name, its token's name, jwt:SUBJECT, its instance or its address. Default: all.",
);

/** `warmup`, of `receive` and of an `xds` include. */
export const warmupSchema = z.string().refine(
  (value) => value === "unlimited" || parseDuration(value) !== undefined,
  'must be a duration such as 90s or 5m, 0s for no warm-up, or "unlimited"',
).meta({
  description: "How long a start without stored state withholds responses while sources sync.",
  examples: ["5m", "0s", "unlimited"],
});

/** `receive`. */
export const receiveSchema = z.union([
  address("Where sources dial in."),
  mapping({
    address: address("Where sources dial in."),
    tls: serverTls.optional(),
    insecure: z.boolean().meta({
      description: "Whether it is meant that sources can prove nothing, or use plaintext.",
      default: false,
    }).optional(),
    from: from.optional(),
    ...bearerKeys,
    merge: z.enum(["endpoints", "refuse"]).meta({
      description: "What becomes of equal hosts in entries of different names.",
      default: DEFAULTS.merge,
    }).optional(),
    keep: duration(
      "How long the set of a source that is away is kept. Default: for ever.",
      undefined,
      { min: "1s", max: "87600h" },
    ).optional(),
    expect: rules(sourcePattern).describe(
      "Sources and sites that warm-up waits for. Default: the literal names in `from` and `tokens`, else the first source.",
    ).optional(),
    warmup: warmupSchema.meta({ default: `${DEFAULT_WARMUP / 1000}s` }).optional(),
    collections: collections("MCP collections asked for; empty: all."),
  }, { elsewhere: { allow: "`from` says which sources are taken in" } }),
]);
