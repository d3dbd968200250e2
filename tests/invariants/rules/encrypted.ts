/**
 * Part of rule 4: a host is not served before the rule that makes its callers encrypt.
 *
 * @module
 */
import { type Moment, servicesOf, type Violation } from "../moment.ts";

export function* checkEncrypted(moment: Moment): Generator<Violation, void> {
  const { served, previous, recent } = moment;
  for (const { name, entries: [entry], rules } of served.hosts) {
    if (entry === undefined || previous.host(name).entries.length > 0) continue;
    const hasAlwaysHadTls = recent.every((state) =>
      servicesOf(state, entry.owner).every(({ hosts, hasTls }) =>
        !hosts.includes(name) || (hasTls && hosts[0] === name)
      )
    );
    const isSent = recent.some((state) =>
      servicesOf(state, entry.owner).some(({ hosts }) => hosts.includes(name))
    );
    if (!isSent || !hasAlwaysHadTls || rules.some(({ spec }) => spec.trafficPolicy?.tls)) continue;
    yield { check: "closed: new host without TLS", host: name, subject: entry.name };
  }
}
