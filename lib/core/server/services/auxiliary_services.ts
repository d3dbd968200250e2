/** Auxiliary gRPC services: health, reflection and, on servers with xDS clients, client status. */
import { addClientStatus, type ClientStatusOptions } from "./client_status.ts";
import { addHealth } from "../../net/grpc/health_service.ts";
import { addReflection } from "../../net/grpc/reflection_service.ts";
import type { Sender } from "../../net/grpc/sender.ts";
import type { PushServer } from "../../net/grpc/server.ts";
import type { ServingState } from "../../net/grpc/serving_state.ts";

export interface AuxiliaryServicesOptions {
  /** Whether there is something to serve. Set it to false before draining the server. */
  readonly state: ServingState;
  readonly sender: Sender;
  /** The clients to report to loopback callers. If absent, client status is not served. */
  readonly clients?: Omit<ClientStatusOptions, "sender">;
}

/**
 * Registers gRPC health, reflection and, if `clients` is set, ClientStatusDiscoveryService. Health
 * and reflection cover every service on the server, including those added later.
 */
export function addAuxiliaryServices(server: PushServer, options: AuxiliaryServicesOptions): void {
  const { state, sender, clients } = options;
  addHealth(server, state);
  addReflection(server, sender);
  if (clients !== undefined) addClientStatus(server, { sender, ...clients });
}
