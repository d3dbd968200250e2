import { assertEquals } from "@std/assert";
import {
  isUnambiguousKey,
  meaningInYaml11,
} from "../../../../lib/core/config/yaml/plain_scalars.ts";

Deno.test("plain scalars: flags only scalars that YAML 1.1 reads differently", () => {
  const meanings = (texts: string) => texts.split(" ").map(meaningInYaml11);
  assertEquals(meanings("yes Yes YES y on"), Array(5).fill("true"));
  assertEquals(meanings("no n N off OFF"), Array(5).fill("false"));
  assertEquals(meanings("010 -07 00"), Array(3).fill("an octal number"));
  assertEquals(meanings("1_000 0b11 0x1_0 089"), Array(4).fill("a YAML 1.1 number"));
  // sigs.k8s.io/yaml converts these to 1.5, 10000, 31, 1, 15, 1200, -31, 16, 0.5, …
  const more =
    "1.5_0 1_0e3 0X1F 0B1 0O17 1.2_e3 -0x1F +0x10 .5_0 1__0 1e_3 0o_7 -0o7 0_x1 -_1 +.5_";
  assertEquals(meanings(more), Array(16).fill("a YAML 1.1 number"));
  assertEquals(
    meanings(
      "true false null yess 10 0 1.5 1e3 0x10 a_b 10.0.0.1 v1 2026-01-31 _1 12:30 -4_b 1_a 0x_g 1.5e3 0o17 1. .5 -.5 ._5 0x 0b2 0o8 0x1p3 1.e 1e .1. -b_1",
    )
      .filter(
        Boolean,
      ),
    [],
  );
});

Deno.test("plain scalars: only non-numeric and canonical integer keys are unambiguous", () => {
  for (const key of ["0", "8080", "a", "1.2.3.4", "1.2.3.04", "91.2:3", "0.0.0.0/0", "-", "v1"]) {
    assertEquals(isUnambiguousKey(key), true, key);
  }
  for (const key of ["1.10", "08", "+1", "-1", "1e3", "0x10", ".5", "1."]) {
    assertEquals(isUnambiguousKey(key), false, key);
  }
});
