spec: {}
---
spec: { host: a, trafficPolicy: {} }
---
spec: { host: a, subsets: [{}, {}, { name: a, trafficPolicy: {} }] }
---
spec: { host: a, trafficPolicy: { tunnel: {}, proxyProtocol: {} } }
---
spec: { host: a, trafficPolicy: { portLevelSettings: [{}] } }
---
spec: { host: a, trafficPolicy: { portLevelSettings: [{ port: {} }] } }
---
spec: { host: a, trafficPolicy: { connectionPool: {} } }
---
spec: { host: a, trafficPolicy: { connectionPool: { http: { http2KeepAlive: {} } } } }
---
spec: { host: a, trafficPolicy: { connectionPool: { tcp: { maxConnections: -1 } } } }
---
spec:
  host: a
  trafficPolicy: { connectionPool: { http: { h2UpgradePolicy: UPGRADE, useClientProtocol: true } } }
---
spec: { host: a, trafficPolicy: { connectionPool: { tcp: { idleTimeout: 1us } } } }
---
spec: { host: a, trafficPolicy: { connectionPool: { tcp: { idleTimeout: -1us } } } }
---
spec: { host: a, trafficPolicy: { connectionPool: { tcp: { idleTimeout: 1.5ms } } } }
---
spec: { host: a, trafficPolicy: { connectionPool: { tcp: { idleTimeout: -1s } } } }
---
spec: { host: a, trafficPolicy: { connectionPool: { tcp: { connectTimeout: 0s } } } }
---
spec: { host: a, trafficPolicy: { outlierDetection: { interval: 1500us } } }
---
spec: { host: a, trafficPolicy: { outlierDetection: { maxEjectionPercent: 101 } } }
---
spec: { host: a, trafficPolicy: { outlierDetection: { consecutiveLocalOriginFailures: 1 } } }
---
spec: { host: a, trafficPolicy: { outlierDetection: { consecutiveLocalOriginFailures: 0 } } }
---
spec: { host: a, trafficPolicy: { loadBalancer: { warmup: {} } } }
---
spec:
  host: a
  trafficPolicy: { loadBalancer: { warmup: { duration: 1s, minimumPercent: 101, aggression: 0 } } }
---
spec: { host: a, trafficPolicy: { loadBalancer: { consistentHash: { httpCookie: {} } } } }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer:
      consistentHash: { httpCookie: { name: a, attributes: [{}, {}, { name: b }, { name: b }] } }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer: { consistentHash: { maglev: { tableSize: 4 }, minimumRingSize: 1 } }
---
spec: { host: a, trafficPolicy: { loadBalancer: { consistentHash: { maglev: {} } } } }
---
spec: { host: a, trafficPolicy: { loadBalancer: { consistentHash: { maglev: { tableSize: 1 } } } } }
---
spec:
  host: a
  trafficPolicy: { loadBalancer: { consistentHash: { maglev: { tableSize: 4999999 } } } }
---
spec:
  host: a
  trafficPolicy: { loadBalancer: { consistentHash: { maglev: { tableSize: 5000011 } } } }
---
spec:
  host: a
  trafficPolicy:
    {
      loadBalancer: { consistentHash: { maglev: { tableSize: "9007199254740993" } } },
    }
