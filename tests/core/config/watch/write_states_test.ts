import { assertEquals } from "@std/assert";
import { WriteStates } from "../../../../lib/core/config/watch/write_states.ts";

/** Returns the state of a file after a temporary file with these events is renamed over it. */
function afterRename(events: string): string {
  const states = new WriteStates();
  for (const kind of `${events} remove`.trim().split(" ")) {
    states.note(kind as Deno.FsEvent["kind"], ["/temporary"]);
  }
  const changes = [["/file"], ["/temporary", "/file"]].flatMap((at) => states.note("rename", at));
  return new Map(changes).get("/file")!;
}

Deno.test("write states: tell whether a renamed file was closed", () => {
  const cases = {
    "create modify modify access": "replacedClosed",
    "create access modify access": "replacedClosed", // mktemp, then a redirection
    "create modify": "replacedOpen",
    "create access modify": "replacedOpen",
    "create modify access create modify": "replacedOpen",
    "create remove": "replacedOpen", // only one event is hidden
    "remove remove": "replacedOpen",
    "create modify remove": "replaced", // the hidden event may be the close
    "remove remove remove": "replaced",
    "create modify access modify modify": "replaced", // rsync sets times and mode
    "rename modify": "replaced", // moved here, then chown
    "create": "replaced", // a symlink
    "": "replaced",
  };
  const found = Object.keys(cases).map((events) => [events, afterRename(events)]);
  assertEquals(Object.fromEntries(found), cases);
});

Deno.test("write states: a file that was renamed away is not replaced", () => {
  const states = new WriteStates();
  const changes = [["/a"], ["/a~"], ["/a", "/a~"]].flatMap((at) => states.note("rename", at));
  assertEquals(new Map(changes).get("/a"), "open");
});

Deno.test("write states: tell a change after a rename from a write of a new or open file", () => {
  const afterModify = (temporary: string, file: string) => {
    const states = new WriteStates();
    const note = (kinds: string, path: string) =>
      kinds.split(" ").flatMap((kind) => states.note(kind as Deno.FsEvent["kind"], [path]));
    note(`${temporary} remove`, "/temporary");
    note("rename", "/file");
    states.note("rename", ["/temporary", "/file"]);
    return note(file, "/file").at(-1)![1];
  };
  assertEquals(afterModify("create modify access", "modify modify"), "adjusted");
  assertEquals(afterModify("create modify access", "remove create modify"), "open");
  assertEquals(afterModify("create modify", "modify"), "open");
});
