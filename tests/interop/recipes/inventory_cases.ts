/**
 * Inventories as people save them, and what the inventory scripts must make of each. Every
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
  otherFiles?: Readonly<Record<string, string>>,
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
const NOT_ADDRESSES = [
  "TBD",
  "DHCP",
  "NULL",
  "n.a.",
  "192.0.2.300",
  "192.0.2.x",
  "192.0.2.xxx",
  "192.0.2.10-20",
  "192.0.2.5O",
];

export const CSV: Inventory = {
  heading: "CSV",
  language: "csv",
  input: "machines.csv",
  result: "services/csv.json",
  example: CART,
  cases: [
    [
      "a column for the protocol",
      "name,port,address,Protocol\ncart,80,192.0.2.40,HTTP\ndb,5432,192.0.2.41,\n",
      ["cart 80/HTTP 192.0.2.40 80", "db 5432/TCP 192.0.2.41 5432"],
    ],
    [
      "a column for the target port",
      "name,port,address,Target Port\ncart,80/HTTP,192.0.2.40,8080\n",
      /:1: the column 'target port' is not supported/,
    ],
    ["a title of two cells", `Servers,May\n${TABLE}`, /:1: the header .* is \['Servers', 'May'\]/],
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
    ["a cut-off address", TABLE.slice(0, -2), /machines\.csv: it may be cut off/],
    ["a cut-off row", `${TABLE}pay,80`, /machines\.csv:4: '' is not an IP address/],
    ["an open quote", `${HEADER}"${ROWS}`, /machines\.csv:3: a quote/],
    [
      "ditto marks that enclose a row",
      'name,port,address,note\na,80,192.0.2.1,"\nb,80,192.0.2.2,"\n',
      /machines\.csv:3: a quote spans rows/,
    ],
    ["a further cell", `${TABLE}pay,80,192.0.2.1,192.0.2.2\n`, /machines\.csv:4: .* more cells/],
    ["a port of one endpoint", `${TABLE}cart,9090,192.0.2.40\n`, /\.41 has no row for port 9090/],
    ["two protocols", `${TABLE}cart,80,192.0.2.42\n`, /machines\.csv:4: .* another protocol/],
    ["equal names", `${TABLE}a_b,80,a.lan\na-b,80,b.lan\n`, /csv:5: a-b and a_b both give a-b/],
    ["no name", `${TABLE},80,192.0.2.1\n`, /machines\.csv:4: the name is blank/],
    ["a long name", `${TABLE}${"a".repeat(64)},80,a\n`, /machines\.csv:4: .* cannot be the name/],
    [
      "a wrong protocol",
      `${TABLE}pay,80/HTPP,a.lan\n`,
      /csv:4: '80\/HTPP' is not .*http\|.*\|redis/,
    ],
    ["a high port", `${TABLE}pay,80:80800,a.lan\n`, /machines\.csv:4: 80:80800 is not from 1/],
    ...NOT_ADDRESSES.map((address): Case => [
      `the address ${address}`,
      `${TABLE}pay,80,${address}\n`,
      new RegExp(`machines.csv:4: '${address}' is not an IP address or full DNS name`),
    ]),
    ["a name that starts with a number", `${HEADER}time,123/UDP,0.ntp.example\n`, [
      "time 123/UDP 0.ntp.example 123",
    ]],
    [
      "a column of namespaces",
      "name,Namespace,port,address\napi,prod,80,192.0.2.1\napi,test,80,192.0.2.2\n",
      /machines\.csv:1: the column 'namespace' is not supported/,
    ],
  ],
};

const HOSTS = "web1 ansible_host=192.0.2.30\n192.0.2.31\n";
const VARIABLES = "[web:vars]\npinnace_port=80:8080/HTTP\n";
const GROUP = `[web]\n${HOSTS}${VARIABLES}`;
const WEB = ["web 80/HTTP 192.0.2.30 8080", "web 80/HTTP 192.0.2.31 8080"];
const PARENT = `${GROUP}[web:children]\ncanary\n`;

function canary(port: string): string {
  return `[canary]\n192.0.2.31\n[canary:vars]\npinnace_port=${port}\n`;
}

export const ANSIBLE: Inventory = {
  heading: "Ansible",
  language: "ini",
  input: "hosts.ini",
  result: "services/ansible.json",
  example: WEB,
  cases: [
    ...["pinnace_ports", "pinace_port", "pinnace_prot", "pinnace-port", "PINNACE_PORT"].map((
      key,
    ): Case => [
      `the variable ${key}`,
      `${GROUP}[db]\n192.0.2.32\n[db:vars]\n${key}=5432/TCP\n`,
      new RegExp(`group db: ${key} is not read; did you mean pinnace_port`),
    ]),
    ...[
      "80:8080/HTTP # web, {{ not }} a port",
      "80:8080/HTTP\t; web",
      '"80:8080/HTTP" # web',
      "'80:8080/HTTP' ; web",
      '["80:8080/HTTP"] ; web',
    ].map((value): Case => [
      `a comment after a value: ${value}`,
      `[web]\n${HOSTS}[web:vars]\npinnace_port=${value}\n`,
      WEB,
    ]),
    [
      "a comment after an address",
      `[web]\n192.0.2.31 # old\n[web:children]\none\n${VARIABLES}` +
      "[one]\nweb1\n[one:vars]\nansible_host=192.0.2.30 # new\n",
      WEB,
    ],
    [
      "a semicolon between ports, which is no comment",
      `[web]\n${HOSTS}[web:vars]\npinnace_port=80/HTTP;443/HTTPS\n`,
      /'80\/HTTP;443\/HTTPS' is not a port/,
    ],
    [
      "a misspelt variable on a host",
      `${GROUP}[web]\n192.0.2.32 pinnace_ports=80:81/HTTP\n`,
      /host 192\.0\.2\.32: pinnace_ports is not read/,
    ],
    [
      "a misspelt ansible_host",
      `${GROUP}[web]\nweb2 anisble_host=192.0.2.32\n`,
      /host web2: anisble_host is not read; did you mean ansible_host/,
    ],
    [
      "a host that was appended to the variables",
      `${GROUP}web3 ansible_host=192.0.2.32\n`,
      /group web: 'web3 ansible_host' stands under :vars/,
    ],
    [
      "child groups without :children",
      `[fra]\n${HOSTS}[web]\nfra\n${VARIABLES}`,
      /host fra: it is a group; list it under \[web:children\]/,
    ],
    ["localhost", `${GROUP}[web]\nlocalhost\n`, /host localhost: localhost names no machine/],
    ["other variables about Pinnace", `${GROUP}pinnace_host=a\npinnace_admin_port=1\n`, WEB],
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
      "[node_exporter]\nweb1\ndb\n[node_exporter:vars]\npinnace_port=9100/HTTP, 22/TCP\n" +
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
      `${GROUP}[web]\na.lan pinnace_port=80:81/HTTP\n[web:children]\nnew\n[new]\nb.lan\n` +
      "[new:vars]\npinnace_port=80:82/HTTP\n",
      [...WEB, "web 80/HTTP a.lan 81", "web 80/HTTP b.lan 82", "new 80/HTTP b.lan 82"],
    ],
    ["a short host name", `${GROUP}[web]\nweb2\n`, [...WEB, "web 80/HTTP web2 8080"]],
    ["ansible_ssh_host", GROUP.replace("ansible_host", "ansible_ssh_host"), WEB],
    [
      "a host in two child groups",
      `[web:children]\ncanary\nfra\n[fra]\n${HOSTS}${VARIABLES}${canary("80:9090/HTTP")}`,
      [WEB[0]!, "web 80/HTTP 192.0.2.31 9090", "canary 80/HTTP 192.0.2.31 9090"],
    ],
    [
      "a host in two services with the same port",
      GROUP + canary("80:9090/HTTP"),
      [...WEB, "canary 80/HTTP 192.0.2.31 9090"],
    ],
    [
      "target ports that Ansible's precedence does not decide",
      `${PARENT}${canary("80:9090/HTTP")}[ssh]\n192.0.2.31\n[z:children]\nssh\n` +
      "[ssh:vars]\npinnace_port=22/TCP\n",
      /group web: host 192\.0\.2\.31: its groups disagree on port 80/,
    ],
    ["a child without a protocol", PARENT + canary("80:9090"), /group canary: '80:9090' is not a/],
    ["a child with another protocol", PARENT + canary("80:9090/TCP"), /port 80 has two protocols/],
    [
      "a port that YAML reads in base 60",
      `${GROUP}[dns]\n192.0.2.53\n`,
      /group dns: '63233' is not a port with a protocol/,
      { "group_vars/dns.yml": "pinnace_port: 1053:53\n" },
    ],
    [
      "a port in group_vars, and export in ansible.cfg",
      `${GROUP}[dns]\nns1\n`,
      [...WEB, "dns 1053/UDP 192.0.2.53 53"],
      {
        "group_vars/dns.yml": "pinnace_port: 1053:53/UDP\nansible_host: 192.0.2.53\n",
        "ansible.cfg": "[inventory]\nexport=True\n",
      },
    ],
    ["a mistyped address", `${GROUP}[web]\n192.0.2.3O\n`, /'192.0.2.3O' is not an IP/],
    ["a missing file", undefined, /No such file.*hosts\.ini/],
    ["an empty file", "", /hosts\.ini: it lists no services/],
    ["UTF-16", utf16(GROUP), /hosts\.ini: save it as UTF-8/],
    ["a BOM", `\ufeff${GROUP}`, /hosts\.ini: save it as UTF-8/],
    ["a syntax error", `${GROUP}[db:hosts_]\n`, /hosts\.ini:6/],
    ["a cut-off port", GROUP.slice(0, -8), /hosts\.ini: group web: '80:80' is not a port/],
    [
      "a cut-off address",
      `${VARIABLES}[web]\n${HOSTS}`.slice(0, -2),
      /hosts\.ini: it may be cut off/,
    ],
    ["an empty group", `[web]\n${VARIABLES}`, /hosts\.ini: group web: it has no hosts/],
    ["a port for all", `${GROUP}[all:vars]\npinnace_port=22/TCP\n`, /hosts\.ini: group all: set/],
    [
      "a port of one host",
      `db pinnace_port=5432/TCP\n${GROUP}`,
      /hosts\.ini: host db: none of its/,
    ],
    ["a template", `${GROUP}[web]\na ansible_host={{ip}}\n`, /host a: templates .* not expanded/],
    ["a template in a port", GROUP.replace("8080", "{{ port }}"), /web: templates .* not expanded/],
    [
      "equal names",
      `${GROUP}[Web]\na.lan\n[Web:vars]\npinnace_port=80/TCP\n`,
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
    ["localhost", targets(["node", "localhost:9100"]), /entry 1: localhost names no machine/],
    ["a BOM", `\ufeff${JOB}\r\n`, SEARCH],
    ["UTF-16", utf16(JOB), SEARCH],
    [
      "a short host name",
      JOB.replace("192.0.2.51", "node1"),
      SEARCH.map((one) => one.replace("192.0.2.51", "node1")),
    ],
    ["the scheme http", JOB.replace('"job"', '"__scheme__":"http","job"'), SEARCH],
    [
      "the scheme https",
      JOB.replace('"job"', '"__scheme__":"https","job"'),
      /1: only the __scheme__/,
    ],
    [
      "one job in several entries",
      targets(
        ["node_exporter", "[2001:db8::1]:9100"],
        ["node_exporter", "a.lan:1", "a.lan:2", "a.lan:2"],
      ),
      ["2001:db8::1 9100", "a.lan 1", "a.lan 2"].map((target) => `node-exporter 80/HTTP ${target}`),
    ],
    ["a missing file", undefined, /No such file.*file_sd\.json/],
    ["an empty file", "", /file_sd\.json: it is not complete JSON/],
    ["an empty list", "[]", /file_sd\.json: it lists no services/],
    ["a cut-off file", JOB.slice(0, -3), /file_sd\.json: .* line 1 column/],
    ["no job", targets([undefined, "a.lan:1"]), /file_sd\.json: entry 1: it has no label 'job'/],
    ["no targets", '[{"labels": {"job": "a"}}]', /file_sd\.json: entry 1: .* no list of targets/],
    ["an empty job", targets(["a", "a.lan:1"], ["b"]), /file_sd\.json: job b: it has no targets/],
    ["no port", targets(["a", "192.0.2.50"]), /entry 1: '192\.0\.2\.50' is not HOST:PORT/],
    ["IPv6 without brackets", targets(["a", "2001:db8::1:80"]), /entry 1: .* is not HOST:PORT/],
    ["a wrong host", targets(["a", "web_1:80"]), /entry 1: 'web_1' is not an IP address/],
    [
      "equal names",
      targets(["a_b", "a.lan:1"], ["a-b", "b.lan:1"]),
      /entry 2: a-b and a_b both give/,
    ],
  ],
};
