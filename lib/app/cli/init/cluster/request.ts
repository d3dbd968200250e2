/** Validates the flags of `pinnace init cluster`. */
import ipaddr from "ipaddr.js";
import { matchesAny } from "../../../../base/util/pattern.ts";
import type { CaFlags } from "../../certs/authority.ts";
import { ArgumentError } from "../../certs/setup_error.ts";
import { RECEIVER_NAMESPACE } from "../defaults.ts";
import { SYSTEM_NAMESPACES } from "../../../../base/model/grants.ts";
import { type OutputFlags, parseReceiver } from "../plan.ts";

export interface InitClusterFlags extends CaFlags, OutputFlags {
  readonly host: string;
  readonly namespace: readonly string[];
  readonly image: string;
  readonly serviceRange?: readonly string[];
  readonly receiverNamespace?: string;
  readonly kubeconfig?: string;
  readonly context?: string;
}

/** The chart's value `image`. */
export interface Image {
  readonly repository: string;
  readonly tag?: string;
  readonly digest?: string;
}

export interface ClusterRequest {
  readonly host: string;
  readonly port: number;
  readonly namespaces: readonly string[];
  readonly receiverNamespace: string;
  readonly image: Image;
  readonly serviceRanges: readonly string[];
  readonly folder: string;
}

const NAMESPACE = /^(?!-)[a-z\d-]{1,63}(?<!-)$/;

/** The grammar is that of https://pkg.go.dev/github.com/distribution/reference. */
const IMAGE = /^(.{1,255}?)(?::(\w[\w.-]{0,127}))?(?:@(sha256:[a-f\d]{64}))?$/;
const REGISTRY = /^(?:[a-z\d][a-z\d.-]*|\[[a-f\d:]+\])(?::\d+)?\//i;
const PATH = /^[a-z\d]+(?:(?:[./_]|__|-+)[a-z\d]+)*$/;

/** Throws an {@link ArgumentError}. */
export function parseRequest(flags: InitClusterFlags): ClusterRequest {
  if (flags.force) throw new ArgumentError("`init cluster` overwrites nothing", "omit --force");
  const { receiverNamespace = RECEIVER_NAMESPACE } = flags;
  const namespaces = [...new Set(flags.namespace)];
  for (const name of [receiverNamespace, ...namespaces]) checkNamespace(name);
  if (namespaces.includes(receiverNamespace)) {
    throw new ArgumentError(
      `sites cannot have the receiver's own namespace, ${receiverNamespace}`,
      "--namespace is for the sites' services, and --receiver-namespace for the receiver",
    );
  }
  const { host, port } = parseReceiver(flags.host, "--host");
  if (port < 1 || port > 65_535) {
    throw new ArgumentError(`--host cannot have the port ${port}`, "use one from 1 to 65535");
  }
  return {
    host,
    port,
    namespaces,
    receiverNamespace,
    image: parseImage(flags.image),
    serviceRanges: (flags.serviceRange ?? []).map(parseRange),
    folder: flags.dir ?? ".",
  };
}

function checkNamespace(name: string): void {
  if (!NAMESPACE.test(name)) {
    throw new ArgumentError(
      `${JSON.stringify(name)} is not a valid namespace`,
      "use up to 63 lower-case letters, digits and '-'; for several, repeat --namespace",
    );
  }
  if (matchesAny(SYSTEM_NAMESPACES, name)) {
    const message = `the objects in the namespace ${name} affect the whole mesh or cluster`;
    throw new ArgumentError(message, "choose another namespace");
  }
}

function parseImage(text: string): Image {
  const [, repository = "", tag, digest] = IMAGE.exec(text) ?? [];
  if (PATH.test(repository.replace(REGISTRY, ""))) {
    return { repository, ...(tag && { tag }), ...(digest && { digest }) };
  }
  throw new ArgumentError(
    `${JSON.stringify(text)} is not a valid image`,
    "use the name that you pushed, in lower case, such as registry.example.org/pinnace",
  );
}

function parseRange(text: string): string {
  if (ipaddr.IPv4.isValidCIDRFourPartDecimal(text) || ipaddr.IPv6.isValidCIDR(text)) return text;
  const hint = "write it as in 10.96.0.0/12; for several, repeat --service-range";
  throw new ArgumentError(`${JSON.stringify(text)} is not a valid range`, hint);
}
