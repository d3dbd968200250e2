/** The DNS and TCP steps, which all kinds share. */
import { isIP } from "node:net";
import type { Clock } from "../../../base/util/clock.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { listFirst } from "../../../base/util/text.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import { NameLookup } from "../../net/dns/lookup.ts";
import { type CheckStep, type DiagnosisContext, failed, ok } from "./step.ts";
import { TimeoutError } from "../../net/connect_error.ts";

/** Runs `task` for at most `ms` milliseconds, and aborts its signal when it ends either way. */
export async function within<T>(
  ms: number,
  clock: Clock,
  task: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const abort = new AbortController();
  void clock.sleep(ms, abort.signal)
    .then(() => abort.abort(new TimeoutError(`no answer within ${ms / 1000} s`)));
  try {
    return await untilAborted(task(abort.signal), abort.signal);
  } finally {
    abort.abort();
  }
}

/** Looks a name up as `run` does. `setting` says where the name is configured. */
export async function lookUp(
  host: string,
  setting: string,
  { resolve, clock, timeout }: DiagnosisContext,
): Promise<{ readonly step: CheckStep; readonly addresses: readonly string[] }> {
  if (isIP(host) !== 0) return { step: ok("dns", `${host} needs no lookup`), addresses: [host] };
  const find = (signal: AbortSignal) => new NameLookup(() => resolve(host), clock).find(signal);
  try {
    const addresses =
      await (timeout === undefined
        ? find(new AbortController().signal)
        : within(timeout, clock, find));
    return { step: ok("dns", `${host} resolves to ${listFirst(addresses, 8)}`), addresses };
  } catch (error) {
    const reason = errorMessage(error);
    const remedy = error instanceof TimeoutError || /EAI_AGAIN|timed out/.test(reason)
      ? `the DNS server gave no answer: check this machine's resolver, and the name in ${setting}`
      : `correct the name in ${setting}, or add it to DNS`;
    return { step: failed("dns", `${host} does not resolve: ${reason}`, remedy), addresses: [] };
  }
}

/** Explains a failed TCP connection to `address`, which is a proxy's if `step` is `proxy`. */
export function connectFailure(step: "tcp" | "proxy", address: string, reason: string): CheckStep {
  const what = step === "proxy" ? `the proxy ${address}` : address;
  if (reason.includes("ECONNREFUSED")) {
    const remedy = step === "proxy"
      ? "start the proxy, or correct its host and port"
      : "check the port, that the server is running, and that it listens on this address";
    return failed(step, `${what} refused the connection (ECONNREFUSED)`, remedy);
  }
  const remedy = /ENETUNREACH|EHOSTUNREACH|EADDRNOTAVAIL/.test(reason)
    ? "this machine has no route there: check the address, and the network or VPN"
    : "check the address, and that no firewall drops connections to this port";
  return failed(step, `cannot connect to ${what}: ${reason}`, remedy);
}
