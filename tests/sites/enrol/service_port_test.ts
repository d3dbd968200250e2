import { assertEquals } from "@std/assert";
import { dialledPort, type ServiceSpec } from "../../../lib/app/cli/sites/service_port.ts";

function service(type: string, port: number, nodePort?: number): ServiceSpec {
  return { type, ports: [{ name: "tls-receive", port, nodePort }] };
}

Deno.test("invite: has the port that the operator chose, and warns of a guess", () => {
  const sibling = { type: "LoadBalancer", ports: [{ name: "http", port: 80 }] };
  const cases: readonly [services: ServiceSpec[], port: number, warns: boolean][] = [
    [[service("LoadBalancer", 443, 30001)], 443, false],
    [[sibling, service("LoadBalancer", 9901)], 9901, false],
    [[service("ClusterIP", 443)], 443, false],
    [[service("ClusterIP", 9901)], 9901, true],
    [[service("NodePort", 9901, 30001)], 30001, false],
    [[service("NodePort", 30001, 30001)], 30001, false],
    [[service("NodePort", 443, 30001)], 30001, true],
    [[service("ClusterIP", 443), service("ClusterIP", 8443)], 9901, true],
    [[], 9901, true],
  ];
  for (const [services, ...expected] of cases) {
    const { port, doubt } = dialledPort(services);
    assertEquals([port, doubt !== undefined], expected, JSON.stringify(services));
  }
});
