/** Implements `pinnace invite`. */
import { randomBytes } from "node:crypto";
import { sha256 } from "../../../base/util/sha256.ts";
import { type Machine, slotOf } from "../../../base/model/machines.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { isLoopback } from "../../../base/util/loopback.ts";
import { plainCommand } from "../../../base/util/shell.ts";
import { expandAddress } from "../../../core/config/settings/expand_address.ts";
import { parseDuration } from "../../../core/config/settings/units.ts";
import { createEnrolmentCa } from "../../../sites/enrol/issuer.ts";
import type { Profile } from "../../../sites/enrol/profile.ts";
import { editRecord, readRecord, type SiteRecord, sourceOf } from "../../../sites/enrol/record.ts";
import { formatToken } from "../../../sites/enrol/token.ts";
import { formatCertDate } from "../../../core/net/tls/format_date.ts";
import { certificateNames, matchesHostname } from "../../../core/net/tls/identity.ts";
import { certificatesToPem } from "../../../core/net/tls/pem.ts";
import { certificatesOf } from "../../../core/net/tls/tls_files.ts";
import { trustStore, verifyChain } from "../../../core/net/tls/x509/verify_chain.ts";
import { DAY } from "../certs/defaults.ts";
import { ArgumentError, linesToText, SetupError } from "../certs/setup_error.ts";
import { EDGE_KINDS } from "../init/defaults.ts";
import { folderOf, parseReceiver } from "../init/plan.ts";
import { safeJson, type Screens } from "../output/terminal.ts";
import { grantWarnings } from "./grant_warnings.ts";
import { checkGrantable, describeGrants, type GrantFlags, grantsOf } from "./grants.ts";
import { inheritedTunnel, invitedMachine, type MachineFlags } from "./invited_machine.ts";
import { adviseOnMeshes, describeAdvice } from "./mesh_advice.ts";
import { type Receiver, receiverArguments, type ReceiverFlags, withReceiver } from "./receiver.ts";
import { readDialledPort } from "./service_port.ts";
import { recordWithdrawals } from "./withdrawal.ts";
import { parseCertificate } from "../../../core/net/tls/x509/certificate.ts";

export interface InviteFlags extends ReceiverFlags, GrantFlags, MachineFlags {
  readonly address?: string;
  readonly tunnel?: boolean;
  readonly expires?: string;
  readonly format?: string;
}

const MAX_DAYS = 90;

const CLUSTER_NAME = /^[^.:]+$|\.svc(?:\.cluster\.local)?$/;

/** Stores an invitation, which replaces any unused one of its machine, and prints its token. */
export function invite(name: string, flags: InviteFlags): Promise<number> {
  return withReceiver(flags, async (receiver, { out, err }) => {
    const { store, trustDomain } = receiver;
    const source = sourceOf(folderOf(name, {}), trustDomain);
    const known = await readRecord(store, source);
    const machine = invitedMachine(name, known, flags);
    const grants = machine ? known.grants! : grantsOf(flags);
    const now = Date.now();
    const expires = now + lifetimeOf(flags);
    await checkGrantable(flags, receiver);
    const profile = await receiver.profile();
    refuseOwnName(name, source, profile, receiver);
    const isAsked = flags.tunnel === true;
    const hasTunnel = machine
      ? await inheritedTunnel(name, known, isAsked, profile, receiver)
      : isAsked;
    const tunnel = hasTunnel || undefined;
    if (tunnel) requireTunnels(profile, receiver);
    const dialled = flags.address ?? (machine && known.sink?.address);
    const address = await addressOf(dialled, profile, receiver, err);
    const advice = await adviseOnMeshes(receiver, grants, hasTunnel);
    const secret = randomBytes(32).toString("base64url");
    const ca = await pinOf(profile, now);
    const token = formatToken({ address, source, ca, secret, tunnel, machine });
    if (await store.readAuthority() === undefined) {
      await store.writeAuthority(await createEnrolmentCa(now), { replace: false });
    }
    const invitation = { secretHash: sha256(secret), expires };
    const record = await editRecord(store, source, (before) => {
      if (invitedMachine(name, before, flags) !== machine) {
        throw new SetupError(`the record of ${name} has just changed`, "run the command again");
      }
      if (machine === "second") return { ...before, second: { ...before.second, invitation } };
      const granted = machine ? before.grants! : recordWithdrawals(before.grants, grants);
      const sink = { address, tunnel: hasTunnel };
      // An invitation of the whole site also replaces an unused one for a second machine.
      const second = machine && before.second;
      return { ...before, second, invitation: { ...invitation, grants: granted, sink } };
    });
    await err.write(describeReplacement(name, record, machine));
    if (machine === undefined) await err.write(describeMissingKinds(grants.kinds));
    const printed = advice.filter(({ status }) => flags.format !== "json" || status === "warning");
    await err.write(printed.map(describeAdvice).join(""));
    await err.write(await grantWarnings(flags, receiver));
    const command = plainCommand("join", token, "--dir", name);
    const invited = machine ? `the ${machine} machine of ${source}` : source;
    const json = {
      source,
      machine,
      address,
      expires: new Date(expires),
      grants,
      tunnel,
      token,
      command,
      ...(advice.length > 0 && { advice }),
    };
    await out.write(
      flags.format === "json" ? `${safeJson(json, 2)}\n` : linesToText([
        `Invited ${invited} to ${address}, with ${describeGrants(grants)}.`,
        ...tunnel ? ["The mesh will reach its services through a tunnel."] : [],
        `The token works once, until ${formatCertDate(expires)}. Keep it secret.`,
        "",
        machine ? "On that machine, run:" : "On the edge, run:",
        `  ${command}`,
        "",
        ...nextStep(name, machine, flags),
      ]),
    );
  });
}

