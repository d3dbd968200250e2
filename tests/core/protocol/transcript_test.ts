import { assert } from "@std/assert";
import { readTranscripts, runTranscript, type TranscriptFile } from "./transcript.ts";

const FOLDER = new URL("../../testdata/transcripts/", import.meta.url);

const files: readonly (readonly [string, TranscriptFile])[] = [...Deno.readDirSync(FOLDER)]
  .filter(({ name }) => name.endsWith(".yaml"))
  .map(({ name }) => [name, readTranscripts(Deno.readTextFileSync(new URL(name, FOLDER)))] as const)
  .sort(([a], [b]) => (a < b ? -1 : 1));

for (const [name, { protocol, transcripts }] of files) {
  for (const transcript of transcripts) {
    Deno.test(`${name.replace(/\.yaml$/, "")}: ${transcript.title}`, () => {
      runTranscript(protocol, transcript);
    });
  }
}

Deno.test("transcripts: titles are unique within a file", () => {
  for (const [name, { transcripts }] of files) {
    const titles = new Set(transcripts.map(({ title }) => title));
    assert(titles.size === transcripts.length, name);
  }
});
