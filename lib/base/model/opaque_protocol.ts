/** Whether connections carry no host name, so that a proxy can route them only by address and port. */
export function isOpaque(protocol: string): boolean {
  return /^(?:|tcp|mongo|mysql|redis)$/i.test(protocol);
}
