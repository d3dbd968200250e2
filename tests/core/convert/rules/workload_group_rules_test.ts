import { assertEquals } from "@std/assert";
import { findingsFor } from "./findings.ts";

function ofProbe(probe: unknown): readonly string[] {
  return findingsFor("WorkloadGroup", { template: {}, probe });
}

Deno.test("WorkloadGroup: requires a template and valid labels", () => {
  assertEquals(findingsFor("WorkloadGroup", { template: {} }), []);
  assertEquals(findingsFor("WorkloadGroup", { metadata: { labels: { version: "v 1" } } }), [
    "error istio/group-template template: `template` is required → add template: { " +
    "serviceAccount: orders }; an empty template is also valid",
    'error istio/group-labels metadata.labels.version: invalid label value "v 1"',
  ]);
});

Deno.test("WorkloadGroup: validates the probe and its method", () => {
  assertEquals(ofProbe({}), [
    "error istio/probe-method probe: probe has no health check method → use httpGet, " +
    "tcpSocket or exec",
  ]);
  assertEquals(ofProbe({ grpc: { port: 8080 } }), [
    "error istio/probe-method probe.grpc: Istio's validation rejects `grpc` probes, although " +
    "its API defines them → use httpGet, tcpSocket or exec",
  ]);
  assertEquals(ofProbe({ exec: {} }), [
    "error istio/probe-command probe.exec.command: exec probe has no command → for example " +
    "command: [cat, /tmp/ready]",
  ]);
  const httpGet = { scheme: "https", httpHeaders: [{ name: "x_ready" }] };
  assertEquals(ofProbe({ periodSeconds: -1, httpGet }), [
    "error istio/probe-times probe.periodSeconds: `periodSeconds` must not be negative, got " +
    "-1 → use 0 or more; 0 selects the default",
    "error istio/probe-port probe.httpGet.port: invalid port number 0 → use 1 to 65535",
    'error istio/probe-scheme probe.httpGet.scheme: unsupported probe scheme "https" → use ' +
    "HTTP or HTTPS, in uppercase",
    'error istio/probe-header probe.httpGet.httpHeaders.0.name: invalid header name "x_ready" ' +
    "→ use letters, digits and '-'",
  ]);
});

Deno.test("WorkloadGroup: the template must yield valid entries and have no address", () => {
  const template = { address: "10.0.0.1", ports: { http_1: 80 }, labels: { "a b": "c" } };
  assertEquals(findingsFor("WorkloadGroup", { template }), [
    "warning pinnace/group-address template.address: the template's address is ignored " +
    "because each workload supplies its own → remove it; use a WorkloadEntry for a single " +
    "workload",
    'warning pinnace/group-entry template.ports.http_1: invalid port name "http_1": no ' +
    "workload will be able to register → use at most 63 letters, digits and '-', starting and " +
    "ending with a letter or digit",
    'warning pinnace/group-entry template.labels.a b: invalid label key "a b": no workload ' +
    "will be able to register",
  ]);
});
