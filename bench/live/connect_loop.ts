/**
 * The baseline for TCP checks: opens and closes connections at an even rate, and does nothing else.
 * Its arguments are the port and the connections per second.
 *
 * @module
 */
const [port, rate] = Deno.args.map(Number) as [number, number];
const from = performance.now();
let opened = 0;

setInterval(() => {
  for (const due = (performance.now() - from) * rate / 1000; opened < due; opened++) {
    const hostname = `127.1.${(opened >> 7) & 255}.${1 + (opened & 127)}`;
    Deno.connect({ hostname, port }).then((connection) => connection.close());
  }
}, 10);