---
spec:
  host: a
  trafficPolicy: { loadBalancer: { localityLbSetting: {}, zoneAwareLbSetting: {} } }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer:
      localityLbSetting:
        {
          distribute: [{ from: a, to: { a: 100 } }],
          failover: [{ from: a, to: b }],
        }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer:
      localityLbSetting: { distribute: [{ from: a, to: { a: 0, b: 100 } }] }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer:
      localityLbSetting: { distribute: [{ from: a }, { from: b, to: { a: 50, b: 49 } }] }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer:
      localityLbSetting:
        { distribute: [{ from: us/*, to: { a: 100 } }, { from: us/a, to: { a: 100 } }] }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer:
      localityLbSetting:
        { distribute: [{ from: us/a, to: { a: 100 } }, { from: us/*, to: { a: 100 } }] }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer:
      localityLbSetting:
        {
          distribute: [
            { from: us/a/b, to: { a: 100 } },
            { from: us/a/*, to: { a: 100 } },
            { from: "*", to: { a: 100 } },
          ],
        }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer:
      localityLbSetting:
        { distribute: [{ from: us/a/*, to: { a: 100 } }, { from: us/a/b, to: { a: 100 } }] }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer:
      localityLbSetting:
        { distribute: [{ from: us/a/b, to: { a: 100 } }, { from: us/a, to: { a: 100 } }] }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer:
      localityLbSetting:
        { distribute: [{ from: us/a/b, to: { a: 100 } }, { from: us, to: { a: 100 } }] }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer:
      localityLbSetting:
        { distribute: [{ from: "*", to: { a: 100 } }, { from: us, to: { a: 100 } }] }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer:
      localityLbSetting: { distribute: [{ from: a/, to: { a//b: 100 } }] }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer:
      localityLbSetting:
        {
          distribute: [{ from: a, to: { "*/a": 100 } }, { from: b, to: { a**: 100 } }],
        }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer:
      localityLbSetting: { failover: [{ from: a, to: a }, { from: a/b, to: "c*" }, {}] }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer:
      localityLbSetting:
        { failover: [{ from: a, to: b }], failoverPriority: [topology.kubernetes.io/zone] }
---
spec:
  host: a
  trafficPolicy:
    loadBalancer: { zoneAwareLbSetting: { failoverPriority: [topology.istio.io/subzone] } }
---
spec:
  host: a
  trafficPolicy: { loadBalancer: { zoneAwareLbSetting: { failover: [{ from: a/b, to: a }] } } }
---
spec:
  host: a
  trafficPolicy: { loadBalancer: { zoneAwareLbSetting: { failoverPriority: [tier] } } }
---
spec: { host: a, trafficPolicy: { tls: { mode: MUTUAL } } }
---
spec:
  host: a
  trafficPolicy:
    {
      tls: { mode: SIMPLE, credentialName: a, caCertificates: /a, insecureSkipVerify: true },
    }
---
spec:
  host: a
  trafficPolicy: { tls: { mode: MUTUAL, credentialName: a, caCrl: /a } }
---
spec:
  host: a
  trafficPolicy: { tls: { mode: SIMPLE, subjectAltNames: [a], insecureSkipVerify: true } }
---
spec: { host: a, trafficPolicy: { tls: { credentialName: "configmap://other/a" } } }
---
spec: { host: a, trafficPolicy: { tls: { credentialName: "configmap://shop" } } }
---
spec: { host: a, trafficPolicy: { tls: { credentialName: "configmap://shop/a/b" } } }
---
spec: { host: a, trafficPolicy: { proxyProtocol: { version: 2 } } }
---
spec: { host: a, trafficPolicy: { tunnel: { protocol: GET, targetHost: a_b, targetPort: 0 } } }
---
spec: { host: a, exportTo: ["~"] }
---
spec: { host: a, exportTo: ["*"], workloadSelector: { matchLabels: { a: b } } }
---
spec: { host: a, exportTo: [shop, other], workloadSelector: { matchLabels: { a: "*" } } }
---
spec: { host: a, subsets: [{ name: a_b, labels: { "a b": "c d" } }] }
---
metadata: { annotations: { istio.io/dry-run: "true" } }
spec: { host: a }
---
metadata: { annotations: { internal.istio.io/parents: a } }
spec: { host: a }
---
spec: { host: a, trafficPolicy: { loadBalancer: { backendUtilization: { weightExpirationPeriod: -1s } } } }
---
spec: { host: a, trafficPolicy: { loadBalancer: { backendUtilization: { weightUpdatePeriod: 0.099s } } } }
---
spec: { host: a, trafficPolicy: { loadBalancer: { backendUtilization: { weightUpdatePeriod: 0.1s } } } }
---
spec: { host: a, trafficPolicy: { loadBalancer: { backendUtilization: { metricNamesForComputingUtilization: [""] } } } }
---
spec: { host: a, trafficPolicy: { loadBalancer: { backendUtilization: {}, localityLbSetting: {} } } }
---
metadata: { annotations: { internal.istio.io/service-account-name: a } }
spec: { host: a }
