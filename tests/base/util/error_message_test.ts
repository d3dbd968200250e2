import { assert, assertEquals, assertFalse } from "@std/assert";
import {
  errorMessage,
  FORBIDDEN_PATH,
  isForbiddenPath,
} from "../../../lib/base/util/error_message.ts";

/** How Deno ends a permission error, by `format_permission_error` in its source. */
const ADVICE = {
  "deno run": (name: string) => `run again with the --allow-${name} flag`,
  "a compiled program": (name: string) =>
    `specify the required permissions during compilation using \`deno compile --allow-${name}\``,
};

for (const [form, advice] of Object.entries(ADVICE)) {
  Deno.test(`error message: a forbidden path is explained, in the wording of ${form}`, () => {
    for (const path of ["/dev/shm/token", '/dev/shm/a", b', "/dev/shm/a\nb"]) {
      const error = new Error(`Requires all access to "${path}", ${advice("all")}`);
      assert(isForbiddenPath(error));
      assertEquals(errorMessage(error), `cannot use "${path}": ${FORBIDDEN_PATH}`);
    }
    const other = new Error(`Requires write access to "/etc/a", ${advice("write")}`);
    assertFalse(isForbiddenPath(other));
    assertEquals(errorMessage(other), other.message);
  });
}
