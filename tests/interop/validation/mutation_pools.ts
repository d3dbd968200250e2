/**
 * Strings and numbers for mutations, covering every category that validation distinguishes.
 *
 * @module
 */
import { ADDRESSES, HOSTS, NAMESPACES, PORT_NAMES, PROTOCOLS } from "./pools.ts";

/** Numbers at the boundaries of some valid range. */
export const NUMBER_POOL: readonly number[] = [
  0,
  1,
  -1,
  2,
  0.5,
  10,
  80,
  99,
  100,
  100.5,
  101,
  199,
  200,
  443,
  599,
  600,
  1_000_000,
  999_999_999,
  65535,
  65536,
  2 ** 31 - 1,
];

const EXPRESSIONS = [
  "a.*",
  "(",
  "[a-z]+$",
  "^/v1/(.*)$",
  "(?P<x>a)",
  "a{2000}",
  "\\d",
  "*",
  "a{,2}",
];

const PATHS = ["/", "/a", "a", "/a/*", "*/a", "/{*}", "/{**}/b", "/a b", "/a?b=c", "/a#b"];

const URLS = [
  "https://example.com",
  "http://example.com:8080/a",
  "oci://example.com/a:v1",
  "file:///etc/a",
  "example.com/a",
  "ftp://example.com",
  "http://",
  "://a",
];

const OTHERS = [
  "GET",
  "mesh",
  "istio-system/gateway",
  "shop/api.example.com",
  "./*",
  "*/*",
  "~/*",
  "~",
  ".",
  "5xx,reset",
  "503",
  "x-header",
  ":authority",
  "host",
  "request.headers[x]",
  "source.ip",
  "source.principal",
  "request.auth.claims[iss]",
  "{}",
  '{"keys":[]}',
  "us/east/a",
  "us/*",
  "*",
  "app=orders",
  "1.2.3",
  "kubernetes://secret",
  "%REQ(x)%",
  "a".repeat(64),
  "a".repeat(254),
];

export const TEXT_POOL: readonly string[] = [
  ...HOSTS,
  ...ADDRESSES,
  ...NAMESPACES,
  ...PORT_NAMES,
  ...PROTOCOLS,
  ...EXPRESSIONS,
  ...PATHS,
  ...URLS,
  ...OTHERS,
];
