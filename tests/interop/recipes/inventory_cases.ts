/**
 * Inventories as people save them, and what the scripts of docs/recipes.md must make of each. Every
 * case follows a conversion of the page's own example.
 *
 * @module
 */
import { Buffer } from "node:buffer";

/**
 * The outcome is either every `SERVICE PORT ADDRESS TARGET` that Pinnace renders, or the cause with
 * which the script fails. An undefined input is a missing file.
 */
export type Case = readonly [
  name: string,
  input: string | Uint8Array | undefined,
  outcome: readonly string[] | RegExp,
];

export interface Inventory {
  readonly heading: string;
  /** The language of the example's code block. */
  readonly language: string;
  readonly input: string;
  readonly result: string;
  /** What the example gives. */
  readonly example: readonly string[];
  readonly cases: readonly Case[];
}

function utf16(text: string): Uint8Array {
  return Buffer.from(`\ufeff${text}`, "utf16le");
}

const HEADER = "name,port,address\n";
const FIRST = "cart,80:8080/HTTP,192.0.2.40\n";
const ROWS = `${FIRST}cart,80:8080/HTTP,192.0.2.41\n`;
const TABLE = HEADER + ROWS;
const CART = ["cart 80/HTTP 192.0.2.40 8080", "cart 80/HTTP 192.0.2.41 8080"];

export const CSV: Inventory = {
  heading: "CSV",
  language: "csv",
  input: "machines.csv",
  result: "services/csv.json",
  example: CART,
  cases: [
    ["semicolons", TABLE.replaceAll(",", ";"), CART],
    ["tabs in UTF-16", utf16(TABLE.replaceAll(",", "\t")), CART],
    ["a BOM and CRLF", `\ufeff${TABLE.replaceAll("\n", "\r\n")}`, CART],
    ["quotes", TABLE.replaceAll(/[^,\n]+/g, '"$&"'), CART],
    ["spaces and capitals", `Name, Port, ADDRESS\n${ROWS.replaceAll(",", " , ")}`, CART],
    ["a title and blank rows", `Machines,,\n\n${HEADER},,\n${ROWS}\n`, CART],
    ["no final newline", TABLE.trimEnd(), CART],
    ["a repeated row", TABLE + FIRST, CART],
    [
      "other columns, in Windows-1252",
      Buffer.from(
        'address;note;port;name\n192.0.2.40;"Köln; 1,\n2";80:8080/http;cart\n' +
          "192.0.2.41;;80:8080/HTTP;cart\n",
        "latin1",
      ),
      CART,
    ],
    ["a second port", `${HEADER}${FIRST}cart,9090/GRPC,192.0.2.40\n`, [
      CART[0]!,
      "cart 9090/GRPC 192.0.2.40 9090",
    ]],
    ["other target ports", `${TABLE}cart,80:81/HTTP,192.0.2.41\ncart,80/HTTP,192.0.2.42\n`, [
      ...CART,
      "cart 80/HTTP 192.0.2.41 81",
      "cart 80/HTTP 192.0.2.42 80",
    ]],
    ["IPv6 and names", `${HEADER}Web_Servers,5432,[2001:db8::1]\nb,80/HTTP,B.example.\n`, [
      "web-servers 5432/TCP 2001:db8::1 5432",
      "b 80/HTTP b.example. 80",
    ]],
    ["a missing file", undefined, /No such file.*machines\.csv/],
    ["an empty file", "", /machines\.csv: it has no header/],
    ["only a header", HEADER, /machines\.csv: it lists no services/],
    ["no header", ROWS, /machines\.csv:1: the header must have one column 'name'/],
    ["no header, with semicolons", ROWS.replaceAll(",", ";"), /machines\.csv: it has no header/],
    ["two columns of ports", `name,port,port,address\n`, /machines\.csv:1: .* column 'port'/],
    ["a cut-off address", TABLE.slice(0, -2), /machines\.csv: cut off/],
    ["a cut-off row", `${TABLE}pay,80`, /machines\.csv:4: '' is not an address/],
    ["an open quote", `${HEADER}"${ROWS}`, /machines\.csv:3: a quote/],
    ["a further cell", `${TABLE}pay,80,192.0.2.1,192.0.2.2\n`, /machines\.csv:4: .* more cells/],
    ["a port of one endpoint", `${TABLE}cart,9090,192.0.2.40\n`, /\.41 has no row for port 9090/],
    ["two protocols", `${TABLE}cart,80,192.0.2.42\n`, /machines\.csv:4: .* another protocol/],
    ["equal names", `${TABLE}a_b,80,a\na-b,80,b\n`, /machines\.csv:5: a-b and a_b both give a-b/],
    ["no name", `${TABLE},80,192.0.2.1\n`, /machines\.csv:4: '' cannot be the name/],
    ["a long name", `${TABLE}${"a".repeat(64)},80,a\n`, /machines\.csv:4: .* cannot be the name/],
    ["a wrong protocol", `${TABLE}pay,80/HTPP,a\n`, /machines\.csv:4: '80\/HTPP' is not a port/],
    ["a high port", `${TABLE}pay,80:80800,a\n`, /machines\.csv:4: 80:80800 is not from 1/],
    ["a wrong address", `${TABLE}pay,80,192.0.2.300\n`, /machines\.csv:4: .* is not an address/],
  ],
};

