import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import {
  hasBearerToken,
  loadToken,
  TOKEN_FILE,
  TokenKeeper,
} from "../../../lib/app/admin/token.ts";

async function textOf(folder: string): Promise<string> {
  const token = await loadToken(folder);
  assert(token.kind === "token", JSON.stringify(token));
  return token.text;
}

Deno.test("token: generates a 64-digit token with mode 0600 and reuses it after a restart", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const token = await textOf(folder);
    assertMatch(token, /^[0-9a-f]{64}$/);
    assertEquals((await Deno.stat(`${folder}/admin.token`)).mode! & 0o777, 0o600);
    assertEquals(await textOf(folder), token);
    for (const cut of ["", token.slice(0, 20)]) { // Simulates truncation by a crash.
      await Deno.writeTextFile(`${folder}/admin.token`, cut);
      await Deno.writeTextFile(`${folder}/admin.token.new`, cut, { mode: 0o644 });
      assertMatch(await textOf(folder), /^[0-9a-f]{64}$/);
      assertEquals((await Deno.stat(`${folder}/admin.token`)).mode! & 0o777, 0o600);
    }
    assertEquals([...Deno.readDirSync(folder)].map(({ name }) => name), ["admin.token"]);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("token: keeps a user-supplied token", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const chosen = "correct-horse-battery-staple-and-more";
    await Deno.writeTextFile(`${folder}/admin.token`, `${chosen}\n`);
    assertEquals(await textOf(folder), chosen);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("token: reports the reason if the file cannot be read or created", async () => {
  const folder = await Deno.makeTempDir();
  try {
    await Deno.mkdir(`${folder}/taken/admin.token`, { recursive: true });
    await Deno.mkdir(`${folder}/large`);
    await Deno.writeTextFile(`${folder}/large/admin.token`, "x".repeat(5000));
    for (const name of ["taken", "large", "absent"]) {
      const token = await loadToken(`${folder}/${name}`);
      assert(token.kind === "none", name);
      assertStringIncludes(token.reason, `cannot read or create ${folder}/${name}/admin.token: `);
    }
    assertEquals((await Deno.readTextFile(`${folder}/large/admin.token`)).length, 5000);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("token: accepts only an exact bearer token", () => {
  const token = "a".repeat(64);
  assert(hasBearerToken(`Bearer ${token}`, token));
  assert(hasBearerToken(`bearer  ${token}`, token));
  for (const header of [undefined, "", "Bearer", `Bearer ${token}a`, `Basic ${token}`, token]) {
    assert(!hasBearerToken(header, token), header);
  }
});

Deno.test("token: restores a deleted file with the same token but never generates one", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const keeper = new TokenKeeper(folder);
    assertEquals(await keeper.check(), true);
    await keeper.reopen();
    assertEquals([...Deno.readDirSync(folder)], []);
    const token = await textOf(folder);
    assertEquals(await keeper.check(), true);
    await Deno.remove(`${folder}/${TOKEN_FILE}`);
    assertEquals(await keeper.check(), false);
    await keeper.reopen();
    assertEquals(await textOf(folder), token);
    if (Deno.build.os !== "windows") {
      assertEquals((await Deno.stat(`${folder}/${TOKEN_FILE}`)).mode! & 0o777, 0o600);
    }
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
