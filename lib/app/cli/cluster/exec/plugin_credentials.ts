/** Keeps the credential of a plugin in memory until it expires or is refused. */
import { monotonicClock } from "../../../../base/util/clock.ts";
import { requireUsablePair } from "../../../../kubernetes/api/certificates.ts";
import type { Credential, CredentialSource } from "../../../../kubernetes/api/kubeconfig.ts";
import { type Invocation, type IssuedCredential, parseCredential } from "./protocol.ts";
import { runPlugin } from "./run_plugin.ts";

/** Concurrent requests share one run, and a failure is final, because each run may ask for a login. */
export class PluginCredentials implements CredentialSource {
  readonly #invocation: Invocation;
  readonly #signal: AbortSignal;
  #issued: IssuedCredential | undefined;
  #run: Promise<Credential> | undefined;

  constructor(invocation: Invocation, signal: AbortSignal) {
    this.#invocation = invocation;
    this.#signal = signal;
  }

  current(): Promise<Credential> {
    if (this.#issued && Date.now() > this.#issued.expiresAt) this.discard(this.#issued);
    return this.#run ??= this.#issue();
  }

  discard(credential: Credential): void {
    if (credential !== this.#issued) return;
    this.#issued = undefined;
    this.#run = undefined;
  }

  async #issue(): Promise<Credential> {
    const output = await runPlugin(this.#invocation, monotonicClock, this.#signal);
    const issued = parseCredential(output, this.#invocation);
    await requireUsablePair(
      issued,
      `the output of the credential plugin ${this.#invocation.command}`,
    );
    this.#issued = issued;
    return issued;
  }
}
