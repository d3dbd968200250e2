/** Reaches the admin port of a pod's Envoy, which listens only on the pod's loopback address. */
import { errorMessage } from "../../../../base/util/error_message.ts";
import { parseJson } from "../../../../base/util/bounded_json.ts";
import { truncate } from "../../../../base/util/text.ts";
import { untilAborted } from "../../../../base/util/until_aborted.ts";
import { readText, sendRequest } from "../../../../core/net/http/client.ts";
import { type Connection, kubectlCommand } from "../../cluster/connection.ts";
import { type RunningKubectl, startKubectl } from "../kubectl.ts";
import { CallerError } from "./caller_error.ts";
import { keyOfPod, type MeshPod } from "./pods.ts";

/** https://istio.io/latest/docs/ops/deployment/application-requirements/#ports-used-by-istio */
const ADMIN_PORT = 15000;

const LOOPBACK = "127.0.0.1";

const FORWARDING = /^Forwarding from 127\.0\.0\.1:(\d{1,5}) /m;

/** In UTF-16 code units. The routes of one port are the largest answer: about 2 kB for a service. */
const MAX_ANSWER = 64 * 1024 * 1024;

/** The end of kubectl's output that is kept, in UTF-16 code units. */
const MAX_OUTPUT = 4096;

const MAX_ERROR = 500;

/** The time that kubectl gets to print why a connection failed, in milliseconds. */
const LAST_WORDS = 200;

export class PortForward implements AsyncDisposable {
  readonly #connection: Connection;
  readonly #pod: MeshPod;
  readonly #kubectl: RunningKubectl;
  readonly #port: Promise<number | undefined>;
  #errors = "";

  constructor(connection: Connection, pod: MeshPod) {
    this.#connection = connection;
    this.#pod = pod;
    this.#kubectl = startKubectl(connection, this.#arguments());
    const { stdout, stderr, ended } = this.#kubectl;
    stderr?.setEncoding("utf8").on("data", (text: string) => this.#record(text));
    this.#port = new Promise((resolve) => {
      let output = "";
      stdout?.setEncoding("utf8").on("data", (text: string) => {
        output = (output + text).slice(-MAX_OUTPUT);
        const port = FORWARDING.exec(output)?.[1];
        if (port !== undefined) resolve(Number(port));
      });
      ended.then((reason) => {
        this.#record(reason ?? "");
        resolve(undefined);
      });
    });
  }

  /** Sends a GET request, and parses its answer. Rejects with a CallerError or the signal's reason. */
  async get(path: string, signal: AbortSignal): Promise<unknown> {
    const port = await untilAborted(this.#port, signal);
    if (port === undefined) {
      const hasRun = await this.#kubectl.ended === undefined;
      const action = hasRun ? "correct what kubectl reports" : "check that kubectl is installed";
      throw await this.#failure("kubectl port-forward has ended", action);
    }
    try {
      const url = new URL(`http://${LOOPBACK}:${port}${path}`);
      using response = await sendRequest({ url }, { method: "GET", signal });
      const text = await readText(response, MAX_ANSWER);
      if (!response.ok) throw new Error(`HTTP ${response.status}: ${text.slice(0, MAX_ERROR)}`);
      return parseJson(text);
    } catch (error) {
      signal.throwIfAborted();
      throw await this.#failure(
        errorMessage(error),
        `check that the pod's Envoy answers on port ${ADMIN_PORT}`,
      );
    }
  }

  [Symbol.asyncDispose](): PromiseLike<void> {
    return this.#kubectl[Symbol.asyncDispose]();
  }

  #arguments(): string[] {
    const { namespace, name } = this.#pod;
    const forward = ["port-forward", `pod/${name}`, `:${ADMIN_PORT}`, "--address", LOOPBACK];
    return ["--namespace", namespace, ...forward];
  }

  #record(text: string): void {
    this.#errors = (this.#errors + text).slice(-MAX_OUTPUT);
  }

  /** `action` starts the remedy. */
  async #failure(reason: string, action: string): Promise<CallerError> {
    await new Promise((resolve) => setTimeout(resolve, LAST_WORDS));
    const printed = truncate(this.#errors.trim().replaceAll(/\s+/g, " "), MAX_ERROR);
    const why = [truncate(reason.trim(), MAX_ERROR), printed].filter(Boolean).join(": ");
    const message = `cannot read the proxy of ${keyOfPod(this.#pod)}: ${why}`;
    const command = kubectlCommand(this.#connection, ...this.#arguments());
    const remedy = /forbidden/i.test(printed)
      ? `you need get on pods and create on pods/portforward in the namespace ${this.#pod.namespace}`
      : `${action}, until this works: ${command}`;
    return new CallerError(message, remedy);
  }
}
