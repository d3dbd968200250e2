/** Sessions with real client views, over fake streams. */
import { Slices } from "../../../../lib/base/util/slices.ts";
import { xdsType, type XdsTypeName } from "../../../../lib/base/model/xds_type.ts";
import { Sender } from "../../../../lib/core/net/grpc/sender.ts";
import { xdsResolvers } from "../../../../lib/core/protocol/xds/resolver.ts";
import { SotwMachine } from "../../../../lib/core/protocol/xds/sotw.ts";
import { sotwCodec } from "../../../../lib/core/server/session/codecs.ts";
import { Sessions } from "../../../../lib/core/server/session/sessions.ts";
import { SnapshotCache } from "../../../../lib/core/snapshot/cache.ts";
import { ClientViews } from "../../../../lib/core/view/client_views.ts";
import { NO_ADDRESSES } from "../../../../lib/core/view/translator.ts";
import { VIEW_BUILDERS } from "../../../../lib/core/view/view_builders.ts";
import {
  discoveryRequestCodec,
  discoveryResponseCodec,
} from "../../../../lib/base/wire/messages.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";
import { FakeStream, settle } from "../../net/fakes.ts";
import { DUBBO_ANSWERS } from "../../protocol/fixtures.ts";
import { snapshotOf } from "../../view/world.ts";
import { quietObserver } from "../quiet_observer.ts";
import { PreparedViews } from "../../../../lib/core/server/prepared_views.ts";

/** A server whose views are built only by `finishViews`. */
export class Server implements Disposable {
  /** The types of each view that was built. */
  readonly built: string[] = [];
  readonly clock = new FakeClock();
  readonly #cache = new SnapshotCache();
  readonly #sender = new Sender({ now: () => this.clock.now() });
  readonly #slices: (() => void)[] = [];
  readonly views = new ClientViews({
    builders: VIEW_BUILDERS,
    addresses: NO_ADDRESSES,
    onMade: (_kind, { collections }) => void this.built.push([...collections.keys()].join()),
    onReady: () => this.#sessions.refresh(),
    slices: new Slices({ longest: 0, now: () => 0, defer: (next) => this.#slices.push(next) }),
  });
  readonly #sessions: Sessions = new Sessions({
    targets: this.#cache,
    sender: this.#sender,
    clock: this.clock,
    observer: quietObserver,
    views: this.views,
    onViewUsed: (view) => this.prepared.record(view),
  });

  readonly prepared = new PreparedViews({
    sessions: this.#sessions,
    clock: this.clock,
    file: {
      load: () => Promise.resolve(this.stored && JSON.parse(this.stored)),
      save: (views) => Promise.resolve(this.stored = JSON.stringify(views)),
    },
  });

  /** `stored` stands for `views.state`. */
  constructor(public stored?: string) {}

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

  connect(userAgentName = "envoy") {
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
        node: { id: "proxy", userAgentName },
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
