/** Tests the tunnel of a sink, or points out that the sink may need one. */
import type { CheckedAddress } from "../../../core/plugin/diagnosis/endpoint.ts";
import { type CheckStep, failed, ok } from "../../../core/plugin/diagnosis/step.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { McpSinkSettings } from "../../../base/model/settings.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { sinkFacts } from "../../../base/model/peer_rules.ts";
import { isLoopback } from "../../../base/util/loopback.ts";
import { listFirst, plural } from "../../../base/util/text.ts";
import { readEndpointAddresses } from "../../../base/wire/entry_head.ts";
import { decodeObject } from "../../../core/snapshot/decode_object.ts";
import { leadsToCaller } from "../../../base/model/loopback_endpoint.ts";
import { isPrivateAddress } from "../../../base/model/private_address.ts";
import { ConnectError } from "../../../core/net/connect_error.ts";
import { MTU_ADVICE } from "../../../core/net/path_advice.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { NOT_OFFERED } from "../../../base/model/tunnel.ts";
import type { WorkloadEntry } from "../../../base/wire/messages.ts";

const STEP = "tunnel";

const MAX_LISTED = 3;

/** `receiver` is the `instance` of a Pinnace that has reported it. */
export async function tunnelSteps(
  config: McpSinkSettings,
  endpoint: CheckedAddress,
  receiver: string | undefined,
): Promise<CheckStep[]> {
  const { name, tunnel, collections } = config;
  const view = (): Snapshot => endpoint.context.view({ ...sinkFacts(name), id: receiver ?? "" });
  if (tunnel === undefined) {
    return receiver === undefined || isLoopback(endpoint.host) ? [] : privateAddressSteps(view());
  }
  const failure = await probe(endpoint);
  if (failure !== undefined) return [failure];
  const { ViewMarker } = await import("../../../sites/tunnel/edge/view_marker.ts");
  const { permissions, findings } = new ViewMarker(tunnel, collections).apply(view());
  const [first] = findings;
  if (first !== undefined) {
    const [object, { message, hint = "" }] = first;
    const more = findings.size > 1 ? `; \`pinnace validate\` lists ${findings.size - 1} more` : "";
    return [failed(STEP, `${object}: ${message}${more}`, hint)];
  }
  const targets = new Set(permissions.values().flatMap((some) => some.keys()));
  return [
    ok(STEP, `the receiver accepts a tunnel; the files need ${plural(targets.size, "port")} there`),
  ];
}

/** The step passes, also with `--strict`, because the cluster may well have a route to the site. */
export function privateAddressSteps({ collections }: Snapshot): CheckStep[] {
  const addresses = [
    ...[...collections.get(SERVICE_ENTRY)!].flatMap(({ bytes }) =>
      readEndpointAddresses(bytes) ?? []
    ),
    ...[...collections.get("WorkloadEntry")!]
      .map((one) => (decodeObject("WorkloadEntry", one).spec as WorkloadEntry).address),
  ];
  const found = [...new Set(addresses)].filter((one) =>
    isPrivateAddress(one) && !leadsToCaller(one)
  );
  if (found.length === 0) return [];
  return [{
    ...ok(STEP, `not used, so the mesh needs its own route to ${listFirst(found, MAX_LISTED)}`),
    remedy: "if it has none, set `tunnel: true` on this sink and `receive.tunnel` on the receiver",
  }];
}

async function probe({ target, host, timeout }: CheckedAddress): Promise<CheckStep | undefined> {
  const { probeTunnel } = await import("../../../sites/tunnel/transport/dial.ts");
  const signal = AbortSignal.timeout(timeout);
  try {
    await probeTunnel({ target, host }, signal);
    return undefined;
  } catch (error) {
    if (signal.aborted) {
      const remedy =
        `let proxies and load balancers pass a second TLS connection through; ${MTU_ADVICE}`;
      return failed(STEP, `no answer within ${timeout / 1000} s`, remedy);
    }
    if (!(error instanceof ConnectError)) {
      return failed(STEP, errorMessage(error), NOT_OFFERED.remedy);
    }
    return failed(STEP, error.detail, error.remedy ?? NOT_OFFERED.remedy);
  }
}
