import { assertEquals, assertStrictEquals } from "@std/assert";
import type { ClientKind } from "../../../lib/base/model/settings.ts";
import { SotwMachine } from "../../../lib/core/protocol/xds/sotw.ts";
import { SPARSE_MIN_SIZE } from "../../../lib/core/protocol/subscription.ts";
import { sotwCodec } from "../../../lib/core/server/session/codecs.ts";
import { flatten } from "../../../lib/base/wire/compose.ts";
import { discoveryRequestCodec, discoveryResponseCodec } from "../../../lib/base/wire/messages.ts";
import { ENVOY_TYPES, snapshotOf, xdsResolverOf } from "./fixtures.ts";

const EDS = ENVOY_TYPES.get("EDS")!;
const NAMES = Array.from({ length: SPARSE_MIN_SIZE }, (_, i) => `outbound|80||service-${i}`);
const ALL = Object.fromEntries([...NAMES, "unasked"].map((name) => [name, "1"]));
const FIRST = snapshotOf({ EDS: ALL });

/** A client that has ACKed the endpoints of {@link NAMES}. */
function client(kind: ClientKind) {
  const machine = new SotwMachine({ prefix: "n", resolver: xdsResolverOf(kind) });
  const codec = sotwCodec("test");
  const send = (responseNonce: string, refuse = false) =>
    machine.receive(codec.decode(discoveryRequestCodec.encode({
      ...{ node: { id: "a" }, typeUrl: EDS, resourceNames: NAMES, responseNonce },
      ...(refuse && { errorDetail: { message: "no" } }),
    })));
  machine.retarget(FIRST);
  send("");
  const first = machine.next()!;
  send(first.nonce);
  let version = 1;
  /** Changes one resource and returns the number of resources sent. */
  const change = (refuse = false) => {
    machine.retarget(snapshotOf({ EDS: { ...ALL, [NAMES[0]!]: `${++version}` } }));
    const push = machine.next()!;
    send(push.nonce, refuse);
    return discoveryResponseCodec.decode(flatten(codec.compose(push))).resources.length;
  };
  return { machine, first: first.content, change };
}

Deno.test("sparse: sends only changed endpoints to Envoy and gRPC, and all to Dubbo", () => {
  const kinds = ["envoy", "grpc", "dubbo"] as const;
  assertEquals(kinds.map((kind) => client(kind).change()), [1, 1, SPARSE_MIN_SIZE]);
});

Deno.test("sparse: sends all endpoints once after a NACK or cluster change", () => {
  const { machine, change } = client("envoy");
  for (
    const invalidate of [
      () => change(true),
      () => machine.renew(EDS, [NAMES[1]!]),
    ]
  ) {
    invalidate();
    assertEquals([change(), change()], [SPARSE_MIN_SIZE, 1]);
  }
});

Deno.test("sparse: clients with the same names share one collection", () => {
  const [a, b] = [client("grpc").first, client("grpc").first];
  assertStrictEquals(a.kind === "full" && a.collection, b.kind === "full" ? b.collection : null);
});
