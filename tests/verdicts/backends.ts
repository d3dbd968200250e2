/**
 * Stands in for the sites' backends, so that no health check leaves this thread.
 *
 * @module
 */
import net from "node:net";
import type { Json } from "../comparison/memory_api.ts";
import { stub } from "../stub.ts";
import type { SiteName } from "./events.ts";
import { siteOfAddress } from "./files.ts";

/** Accepts or refuses each connection to a site's address, until the result is disposed. */
export function answerChecks(isUp: (site: SiteName) => boolean): Disposable {
  const { connect } = net.Socket.prototype;
  return stub(net.Socket.prototype, "connect", function (this: net.Socket, ...args: Json[]) {
    const site = siteOfAddress(`${args[0].host ?? args[1]}`);
    if (site === undefined) return connect.apply(this, args as Json);
    const refusal = Object.assign(new Error("connection refused"), { code: "ECONNREFUSED" });
    queueMicrotask(() => isUp(site) ? this.emit("connect") : this.emit("error", refusal));
    return Object.assign(this, { resetAndDestroy: () => this });
  } as Json);
}
