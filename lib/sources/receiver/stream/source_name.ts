/**
 * A source's objects and permissions belong to its name, so nobody else may claim that name. This
 * file takes the name from the source's certificate, then its token, then its instance header or
 * address if authentication is optional. It then looks up the source's permissions.
 */
import { isIP } from "node:net";
import { bearerName, bearerToken } from "../../../base/model/access.ts";
import { sourceRule } from "../../../base/model/identity_pattern.ts";
import { INSTANCE_HEADER, RESUMES_HEADER } from "../../../base/model/stream_headers.ts";
import type { SourceRule } from "../../../base/model/settings.ts";
import type { PushStream } from "../../../core/net/grpc/push_stream.ts";
import type { TokenIndex } from "../../../core/net/auth/token_index.ts";
import { unmapAddress } from "../../../base/util/host_port.ts";
import type { PeerIdentity } from "../../../core/net/http2/filter.ts";
import type { TunnelVerdict } from "../../../sites/tunnel/transport/hub.ts";
import { REFUSAL_PHRASES } from "../../../base/model/wire_phrases.ts";

/** How a source's name was established. The first four methods are authenticated. */
export type NamedBy = "uri" | "dns" | "token" | "jwt" | "instance" | "address";

export interface NamingOptions {
  /** Returns the current tokens. Called for each stream, because tokens change. */
  readonly tokens: () => TokenIndex;
  /** Whether a source may connect without a certificate or token. */
  readonly allowUnauthenticated: boolean;
  /** The first matching rule applies. If empty, every source may write everything. */
  readonly from: readonly SourceRule[];
}

/** A source's identity and permissions, or the reason for denying it. */
export type SourceNaming =
  | {
    readonly kind: "named";
    readonly name: string;
    readonly by: NamedBy;
    /** The instance name that the source reports, however it was named. */
    readonly instance?: string;
    /** Whether the source declares support for `initial_resource_versions`. */
    readonly resumes: boolean;
    /** Patterns of the namespaces that the source may write to. Empty allows all. */
    readonly namespaces: readonly string[];
    /** The kinds that the source may push. Absent allows all. */
    readonly kinds?: readonly string[];
  }
  | {
    readonly kind: "denied";
    readonly code: "UNAUTHENTICATED" | "PERMISSION_DENIED";
    /** The reason, for the source's operator. */
    readonly message: string;
  };

/** Identifies the source of a stream, or returns the reason for denying it. */
export function nameSource(
  stream: Pick<PushStream, "peer" | "metadata">,
  options: NamingOptions,
): SourceNaming {
  const instance = stream.metadata[INSTANCE_HEADER]?.[0];
  const tokens = options.tokens();
  const instanceError = instance === undefined ? undefined : checkInstance(instance, tokens);
  const found = authenticatedName(stream, tokens) ??
    unauthenticatedName(stream, instance, instanceError, options);
  if ("kind" in found) return found;
  const rule = sourceRule(options.from, found.name, found.by);
  if (rule === undefined) {
    return denied("PERMISSION_DENIED", `${found.name}: ${NOT_ALLOWED}`);
  }
  const reported = instance === undefined || instanceError !== undefined ? {} : { instance };
  const resumes = stream.metadata[RESUMES_HEADER]?.[0] === "1";
  const { namespaces, kinds } = rule;
  return { kind: "named", ...found, ...reported, resumes, namespaces, ...(kinds && { kinds }) };
}

/** Names the source of a tunnel, which only a certificate can do, under the rules for streams. */
export function nameTunnel(identity: PeerIdentity, from: readonly SourceRule[]): TunnelVerdict {
  const found = nameInCertificate(identity);
  if (found === undefined) {
    return { refused: `${REFUSAL_PHRASES.clientCertificate} has no SPIFFE ID or DNS name` };
  }
  if ("kind" in found) return { refused: found.message };
  const { name, by } = found;
  return sourceRule(from, name, by) ? { source: name } : { refused: `${name}: ${NOT_ALLOWED}` };
}

interface Name {
  readonly name: string;
  readonly by: NamedBy;
}

type Denied = Extract<SourceNaming, { kind: "denied" }>;

const NOT_ALLOWED =
  `this source is not allowed by the receiver's ${REFUSAL_PHRASES.unknownSource} setting`;

const CREDENTIALS_REQUIRED = "this receiver requires a client certificate or a token " +
  "(authorization: Bearer …), but neither was sent";

function authenticatedName(
  { peer, metadata }: Pick<PushStream, "peer" | "metadata">,
  tokens: TokenIndex,
): Name | Denied | undefined {
  const certified = peer.identity && nameInCertificate(peer.identity);
  if (certified !== undefined) return certified;
  const { bearer } = peer.grant ?? {};
  if (bearer?.by === "jwt") return { name: bearerName(bearer), by: "jwt" };
  const token = bearerToken(metadata["authorization"]?.[0]);
  // If no tokens are configured, ignore any that is sent, for example by a proxy.
  if (token === undefined || tokens.isEmpty) return undefined;
  const owner = tokens.ownerOf(token);
  if (owner !== undefined) return { name: owner, by: "token" };
  return denied("UNAUTHENTICATED", "unknown token");
}

export function nameInCertificate({ uris, dnsNames }: PeerIdentity): Name | Denied | undefined {
  const uri = uris.find((one) => one.startsWith("spiffe://"));
  if (uri !== undefined) return certificateName(uri, "uri");
  return dnsNames[0] === undefined ? undefined : certificateName(dnsNames[0], "dns");
}

/** Accepts a name from a certificate, unless it would garble logs and other output. */
function certificateName(name: string, by: NamedBy): Name | Denied {
  if (name.length <= MAX_CERTIFICATE_NAME && PRINTABLE.test(name)) return { name, by };
  return denied(
    "PERMISSION_DENIED",
    `the name in ${REFUSAL_PHRASES.clientCertificate} is too long or not printable ASCII`,
  );
}

/** The maximum length of a SPIFFE ID, in characters. */
const MAX_CERTIFICATE_NAME = 2048;

const PRINTABLE = /^[\x21-\x7e]+$/;

function unauthenticatedName(
  { peer }: Pick<PushStream, "peer">,
  instance: string | undefined,
  instanceError: string | undefined,
  { allowUnauthenticated }: NamingOptions,
): Name | Denied {
  if (!allowUnauthenticated) return denied("UNAUTHENTICATED", CREDENTIALS_REQUIRED);
  if (instance === undefined) {
    return { name: unmapAddress(peer.address), by: "address" };
  }
  if (instanceError !== undefined) {
    return denied("PERMISSION_DENIED", `${INSTANCE_HEADER} ${instanceError}`);
  }
  return { name: instance, by: "instance" };
}

/**
 * Returns the problem with a reported instance name. It must not resemble an authenticated name.
 */
function checkInstance(
  instance: string,
  tokens: TokenIndex,
): string | undefined {
  if (instance.includes("://")) return "must not be a URI";
  if (instance.length > 253 || !/^[A-Za-z0-9](?:[\w.-]*[A-Za-z0-9])?$/.test(instance)) {
    return "must be at most 253 letters, digits, '-', '_' and '.', " +
      "starting and ending with a letter or digit";
  }
  if (isIP(instance) !== 0) return "must not be an IP address";
  return tokens.has(instance)
    ? `is the ${REFUSAL_PHRASES.tokenName}, but that token was not sent`
    : undefined;
}

function denied(code: Denied["code"], message: string): Denied {
  return { kind: "denied", code, message };
}
