/** Opens the connections that {@link Reach} asks for. They carry no data, except a login to MySQL. */
import { isIP, type Socket } from "node:net";
import type { ReachProblem, TunnelTarget } from "../../../base/model/tunnel.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import type { MarkedView } from "../../../core/dialout/tunnel_hooks.ts";
import { isFromMysql } from "../../../core/net/dial/mysql_login.ts";
import { RepeatedLogins } from "../../../core/net/dial/repeated_logins.ts";
import { connectTcp } from "../../../core/net/dial/tcp.ts";
import { splitTarget } from "../targets.ts";
import { isLocalAddress, NO_TURN, resolveBackend } from "../transport/backend.ts";
import { Reach } from "./reach.ts";
import { CLOSED_PORT, ReachPorts } from "./reach_ports.ts";

/** Times are in milliseconds. */
const PROBE_TIMEOUT = 3000;
/** MySQL looks up the client's name before it greets. */
const GREETING_WAIT = 2000;
/** The time for which the first probe of a backend is ready to log in, in case that is MySQL. */
const FIRST_PATIENCE = 200;
const KEEPALIVE_DELAY = 1000;

const LOCAL_PROBES_PER_TICK = 4;

/** Unless `mayBeLocal`, it resolves to undefined if all addresses are loopback or link-local. */
type Connect = (
  target: TunnelTarget,
  signal: AbortSignal,
  mayBeLocal: boolean,
) => Promise<Socket | undefined>;

export class ReachProbes implements Disposable {
  readonly #reach = new Reach();
  readonly #ports = new ReachPorts();
  readonly #logins = new RepeatedLogins();
  readonly #connect: Connect;
  readonly #stopping = new AbortController();
  /** The probes that have connected, and wait for a greeting or for the answer to their login. */
  readonly #open = new Map<Socket, TunnelTarget>();
  #view: MarkedView | undefined;
  /** The backends of that view on other machines. */
  #backends: readonly TunnelTarget[] = [];
  /** The backends on this machine, with those that have failed last. */
  #local = new Set<TunnelTarget>();
  /** The backends that the files permit on a loopback or link-local address. */
  #permittedLocally = new Set<TunnelTarget>();
  /** The backends that have had time to greet like MySQL, and have not. */
  #plain = new Set<TunnelTarget>();

  constructor(connect: Connect = connectProbe) {
    this.#connect = connect;
  }

  problem(isStandby: boolean): ReachProblem | undefined {
    return this.#reach.problem(isStandby);
  }

