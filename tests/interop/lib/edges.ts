/**
 * Helpers for tests in which Pinnace edges connect to a Pinnace receiver.
 *
 * @module
 */
import { Pinnace, type PinnaceConfig, type PinnaceOptions } from "./pinnace.ts";
import { freePorts } from "./ports.ts";
import type { Process } from "./process.ts";

/** A receiver and the address that edges connect to. */
export interface Receiver {
  readonly pinnace: Pinnace;
  /** The `host:port` of its ResourceSink. */
  readonly dialled: string;
}

/**
 * Returns the configuration of a receiver on `host`. `receive` and `more` add receiver and
 * top-level settings.
 */
export function receiving(
  host = "127.0.0.1",
  receive: Readonly<Record<string, unknown>> = {},
  more: Readonly<Record<string, unknown>> = {},
): { readonly config: PinnaceConfig; readonly dialled: string } {
  const [port] = freePorts(1);
  const dialled = `${host}:${port}`;
  const insecure = host.startsWith("127.") ? {} : { insecure: true };
  const config = {
    instance: "receiver",
    services: [],
    receive: { address: dialled, ...insecure, ...receive },
    ...more,
  };
  return { config, dialled };
}

/**
 * Returns the configuration of an edge that connects to a receiver and listens on loopback only.
 */
export function edge(
  instance: string,
  dialled: string,
  services: PinnaceConfig["services"],
  more: Readonly<Record<string, unknown>> = {},
): PinnaceConfig {
  return {
    instance,
    services,
    sinks: [{ name: "hub", address: dialled, heartbeat: "1s" }],
    ...more,
  };
}

/**
 * Starts an edge. In another network namespace its admin listener is unreachable, so readiness is
 * not awaited.
 */
export async function startEdge(
  config: PinnaceConfig,
  options: PinnaceOptions = {},
): Promise<Pinnace> {
  if (options.prefix === undefined) return await Pinnace.start(config, options);
  const pinnace = await Pinnace.prepare(config, options);
  await pinnace.run({ ready: false });
  return pinnace;
}

/** Returns the JSON log lines of a process that have the given message. */
export function said(process: Process, message: string): readonly Record<string, unknown>[] {
  return process.objects.filter((line) => line.message === message || line.msg === message);
}
