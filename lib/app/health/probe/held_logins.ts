/**
 * MySQL's `connection_control` answers each denied login a second later than the last, and keeps
 * its connection slot meanwhile, even if the client has gone. A new login at every check would thus
 * fill all slots. So a login that outlasts its check stays open, and counts as the connection of
 * the next checks until the server has answered it.
 * https://dev.mysql.com/doc/refman/8.4/en/connection-control-plugin-installation.html
 */
import type { Socket } from "node:net";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import type { CheckTarget } from "../target.ts";
import { createAccount } from "./mysql.ts";
import { PASSED, type ProbeResult } from "./result.ts";

/** Milliseconds between two keepalive probes. Linux gives up after nine without an answer. */
const KEEPALIVE_EVERY = 1000;

/** A login is closed if no check has asked for it in this many intervals, plus the milliseconds. */
const [UNUSED_INTERVALS, UNUSED_MARGIN] = [2, 60_000];

export class HeldLogins {
  /** By address and port. Checks that have started together can each leave one. */
  readonly #sockets = new Multimap<Socket>();

  /** Returns the result of a check of an address that still holds a login. */
  resultAt(address: string, { port, check }: CheckTarget): ProbeResult | undefined {
    const held = [...this.#sockets.get(`${address} ${port}`)];
    if (held.length === 0) return undefined;
    for (const socket of held) socket.setTimeout(UNUSED_INTERVALS * check.interval + UNUSED_MARGIN);
    const { bytesRead, localAddress } = held[0]!;
    if (bytesRead === 0) return PASSED;
    const advice = `run ${
      createAccount(localAddress)
    } on the server, without a password or privileges`;
    return { outcome: "passed", advice };
  }

  /** Takes over the socket of a check that has run out of time, and returns that check's result. */
  hold(
    socket: Socket,
    answered: Promise<unknown>,
    address: string,
    target: CheckTarget,
  ): ProbeResult {
    const key = `${address} ${target.port}`;
    this.#sockets.add(key, socket);
    // The socket must close soon if the machine loses power. The runtime cannot shorten the
    // system's 75 s between two probes, but turning keepalive on again sends the next one at once.
    const probing = setInterval(
      () => socket.setKeepAlive(false).setKeepAlive(true, KEEPALIVE_EVERY),
      KEEPALIVE_EVERY,
    );
    Deno.unrefTimer(probing);
    socket.unref().once("timeout", () => socket.destroy());
    void answered.then(() => {
      clearInterval(probing);
      this.#sockets.delete(key, socket);
      socket.destroy();
    });
    return this.resultAt(address, target)!;
  }
}
