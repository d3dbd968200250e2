/**
 * The steps of `pinnace check` for an `xds` source. They open an ADS stream to the server, but send
 * no request, and so subscribe to nothing.
 */
import type { XdsSourceSettings } from "../../base/model/settings.ts";
import { INSTANCE_HEADER } from "../../base/model/stream_headers.ts";
import { lacksMethod } from "../../core/net/dial/dial_failure.ts";
import { DIAL_DEADLINE } from "../../core/net/dial/dial_timeout.ts";
import { connectionSteps, diagnoseDial } from "../../core/plugin/diagnosis/dial_steps.ts";
import type { CheckedAddress } from "../../core/plugin/diagnosis/endpoint.ts";
import {
  type CheckStep,
  type DiagnosisContext,
  failed,
  ok,
  untilFailure,
} from "../../core/plugin/diagnosis/step.ts";
import { ADS_PATHS } from "../../core/server/services/method_paths.ts";

/** Implements `Source.diagnose`. */
export function diagnose(
  config: XdsSourceSettings,
  context: DiagnosisContext,
): Promise<readonly CheckStep[]> {
  return diagnoseDial(config, context, {
    headers: (headers) => ({ [INSTANCE_HEADER]: context.settings.instance, ...headers }),
    deadline: DIAL_DEADLINE,
    test: testAddress,
    isDispensable: (_host, working) => working.length > 0,
  });
}

const NO_ADS = failed(
  "protocol",
  "the gRPC server has no aggregated discovery service (ADS)",
  "dial an xDS port: of a Pinnace, a `listen` address instead of `receive`",
);

async function testAddress(endpoint: CheckedAddress): Promise<readonly CheckStep[]> {
  let outcome = await endpoint.call(ADS_PATHS.delta);
  if (lacksMethod(outcome.failure)) outcome = await endpoint.call(ADS_PATHS.sotw);
  // Some servers return the end of the stream as an error.
  const isServed = /^(?:UNKNOWN: EOF|CANCELLED)/.test(outcome.failure ?? "CANCELLED");
  return untilFailure([
    ...await connectionSteps(endpoint, outcome, isServed || lacksMethod(outcome.failure)),
    ...(isServed ? [] : [NO_ADS]),
    ok("authorization", "the server accepts a stream from this identity"),
    ok("protocol", "the server has ADS; no resources were requested"),
  ]);
}
