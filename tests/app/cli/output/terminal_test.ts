import { assertEquals } from "@std/assert";
import { truncateToWidth, widthOf } from "../../../../lib/app/cli/output/text_width.ts";
import { duration, escapeControls } from "../../../../lib/base/util/display.ts";
import { paint, screenOf } from "../../../../lib/app/cli/output/terminal.ts";
import { cell, tableLines, textLine } from "../../../../lib/app/cli/output/text_table.ts";

Deno.test("terminal: escapes control and bidirectional characters", () => {
  assertEquals(escapeControls("a\x1b[31mb\x07\r\n\tc"), "a\\u{1b}[31mb\\u{7}\\r\\n\\tc");
  assertEquals(escapeControls("x\u009b2Jy"), "x\\u{9b}2Jy"); // the one-byte CSI
  assertEquals(escapeControls("abc\u202ecba\u2066"), "abc\\u{202e}cba\\u{2066}");
  assertEquals(escapeControls("line\u2028end"), "line\\u{2028}end");
  assertEquals(escapeControls("\u{e0041}\ud800"), "\\u{e0041}\ufffd");
  assertEquals(escapeControls("päge 世界"), "päge 世界");
});

Deno.test("terminal: wide characters take two cells and combining marks none", () => {
  assertEquals([widthOf("abc"), widthOf("世界"), widthOf("e\u0301"), widthOf("🚢")], [3, 4, 1, 2]);
  assertEquals([
    truncateToWidth("abcdef", 4),
    truncateToWidth("abc", 3),
    truncateToWidth("世界人", 4),
    truncateToWidth("x", 0),
  ], [
    "abc…",
    "abc",
    "世…",
    "",
  ]);
});

Deno.test("terminal: measures and truncates emoji by grapheme", () => {
  assertEquals([widthOf("©"), widthOf("👍🏽"), widthOf("©\ufe0f")], [1, 2, 2]);
  assertEquals(
    [truncateToWidth("👍🏽👍🏽", 3), truncateToWidth("©\ufe0f©\ufe0f", 3)],
    ["👍🏽…", "©\ufe0f…"],
  );
});

Deno.test("terminal: emits colours only if they are enabled", () => {
  assertEquals(paint({ text: "x", style: "bad" }, true), "\x1b[31mx\x1b[0m");
  assertEquals(paint({ text: "x", style: "bad" }, false), "x");
  assertEquals(paint({ text: "x", style: "plain" }, true), "x");
});

Deno.test("terminal: formats durations", () => {
  const shown = [0, 999, 1000, 61_000, 60_000, 7_800_000, 90_000_000, -5].map(duration);
  assertEquals(shown, ["0ms", "999ms", "1s", "1m1s", "1m", "2h10m", "1d1h", "0ms"]);
});

Deno.test("terminal: a screen closes and stops writing after a broken pipe", async () => {
  let writes = 0;
  const screen = screenOf({
    isTerminal: () => false,
    write: (bytes) => {
      if (++writes > 2) return Promise.reject(new Deno.errors.BrokenPipe("broken pipe"));
      return Promise.resolve(Math.min(2, bytes.length));
    },
  });
  await screen.write("abc"); // takes two partial writes
  assertEquals([writes, screen.closed.aborted], [2, false]);
  await screen.write("d");
  await screen.write("e");
  assertEquals([writes, screen.closed.aborted], [3, true]);
});

const COLUMNS = [{ title: "NAME", minWidth: 6 }, { title: "STATE" }, { title: "WHY", minWidth: 5 }];

Deno.test("table: sizes columns to their content and omits empty ones", () => {
  const rows = [["a", "up", ""], ["longer", cell("waiting", "bad"), ""]];
  assertEquals(tableLines(COLUMNS, rows, { colours: false }), [
    "NAME    STATE",
    "a       up",
    "longer  waiting",
  ]);
});

Deno.test("table: shrinks the widest columns first, down to their minimum width", () => {
  const rows = [["a-rather-long-name", "up", "because it is so, and for no other reason"]];
  const [, line] = tableLines(COLUMNS, rows, { colours: false, width: 32 });
  assertEquals(line, "a-rather-l…  up     because it …");
  for (const width of [12, 20, 30, 40, 60]) {
    for (const line of tableLines(COLUMNS, rows, { colours: false, width })) {
      assertEquals(widthOf(line) <= width, true, `${width}: ${line}`);
    }
  }
  assertEquals(tableLines(COLUMNS, rows, { colours: false })[1]!.endsWith("reason"), true);
});

Deno.test("table: colours have no width and are reset at the end of a truncated line", () => {
  const line = textLine([cell("x".repeat(20), "bad"), "tail"], { colours: true, width: 10 });
  assertEquals(line, `\x1b[31m${"x".repeat(9)}…\x1b[0m`);
});
