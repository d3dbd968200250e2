import { assertEquals } from "@std/assert";
import { imports, sources } from "../../source_files.ts";

Deno.test("X.509: is imported only through its lazy loader, or by the commands that issue certificates", () => {
  const isLazy = (path: string) =>
    /^lib\/net\/tls\/(x509\/|identity\.ts)|^@peculiar\/|^@noble\/|^asn1js/.test(path);
  const entries = sources("lib").flatMap(imports).filter(({ from, to, typesOnly }) =>
    !typesOnly && isLazy(to) && !isLazy(from) && !/^lib\/cli\/(certs|init)\/(?!flags)/.test(from)
  );
  assertEquals(entries.map(({ from }) => from), ["lib/net/tls/load_x509.ts"]);
});
