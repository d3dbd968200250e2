/** Determines the kind of a manifest. The loader has already skipped other projects' objects. */
import { describe, didYouMean } from "../../../base/model/describe.ts";
import { type Kind, kindByName, KINDS } from "../../../base/model/kind.ts";
import { quote } from "../rules/names.ts";
import type { RuleViolation } from "../rules/rule.ts";

/** A supported kind, or the reason why the manifest is not supported. */
export type KindResult =
  | { readonly kind: Kind }
  | { readonly problem: RuleViolation };

/** Resolves a manifest's `apiVersion` and `kind` to a supported kind. */
export function identifyKind(apiVersion: unknown, kind: unknown): KindResult {
  if (apiVersion === undefined && kind === undefined) {
    const hint = "for example apiVersion: networking.istio.io/v1, kind: VirtualService";
    return failure("kind", "`apiVersion` and `kind` are missing", hint);
  }
  if (kind === undefined && apiVersion === "v2") {
    const hint = "load the output of `helm template` instead of the chart";
    return failure("apiVersion", "this is the Chart.yaml of a Helm chart, not a manifest", hint);
  }
  if (typeof kind !== "string" || kind === "") {
    return failure(
      "kind",
      `\`kind\` must be the name of a kind, not ${describe(kind)}`,
      supportedKindsHint(),
    );
  }
  if (typeof apiVersion !== "string" || apiVersion === "") {
    const known = kindByName(kind);
    const message = apiVersion === undefined || apiVersion === null
      ? "`apiVersion` is required"
      : `\`apiVersion\` must be a string, not ${describe(apiVersion)}`;
    return failure("apiVersion", message, known && `use ${newestApiVersion(known)}`);
  }
  const slash = apiVersion.indexOf("/");
  const group = slash < 0 ? "" : apiVersion.slice(0, slash);
  const known = kindByName(kind);
  if (known === undefined) return unknownKind(kind, group);
  if (group !== known.group) return wrongGroup(apiVersion, known);
  const version = apiVersion.slice(slash + 1);
  if (known.versions.includes(version)) return { kind: known };
  const message = `${kind} has no version ${quote(version)}`;
  const versions = known.versions.map((one) => `${known.group}/${one}`);
  return failure("apiVersion", message, `use ${versions.join(" or ")}`);
}

function unknownKind(kind: string, group: string): KindResult {
  const name = group === "" ? kind : `${kind}.${group}`;
  const message = `unsupported kind ${quote(name)}`;
  const hint = didYouMean(kind, KINDS.map((one) => one.kind)) ?? supportedKindsHint();
  return failure("kind", message, hint);
}

function wrongGroup(apiVersion: string, known: Kind): KindResult {
  const { kind } = known;
  if (apiVersion === known.group) {
    const message = `${quote(apiVersion)} has no version`;
    return failure("apiVersion", message, `use ${newestApiVersion(known)}`);
  }
  const message = `${kind} belongs to the API group ${known.group}, not ${quote(apiVersion)}`;
  return failure("apiVersion", message, `use ${newestApiVersion(known)}`);
}

function newestApiVersion({ group, versions }: Kind): string {
  return `${group}/${versions[0]}`;
}

function supportedKindsHint(): string {
  return `supported kinds: ${KINDS.map(({ kind }) => kind).join(", ")}`;
}

function failure(key: string, message: string, hint: string | undefined): KindResult {
  return { problem: { path: [key], message, ...(hint === undefined ? {} : { hint }) } };
}
