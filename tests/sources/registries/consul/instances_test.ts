import { assertEquals } from "@std/assert";
import { toMember } from "../../../../lib/sources/registries/consul/instances.ts";
import { instancesOf } from "../../../../lib/sources/registries/consul/queries.ts";

function registration(Service: object, Node: object = {}, Checks: object[] = []) {
  const entry = { Node: { Node: "vm", Address: "127.0.0.2", ...Node }, Service, Checks };
  return instancesOf("web").parse(JSON.stringify([entry]))[0]!;
}

const convert = (...parts: Parameters<typeof registration>) =>
  toMember(registration(...parts), 0).instance!;

Deno.test("Consul: service metadata overrides tags, which override node metadata", () => {
  const { metadata, protocol } = convert(
    { Tags: ["a=tag", "b=tag=x", "canary", "protocol=grpc"], Meta: { a: "service" } },
    { Meta: { a: "node", b: "node", rack: "r1", "consul-version": "1.20.0" } },
  );
  const tags = { b: "tag=x", "consul.tag/canary": "true", protocol: "grpc" };
  assertEquals([metadata, protocol], [{ a: "service", rack: "r1", ...tags }, "grpc"]);
});

Deno.test("Consul: the address and locality of the instance override those of its node", () => {
  const node = { Locality: { Region: "eu", Zone: "eu-1" }, Meta: { region: "us" } };
  const own = convert({ Address: "db.test", Locality: { Region: "ap" } }, node);
  assertEquals([own.address, own.locality], ["db.test", "ap"]);
  const inherited = convert({}, node);
  assertEquals([inherited.address, inherited.locality], ["127.0.0.2", "eu/eu-1"]);
  assertEquals(convert({ Meta: { region: "us", subzone: "x" } }).locality, "us");
  assertEquals(convert({ Meta: { zone: "z" } }).locality, undefined);
});

Deno.test("Consul: the worst check decides health and weight", () => {
  const states = (...statuses: string[]) => {
    const checks = statuses.map((Status) => ({ Status }));
    const { healthy, weight } = convert({ Weights: { Passing: 9, Warning: 0 } }, {}, checks);
    return healthy && weight;
  };
  assertEquals([states(), states("passing"), states("passing", "warning")], [9, 9, 0]);
  assertEquals([states("warning", "critical"), states("unknown")], [false, false]);
});

Deno.test("Consul: if outputs are discarded, a failing probe withdraws its instance at once", () => {
  const probed = (Status: string) => registration({}, {}, [{ Type: "tcp", Status }]);
  const healthy = toMember(probed("passing"), 0);
  assertEquals(toMember(probed("critical"), 1, healthy).instance, undefined);
});
