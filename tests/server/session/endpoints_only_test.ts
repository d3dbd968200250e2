/** Tests streams whose view holds only endpoints until they request another type. */
import { assert, assertEquals } from "@std/assert";
import { Slices } from "../../../lib/base/slices.ts";
import { xdsType, type XdsTypeName } from "../../../lib/model/xds_type.ts";
import { Sender } from "../../../lib/net/grpc/sender.ts";
import { xdsResolvers } from "../../../lib/protocol/xds/resolver.ts";
import { SotwMachine } from "../../../lib/protocol/xds/sotw.ts";
import { sotwCodec } from "../../../lib/server/session/codecs.ts";
import { Sessions } from "../../../lib/server/session/sessions.ts";
import { SnapshotCache } from "../../../lib/snapshot/cache.ts";
import { ClientViews } from "../../../lib/view/client_views.ts";
import { NO_ADDRESSES } from "../../../lib/view/translator.ts";
import { VIEW_BUILDERS } from "../../../lib/view/view_builders.ts";
import { discoveryRequestCodec, discoveryResponseCodec } from "../../../lib/wire/messages.ts";
import { FakeClock, FakeStream, settle } from "../../net/fakes.ts";
import { DUBBO_ANSWERS } from "../../protocol/fixtures.ts";
import { snapshotOf } from "../../view/world.ts";
import { quietObserver } from "../quiet_observer.ts";

const EDS = "ClusterLoadAssignment";
const NAMES = ["outbound|80||s0.example"];

/** A server whose views are built only by `finishViews`. */
class Server implements Disposable {
  /** The types of each view that was built. */
  readonly built: string[] = [];
  readonly #clock = new FakeClock();
  readonly #cache = new SnapshotCache();
  readonly #sender = new Sender({ now: () => this.#clock.now() });
  readonly #slices: (() => void)[] = [];
  readonly #sessions: Sessions = new Sessions({
    targets: this.#cache,
    sender: this.#sender,
    clock: this.#clock,
    observer: quietObserver,
    views: new ClientViews({
      builders: VIEW_BUILDERS,
      addresses: NO_ADDRESSES,
      onMade: (_kind, { collections }) => void this.built.push([...collections.keys()].join()),
      onReady: () => this.#sessions.refresh(),
      slices: new Slices({ longest: 0, now: () => 0, defer: (next) => this.#slices.push(next) }),
    }),
  });

  publish(address: string): void {
    const services = Array.from({ length: 50 }, (_, i) => ({
      name: `s${i}`,
      hosts: [`s${i}.example`],
      ports: ["80/HTTP"],
      endpoints: [{ address }],
    }));
    this.#cache.publish({ snapshot: snapshotOf({ services }), changedAt: 0 });
  }

  async finishViews(): Promise<void> {
    while (this.#slices.length > 0) this.#slices.shift()!();
    await settle();
  }

  connect() {
    const stream = new FakeStream();
    const resolvers = xdsResolvers(DUBBO_ANSWERS);
    const session = this.#sessions.open(
      stream,
      (prefix, kind) => new SotwMachine({ prefix, resolver: resolvers(kind) }),
      sotwCodec("me"),
    );
    const responses = (type: XdsTypeName) =>
      stream.written.map((bytes) => discoveryResponseCodec.decode(bytes))
        .filter(({ typeUrl }) => typeUrl === xdsType(type).typeUrl);
    /** Requests a type, and ACKs its last response if there is one. */
    const ask = async (type: XdsTypeName, resourceNames: readonly string[] = []) => {
      stream.request(discoveryRequestCodec.encode({
        node: { id: "proxy", userAgentName: "envoy" },
        typeUrl: xdsType(type).typeUrl,
        resourceNames,
        responseNonce: responses(type).at(-1)?.nonce,
      }));
      await settle();
    };
    return { session, responses, ask };
  }

  [Symbol.dispose](): void {
    this.#sessions[Symbol.dispose]();
    this.#sender[Symbol.dispose]();
  }
}

const ALL_TYPES = "Cluster,ClusterLoadAssignment,Listener,RouteConfiguration";

Deno.test("endpoints only: builds the other types when a stream requests one", async () => {
  using server = new Server();
  server.publish("192.0.2.1");
  const { session, responses, ask } = server.connect();
  await ask(EDS, NAMES);
  await server.finishViews();
  await ask(EDS, NAMES);
  assertEquals(server.built, [EDS]);
  assert(session.isAnswered);
  await ask("Cluster");
  assertEquals(responses("Cluster"), []);
  assert(!session.isAnswered, "a rollout must wait for the clusters");
  await server.finishViews();
  assertEquals(server.built, [EDS, ALL_TYPES]);
  assertEquals(responses("Cluster").map(({ resources }) => resources.length), [50]);
  assertEquals(new Set(responses(EDS).map(({ versionInfo }) => versionInfo)).size, 1);
});

Deno.test("endpoints only: shares the full view, and follows changes while it is built", async () => {
  using server = new Server();
  server.publish("192.0.2.1");
  const [early, full, late] = [server.connect(), server.connect(), server.connect()];
  await early.ask(EDS, NAMES);
  await server.finishViews();
  await early.ask(EDS, NAMES);
  await full.ask("Listener");
  server.publish("192.0.2.2");
  await late.ask(EDS, NAMES);
  await server.finishViews();
  assertEquals(server.built, [EDS, ALL_TYPES]);
  assertEquals(full.responses("Listener").length, 1);
  assertEquals(early.responses(EDS).length, 2);
  assertEquals(early.responses(EDS)[1]!.resources, late.responses(EDS)[0]!.resources);
});
