/**
 * Base class of the server-side state machines. The protocols differ in how requests are
 * interpreted, and share the logic that decides what to send and when.
 */
import type { Collection } from "../snapshot/collection.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type {
  Push,
  Received,
  ReplySummary,
  StreamMachine,
  SubscriptionStatus,
  TransitionStatus,
} from "./stream.ts";
import type { PeerTraits } from "./subscription.ts";
import { type MachineOptions, Subscriptions } from "./subscriptions.ts";
import { Blocks } from "../../base/model/blocks.ts";

/** The state of one stream. Subclasses implement `receive` for their protocol. */
export abstract class Machine<Request> implements StreamMachine<Request> {
  protected readonly subscriptions: Subscriptions;

  constructor(options: MachineOptions, traits: PeerTraits) {
    this.subscriptions = new Subscriptions(options, traits);
  }

  abstract receive(request: Request): Received;

  retarget(snapshot: Snapshot): void {
    this.subscriptions.retarget(snapshot);
  }

  next(): Push | undefined {
    return this.subscriptions.next();
  }

  status(): readonly SubscriptionStatus[] {
    return this.subscriptions.status();
  }

  replySummary(): ReplySummary {
    return this.subscriptions.replySummary();
  }

  renew(type: string, names: Iterable<string>): void {
    this.subscriptions.renew(type, names);
  }

  names(type: string): ReadonlySet<string> | undefined {
    return this.subscriptions.names(type);
  }

  accepted(type: string): Collection | undefined {
    return this.subscriptions.accepted(type);
  }

  get blocks(): Blocks | undefined {
    return this.subscriptions.blocks;
  }

  get transition(): TransitionStatus | undefined {
    return this.subscriptions.transition;
  }

  expire(transition: number): void {
    this.subscriptions.expire(transition);
  }
}
