/** Reads which receivers a configuration dials, and with which keys. */
import { formatHostPort } from "../../../base/util/host_port.ts";
import { expandAddress } from "../../../core/config/settings/expand_address.ts";
import { expandTlsFiles } from "../../../core/config/settings/expand_files.ts";
import { tlsPaths } from "../../../core/net/tls/tls_files.ts";
import { exists, realPath } from "../certs/write_files.ts";
import { readConfig } from "../read_config.ts";

export interface Dialled {
  /** The name of the sink. */
  readonly name: string;
  /** See {@link normalAddress}. */
  readonly address: string;
  readonly tls: Partial<ReturnType<typeof tlsPaths>>;
}

/** Returns the sinks with an address, as far as they can be read. */
export function dialledBy(config: string): Dialled[] {
  if (!exists(config)) return [];
  const { result, folder } = readConfig(config);
  return (result.settings?.sinks ?? []).flatMap((sink) => {
    const address = normalAddress(sink.address ?? "");
    if (address === undefined) return [];
    const expanded = sink.tls && expandTlsFiles(sink.tls.files, { folder });
    return { name: sink.name, address, tls: expanded?.ok ? tlsPaths(expanded.files) : {} };
  });
}

/** Returns the addresses of the sinks that present this key. */
export function addressesUsing(key: string, sinks: readonly Dialled[]): string[] {
  return sinks
    .filter(({ tls }) => tls.key !== undefined && realPath(tls.key) === realPath(key))
    .map(({ address }) => address);
}

/** Expands variables, and writes the host in lower case. Returns undefined for an invalid address. */
export function normalAddress(address: string): string | undefined {
  const expanded = expandAddress(address);
  return expanded.ok ? formatHostPort(expanded.host.toLowerCase(), expanded.port) : undefined;
}
