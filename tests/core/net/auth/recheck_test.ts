import { assertEquals, assertMatch } from "@std/assert";
import type { Denial, Grant } from "../../../../lib/base/model/access.ts";
import { StreamAuthorizer } from "../../../../lib/core/net/auth/stream_authorizer.ts";
import { until } from "../../../interop/lib/wait.ts";
import { DAY } from "../tls/certificates.ts";
import { FakeClock, FakeStream } from "../fakes.ts";
import { authority, Bench, client, mutual, otherAuthority } from "../tls/tls_bench.ts";

const EXPIRED: Denial = { code: "UNAUTHENTICATED", message: "expired" };

Deno.test("stream authorizer: rechecks a stream every 5 minutes without a change event", async () => {
  const [clock, stream] = [new FakeClock(), new FakeStream()];
  const expires = clock.now() + 400_000;
  const decide = () => Promise.resolve(clock.now() < expires ? {} : EXPIRED);
  using authorizer = new StreamAuthorizer({ clock, decide, denied() {} });
  assertEquals(await authorizer.admit(stream), {});
  await clock.pass(599_999);
  assertEquals(stream.signal.aborted, false);
  await clock.pass(1);
  assertEquals(stream.signal.aborted, true);
});

Deno.test("stream authorizer: retries if the rules change mid-check, and denies on error", async () => {
  const slow = Promise.withResolvers<Grant | Denial>();
  const answers = [slow.promise, Promise.resolve(EXPIRED)];
  const reasons: string[] = [];
  using authorizer = new StreamAuthorizer({
    clock: new FakeClock(),
    decide: () => answers.shift() ?? Promise.reject(new Error("hunter2")),
    denied: (_, message) => reasons.push(message),
  });
  const admitted = authorizer.admit(new FakeStream());
  authorizer.changed();
  slow.resolve({});
  assertEquals([await admitted, await authorizer.admit(new FakeStream())], [undefined, undefined]);
  assertEquals(reasons, ["expired", "the credentials could not be checked"]);
});

Deno.test("TLS server: evicts only connections whose CA is removed or whose certificate expires", async () => {
  const reasons: string[] = [];
  let ahead = 0;
  await using bench = await Bench.open(
    { ...mutual, ca: authority.cert + otherAuthority.cert },
    { onEvicted: (_, reason) => reasons.push(reason), wallClock: () => Date.now() + ahead },
  );
  const intermediate = await authority.subordinate("Below");
  const leaf = await intermediate.issue({ names: "DNS:below.example" });
  await using direct = bench.dial(client);
  await using chained = bench.dial({ key: leaf.key, cert: leaf.cert + intermediate.cert });
  await using other = bench.dial(await otherAuthority.issue({ names: "DNS:other.example" }));
  await until("all clients are accepted", () => bench.filters.length === 3);
  await bench.folder.writeTls({ ca: authority.cert });
  await until("the client of the removed CA is evicted", () => other.closed);
  ahead = DAY;
  await bench.security.reload();
  assertMatch(reasons.join("\n"), /^.*other.example.*not signed by a trusted CA.*$/);
  ahead = 31 * DAY;
  await until("the expired clients are evicted", () => direct.closed && chained.closed);
  assertMatch(reasons.at(-1)!, /expired on/);
});
