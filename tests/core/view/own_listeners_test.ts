import { assertEquals } from "@std/assert";
import { CatalogueBuilder } from "../../../lib/core/view/catalogue.ts";
import { envoyTranslator } from "../../../lib/core/view/envoy/translator.ts";
import { reachesBind } from "../../../lib/core/view/own_listeners.ts";
import { NO_ADDRESSES } from "../../../lib/core/view/translator.ts";
import { createViewBuilder } from "../../../lib/core/view/view_builder.ts";
import { Case } from "../config/testdata/manifest_case.ts";
import { resourcesOf } from "./envoy/envoy_world.ts";

/** Returns a function that builds successive views, and lists their endpoints and findings. */
function viewer() {
  const catalogues = new CatalogueBuilder();
  const views = createViewBuilder(envoyTranslator);
  return (services: object[], envoy: object = {}) => {
    using conf = new Case({ "istio/a.yaml": `${JSON.stringify({ services })}\n` });
    assertEquals(conf.load().ok, true);
    const { settings } = conf.snapshot;
    const snapshot = {
      ...conf.snapshot,
      settings: { ...settings, envoy: { ...settings.envoy, ...envoy } },
    };
    const view = views.build(catalogues.build(snapshot), NO_ADDRESSES);
    const { CDS, EDS } = resourcesOf(view);
    const sockets = JSON.stringify([CDS, EDS]).matchAll(/"address":"([^"]+)","portValue":(\d+)/g);
    return [
      ...Array.from(sockets, ([, address, port]) => `${address}:${port}`),
      ...view.findings.map(({ key, rule }) => `${key} ${rule}`),
    ];
  };
}

const service = (name: string, port: string, ...endpoints: string[]) => ({
  name,
  ports: [port],
  endpoints,
});
const OMITTED = "default/a view/own-listener";

Deno.test("own listeners: an endpoint at its service's listener is omitted, also by portOffset", () => {
  const see = viewer();
  const a = service("a", "8080/HTTP", "127.0.0.1", "127.0.0.2");
  assertEquals(see([a]), ["127.0.0.2:8080", OMITTED]);
  assertEquals(see([a], { portOffset: 1 }), ["127.0.0.1:8080", "127.0.0.2:8080"]);
  assertEquals(see([service("a", "80:8080/TCP", "localhost")], { portOffset: 8000 }), [OMITTED]);
});

Deno.test("own listeners: an endpoint is omitted only while another service has that port", () => {
  const see = viewer();
  const a = service("a", "80:8080/HTTP", "127.0.0.1");
  assertEquals(see([a]), ["127.0.0.1:8080"]);
  assertEquals(see([a, service("b", "8080/HTTP", "192.0.2.1")]), ["192.0.2.1:8080", OMITTED]);
  assertEquals(see([a]), ["127.0.0.1:8080"]);
});

Deno.test("own listeners: an address reaches the listener however it is written", () => {
  const cases = {
    "127.0.0.1": [["127.0.0.1", "LocalHost", "0.0.0.0"], ["127.0.0.2", "::1", "a.test"]],
    "0.0.0.0": [["127.0.0.9", "localhost"], ["192.0.2.1", "::1", "127.example.org"]],
    "::": [["::1", "0:0::1"], ["127.0.0.1", "2001:db8::1", "unix:///run/a"]],
    "192.0.2.1": [["192.0.2.1"], ["127.0.0.1", "localhost"]],
  };
  for (const [bind, [own, other]] of Object.entries(cases)) {
    assertEquals([...own, ...other].filter((address) => reachesBind(address, bind)), own, bind);
  }
});
