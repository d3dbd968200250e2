/** Extreme values for a field: by its type, and for text also by what its name suggests. */
import protobuf from "protobufjs/light.js";
import { FORMAT_COMMANDS } from "../../../lib/core/convert/envoy_limits/header_format.ts";
import { HOST, PORTS, SECOND_HOST, VIRTUAL_IP } from "./ordinary.ts";

const TEXTS = [
  ...["", " ", "a", "*", ".", "a\nb", "a\0b", "a|b", "é日😀", "%", "%NO_SUCH%", "\\9"],
  ...["a".repeat(256), "é".repeat(513), "é".repeat(8193)],
];

const HOSTS = [
  ...[HOST, SECOND_HOST, HOST.toUpperCase(), `${HOST}.`, `*.${HOST}`, `*${HOST}`, `${HOST}:80`],
  ...["case-0", "case-0.shop", "case-0.shop.svc", "case-0.shop.svc.clusterset.local"],
  ...["case-0.service.consul", `case-0.${`${"a".repeat(57)}.`.repeat(4)}service.consul`],
];

const ADDRESSES = [
  ...[VIRTUAL_IP, `${VIRTUAL_IP}/32`, "0.0.0.0", "0.0.0.0/0", "255.255.255.255", "192.0.2.2"],
  ...["::", "2001:db8::1", "2001:db8::1%eth0", "::ffff:192.0.2.1", "192.0.2.01", "192.0.2.256"],
  ...["a.example", "a.example.", "unix:///a", `unix:///${"a".repeat(107)}`, "unix://@a"],
];

const REGEXES = [
  ...["[a-z]{1000}".repeat(30), "[a-z]{1000}".repeat(40), "\\pL{1000}", "\\pL{30}", ".{1000}"],
  ...["(?i)\\W{1000}", "\\x{10FFFF}", "[é-日]", "[é-ü]", "\\p{Letter}", "\\p{Han}", "\\Qa(", "\\C"],
  ...["(?<a>b)", "(?P<a>b)(?P<a>c)", "(a*)*", "(".repeat(500) + ")".repeat(500), "[^\\s\\S]"],
];

const ARGUMENTS = ["", "()", "(a)", "(a):1", ":1", "(a?b?c)", "(a:b:c:d)", "(%n)", "(%E9n)", "(?)"];

const FORMATS = [
  ...["%%", "%20a%20", "%protocol%", "%PROTOCOL %", `%REQ(a):${"9".repeat(20)}%`, "%REQ(a b)%"],
  ...['%DYNAMIC_METADATA(["a", "b"])%', "%START_TIME(%s.%3f)%", "%START_TIME(%)%", "%REQ(é)%"],
  ...['%%DYNAMIC_METADATA(["a%"])%%', "%%PER_REQUEST_STATE(a)%%", "%PROTOCOL%%%%HOSTNAME%"],
];

/** Every command that Pinnace takes for valid, and one of each syntax with every argument. */
export const COMMAND_FORMATS: readonly string[] = [
  ...Map.groupBy(FORMAT_COMMANDS, ([, syntax]) => syntax).values(),
].flatMap((commands) =>
  commands.flatMap(([name, syntax], at) =>
    ARGUMENTS.filter((rest) => at === 0 || syntax.test(rest)).map((rest) => `%${name}${rest}%`)
  )
);

const TEXTS_BY_NAME: readonly (readonly [name: RegExp, texts: readonly string[]])[] = [
  [/hosts?$|^sni$|AltNames/i, HOSTS],
  [/address|subnet|targetHost/i, ADDRESSES],
  [/^(?:regex|match)$/, REGEXES],
  [/^(?:set|add)$/, FORMATS],
  [/^remove$|HeaderName/, ["Host", ":path", "content-length"]],
  [/^protocol$/, "HTTP HTTPS GRPC-WEB HTTP_PROXY TCP TLS UDP MONGO MYSQL REDIS POST".split(" ")],
  [/^(?:locality|from|to)$/, ["region0", "region1/zone", "region1/zone/", "//", "a/b/c/d", "*/*"]],
  [/^failoverPriority$/, ["version", "version=v1", "a=b=c", "topology.kubernetes.io/region"]],
  [/^(?:gateways|exportTo|sourceNamespace)$/, ["mesh", "bank", "bank/gateway", "~"]],
  [/^(?:subset|name)$/, ["v1", "V1", "p1", "a".repeat(63)]],
  [/^(?:retryOn|grpcStatus|scheme|allowMethods)$/, ["5xx,100", "OK", "https", "GET"]],
  [/Certificate|Key$|Crl$|redential/, ["/no/such/file", "system", "sds://a"]],
];

export const MAP_KEYS: readonly string[] = [
  ...TEXTS,
  ...["Host", ":authority", ":path", "@request.auth.claims.a", "@request.auth.claims.a..b"],
  ...["istio-locality", "security.istio.io/tlsMode", "topology.istio.io/network", "region0/*"],
];

const INT32_MAX = 2 ** 31 - 1;
const COUNTS = [0, 1, 100, 101, 304, 599, 600, 65_535, 65_536, INT32_MAX];
const PORT_NUMBERS = [
  ...[80, 443, 15_000, 15_001, 15_004, 15_006, 15_008, 15_020, 15_021, 15_053, 15_090, 15_443],
  ...Object.values(PORTS),
];

const BY_TYPE: Readonly<Record<string, readonly unknown[]>> = {
  bool: [false, true],
  int32: [-INT32_MAX - 1, -1, ...COUNTS],
  uint32: [...COUNTS, 2 ** 32 - 1],
  uint64: [0, 1, 2, 4, 65_537, 5_000_077, 2 ** 23 + 1, 2n ** 64n - 1n],
  double: [-Infinity, -1, 0, Number.MIN_VALUE, 0.0001, 100, 101, Number.MAX_VALUE, Infinity, NaN],
  bytes: [0, 4097, 2 ** 20].map((length) => new Uint8Array(length)),
  string: TEXTS,
};

const DURATIONS = [
  ...[-1, 0, 301, 2 ** 32, 9_223_372_035, 9_223_372_036, 315_576_000_001, 2n ** 63n - 1n]
    .map((seconds) => ({ seconds })),
  ...[-1, 1, 1e6, 2e9].map((nanos) => ({ nanos })),
  { seconds: 1, nanos: -1e6 },
];

/** Returns values for the field, or for one item of a list or a map. */
export function extremesOf({ name, type, resolvedType }: protobuf.Field): readonly unknown[] {
  if (resolvedType instanceof protobuf.Enum) return [...Object.keys(resolvedType.values), -1, 99];
  if (resolvedType !== null) return resolvedType.name === "Duration" ? DURATIONS : [{}];
  const values = BY_TYPE[type];
  if (values === undefined) throw new Error(`no extreme values for the type ${type}`);
  if (type === "uint32" && /^number$|ports?$/i.test(name)) return [...values, ...PORT_NUMBERS];
  if (type !== "string") return values;
  return [...values, ...TEXTS_BY_NAME.flatMap(([names, texts]) => names.test(name) ? texts : [])];
}
