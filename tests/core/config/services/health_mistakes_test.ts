import { assertEquals, assertStringIncludes } from "@std/assert";
import { loadKeys } from "./load_service.ts";

function mysqlWarnings(keys: string) {
  return loadKeys(keys).problems.filter(({ message }) => message.includes("MariaDB"));
}

Deno.test("health mistakes: a tcp check that reaches MySQL gets a warning with the cures", () => {
  for (
    const keys of [
      "ports: 3306\nendpoints: 192.0.2.1\nhealthCheck: { tcp: true }",
      "ports: 6033/MYSQL\nendpoints: 192.0.2.1\nhealthCheck: { tcp: true }",
      "ports: '3307:3306/TCP'\nendpoints: 192.0.2.1\nhealthCheck: { tcp: true }",
      "ports: 3307\nendpoints: '192.0.2.1:3306'\nhealthCheck: { tcp: true }",
      "ports: 80/HTTP\nendpoints: 192.0.2.1\nhealthCheck: { tcp: true, port: 3306 }",
    ]
  ) {
    const found = mysqlWarnings(keys);
    assertEquals(found.map(({ rule, severity }) => [rule, severity]), [
      ["pinnace/health-check", "warning"],
    ], keys);
    assertStringIncludes(found[0]!.hint!, "`skip_name_resolve` or `max_connect_errors");
  }
});

Deno.test("health mistakes: a check that stays away from MySQL's port gets no such warning", () => {
  for (
    const keys of [
      "ports: 3306/MYSQL\nhealthCheck: { tcp: true, port: 9200 }",
      "ports: 3306/MYSQL\nhealthCheck: { http: /, port: 9200 }",
      "ports: [80/HTTP, 3306/MYSQL]\nhealthCheck: { tcp: true }",
      "ports: 5432\nhealthCheck: { tcp: true }",
    ]
  ) assertEquals(mysqlWarnings(`endpoints: 192.0.2.1\n${keys}`), [], keys);
});
