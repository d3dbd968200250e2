/**
 * Pools of values for the random generators.
 *
 * @module
 */

/** Valid values, and invalid ones that resemble them. */
export interface Pool<T> {
  readonly right: readonly T[];
  readonly wrong: readonly T[];
}

export const TEXTS: readonly string[] = [
  ...["", "a", "*.example.com", "shop/billing", "é", "日本語", "🚢", "half \ud83d of a pair"],
  ...["<&>\u2028", "\0", "constructor", "7", "10", "9", "true", "null"],
  "a text of more than sixty-four bytes, so that another way of reading it is taken: é and on",
];

/** Keys of integer-keyed maps. No two denote the same number. */
export const NUMBER_KEYS: Pool<string> = {
  right: ["5", " 6", '"7"', "\t8\n", "null", "4294967295"],
  wrong: ["", " ", "-1", "1.0", "1e1", "01", "4294967296", "abc", '"', '""', "é", "half \udea2"],
};

/** Unsigned 32-bit integers. 4294967295 is invalid if the field is signed. */
export const INTEGERS_32: Pool<unknown> = {
  right: [0, 1, 443, "443", " 80 ", "null", 1e3, "0", 2147483647, "2147483647"],
  wrong: [
    ...[-1, "-1", "-0", 2147483648, 4294967295, "4294967295", 4294967296, "4294967296"],
    ...[-2147483648, -2147483649, 1.5, "1.0", "01", "0x10", "\t5", "5\n", "+5", "1e3"],
  ],
};

/**
 * 64-bit integers. Those between 2^53 and 2^64 are strings, because Pinnace rejects them as numbers
 * and Go does not.
 */
export const INTEGERS_64: Pool<unknown> = {
  right: [0, 7, " 5", "9007199254740993", "9223372036854775807", 9007199254740991],
  wrong: [
    ...[-5, "-9223372036854775808", "-9223372036854775809", "9223372036854775808"],
    ...["18446744073709551615", "18446744073709551616", 1e20, 1e21, -1e21, 0.5],
  ],
};

/** Floating-point numbers. 1e39 overflows 32 bits. */
export const FLOATS: Pool<unknown> = {
  right: [
    ...[0, -0, 0.1, -1.5, 1e21, 123456789012345680000, "NaN", "Infinity", "-Infinity"],
    ...["1.50", " 2e3", "1e-400", "-0", 3e38, 5e-324],
  ],
  wrong: ["1e400", "-1e309", 1e39, 1e300, "nan", "1.", ".5", "+1", "1e", "0x1p3", "1_0", "inf"],
};

/** Base64, and the other forms that Go accepts for bytes. */
export const BYTES: Pool<unknown> = {
  right: [
    ...["", "AAAA", "AAE=", "AB==", "AA==\n", "A\r\nA=\n=", "+/+/"],
    ...[[], [0, 255, 7], [1, null]],
  ],
  wrong: [
    ...["-_-_", "AAE", "A===", "AA==AA==", "AA AA", "====", "AA=\t="],
    ...[[256], [-1], [1.5], ["A"]],
  ],
};

export const DURATIONS: Pool<string> = {
  right: [
    ...["30ms", "1h30m", "24h", "0", "-0", "+0", "0s", "-1.5s", "+5s", ".5s", "5.s", "1µs", "1μs"],
    ...["9223372036s", "2562047h47m16.854775807s", "-2562047h47m16.854775808s", "1s1s1s"],
    ...["9223372036854775807ns", "9223372036854775808ns9223372036854775808ns"],
    ...["0.1234567891234567890123456789h", "0.9223372036854775808s", "0.99999999999999999999h"],
    ...["00000000000000000000000001s", "3.3333333333333333333h", "-0.3ns"],
  ],
  wrong: [
    ...[".s", "-.s", "", "-", "s", "5", "1d", "1h 30m", " 1s", "1s ", "1S", "1e3s", "١s", "1ss"],
    ...["9223372037s", "2562047h47m16.854775808s", "-2562047h47m16.854775809s", "1constructors"],
    ...["9223372036854775808ns", "9223372036854775809ns1ns", "99999999999999999999ns", "1.2.3s"],
  ],
};

/** The digits before or after the decimal point of a duration. */
export const DIGITS: Pool<string> = {
  right: ["0", "5", "999", "000001", "33333"],
  wrong: ["", "123456789012", "99999999999999999999"],
};

