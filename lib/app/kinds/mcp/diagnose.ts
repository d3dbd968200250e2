/**
 * Tests an MCP sink without opening its stream. A receiver would give that stream the place of the
 * running edge's, and any other sink may treat it as a new source.
 */
import { ADMISSION_PATH } from "../../../core/server/services/admission.ts";
import type { McpSinkSettings } from "../../../base/model/settings.ts";
import { DIAL_DEADLINE } from "../../../core/net/dial/dial_timeout.ts";
import { connectionSteps, diagnoseDial } from "../../../core/plugin/diagnosis/dial_steps.ts";
import type { CheckedAddress } from "../../../core/plugin/diagnosis/endpoint.ts";
import {
  type CheckStep,
  type DiagnosisContext,
  hasFailure,
} from "../../../core/plugin/diagnosis/step.ts";
import { admissionSteps, parseAdmission } from "./diagnose_admission.ts";
import { otherServerSteps } from "./diagnose_server.ts";
import { withServingSteps } from "./diagnose_serving.ts";
import { isUnroutedFamily } from "../../../core/dialout/lag.ts";
import { sinkHeaders } from "../../../core/dialout/link.ts";
import { tunnelSteps } from "./diagnose_tunnel.ts";
import { lacksMethod } from "../../../core/net/dial/dial_failure.ts";

/** Implements `Sink.diagnose`. */
export function diagnose(
  config: McpSinkSettings,
  context: DiagnosisContext,
): Promise<readonly CheckStep[]> {
  return diagnoseDial(config, context, {
    headers: (headers) => sinkHeaders({ ...config, headers }, context.settings.instance),
    deadline: DIAL_DEADLINE,
    test: (endpoint) => testAddress(config, endpoint),
    isDispensable: isUnroutedFamily,
  });
}

async function testAddress(
  config: McpSinkSettings,
  endpoint: CheckedAddress,
): Promise<readonly CheckStep[]> {
  const outcome = await endpoint.call(ADMISSION_PATH, new Uint8Array());
  const { response, failure = "" } = outcome;
  const steps = await connectionSteps(endpoint, outcome, lacksMethod(failure));
  if (hasFailure(steps)) return steps;
  const report = response && parseAdmission(response);
  const admission = report
    ? admissionSteps(report, config, endpoint.context)
    : await otherServerSteps(endpoint, failure);
  // A receiver that has sent a report takes the stream, even if it does not permit every resource.
  const isAdmitted = report !== undefined || !hasFailure(admission);
  const tunnel = isAdmitted ? await tunnelSteps(config, endpoint, report?.receiver) : [];
  const canPush = report !== undefined && !hasFailure(tunnel);
  const judged = canPush ? await withServingSteps(admission, report, config, endpoint) : admission;
  return [...steps, ...judged, ...tunnel];
}
