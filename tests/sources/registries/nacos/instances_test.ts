import { assertEquals } from "@std/assert";
import { instancesOf } from "../../../../lib/sources/registries/nacos/instances.ts";

function convert(metadata: unknown) {
  return instancesOf([{ ip: "127.0.0.2", port: 20880, clusterName: "east", metadata }]);
}

const ports = (metadata: unknown) => convert(metadata).map((one) => `${one.port}/${one.protocol}`);

Deno.test("nacos instances: carry the cluster name and string metadata", () => {
  const [instance] = convert({ version: "v1", cluster: "other", number: 1, nothing: null });
  assertEquals(instance!.metadata, { version: "v1", cluster: "east" });
  assertEquals(convert(null)[0]!.metadata, { cluster: "east" });
});

Deno.test("nacos instances: pass invalid fields on as values that are rejected later", () => {
  const instances = instancesOf([{ ip: 1, port: "80" }, { ip: "[::1]", port: 80, weight: 0.5 }]);
  assertEquals(instances.map(({ address, port, weight }) => [address, port, weight]), [
    ["", 0, 1],
    ["::1", 80, 0.5],
  ]);
});

Deno.test("nacos instances: take protocols and ports from Dubbo and Spring Cloud", () => {
  assertEquals(ports({ protocol: "tri" }), ["20880/tri"]);
  assertEquals(ports({ secure: "true" }), ["20880/https"]);
  const endpoints = '[{"port":50051,"protocol":"tri"},{"port":20880,"protocol":"dubbo"}]';
  assertEquals(ports({ "dubbo.endpoints": endpoints }), ["20880/dubbo", "50051/tri"]);
  const beside = '[{"port":8081,"protocol":"rest"},{"port":-1,"protocol":"tri"},null]';
  assertEquals(ports({ "dubbo.endpoints": beside }), ["20880/rest", "8081/rest"]);
  for (const invalid of ["", "{", "{}", "null", '"x"']) {
    assertEquals(ports({ "dubbo.endpoints": invalid }), ["20880/undefined"]);
  }
});

Deno.test("nacos instances: take the locality from metadata", () => {
  const locality = (metadata: object) => convert(metadata)[0]!.locality;
  assertEquals(locality({ region: "eu", zone: "a", subzone: "r1" }), "eu/a/r1");
  assertEquals(locality({ "topology.kubernetes.io/region": "eu", region: "us" }), "eu");
  assertEquals(locality({ "istio-locality": "eu.a", region: "us" }), "eu/a");
  assertEquals(locality({ region: "eu", subzone: "r1" }), "eu");
  assertEquals(locality({ zone: "a" }), undefined);
});

Deno.test("nacos instances: a registered port that Dubbo does not list is not taken for HTTP", () => {
  const listing = (...protocols: string[]) => ({
    "dubbo.endpoints": JSON.stringify(
      protocols.map((protocol, at) => ({ port: at + 1, protocol })),
    ),
  });
  assertEquals(ports(listing("dubbo")), ["20880/dubbo", "1/dubbo"]);
  assertEquals(ports(listing("tri", "dubbo")), ["20880/tcp", "1/tri", "2/dubbo"]);
  assertEquals(ports({ ...listing("dubbo"), protocol: "http" }), ["20880/http", "1/dubbo"]);
  const spring = { ...listing("dubbo"), "preserved.register.source": "SPRING_CLOUD" };
  assertEquals(ports(spring), ["20880/undefined", "1/dubbo"]);
});
