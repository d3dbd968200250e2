/**
 * Limits the harm of logins that are repeated, as by a health check. A server that may count them
 * against this machine gets only a few, since it would block the tunnel's clients too.
 */
import type { Socket } from "node:net";
import { LRUCache } from "lru-cache";
import { type Heard, tryLogin } from "./mysql_login.ts";

/** The logins to one server that may end in a way that is not known to be harmless. */
const MAX_TRIES = 3;

/**
 * The harmless logins in a row after which earlier ones are forgotten, such as one that a restart of
 * the server has cut. One is not enough, since a denial does not reset the server's own count.
 */
const FORGET_AFTER = 100;

const MAX_SERVERS = 4096;

interface History {
  tries: number;
  harmless: number;
  needsTls: boolean;
  /** This machine's address on the connection. */
  readonly from: string;
}

export class RepeatedLogins {
  /** Has only the servers at which a login may have been counted. */
  readonly #histories = new LRUCache<string, History>({ max: MAX_SERVERS });

  /** If the server must get no more connections, returns the address that the last ones came from. */
  stoppedFrom(server: string): string | undefined {
    const history = this.#histories.get(server);
    return history !== undefined && history.tries >= MAX_TRIES ? history.from : undefined;
  }

  /** Like {@link tryLogin}. It uses TLS only on demand, since a failed handshake is counted too. */
  async logIn(socket: Socket, server: string, wait: number | undefined): Promise<Heard> {
    const from = socket.localAddress ?? "%";
    const heard = await tryLogin(socket, wait, this.#histories.get(server)?.needsTls);
    const history = this.#histories.get(server) ?? { tries: 0, harmless: 0, needsTls: false, from };
    if (heard === "harmless" && ++history.harmless >= FORGET_AFTER) history.tries = 0;
    if (heard === "unsure" || heard === "needsTls") {
      history.tries++;
      history.harmless = 0;
      history.needsTls ||= heard === "needsTls";
      this.#histories.set(server, history);
    }
    return heard;
  }
}
