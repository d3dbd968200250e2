/** Parses timestamps like Go's `time.Parse(time.RFC3339Nano, …)`. */

/** A time since the Unix epoch. `nanos` is never negative, even before 1970. */
export interface GoTime {
  readonly seconds: number;
  readonly nanos: number;
}

/** Go accepts a one-digit hour, a comma before the fraction, and zone offsets up to 24:60. */
const TIME_PATTERN =
  /^(\d{4})-(\d\d)-(\d\d)T(\d\d?):(\d\d):(\d\d)(?:[.,](\d+))?(?:Z|([-+])(\d\d):(\d\d))$/;

/** Parses a string such as `2020-01-31T12:00:00.5Z`. Returns undefined if Go would reject it. */
export function parseGoTime(text: string): GoTime | undefined {
  const match = TIME_PATTERN.exec(text);
  if (match === null) return undefined;
  const [year, month, day, hour, minute, second] = match.slice(1, 7).map(Number) as SixNumbers;
  const [zoneHour, zoneMinute] = [Number(match[9] ?? 0), Number(match[10] ?? 0)];
  if (hour > 23 || minute > 59 || second > 59 || zoneHour > 24 || zoneMinute > 60) return undefined;
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  if (date.getUTCMonth() !== month - 1 || date.getUTCDate() !== day) return undefined;
  const offset = (match[8] === "-" ? -1 : 1) * (zoneHour * 60 + zoneMinute) * 60;
  const secondOfDay = (hour * 60 + minute) * 60 + second;
  return {
    seconds: date.getTime() / 1000 + secondOfDay - offset,
    nanos: Number((match[7] ?? "").slice(0, 9).padEnd(9, "0")),
  };
}

type SixNumbers = [number, number, number, number, number, number];
