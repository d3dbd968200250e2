/** Turns the arguments of `init` into a configuration and a certificate request. */
import { isIP } from "node:net";
import { isAbsolute, join, relative, sep } from "node:path";
import { DEFAULT_ADMIN } from "../../admin/address.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { isLoopback } from "../../../base/util/loopback.ts";
import { plainCommand } from "../../../base/util/shell.ts";
import { parseHostPort } from "../../../core/config/settings/address.ts";
import { PLAIN_NAME } from "../../../core/config/settings/fields.ts";
import type { TlsRole } from "../../../core/net/tls/x509/certificate.ts";
import { caArguments, type CaFlags } from "../certs/authority.ts";
import { parseName, parseNames } from "../certs/names.ts";
import { ArgumentError } from "../certs/setup_error.ts";
import { exists, realPath } from "../certs/write_files.ts";
import * as defaults from "./defaults.ts";
import { type Neighbour, neighboursOf, receiverMismatch, unusedAdminPort } from "./neighbours.ts";
import { edgeConfig, receiverConfig, type Site, STANDALONE } from "./templates.ts";
import type { AltName } from "../../../core/net/tls/sign.ts";

/** The flags of every form of `init`. */
export interface OutputFlags {
  readonly dir?: string;
  readonly force?: boolean;
  readonly stdout?: boolean;
}

export interface SiteFlags extends OutputFlags, CaFlags {
  readonly admin?: string;
  readonly tls?: string;
  readonly trustDomain?: string;
}

export interface EdgeFlags extends SiteFlags {
  readonly receiver?: string;
}

export interface ReceiverFlags extends SiteFlags {
  readonly host?: readonly string[];
  readonly xdsHost?: string;
}

export interface InitPlan {
  readonly folder: string;
  readonly config: string;
  /** Completes "Wrote FILE: ". */
  readonly description: string;
  /** The certificate to issue into the TLS folder, if any. */
  readonly certificate?: { readonly names: readonly AltName[]; readonly role: TlsRole };
  /** The address that istiod dials, if the receiver is reachable for it. */
  readonly xds?: string;
  /** The command that writes the receiver of an edge. */
  readonly addReceiver?: string;
  /** How to change an existing configuration instead of replacing it. */
  readonly editHint?: string;
  /** Lines that follow the description. */
  readonly notes?: readonly string[];
  readonly warning?: string | undefined;
  /** Descriptions, each with its command. */
  readonly next: readonly (readonly [string, string])[];
}

/** As for a DNS label. The name is also a folder and a part of a SPIFFE ID. */
const MAX_NAME = 63;

export function planStandalone({ dir: folder = "." }: OutputFlags): InitPlan {
  return {
    folder,
    config: STANDALONE,
    description: "one example service, served on 127.0.0.1:15010",
    next: [
      ["Start it", withConfig(folder)],
      ["In another terminal, see its state", withConfig(folder, "status")],
    ],
  };
}

export async function planEdge(name: string, flags: EdgeFlags): Promise<InitPlan> {
  const folder = folderOf(name, flags);
  const { host, port } = parseReceiver(flags.receiver ?? "127.0.0.1");
  const address = formatHostPort(host, port);
  const id = parseName(`${edgePrefix(flags)}${name}`);
  const neighbours = neighboursOf(folder);
  // An edge with a remote receiver is meant for another machine, where the default port is free.
  const site = edgeSiteOf(name, folder, isLoopback(host) ? neighbours : [], flags);
  const plan = {
    folder,
    config: edgeConfig(site, address),
    notes: adminNotes(site, flags),
    description: `an edge that pushes to ${address}`,
    editHint: "to only change the receiver, edit `address` under `sinks` in that file",
    next: [
      [
        isLoopback(host) ? "Start it" : `Copy ${folder} to the edge's machine, and start it there`,
        withConfig(folder),
      ],
      ["Test its connection", withConfig(folder, "check")],
    ] as const,
  };
  if (flags.tls !== undefined) return { ...plan, warning: missingTls(flags) };
  const warning = await receiverMismatch(neighbours, host, id.value);
  const addReceiver = plainCommand("init", "receiver", "--host", host, ...sharedArguments(flags));
  return { ...plan, certificate: { names: [id], role: "client" }, addReceiver, warning };
}

export function planReceiver(name: string, flags: ReceiverFlags): InitPlan {
  const folder = folderOf(name, flags);
  const hosts = (flags.host ?? ["127.0.0.1", "localhost"]).map((one) => parseHost(one, "--host"));
  const xdsHost = flags.xdsHost === undefined ? undefined : dialled(flags.xdsHost, "--xds-host");
  const addresses = {
    receive: bindAddress(hosts, defaults.RECEIVE_PORT),
    listen: bindAddress(xdsHost === undefined ? [] : [xdsHost], defaults.XDS_PORT),
    tunnel: flags.host === undefined && xdsHost === undefined ? "127.0.0.1" : undefined,
  };
  const adminPort = unusedAdminPort(defaults.RECEIVER_ADMIN_PORT, neighboursOf(folder));
  const site = siteOf(name, folder, adminPort, flags);
  const names = parseNames([...hosts, ...xdsHost === undefined ? [] : [xdsHost]]);
  const receiver = hosts[0]!.replace("*", "receiver");
  const addEdge = plainCommand(
    "init",
    "edge",
    "edge-1",
    "--receiver",
    receiver,
    ...sharedArguments(flags),
  );
  const isIssuing = flags.tls === undefined;
  return {
    folder,
    config: receiverConfig(
      site,
      addresses,
      `${edgePrefix(flags)}*`,
      flags.trustDomain ?? defaults.TRUST_DOMAIN,
    ),
    description: `a receiver, for edges on ${addresses.receive} and istiod on ${addresses.listen}`,
    editHint: "to only change its ports, edit `address` under `receive` or `listen` in that file",
    notes: receiverNotes(hosts, xdsHost),
    warning: missingTls(flags),
    ...isIssuing && { certificate: { names, role: "server" } },
    ...xdsHost !== undefined && { xds: formatHostPort(xdsHost, defaults.XDS_PORT) },
    next: [
      [
        "Invite each site, with a name of its own",
        withConfig(folder, "invite", "fra", "--namespace", "shop"),
      ],
      ...isIssuing ? [["Or create an edge's files here, to copy them", addEdge] as const] : [],
      ["Start the receiver", withConfig(folder)],
      ["In another terminal, see its edges", withConfig(folder, "status")],
    ],
  };
}

