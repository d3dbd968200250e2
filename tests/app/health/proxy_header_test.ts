import { Buffer } from "node:buffer";
import { once } from "node:events";
import net from "node:net";
import { assertEquals, assertMatch } from "@std/assert";
import { networkProbe } from "../../../lib/app/health/probe/probe.ts";
import { proxyHeader } from "../../../lib/app/health/probe/proxy_header.ts";
import { targetsOf } from "./targets.ts";

const SIGNATURE = "0d0a0d0a000d0a515549540a";

Deno.test("proxy header: has both ends, in either version and family", () => {
  const ports = { localPort: 40000, remotePort: 80 };
  const v4 = { ...ports, localAddress: "192.0.2.1", remoteAddress: "192.0.2.2" };
  const v6 = { ...ports, localAddress: "fe80::1%eth0", remoteAddress: "fe80::2" };
  assertEquals(`${proxyHeader("V1", v4)}`, "PROXY TCP4 192.0.2.1 192.0.2.2 40000 80\r\n");
  assertEquals(`${proxyHeader("V1", v6)}`, "PROXY TCP6 fe80::1 fe80::2 40000 80\r\n");
  assertEquals(proxyHeader("V2", v4).toHex(), `${SIGNATURE}2111000cc0000201c00002029c400050`);
  const prefix = "fe80".padEnd(31, "0");
  assertEquals(proxyHeader("V2", v6).toHex(), `${SIGNATURE}21210024${prefix}1${prefix}29c400050`);
});

Deno.test("proxy header: comes before the request and before the TLS handshake", async () => {
  for (
    const [check, next] of [
      ["http: /", "GET / "],
      ["grpc: true", "PRI "],
      ["tcp: true, tls: true", "\x16\x03"],
      ["tcp: true", "$"],
    ]
  ) {
    const heard = Promise.withResolvers<string>();
    const server = net.createServer((socket) => {
      let text = "";
      socket.on(
        "data",
        (chunk: Buffer) => /\r\n./s.test(text += chunk.toString("latin1")) && socket.destroy(),
      );
      socket.on("close", () => heard.resolve(text));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = server.address() as net.AddressInfo;
    const [plain] = targetsOf(
      `ports: [${port}/TCP]\nendpoints: 127.0.0.1\nhealthCheck: { ${check} }`,
    );
    const target = { ...plain!, proxyProtocol: "V1" } as const;
    await networkProbe(".")(target, { signal: new AbortController().signal, reset: false });
    const header = `^PROXY TCP4 127.0.0.1 127.0.0.1 \\d+ ${port}\r\n`;
    assertMatch(await heard.promise, new RegExp(header + next));
    server.close();
  }
});
