import { assertEquals, assertMatch } from "@std/assert";
import { wrongProtocol } from "../../../lib/core/net/dial/dial_failure.ts";
import { explainSinkEnd } from "../../../lib/core/dialout/failure.ts";
import { Authority } from "../net/tls/certificates.ts";
import { PinnaceSource } from "../../sources/receiver/stream/receiver_bench.ts";
import { dial, failureOf, SecureServing } from "../net/tls/secure_serving.ts";
import { Serving } from "../server/serving.ts";
import { until } from "../net/sockets.ts";

Deno.test("dial errors: plaintext to a TLS port suggests enabling TLS", async () => {
  const ca = await Authority.create("ca");
  await using serving = await SecureServing.start(await ca.issue({ names: "DNS:sink.example" }));
  assertMatch(await failureOf(dial(serving.port)), /^the port requires TLS.*enable `tls`/);
});

Deno.test("dial errors: an HTTP/1 answer or a silent close suggests TLS, an HTTP/2 answer does not", () => {
  assertMatch(wrongProtocol("HTTP/1.1")!, /with HTTP\/1.*enable `tls`/);
  assertMatch(wrongProtocol("")!, /without answering.*may require TLS/);
  assertEquals(wrongProtocol("\0\0\0\x04\0\0\0\0"), undefined);
});

Deno.test("dial errors: a gRPC port without ResourceSink is reported as a possible xDS port", async () => {
  await using serving = await Serving.start();
  await using edge = new PinnaceSource(serving.port, "edge-1");
  await until(() => edge.sink.links[0]?.lastError !== undefined, "the dial fails");
  assertMatch(edge.sink.links[0]!.lastError!, /xDS port.*`receive` address.*UNIMPLEMENTED/);
});

Deno.test("dial errors: adds a hint only if it can apply", () => {
  const explain = (failure: string, bytesSent = 5_000_000) =>
    explainSinkEnd({ failure, answered: true, pushing: true, bytesSent });
  const reset = "INTERNAL: Received RST_STREAM with code 2";
  assertMatch(explain("RESOURCE_EXHAUSTED: grpc: received message larger than max"), /size limit/);
  assertMatch(explain(reset), /client_max_body_size 0/);
  assertEquals(explain(reset, 1000), reset);
  assertEquals(explain("UNIMPLEMENTED: collection"), "UNIMPLEMENTED: collection");
});