/** Gives the edge the default admin port, unless one of `neighbours` has it. */
export function edgeSiteOf(
  name: string,
  folder: string,
  neighbours: readonly Neighbour[],
  flags: SiteFlags,
): Site {
  const adminPort = unusedAdminPort(parseHostPort(DEFAULT_ADMIN)!.port, neighbours);
  return siteOf(name, folder, adminPort, flags);
}

export function adminNotes({ admin }: Site, flags: SiteFlags): string[] {
  if (admin === DEFAULT_ADMIN || flags.admin !== undefined) return [];
  return [`Its admin address is ${admin}, because a configuration beside it has the default one.`];
}

/** Returns `--dir`, or else the name. Throws if the name is invalid. */
export function folderOf(name: string, { dir }: OutputFlags): string {
  if (PLAIN_NAME.test(name) && name.length <= MAX_NAME && !/^[\d.]+\.\d+$/.test(name)) {
    return dir ?? name;
  }
  throw new ArgumentError(
    `${JSON.stringify(name)} is not a valid name`,
    `use up to ${MAX_NAME} letters and digits, with -, _ or . in between; --dir sets the folder`,
  );
}

function siteOf(name: string, folder: string, adminPort: number, flags: SiteFlags): Site {
  const { admin = `127.0.0.1:${adminPort}`, tls } = flags;
  if (tls === undefined) return { name, admin, tls: defaults.TLS_FOLDER };
  const path = isAbsolute(tls) ? tls : relative(realPath(folder), realPath(tls)) || ".";
  return { name, admin, tls: path.replaceAll(sep, "/") };
}

/** An absolute path may well exist only on the machine that will run the configuration. */
function missingTls({ tls }: SiteFlags): string | undefined {
  if (tls === undefined || isAbsolute(tls) || exists(tls)) return undefined;
  return `${tls} does not exist; put tls.crt, tls.key and ca.crt there before you start`;
}

function edgePrefix({ trustDomain = defaults.TRUST_DOMAIN }: SiteFlags): string {
  if (/^[a-z\d_-]+(?:\.[a-z\d_-]+)*$/.test(trustDomain) && trustDomain.length <= 253) {
    return `spiffe://${trustDomain}/edge/`;
  }
  throw new ArgumentError(
    `${JSON.stringify(trustDomain)} is not a valid trust domain`,
    "use a lower-case name such as example.org, without spiffe://",
  );
}

export function parseReceiver(
  text: string,
  flag = "--receiver",
): { readonly host: string; readonly port: number } {
  const { host, port } = parseHostPort(text) ?? { host: text, port: defaults.RECEIVE_PORT };
  return { host: dialled(host, flag), port };
}

/** Returns a normalized DNS name or IP address. */
function parseHost(text: string, flag: string): string {
  const { type, value } = parseName(text);
  if (type !== "url") return value;
  throw new ArgumentError(`${flag} cannot be a SPIFFE ID`, "use a DNS name or an IP address");
}

function dialled(text: string, flag: string): string {
  const host = parseHost(text, flag);
  if (!host.includes("*")) return host;
  throw new ArgumentError(`${flag} cannot be a wildcard`, "use the name that is dialled");
}

/** A port is open to other machines only if one of the `hosts` that are dialled requires it. */
function bindAddress(hosts: readonly string[], port: number): string {
  // A name may resolve to either IP version, and an empty host listens on both.
  if (!hosts.every(isLoopback)) return formatHostPort("", port);
  return formatHostPort(hosts.find((host) => isIP(host) !== 0) ?? "127.0.0.1", port);
}

/** Returns the arguments that an edge and its receiver must both have. */
function sharedArguments(flags: SiteFlags): string[] {
  const { trustDomain } = flags;
  return [...caArguments(flags), ...trustDomain ? ["--trust-domain", trustDomain] : []];
}

function withConfig(folder: string, ...command: string[]): string {
  const path = join(folder, defaults.CONFIG_FILE);
  // The folder may be copied from Windows to Linux, and both accept slashes.
  return plainCommand(...command, "--config", isAbsolute(path) ? path : path.replaceAll(sep, "/"));
}

function receiverNotes(hosts: readonly string[], xdsHost: string | undefined): string[] {
  const route = "If istiod runs in Kubernetes, prefer the Helm chart to xds://.";
  if (xdsHost !== undefined) return [route];
  if (hosts.every(isLoopback)) return [];
  return [
    "Only an istiod on the same machine can connect. For another, add --xds-host and --force.",
    route,
  ];
}