function describeReplacement(name: string, record: SiteRecord, machine?: Machine): string {
  if (slotOf(record, machine ?? "first").credential === undefined) return "";
  return machine
    ? `warning: the ${machine} machine of ${name} has already joined; this token will replace its key\n`
    : `warning: ${name} has already joined; this token will replace its key, and its grants ` +
      `(${describeGrants(record.grants!)})\n`;
}

function nextStep(name: string, machine: Machine | undefined, flags: InviteFlags): string[] {
  const receiver = receiverArguments(flags);
  return machine
    ? [
      "Once it runs with the site's files, see both machines from here:",
      `  ${plainCommand("fleet", name, ...receiver)}`,
    ]
    : [
      "Once the edge runs with its services, test one of them from here:",
      `  ${plainCommand("ping", "SERVICE", ...receiver)}`,
    ];
}

/** `join` makes the name the site's `instance`, and a receiver refuses a source with its own. */
function refuseOwnName(
  name: string,
  source: string,
  { chain }: Profile,
  { instance }: Receiver,
): void {
  const { uris } = certificateNames(trustStore(chain)[0]!);
  if (name !== instance && !uris.includes(source)) return;
  throw new ArgumentError(`${name} is the receiver's own name`, "choose another for the site");
}

function describeMissingKinds(kinds: readonly string[]): string {
  const flags = EDGE_KINDS.filter((kind) => !kinds.includes(kind)).map((kind) => `--kind ${kind}`);
  if (flags.length === 0) return "";
  return "warning: --kind replaces the default kinds, which `services` may need; " +
    `to keep them, invite again and add ${flags.join(" ")}\n`;
}

function requireTunnels({ tunnel }: Profile, { cluster }: Receiver): void {
  if (tunnel) return;
  throw new SetupError("the receiver does not accept tunnels", [
    cluster === undefined
      ? "add `tunnel: { address: ITS_IP, ports: 21000-21999 }` under `receive`, and restart it"
      : "set tunnel.enabled=true in the chart's values file, repeat `helm upgrade`, and wait " +
        "until all pods are replaced",
    "or omit --tunnel, if the mesh has a route to the site's endpoints",
  ]);
}

function lifetimeOf({ expires = "24h" }: InviteFlags): number {
  const lifetime = parseDuration(expires) ?? 0;
  if (lifetime >= 1000 && lifetime <= MAX_DAYS * DAY) return Math.round(lifetime);
  throw new ArgumentError("--expires is not valid", `use a duration from 1s to ${MAX_DAYS}d`);
}

async function addressOf(
  address: string | undefined,
  { chain }: Profile,
  { listensOn, cluster }: Receiver,
  err: Screens["err"],
): Promise<string> {
  const names = certificateNames(trustStore(chain)[0]!);
  const hosts = hostsInOrder(trustStore(chain)[0]!);
  if (address !== undefined) {
    const { host, port } = parseReceiver(address, "--address");
    if (matchesHostname(names, host)) return formatHostPort(host, port);
    throw new SetupError(
      `the receiver's certificate is for ${hosts.join(", ")}, not for ${host}`,
      "use one of these with --address, or reissue the certificate",
    );
  }
  const external = hosts.find(isExternal) ?? hosts.find((one) => !one.includes("*"));
  if (cluster !== undefined && external !== undefined) {
    const { port, doubt } = await readDialledPort(cluster);
    const remedy = `unless sites dial port ${port}, invite again with --address HOST:PORT`;
    if (doubt !== undefined) await err.write(`warning: ${doubt}; ${remedy}\n`);
    return formatHostPort(external, port);
  }
  const bound = listensOn === undefined ? undefined : expandAddress(listensOn);
  if (bound?.ok && bound.port !== 0) {
    const host = hosts.find((one) => isLoopback(one) === isLoopback(bound.host)) ?? hosts[0];
    if (host !== undefined && !host.includes("*")) return formatHostPort(host, bound.port);
  }
  throw new ArgumentError(
    "--address is required",
    `give the HOST:PORT that the site dials; the certificate is for ${hosts.join(", ")}`,
  );
}

function isExternal(host: string): boolean {
  return !isLoopback(host) && !host.includes("*") && !CLUSTER_NAME.test(host);
}

/** `init receiver` puts the hosts that edges dial before the one that istiod dials. */
function hostsInOrder(leaf: Uint8Array): string[] {
  const parsed = parseCertificate(leaf);
  const names = typeof parsed === "string" ? [] : parsed.altNames ?? [];
  return names.flatMap(({ dNSName, iPAddress }) => dNSName ?? iPAddress ?? []);
}

/** Returns the hash of the CA that verifies the receiver. */
async function pinOf({ chain, cas }: Profile, now: number): Promise<string> {
  for (const one of certificatesOf(cas, "the receiver's CA file")) {
    const policy = { ca: certificatesToPem([one]), role: "server", now } as const;
    if (await verifyChain(trustStore(chain), policy) === undefined) return sha256(one.raw);
  }
  throw new SetupError("no CA in the receiver's CA file verifies its own certificate", [
    "if the certificate has expired, renew it",
    "if another CA issued it, name that CA's file in `receive.enrol.serverCa`",
  ]);
}
