/** Chooses the back end. The settings can change it while the process runs. */
import type { buildFleet, EnrolledSite } from "../../sites/fleet/fleet.ts";
import {
  type Fleet,
  ownerOfSite,
  type SiteContact,
  type SiteProblem,
} from "../../base/model/fleet.ts";
import { machinesOf } from "../../base/model/machines.ts";
import { replicaSink } from "../../base/model/kubernetes_sinks.ts";
import type { KubernetesSettings, ReceiveSettings, Settings } from "../../base/model/settings.ts";
import type { ReceiverBackend } from "../../sources/receiver/backend.ts";
import { ReplicaBackend, type ReplicaBackendOptions } from "../../kubernetes/replica/backend.ts";
import { SingleBackend, type SingleBackendOptions } from "../../sources/receiver/single/backend.ts";
import type { ReceivedStreamInfo } from "../../sources/receiver/stream/receiver_observer.ts";
import type { DeliveryFacts, deliveryProblems } from "./fleet/delivery_problems.ts";

/** Returns the cluster that has the state of the receiver, or undefined if its store has it. */
export function clusterOf(settings: Settings): KubernetesSettings | undefined {
  return replicaSink(settings)?.kubernetes;
}

export class Backends implements AsyncDisposable {
  readonly #single: SingleBackend;
  readonly #replica: ReplicaBackend;
  #fleet: { buildFleet: typeof buildFleet; deliveryProblems: typeof deliveryProblems } | undefined;

  constructor(options: Omit<SingleBackendOptions, "streams"> & ReplicaBackendOptions) {
    const streams = () => this.current === this.#single ? options.receiver.listener.streams : [];
    this.#single = new SingleBackend({ ...options, streams });
    this.#replica = new ReplicaBackend(options);
  }

  get current(): ReceiverBackend {
    return this.#replica.sink === undefined ? this.#single : this.#replica;
  }

  /** Returns whether the back end has changed. */
  choose(settings: Settings): boolean {
    const before = this.current;
    this.#replica.sink = replicaSink(settings);
    return this.current !== before;
  }

  /** Loads what only a receiver needs. The sources must have been loaded. */
  async startFleet(): Promise<void> {
    const { buildFleet } = await import("../../sites/fleet/fleet.ts");
    const { deliveryProblems } = await import("./fleet/delivery_problems.ts");
    await this.#single.startContacts();
    this.#fleet = { buildFleet, deliveryProblems };
  }

  /** Returns undefined before {@link startFleet} has ended. */
  fleet(
    receive: ReceiveSettings,
    records: readonly EnrolledSite[],
    loopback: ReadonlyMap<string, readonly string[]>,
    delivery: DeliveryFacts,
  ): Fleet | undefined {
    if (this.#fleet === undefined) return undefined;
    const { contacts, incomplete } = this.current.contacts(receive);
    // A site that has joined may be connected to a replica that this one cannot see.
    const seen = new Set(contacts.map(({ source }) => source));
    const known = incomplete === undefined
      ? records
      : records.filter((record) => machinesOf(record).length === 0 || seen.has(record.source));
    const downstream = this.#fleet.deliveryProblems(delivery);
    return this.#fleet.buildFleet(
      contacts.map((one) => withObserved(one, downstream.get(ownerOfSite(one)))),
      known,
      Date.now(),
      incomplete,
      this.current.sharedHosts(),
      this.current === this.#single ? loopback : undefined,
    );
  }

  /** Returns the IP address of each source's last stream. A replica warns of its streams itself. */
  addresses(): ReadonlyMap<string, string | undefined> {
    return this.current === this.#single ? this.#single.addresses() : new Map();
  }

  /** Call it when a stream has ended. */
  closed(stream: ReceivedStreamInfo): void {
    if (this.current === this.#single) this.#single.closed(stream);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#single[Symbol.asyncDispose]();
  }
}

function withObserved(contact: SiteContact, problems: SiteProblem[] | undefined): SiteContact {
  return problems ? { ...contact, observed: [...contact.observed ?? [], ...problems] } : contact;
}
