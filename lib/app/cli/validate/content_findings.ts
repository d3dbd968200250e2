/** The findings beyond the loader's that hold on any machine, also without the edge's keys. */
import type { ReadConfig } from "../read_config.ts";
import type { CheckedKind } from "./audiences.ts";
import { type ClientFindings, clientFindings } from "./client_findings.ts";
import { meshFindings, meshRemarks } from "./mesh/findings.ts";
import { runningFindings } from "./running_findings.ts";
import { selectedWorkloadFindings } from "./selected_workloads.ts";
import { tunnelFindings } from "./tunnel_findings.ts";

export async function contentFindings(
  read: ReadConfig,
  as?: readonly CheckedKind[],
): Promise<ClientFindings> {
  const clients = clientFindings(read, read.folder, as);
  const ofMesh = meshFindings(read, as);
  return {
    findings: [
      ...await tunnelFindings(read),
      ...selectedWorkloadFindings(read),
      ...clients.findings,
      ...ofMesh,
      ...await runningFindings(read, ofMesh),
    ],
    remarks: [...clients.remarks, ...meshRemarks(as)],
  };
}
