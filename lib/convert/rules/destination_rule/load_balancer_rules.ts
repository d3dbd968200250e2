/**
 * Rules for the settings of a load balancer. What is about localities stands in `locality_rules.ts`.
 *
 * @module
 */
import type { LoadBalancerSettings } from "../../../wire/istio.ts";
import type { Int64 } from "../../../wire/messages.ts";
import { checkDuration } from "../syntax/durations.ts";
import { LOCALITY_RULES } from "./locality_rules.ts";
import { quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";
import { forEachRepeated } from "../repeated.ts";

type BalancerRule = PartRule<LoadBalancerSettings>;

/** The first size of a Maglev table that Envoy refuses; a prime itself. */
const MAGLEV_LIMIT = 5_000_011;

const COOKIE = ["consistentHash", "httpCookie"];

const cookieName: BalancerRule = {
  id: "istio/hash-cookie-name",
  severity: "error",
  check: ({ consistentHash }, report) => {
    if (consistentHash?.httpCookie?.name !== "") return;
    report({ path: [...COOKIE, "name"], message: "a cookie needs a name" });
  },
};

const cookieAttributes: BalancerRule = {
  id: "istio/hash-cookie-attribute",
  severity: "error",
  check: ({ consistentHash }, report) => {
    const attributes = consistentHash?.httpCookie?.attributes ?? [];
    attributes.forEach(({ name }, index) => {
      if (name !== "") return;
      report({
        path: [...COOKIE, "attributes", index, "name"],
        message: "an attribute of a cookie needs a name",
        hint: "for example SameSite",
      });
    });
    forEachRepeated(attributes, ({ name }) => name === "" ? undefined : name, (index) => {
      report({
        path: [...COOKIE, "attributes", index, "name"],
        message: `the attribute ${quote(attributes[index]!.name)} is there twice`,
        hint: "remove one",
      });
    });
  },
};

const ringSize: BalancerRule = {
  id: "istio/hash-ring-or-table",
  severity: "error",
  check: ({ consistentHash }, report) => {
    if (consistentHash === undefined || isZero(consistentHash.minimumRingSize)) return;
    if (consistentHash.ringHash === undefined && consistentHash.maglev === undefined) return;
    report({
      path: ["consistentHash", "minimumRingSize"],
      message: "the size of the ring is said twice",
      hint: "remove it: `ringHash` has a `minimumRingSize` of its own",
    });
  },
};

const tableSize: BalancerRule = {
  id: "istio/maglev-table-size",
  severity: "error",
  check: ({ consistentHash }, report) => {
    const size = consistentHash?.maglev?.tableSize;
    if (size === undefined || (size < MAGLEV_LIMIT && isPrime(Number(size)))) return;
    report({
      path: ["consistentHash", "maglev", "tableSize"],
      message: size < MAGLEV_LIMIT
        ? `${size} is not a prime number`
        : `a table of ${size} is more than Envoy takes`,
      hint: "a prime number below 5000011; Envoy's own is 65537",
    });
  },
};

const warmup: BalancerRule = {
  id: "istio/warmup",
  severity: "error",
  check: ({ warmup }, report) => {
    if (warmup === undefined) return;
    if (warmup.duration === undefined) {
      report({
        path: ["warmup"],
        message: "`warmup` needs a duration",
        hint: "duration: 30s",
      });
    }
    if (warmup.minimumPercent !== undefined && warmup.minimumPercent.value > 100) {
      report({
        path: ["warmup", "minimumPercent"],
        message: `${warmup.minimumPercent.value} is no percentage`,
        hint: "0 to 100",
      });
    }
    // NaN is not at or below 0 either.
    if (warmup.aggression !== undefined && warmup.aggression.value <= 0) {
      report({
        path: ["warmup", "aggression"],
        message: `an aggression of ${warmup.aggression.value} never warms up`,
        hint: "above 0; 1 grows evenly",
      });
    }
  },
};

const warmupDuration: BalancerRule = {
  id: "istio/duration",
  severity: "error",
  check: ({ warmup }, report) => {
    checkDuration(["warmup", "duration"], warmup?.duration, report);
  },
};

/** Load balancers that Istio warms endpoints up for. */
const WARMING: ReadonlySet<unknown> = new Set([
  undefined,
  "UNSPECIFIED",
  "ROUND_ROBIN",
  "LEAST_REQUEST",
  "LEAST_CONN",
]);

const warmupIgnored: BalancerRule = {
  id: "pinnace/warmup-ignored",
  severity: "warning",
  check: ({ warmup, warmupDurationSecs, simple, consistentHash }, report) => {
    const name = warmup !== undefined
      ? "warmup"
      : warmupDurationSecs !== undefined
      ? "warmupDurationSecs"
      : undefined;
    if (name === undefined || (consistentHash === undefined && WARMING.has(simple))) return;
    report({
      path: [name],
      message: `with ${consistentHash === undefined ? simple : "a consistent hash"}, ` +
        "new endpoints get their full share at once",
      hint: "ROUND_ROBIN and LEAST_REQUEST warm up",
    });
  },
};

/** Rules for the settings of a load balancer. */
export const LOAD_BALANCER_RULES: readonly BalancerRule[] = [
  cookieName,
  cookieAttributes,
  ringSize,
  tableSize,
  warmup,
  warmupDuration,
  warmupIgnored,
  ...LOCALITY_RULES,
];

/** Whether an algorithm of the old way is to have a size of its ring; that way is out of use. */
export function namesRingSize({ consistentHash }: LoadBalancerSettings): boolean {
  return consistentHash !== undefined && !isZero(consistentHash.minimumRingSize);
}

function isZero(number: Int64): boolean {
  return number === 0 || number === 0n;
}

/** Whether a number below {@link MAGLEV_LIMIT} is prime; 1 counts as one, as Envoy counts it. */
function isPrime(number: number): boolean {
  if (number < 4) return number !== 0;
  if (number % 2 === 0) return false;
  for (let factor = 3; factor * factor <= number; factor += 2) {
    if (number % factor === 0) return false;
  }
  return true;
}
