/**
 * Gives the warnings that an instance adds to those of the loader once it runs, as far as they need
 * no peer. Each comes from the code that the daemon uses; this file only places them.
 */
import { systemClock } from "../../../base/util/clock.ts";
import { toFinding, warning } from "../../../core/config/problem.ts";
import { expandAddress } from "../../../core/config/settings/expand_address.ts";
import { ClientCertificates, clientUses } from "../../daemon/client_certificates.ts";
import { expiryConditions } from "../../daemon/fleet/webhook_alerts.ts";
import { LARGE_RESPONSE, largeKindsOf } from "../../daemon/large_responses.ts";
import { rangeFindings } from "../../daemon/mesh_ranges.ts";
import { CAPTURED_PORT_RULE, MisdirectedTraffic } from "../../daemon/misdirected_traffic.ts";
import { EXPOSURE_WARNINGS } from "../../daemon/telemetry/port_log.ts";
import { keyOf } from "../../../base/model/blocks.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { Settings } from "../../../base/model/settings.ts";
import { exposuresOf } from "../../../core/net/listen/listeners.ts";
import { EXPIRES_SOON } from "../../../core/net/tls/tls_server.ts";
import { portOf } from "../../../sources/receiver/stream/listener.ts";
import { meshNetworkOf } from "../../../sources/grants/mesh_network.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { snapshotOf } from "../config_snapshot.ts";
import type { ReadConfig } from "../read_config.ts";
import { READ_TIMEOUT } from "./file_findings.ts";
import { ownersByKey, place } from "./mesh/entries.ts";
import { SIDECAR_PORT_RULE } from "./mesh/sidecar.ts";

/** `ofMesh` are the findings of `--as`, which are not repeated. */
export async function runningFindings(
  read: ReadConfig,
  ofMesh: readonly Finding[],
): Promise<Finding[]> {
  const snapshot = snapshotOf(read);
  if (snapshot === undefined) return [];
  const { settings } = snapshot;
  const captured = new Set(
    ofMesh.filter(({ rule }) => rule === SIDECAR_PORT_RULE).map(({ subject }) => subject),
  );
  const isRepeat = ({ rule, subject }: Finding) =>
    rule === CAPTURED_PORT_RULE && captured.has(subject);
  const ofSettings = [
    ...exposureFindings(settings),
    ...rangeFindings(settings, meshNetworkOf(settings), () => false)
      .map((finding) => ({ ...finding, path: ["receive"] })),
    ...await certificateFindings(settings, read.folder),
    ...largeKindsOf(snapshot).map(({ kind }) => ({ ...LARGE_RESPONSE, subject: kind })),
  ];
  return [
    ...objectFindings(read, snapshot).filter((finding) => !isRepeat(finding)),
    ...ofSettings.map((finding) => placeInSettings(read, finding)),
  ];
}

function objectFindings(read: ReadConfig, snapshot: Snapshot): Finding[] {
  const found = new MisdirectedTraffic().allFindings(snapshot);
  const owners = found.length === 0 ? undefined : ownersByKey(read);
  return found.map(({ kind, finding }) => {
    const owner = owners!.get(keyOf({ kind, name: finding.subject! }));
    const addressKey = kind === SERVICE_ENTRY ? "endpoints" : "address";
    const path = [finding.rule === CAPTURED_PORT_RULE ? "ports" : addressKey];
    return owner === undefined ? finding : place(read, owner, { ...finding, path });
  });
}

/** The loader refuses plaintext without `insecure`, and an address that it cannot expand. */
function exposureFindings({ listen, receive }: Settings): Finding[] {
  const ports = [
    ...listen.map((one, index) => [["listen", index], { ...one, unproven: false }] as const),
    ...receive === undefined ? [] : [[["receive"], portOf(receive)] as const],
  ];
  return ports.filter(([, { insecure }]) => insecure).flatMap(([path, port]) => {
    const at = expandAddress(port.address);
    const exposures = at.ok ? exposuresOf(port, at.host) : [];
    const hint = "set `tls`, and remove `insecure`";
    return exposures.map((one) =>
      warning("config/security", [...path, "insecure"], EXPOSURE_WARNINGS[one], hint)
    );
  });
}

/**
 * Reports the client certificates that expire soon. `fileFindings` reports unusable ones. The time
 * is that for a port's certificate: with the 30 days of the alert, many new ones would fail CI.
 */
async function certificateFindings(settings: Settings, folder: string): Promise<Finding[]> {
  const uses = clientUses(settings, folder);
  const signal = AbortSignal.timeout(READ_TIMEOUT);
  const certificates = await ClientCertificates.read(uses, systemClock, signal);
  const paths = new Map(uses.map(({ use, path }) => [use, path]));
  const soon = Date.now() + EXPIRES_SOON;
  const expiring = certificates.filter(({ problem, notAfter }) => !problem && notAfter! <= soon);
  return expiring.flatMap((one) =>
    expiryConditions(one, Date.now())
      .map(({ message }) => warning("config/files", paths.get(one.use)!, message))
  );
}

/** Each top-level setting is in only one of the main files. */
function placeInSettings({ written }: ReadConfig, finding: Finding): Finding {
  const key = finding.path?.[0];
  const home = written.find(({ settings }) => key !== undefined && key in settings);
  return home === undefined ? finding : toFinding(finding, home.file, home.path);
}
