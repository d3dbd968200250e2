/** The `receive` section: the MCP ResourceSink that other sources connect to. */
import * as z from "zod";
import { matchesPattern } from "../../../base/util/pattern.ts";
import {
  coversSourcePattern,
  matchesIdentityPattern,
} from "../../../base/model/identity_pattern.ts";
import {
  DEFAULT_WARMUP,
  type EnrolSettings,
  type ReceiveSettings,
  type Settings,
  type SourceRule,
} from "../../../base/model/settings.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem, warning } from "../problem.ts";
import { bearerKeys, checkAccess } from "./access.ts";
import { checkAddress, checkPath, checkPlaintext, shadowed } from "./checks.ts";
import type { Environment } from "./expand.ts";
import {
  address,
  collections,
  duration,
  kindNames,
  mapping,
  namespacePatterns,
  orEmpty,
  path as filePath,
  rules,
  shorthand,
  toModel,
  toWarmupLimit,
  warmup,
} from "./fields.ts";
import { checkTlsFiles, serverTls } from "./tls.ts";
import { grantKeys, range } from "./grants.ts";
import { describeGrants } from "../../../base/model/grants.ts";
import { checkReceiveTunnel, receiveTunnel, trustDomainName } from "./tunnel.ts";
import { advised } from "./traits.ts";

const sourcePattern = z.string().regex(
  /^\S{1,512}$/,
  "must be a source name without spaces, with * as a wildcard",
).meta({ examples: ["spiffe://example.org/edge/*", "edge-fra-*"] });

const EMPTY_FROM = "must not be empty, which could mean allow all or deny all; " +
  "omit it to accept every source, or remove `receive` to accept none";

const longSourceRule = mapping({
  source: sourcePattern.describe("Pattern for source names."),
  namespaces: orEmpty(
    namespacePatterns("Namespaces that matching sources may write to. Default: all."),
  ),
  kinds: kindNames("Kinds that matching sources may push. Default: all.").optional(),
  ...grantKeys,
  site: z.string().regex(/^[\w.-]{1,63}$/, "must be 1 to 63 letters, digits, '-', '_' or '.'")
    .describe("Groups the sources into a site (an HA pair). A connected member is served.")
    .optional(),
}).transform(
  toModel<Omit<SourceRule, "withdrawnHosts" | "isInvited" | "isRevoked" | "machines">>(),
);

const sourceRule = shorthand(
  sourcePattern.describe("Pattern for the names of sources that may write to every namespace."),
  "source",
  longSourceRule,
);

const from = rules(sourceRule).min(1, EMPTY_FROM).describe(
  "Rules for which sources are accepted and what they may write. The first match applies. " +
    "A source is named by its certificate's SPIFFE URI or DNS name, its token's name, " +
    "jwt:SUBJECT, its instance or its address. Default: all sources.",
);

const enrolKeys = mapping({
  trustDomain: trustDomainName
    .describe("Sites are named spiffe://DOMAIN/edge/NAME.").default("pinnace.local"),
  lifetime: duration("How long a site's certificate is valid.", "10s", "3650d").prefault("90d"),
  renewAfterExpiry: duration("How long an expired certificate can still be renewed.", "0s", "3650d")
    .prefault("365d"),
  serverCa: filePath(
    "PEM file with the CAs that sites trust for the receiver. Default: the CA file of `tls`.",
  ).optional(),
});

const enrol = advised(enrolKeys, () => "write `enrol: {}` to enable it, or remove `enrol`")
  .describe("Lets sites join with a token, renew and be revoked. Default: disabled.")
  .transform(toModel<EnrolSettings>());

const longReceive = mapping(
  {
    address: address("Address that sources connect to. Required unless `merge` is the only key.")
      .optional(),
    tls: serverTls.optional(),
    insecure: z.boolean().describe(
      "Allows unauthenticated sources, and plaintext on an address other than loopback.",
    ).default(false),
    from: orEmpty(from),
    enrol: enrol.optional(),
    serviceRanges: rules(range).describe(
      "The cluster's Service ranges, in which confined sources may have no endpoint. " +
        "A Kubernetes sink adds those that it may read.",
    ).optional(),
    tunnel: receiveTunnel.optional(),
    ...bearerKeys,
    tokens: bearerKeys.tokens.default({}),
    merge: z.enum(["endpoints", "refuse"]).describe(
      "Handling of entries with different names but the same host: " +
        "refuse keeps the first, and endpoints merges their endpoints.",
    ).default("refuse"),
    mergeSameName: z.boolean().describe(
      "With `merge: endpoints`, also merges entries that have the same name. " +
        "Default: false. Receiver replicas always do.",
    ).meta({ default: false }).optional(),
    withdrawAfter: duration(
      "With `merge: endpoints`, how long a disconnected source's endpoints stay in hosts that " +
        "other sources also serve. Default: forever.",
      "5s",
      "87600h",
    ).optional(),
    keep: duration(
      "How long to keep the resources of a disconnected source. Default: forever.",
      "1s",
      "87600h",
    ).optional(),
    expect: rules(sourcePattern).describe(
      "Sources and sites that warm-up waits for. " +
        "Default: the literal names in `from` and `tokens`, or otherwise the first source.",
    ).optional(),
    warmup: warmup.meta({ default: `${DEFAULT_WARMUP / 1000}s` }).transform(toWarmupLimit)
      .optional(),
    collections: collections("MCP collections to request. Empty means all."),
  },
  { elsewhere: { allow: "use `from` to select the sources that are accepted" } },
)
  // For editors. The loader enforces it in `checkReceive`, which sees the keys as written.
  .meta({ anyOf: [{ required: ["address"] }, { required: ["merge"], maxProperties: 1 }] })
  .transform(({ address, ...rest }): Pick<Settings, "receive" | "merge"> =>
    address === undefined
      ? { merge: rest.merge }
      : { receive: toModel<ReceiveSettings>()({ address, ...rest }) }
  );

