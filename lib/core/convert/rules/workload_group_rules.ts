/** WorkloadGroup rules for the template, generated entries' metadata and the readiness probe. */
import type { ReadinessProbe, WorkloadGroup } from "../../../base/wire/istio.ts";
import { checkLabels } from "./labels.ts";
import { METADATA_RULES } from "./metadata_rules.ts";
import { quote } from "./names.ts";
import { forParts, type Located, type PartRule, withPathPrefix } from "./part_rules.ts";
import { checkPortNumber } from "./ports.ts";
import type { Rule } from "./rule.ts";
import { ENTRY_RULES } from "./workload_entry_rules.ts";

type ProbeRule = PartRule<ReadinessProbe>;

const template: Rule<WorkloadGroup> = {
  id: "istio/group-template",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.template !== undefined) return;
    report({
      path: ["template"],
      message: "`template` is required",
      hint: "add template: { serviceAccount: orders }; an empty template is also valid",
    });
  },
};

const labels: Rule<WorkloadGroup> = {
  id: "istio/group-labels",
  severity: "error",
  check: ({ spec: { metadata } }, report) => {
    if (metadata !== undefined) checkLabels(["metadata", "labels"], metadata.labels, report);
  },
};

const NON_NEGATIVE_FIELDS = [
  "initialDelaySeconds",
  "timeoutSeconds",
  "periodSeconds",
  "successThreshold",
  "failureThreshold",
] as const;

const times: ProbeRule = {
  id: "istio/probe-times",
  severity: "error",
  check: (probe, report) => {
    for (const name of NON_NEGATIVE_FIELDS) {
      if (probe[name] >= 0) continue;
      report({
        path: [name],
        message: `\`${name}\` must not be negative, got ${probe[name]}`,
        hint: "use 0 or more; 0 selects the default",
      });
    }
  },
};

const method: ProbeRule = {
  id: "istio/probe-method",
  severity: "error",
  check: ({ httpGet, tcpSocket, exec, grpc }, report) => {
    if (httpGet !== undefined || tcpSocket !== undefined || exec !== undefined) return;
    report({
      path: grpc === undefined ? [] : ["grpc"],
      message: grpc === undefined
        ? "probe has no health check method"
        : "Istio's validation rejects `grpc` probes, although its API defines them",
      hint: "use httpGet, tcpSocket or exec",
    });
  },
};

const port: ProbeRule = {
  id: "istio/probe-port",
  severity: "error",
  check: ({ httpGet, tcpSocket }, report) => {
    if (httpGet !== undefined) checkPortNumber(["httpGet", "port"], httpGet.port, report);
    if (tcpSocket !== undefined) checkPortNumber(["tcpSocket", "port"], tcpSocket.port, report);
  },
};

const scheme: ProbeRule = {
  id: "istio/probe-scheme",
  severity: "error",
  check: ({ httpGet }, report) => {
    if (httpGet === undefined || ["", "HTTP", "HTTPS"].includes(httpGet.scheme)) return;
    report({
      path: ["httpGet", "scheme"],
      message: `unsupported probe scheme ${quote(httpGet.scheme)}`,
      hint: "use HTTP or HTTPS, in uppercase",
    });
  },
};

const header: ProbeRule = {
  id: "istio/probe-header",
  severity: "error",
  check: ({ httpGet }, report) => {
    httpGet?.httpHeaders.forEach(({ name }, index) => {
      if (/^[-A-Za-z0-9]+$/.test(name)) return;
      report({
        path: ["httpGet", "httpHeaders", index, "name"],
        message: name === "" ? "header name is required" : `invalid header name ${quote(name)}`,
        hint: "use letters, digits and '-'",
      });
    });
  },
};

const command: ProbeRule = {
  id: "istio/probe-command",
  severity: "error",
  check: ({ exec }, report) => {
    if (exec === undefined || exec.command.length > 0) return;
    report({
      path: ["exec", "command"],
      message: "exec probe has no command",
      hint: "for example command: [cat, /tmp/ready]",
    });
  },
};

const address: Rule<WorkloadGroup> = {
  id: "pinnace/group-address",
  severity: "warning",
  check: ({ spec: { template } }, report) => {
    if (template === undefined || template.address === "") return;
    report({
      path: ["template", "address"],
      message: "the template's address is ignored because each workload supplies its own",
      hint: "remove it; use a WorkloadEntry for a single workload",
    });
  },
};

/** Istio's WorkloadEntry rules that apply to any entry from the template, whatever its address. */
const INHERITED_RULES = ENTRY_RULES.filter(({ id }) =>
  ["istio/endpoint-port-name", "istio/endpoint-port-number", "istio/endpoint-labels"].includes(id)
);

const entry: Rule<WorkloadGroup> = {
  id: "pinnace/group-entry",
  severity: "warning",
  check: ({ spec: { template } }, report) => {
    if (template === undefined) return;
    const reportTemplate = withPathPrefix(
      ["template"],
      (problem) =>
        report({ ...problem, message: `${problem.message}: no workload will be able to register` }),
    );
    const context = { use: "dns", servicePorts: () => undefined } as const;
    for (const { check } of INHERITED_RULES) check(template, reportTemplate, context);
  },
};

export const WORKLOAD_GROUP_RULES: readonly Rule<WorkloadGroup>[] = [
  ...METADATA_RULES,
  template,
  labels,
  ...forParts([times, method, port, scheme, header, command], function* (
    { probe }: WorkloadGroup,
  ): Iterable<Located<ReadinessProbe>> {
    if (probe !== undefined) yield [["probe"], probe];
  }),
  address,
  entry,
];
