/**
 * A slow name server for the machines of `database.ts`. A proxy keeps its old endpoint until the
 * new one has resolved, so a route that changed at once would come too early.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { run } from "../lib/run_command.ts";
import { type MachineName, MACHINES } from "./database.ts";

const ADDRESS = "127.0.0.53";

/** In milliseconds. */
const DELAY = 200;

/** The sizes and values of https://www.rfc-editor.org/rfc/rfc1035#section-4.1 */
const HEADER_SIZE = 12;
const TYPE_A = 1;

export function nameOf(machine: MachineName): string {
  return `${machine}.db.example`;
}

/** Becomes the name server of this mount namespace, until the process exits. */
export async function serveNames(): Promise<void> {
  const socket = createSocket("udp4");
  socket.on("message", (query, { port, address }) => {
    setTimeout(() => socket.send(answerTo(query), port, address), DELAY);
  });
  await once(socket.bind(53, ADDRESS), "listening");
  const file = await Deno.makeTempFile();
  await Deno.writeTextFile(file, `nameserver ${ADDRESS}\n`);
  await run("mount", "--bind", file, "/etc/resolv.conf");
  await Deno.remove(file);
}

function answerTo(query: Buffer): Buffer {
  const nameEnd = query.indexOf(0, HEADER_SIZE) + 1;
  const question = query.subarray(HEADER_SIZE, nameEnd + 4);
  const firstLabel = question.toString("latin1", 1, 1 + question[0]!).toLowerCase();
  const address = MACHINES[firstLabel as MachineName];
  const isAnswered = address !== undefined && query.readUInt16BE(nameEnd) === TYPE_A;
  const header = Buffer.from([query[0]!, query[1]!, 0x81, 0x80, 0, 1, 0, +isAnswered, 0, 0, 0, 0]);
  if (!isAnswered) return Buffer.concat([header, question]);
  // The name points to the question's, and the record lives for a minute.
  const record = [0xc0, HEADER_SIZE, 0, TYPE_A, 0, 1, 0, 0, 0, 60, 0, 4];
  const bytes = address.split(".").map(Number);
  return Buffer.concat([header, question, Buffer.from([...record, ...bytes])]);
}