/** The `receive` section. */
export const receiveSchema = shorthand(
  address("Address that sources connect to."),
  "address",
  longReceive,
)
  .describe("Accepts resources from other sources as an MCP ResourceSink. Default: disabled.");

/** Validates the receiver's address, authentication and source rules. */
export function checkReceive(
  input: z.input<typeof receiveSchema> | undefined,
  environment: Environment,
): Problem[] {
  if (input === undefined) return [];
  const path = ["receive"];
  const { receive } = receiveSchema.parse(input);
  if (receive === undefined) {
    if (Object.keys(input).join() === "merge") return [];
    const hint = "add the address that sources connect to; only `merge` works without one";
    return [problem("config/missing", path, "`address` is required", hint)];
  }
  const long = { ...(typeof input === "object" && input), address: receive.address };
  const at = typeof input === "string" ? path : [...path, "address"];
  return [
    ...checkAddress(long.address, at, environment, { anyPort: true }),
    ...(long.tls === undefined
      ? checkPlaintext(long, at, environment)
      : checkTlsFiles(long.tls, [...path, "tls"], environment)),
    ...checkIdentity(receive, path),
    ...checkMerge(receive, path),
    ...checkEnrol(receive, [...path, "enrol"], environment),
    ...checkReceiveTunnel(receive, [...path, "tunnel"], environment),
    ...checkFrom(receive.from, [...path, "from"]),
    ...checkSites(receive.from, [...path, "from"]),
    ...checkExpect(receive, [...path, "expect"]),
    ...checkAccess(long, path, environment),
  ];
}

function checkMerge(receive: ReceiveSettings, path: Path): Problem[] {
  if (receive.merge === "endpoints") return [];
  return (["mergeSameName", "withdrawAfter"] as const).filter((key) => receive[key]).map((key) => {
    const message = `\`${key}\` needs \`merge: endpoints\`; without it, sources share no hosts`;
    const hint = `add \`merge: endpoints\` to \`receive\`, or remove \`${key}\``;
    return problem("config/missing", [...path, key], message, hint);
  });
}

function checkEnrol(
  { enrol, tls }: ReceiveSettings,
  path: Path,
  environment: Environment,
): Problem[] {
  if (enrol === undefined) return [];
  if (tls?.kind === "folder" || tls?.ca !== undefined) {
    return checkPath(enrol.serverCa, [...path, "serverCa"], environment);
  }
  const hint = "set `tls` to a folder with tls.crt, tls.key and ca.crt";
  return [problem("config/security", path, "`enrol` requires `tls` with a `ca`", hint)];
}

/** TLS without a CA or tokens encrypts the connection but admits any source. */
function checkIdentity({ tls, tokens, jwt, insecure }: ReceiveSettings, path: Path): Problem[] {
  if (tls?.kind !== "files" || tls.ca !== undefined) return [];
  if (insecure || jwt !== undefined || Object.keys(tokens).length > 0) return [];
  const message = "sources cannot authenticate: `tls` has no `ca` and `tokens` is not set";
  const hint = "set `ca` or `tokens`, or set `insecure: true` to accept unauthenticated sources";
  return [problem("config/security", [...path, "tls"], message, hint)];
}

/** Members of a site replace each other's resources, so they need equal permissions. */
function checkSites(from: readonly SourceRule[], path: Path): Problem[] {
  const permissions = ({ namespaces, kinds, ...grants }: SourceRule) =>
    JSON.stringify([namespaces.toSorted(), kinds?.toSorted(), describeGrants(grants)]);
  return from.flatMap((rule, index) => {
    if (rule.site === undefined) return [];
    const first = from.findIndex(({ site }) => site === rule.site);
    if (permissions(from[first]!) === permissions(rule)) return [];
    const message = `items ${first + 1} and ${index + 1} of \`from\` give members of the site ` +
      `${rule.site} different permissions`;
    const hint = "use the same `namespaces`, `kinds` and grants for every member of a site";
    return [problem("config/security", [...path, index], message, hint)];
  });
}

/** Only warns, because a leftover entry must not block the revocation of a source. */
function checkExpect({ expect = [], from }: ReceiveSettings, path: Path): Problem[] {
  if (from.length === 0) return [];
  return expect.flatMap((name, index) => {
    const admits = ({ source, site }: SourceRule) =>
      (site !== undefined && [site, `site://${site}`].includes(name)) ||
      matchesPattern(source, name) || matchesIdentityPattern(source, name);
    if (name.includes("*") || name.startsWith("xds://") || from.some(admits)) return [];
    const message = `warm-up waits for ${JSON.stringify(name)}, which \`from\` does not allow`;
    return [
      warning("config/never", [...path, index], message, "correct the name, or add it to `from`"),
    ];
  });
}

function checkFrom(from: readonly SourceRule[], path: Path): Problem[] {
  const firsts = new Map<string, number>();
  const wildcards: number[] = [];
  return from.flatMap(({ source }, index) => {
    const first = firsts.get(source) ??
      wildcards.find((at) => coversSourcePattern(from[at]!.source, source));
    if (first === undefined) {
      firsts.set(source, index);
      if (source.includes("*")) wildcards.push(index);
      return [];
    }
    const matched = /^\*+$/.test(from[first]!.source) ? "every source" : "the same sources";
    return [shadowed(path, index, first, matched)];
  });
}
