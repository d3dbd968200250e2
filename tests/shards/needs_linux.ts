/**
 * Ends `deno task test` before any test on another system than Linux. Many tests bind to loopback
 * addresses besides 127.0.0.1, which macOS lacks, and some start a POSIX shell.
 *
 * @module
 */
import { print } from "../../scripts/script.ts";

if (Deno.build.os !== "linux") {
  print(
    `error: the test suite needs Linux, and this is ${Deno.build.os}. Run it in a Linux container ` +
      "or virtual machine. Many single files also run here, with: deno test -A --no-check FILE",
  );
  Deno.exit(1);
}
