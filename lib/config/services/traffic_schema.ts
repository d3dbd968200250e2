/** The schemas of a service's traffic settings: `subsets`, `split`, `failover` and `minHealthy`. */
import * as z from "zod";
import { rules } from "../settings/fields.ts";

/** An RFC 1123 DNS label. */
const SUBSET = /^[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?$/;

const subsetName = z.string().regex(
  SUBSET,
  "is an invalid subset name: use at most 63 lower-case letters, digits and -",
);

/** Keeps the sum of all weights well below 2^32. */
const MAX_WEIGHT = 1_000_000;

const WEIGHT_RANGE = `must be an integer from 0 to ${MAX_WEIGHT}`;

/** Subsets are limited because each adds one cluster per port. */
const MAX_SUBSETS = 100;

const isWithinLimit = (map: Readonly<Record<string, unknown>>) =>
  Object.keys(map).length <= MAX_SUBSETS;
const TOO_MANY = `must have at most ${MAX_SUBSETS} subsets`;

/** `subsets`: labels by name. */
export const subsetsSchema = z.record(
  subsetName,
  z.record(z.string(), z.string())
    .refine((labels) => Object.keys(labels).length > 0, "must have at least one label")
    .describe("Labels that an endpoint must all have to be in the subset. Values must be strings."),
).refine(isWithinLimit, TOO_MANY).describe(
  "Named subsets of the endpoints, such as { blue: { color: blue } }.",
);

/** `split`: weights by subset. */
export const splitSchema = z.record(
  subsetName,
  z.int(WEIGHT_RANGE).min(0, WEIGHT_RANGE).max(MAX_WEIGHT, WEIGHT_RANGE),
).refine(isWithinLimit, TOO_MANY).refine(
  (weights) => Object.values(weights).some((weight) => weight > 0),
  "must have at least one weight above 0",
).describe(
  "Traffic weights by subset, such as { v1: 80, v2: 20 }. A name that is not in `subsets` " +
    "selects the endpoints whose `version` label has that value.",
);

/** `failover`: localities in the order of preference. */
export const failoverSchema = rules(
  z.string().regex(
    /^[^/\s*]+(?:\/[^/\s*]+){0,2}$/,
    "must be region, region/zone or region/zone/subzone",
  ).meta({ examples: ["eu/fra", "eu"] }),
).min(1, "must not be empty; omit it to treat all localities equally")
  .max(16, "must have at most 16 localities")
  .describe(
    "Localities in order of preference. Traffic goes to the first one that has endpoints. " +
      "Endpoints in unlisted localities are used last.",
  );

const FRACTION_RANGE = "must be a fraction from 0 to 1, or a percentage from 0% to 100%";
const PERCENT = /^(\d{1,3}(?:\.\d+)?)%$/;

/** `minHealthy`: 0.5 or 50%. */
export const minHealthySchema = z.union([
  z.number().min(0, FRACTION_RANGE).max(1, FRACTION_RANGE),
  z.string().regex(PERCENT, FRACTION_RANGE)
    .refine((text) => !PERCENT.test(text) || parseFraction(text) <= 1, FRACTION_RANGE),
]).meta({
  description: "Minimum fraction of endpoints that are not draining. Below it, `drain` is ignored.",
  default: 0,
  examples: ["50%", 0.5],
});

/** Converts a valid fraction or percentage to a number from 0 to 1. */
export function parseFraction(fraction: string | number): number {
  return typeof fraction === "number" ? fraction : Number(PERCENT.exec(fraction)![1]) / 100;
}