/** Duration units. */
export const UNITS: Pool<string> = {
  right: ["ns", "us", "µs", "μs", "ms", "s", "m", "h"],
  wrong: ["d", "sec", "", " s", "H"],
};

/** Duration prefixes. */
export const SIGNS: Pool<string> = { right: ["", "", "", "-", "+"], wrong: ["--", " ", "−"] };

/** Timestamps. */
export const TIMES: Pool<string> = {
  right: [
    ...["2020-01-31T12:00:00Z", "2020-01-31T12:00:00.5Z", "2020-01-31T12:00:00,25Z"],
    ...["2020-01-31T12:00:00.1234567899Z", "2020-02-29T23:59:59+02:00", "2000-02-29T00:00:00Z"],
    ...["1969-12-31T23:59:59.5Z", "0000-01-01T00:00:00Z", "0099-03-01T00:00:00-24:60"],
    ...["9999-12-31T23:59:59.999999999-00:01", "2020-01-31T5:04:05Z"],
  ],
  wrong: [
    ...["2021-02-29T00:00:00Z", "2020-04-31T00:00:00Z", "1900-02-29T00:00:00Z", "2020-01-31", ""],
    ...["2020-01-31T24:00:00Z", "2020-01-31T23:60:00Z", "2020-01-31T23:59:60Z"],
    ...["2020-01-31T23:59:59+25:00", "2020-01-31T23:59:59+00:61", "2020-01-31T23:59:59 00:00"],
    ...["2020-01-31T23:59:59+0000", "2020-01-31t23:59:59z", "2020-01-31 23:59:59Z"],
    ...["2020-01-31T23:59:59", "2020-1-31T23:59:59Z", "2020-00-31T23:59:59Z"],
    ...["2020-13-01T23:59:59Z", "2020-01-00T23:59:59Z", "12020-01-01T23:59:59Z"],
    ...["2020-01-31T23:59:59Zulu", "2020-01-31T12:00:00.Z"],
  ],
};

const OF = "type.googleapis.com/";
const GOOGLE = `${OF}google.protobuf`;
const PORT = `${OF}istio.networking.v1alpha3.ServicePort`;

/** Messages in an Any. Maps have at most one entry, because Go encodes entries in random order. */
export const ANYS: Pool<unknown> = {
  right: [
    { "@type": `${GOOGLE}.Duration`, value: "1.5s" },
    { "@type": `${GOOGLE}.Duration`, value: null },
    { "@type": `${GOOGLE}.Value`, value: null },
    { "@type": `${GOOGLE}.BoolValue`, value: true },
    { "@type": `${GOOGLE}.Struct`, value: { a: [1, "b", null] } },
    { "@type": `${GOOGLE}.Any`, value: { "@type": `${GOOGLE}.StringValue`, value: "" } },
    { "@type": `google.protobuf.Timestamp`, value: "2020-01-31T12:00:00Z" },
    { "@type": "any.example/at/all/google.protobuf.UInt32Value", value: "7" },
    { "@type": PORT, number: 80, target_port: "8080" },
    { "@type": PORT },
    { "@type": `${OF}istio.networking.v1alpha3.StringMatch`, exact: "a", prefix: "b" },
  ],
  wrong: [
    { "@type": `${GOOGLE}.Duration`, value: "5" },
    { "@type": `${GOOGLE}.Duration` },
    { "@type": PORT, number: "http" },
    { "@type": `${OF}no.such.Type` },
    { "@type": GOOGLE },
    { "@type": "" },
    { "@type": null },
    { "@type": 5 },
    { value: "1s" },
    {},
  ],
};

/** The characters used to corrupt strings. */
export const CHARACTERS = '0123456789.,-+eEhmsuµn :TZ=/_"';

/** Values that are invalid for most fields, though valid for some. None has a key. */
export const ANYTHING: readonly unknown[] = [
  ...[null, true, false, 0, 1, -1, 5, 1.5, 1e3, 1e21, 1e-7, 4294967296],
  ...["", " ", "text", "5", " 5 ", "5.0", "05", "+5", "0x10", "1e3", "\t5", "5\n", "true", "null"],
  ...["NaN", "nan", "Infinity", "1h", "1d", "MESH_EXTERNAL", "AAAA", "\ud800"],
  ...[[], [null], [[]], ["5"], [5], [{}], ["text"], {}],
];
