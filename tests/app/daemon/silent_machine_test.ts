/** A single receiver with a real clock, whose site's active machine goes silent. */
import { assertEquals, assertRejects } from "@std/assert";
import { once } from "node:events";
import net from "node:net";
import { Relay } from "../../core/net/dial/relay.ts";
import { startSingle } from "../../interop/invited/receivers.ts";
import { Site } from "../../interop/invited/site.ts";
import { freePort } from "../../interop/lib/ports.ts";
import { until } from "../../interop/lib/wait.ts";
import { fullTest } from "../../scale.ts";

fullTest(
  "silent machine: the standby gets the traffic and the stream, and keeps them",
  async () => {
    await using stack = new AsyncDisposableStack();
    const receiver = await startSingle(stack);
    const { bench } = receiver;
    const port = freePort();
    const tunnel = `  tunnel: { address: 127.0.0.1, ports: ${port}-${port} }\n`;
    await bench.edit("receiver/pinnace.yaml", /^ {2}tunnel: .*\n/m, tunnel);
    await receiver.replace();
    const backend = stack.use(
      Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, () => new Response("hello")),
    );
    const link = stack.use(await Relay.start(Number(receiver.address.split(":")[1])));
    const overLink = { ...receiver, address: `127.0.0.1:${link.port}` };
    const first = stack.use(await Site.start(overLink, "fra", "--tunnel"));
    await first.write({ "shop/a": `127.0.0.1:${backend.addr.port}` });
    await first.isServed({ "shop/a": "127.0.0.1" });
    const second = stack.use(await first.addMachine(receiver.address));
    await second.restart(/tunnel is up/);
    const roles = async () => {
      const { machine, standby } = JSON.parse(await first.manage("fleet", "-ojson"));
      return `${machine} ${standby?.machine}`;
    };
    await until("the second stands by", async () => await roles() === "first second");
    const pooled = net.connect(port, "127.0.0.1");
    pooled.write("GET / HTTP/1.1\r\nhost: a\r\n\r\n");
    await once(pooled, "data");

    const isReset = assertRejects(() => once(pooled, "close"), Error, "ECONNRESET");
    link.black = true;
    // The stream's own keepalive would take 50 s.
    const isTakenOver = async () => await roles() === "second undefined";
    await until("the second has the stream", isTakenOver, { deadline: 40_000 });
    await isReset;
    assertEquals(await (await fetch(`http://127.0.0.1:${port}`)).text(), "hello");

    link.black = false;
    link.cut();
    await until("the first stands by", async () => await roles() === "second first");
    // The active machine then has no successor to wait for.
    await first[Symbol.asyncDispose]();
  },
);