  /** Call it every second. While `view` returns undefined, the last view counts. */
  tick(hasOtherMachine: boolean, view: () => MarkedView | undefined): void {
    // An open probe counts as an answer, so it must close soon if the network is lost. Turning
    // keepalive on again sends its next packet at once, instead of after the system's 75 s.
    for (const socket of this.#open.keys()) {
      socket.setKeepAlive(false).setKeepAlive(true, KEEPALIVE_DELAY);
    }
    const remote = this.#reach.tick(hasOtherMachine, () => this.#backendsOf(view()));
    // A backend on this machine says nothing about the network, so it matters only during a silence.
    const local = this.#local.values().take(this.#reach.silence > 0 ? LOCAL_PROBES_PER_TICK : 0);
    for (const target of [...remote, ...local]) {
      // MySQL's `connection_control` delays denied logins, and more of them would fill its slots.
      if (this.#open.values().some((one) => one === target)) this.#reach.answered(undefined);
      else void this.#probe(target);
    }
  }

  [Symbol.dispose](): void {
    this.#stopping.abort();
    for (const socket of this.#open.keys()) socket.destroy();
  }

  #backendsOf(view: MarkedView | undefined): readonly TunnelTarget[] {
    if (view === undefined || view.permissions === this.#view?.permissions) return this.#backends;
    this.#view = view;
    const targets = new Set(view.permissions.values().flatMap((one) => one.keys()));
    this.#ports.retain(targets);
    this.#plain = this.#plain.intersection(targets);
    const permitted = view.permissions.values().flatMap((one) => one.entries());
    this.#permittedLocally = new Set(
      permitted.filter(([, { mayBeLocal }]) => mayBeLocal).map(([target]) => target),
    );
    const usable = [...targets].filter((one) => this.#logins.stoppedFrom(one) === undefined);
    this.#local = new Set(usable.filter(hasLocalAddress));
    const remote = usable.filter((one) => !this.#local.has(one));
    // Each host gets a turn before the second port of any, so that a dead one delays no other.
    const turns = [...Map.groupBy(remote, (target) => splitTarget(target).host).values()]
      .flatMap((ofHost) => ofHost.map((target, turn) => ({ target, turn })));
    return this.#backends = turns.sort((a, b) => a.turn - b.turn).map(({ target }) => target);
  }

  async #probe(target: TunnelTarget): Promise<void> {
    const signal = AbortSignal.any([this.#stopping.signal, AbortSignal.timeout(PROBE_TIMEOUT)]);
    const isLocal = this.#local.has(target);
    const address = isLocal ? target : this.#ports.addressOf(target, this.#reach.silence);
    const answered = (): void => {
      this.#reach.answered(target);
      this.#ports.answered(target, address);
    };
    let socket: Socket | undefined;
    try {
      socket = await this.#connect(address, signal, isLocal && this.#permittedLocally.has(target));
    } catch (error) {
      // A refusal shows that the network works, which this machine's own refusal does not.
      if (!isLocal && (error as NodeJS.ErrnoException).code === "ECONNREFUSED") answered();
      if (this.#local.delete(target)) this.#local.add(target);
      return;
    }
    if (socket === undefined || socket.localAddress === socket.remoteAddress) {
      this.#markLocal(splitTarget(target).host);
    }
    if (socket === undefined) return;
    answered();
    await this.#finish(socket, target);
  }

  /** Counts the backends of a host as those on this machine. */
  #markLocal(host: string): void {
    const isOfHost = (one: TunnelTarget): boolean => splitTarget(one).host === host;
    for (const one of this.#backends.filter(isOfHost)) this.#local.add(one);
    this.#backends = this.#backends.filter((one) => !isOfHost(one));
  }

  /**
   * Closes a probe's connection. A backend may serve one connection at a time, so it gets the end of
   * the input at once, unless it may be MySQL. A late greeting still shows that it is.
   */
  async #finish(socket: Socket, target: TunnelTarget): Promise<void> {
    let hasEnded = false;
    const endInput = (): void => {
      if (socket.bytesRead > 0 || this.#ports.isMysql(target)) return;
      hasEnded = true;
      socket.end();
    };
    let timer: ReturnType<typeof setTimeout> | undefined;
    if (this.#plain.has(target)) endInput();
    else timer = setTimeout(endInput, FIRST_PATIENCE);
    this.#open.set(socket, target);
    const heard = await this.#logins.logIn(socket, target, GREETING_WAIT);
    clearTimeout(timer);
    if (isFromMysql(heard)) this.#ports.recognize(target);
    // A proxy that closes at once may have a MySQL behind it that is down.
    else if (heard === "other" || hasEnded) this.#plain.add(target);
    if (this.#logins.stoppedFrom(target) !== undefined) {
      this.#backends = this.#backends.filter((one) => one !== target);
      this.#local.delete(target);
    }
    this.#open.delete(socket);
    socket.destroy();
  }
}

function hasLocalAddress(target: TunnelTarget): boolean {
  const { host } = splitTarget(target);
  return isIP(host) !== 0 && isLocalAddress(host);
}

async function connectProbe(
  target: TunnelTarget,
  signal: AbortSignal,
  mayBeLocal: boolean,
): Promise<Socket | undefined> {
  const { host, port } = splitTarget(target);
  const found = isIP(host) === 0
    ? await untilAborted(resolveBackend(host, NO_TURN), signal)
    : [host];
  if (found.length === 0) throw new Error(`${host} does not exist`);
  const allowed = found.filter((address) => mayBeLocal || !isLocalAddress(address));
  if (allowed.length === 0) return undefined;
  // Only an accepted connection shows for certain that the backend is on this machine.
  if (port === CLOSED_PORT && allowed.some(mayBeOwn)) {
    throw new Error(`${host} may be this machine`);
  }
  return await connectTcp({ host, port }, signal, () => Promise.resolve(allowed));
}

/** Some systems let a program listen on any address, so this can also be true for another's. */
function mayBeOwn(address: string): boolean {
  try {
    Deno.listen({ hostname: address, port: 0 }).close();
    return true;
  } catch {
    return false;
  }
}