const HOSTS = "web1 ansible_host=192.0.2.30\n192.0.2.31\n";
const VARIABLES = "[web:vars]\npinnace_port=80:8080/HTTP\n";
const GROUP = `[web]\n${HOSTS}${VARIABLES}`;
const WEB = ["web 80/HTTP 192.0.2.30 8080", "web 80/HTTP 192.0.2.31 8080"];

export const ANSIBLE: Inventory = {
  heading: "Ansible",
  language: "ini",
  input: "hosts.ini",
  result: "services/ansible.json",
  example: WEB,
  cases: [
    [
      "child groups, with CRLF",
      `[fra]\n${HOSTS}[eu:children]\nfra\n[web:children]\neu\n${VARIABLES}`.replaceAll(
        "\n",
        "\r\n",
      ),
      WEB,
    ],
    [
      "inherited addresses, two ports, and hosts in two services",
      "[node_exporter]\nweb1\ndb\n[node_exporter:vars]\npinnace_port=9100/HTTP, 22\n" +
      `[all:vars]\nansible_host=2001:db8::1\n[web]\n192.0.2.31 ansible_host=192.0.2.31\n${GROUP}`,
      [
        ...WEB,
        "node-exporter 9100/HTTP 192.0.2.30 9100",
        "node-exporter 22/TCP 192.0.2.30 22",
        "node-exporter 9100/HTTP 2001:db8::1 9100",
        "node-exporter 22/TCP 2001:db8::1 22",
      ],
    ],
    [
      "target ports of a host and a child group",
      `${GROUP}[web]\na pinnace_port=80:81/HTTP\n[web:children]\nnew\n[new]\nb\n` +
      "[new:vars]\npinnace_port=80:82/HTTP\n",
      [...WEB, "web 80/HTTP a 81", "web 80/HTTP b 82", "new 80/HTTP b 82"],
    ],
    ["a missing file", undefined, /No such file.*hosts\.ini/],
    ["an empty file", "", /hosts\.ini: it lists no services/],
    ["UTF-16", utf16(GROUP), /hosts\.ini: save it as UTF-8/],
    ["a BOM", `\ufeff${GROUP}`, /hosts\.ini: save it as UTF-8/],
    ["a syntax error", `${GROUP}[db:hosts_]\n`, /hosts\.ini:6/],
    ["a cut-off port", GROUP.slice(0, -8), /hosts\.ini: cut off/],
    ["an empty group", `[web]\n${VARIABLES}`, /hosts\.ini: group web: it has no hosts/],
    ["a port for all", `${GROUP}[all:vars]\npinnace_port=22\n`, /hosts\.ini: group all: set/],
    ["a port of one host", `db pinnace_port=5432\n${GROUP}`, /hosts\.ini: host db: none of its/],
    ["a template", `${GROUP}[web]\na ansible_host={{ip}}\n`, /host a: '{{ip}}' is not an address/],
    [
      "equal names",
      `${GROUP}[Web]\na\n[Web:vars]\npinnace_port=80\n`,
      /hosts\.ini: group web: web and Web both give web/i,
    ],
  ],
};

function targets(...jobs: [job: string | undefined, ...targets: string[]][]): string {
  return JSON.stringify(jobs.map(([job, ...targets]) => ({ labels: { job }, targets })));
}

const JOB = targets(["search", "192.0.2.50:8080", "192.0.2.51:8081"]);
const SEARCH = ["search 80/HTTP 192.0.2.50 8080", "search 80/HTTP 192.0.2.51 8081"];

export const FILE_SD: Inventory = {
  heading: "Prometheus's file_sd",
  language: "json",
  input: "file_sd.json",
  result: "services/file_sd.json",
  example: SEARCH,
  cases: [
    ["a BOM", `\ufeff${JOB}\r\n`, SEARCH],
    ["UTF-16", utf16(JOB), SEARCH],
    [
      "one job in several entries",
      targets(["node_exporter", "[2001:db8::1]:9100"], ["node_exporter", "a:1", "a:2", "a:2"]),
      ["2001:db8::1 9100", "a 1", "a 2"].map((target) => `node-exporter 80/HTTP ${target}`),
    ],
    ["a missing file", undefined, /No such file.*file_sd\.json/],
    ["an empty file", "", /file_sd\.json: it is not complete JSON/],
    ["an empty list", "[]", /file_sd\.json: it lists no services/],
    ["a cut-off file", JOB.slice(0, -3), /file_sd\.json: .* line 1 column/],
    ["no job", targets([undefined, "a:1"]), /file_sd\.json: entry 1: it has no label 'job'/],
    ["no targets", '[{"labels": {"job": "a"}}]', /file_sd\.json: entry 1: .* no list of targets/],
    ["an empty job", targets(["a", "a:1"], ["b"]), /file_sd\.json: job b: it has no targets/],
    ["no port", targets(["a", "192.0.2.50"]), /entry 1: '192\.0\.2\.50' is not HOST:PORT/],
    ["IPv6 without brackets", targets(["a", "2001:db8::1:80"]), /entry 1: .* is not HOST:PORT/],
    ["a wrong host", targets(["a", "web_1:80"]), /entry 1: 'web_1' is not an address/],
    ["equal names", targets(["a_b", "a:1"], ["a-b", "b:1"]), /entry 2: a-b and a_b both give/],
  ],
};
