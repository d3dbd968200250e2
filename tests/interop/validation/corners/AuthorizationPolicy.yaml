spec:
  action: DENY
---
spec:
  action: CUSTOM
---
spec:
  action: CUSTOM
  provider:
    name: a
---
spec:
  action: CUSTOM
  rules:
    - {}
---
spec:
  action: CUSTOM
  provider: {}
  rules:
    - {}
---
spec:
  action: ALLOW
  provider:
    name: a
  rules:
    - {}
---
spec:
  action: 7
  provider:
    name: a
---
metadata:
  annotations:
    istio.io/dry-run: 'yes'
spec:
  action: ALLOW
---
metadata:
  annotations:
    istio.io/dry-run: 'true'
spec:
  action: AUDIT
---
spec:
  action: CUSTOM
  provider:
    name: oauth
  rules:
    - from:
        - source:
            principals:
              - a
        - source:
            notPrincipals:
              - a
    - from:
        - source:
            requestPrincipals:
              - a
        - source:
            notRequestPrincipals:
              - a
    - from:
        - source:
            namespaces:
              - a
        - source:
            notNamespaces:
              - a
    - from:
        - source:
            serviceAccounts:
              - a
        - source:
            notServiceAccounts:
              - a
    - from:
        - source:
            trustDomains:
              - a
        - source:
            notTrustDomains:
              - a
---
spec:
  action: CUSTOM
  provider:
    name: a
  rules:
    - when:
        - key: source.namespace
          values:
            - a
---
spec:
  action: CUSTOM
  provider:
    name: a
  rules:
    - when:
        - key: source.principal
          values:
            - a
---
spec:
  action: CUSTOM
  provider:
    name: a
  rules:
    - when:
        - key: source.trustDomain
          values:
            - a
---
spec:
  action: CUSTOM
  provider:
    name: a
  rules:
    - when:
        - key: source.serviceAccount
          values:
            - a
---
spec:
  action: CUSTOM
  provider:
    name: a
  rules:
    - when:
        - key: request.auth.presenter
          values:
            - a
---
spec:
  rules:
    - from:
        - {}
---
spec:
  rules:
    - from:
        - source: {}
---
spec:
  rules:
    - to:
        - {}
---
spec:
  rules:
    - to:
        - operation: {}
---
spec:
  rules:
    - from:
        - source:
            serviceAccounts:
              - a
            namespaces:
              - b
---
spec:
  rules:
    - from:
        - source:
            notServiceAccounts:
              - a
            notPrincipals:
              - b
---
spec:
  rules:
    - from:
        - source:
            ipBlocks:
              - 10.0.0.0/8/9
---
spec:
  rules:
    - from:
        - source:
            serviceAccounts:
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
---
spec:
  rules:
    - from:
        - source:
            serviceAccounts:
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
              - a
---
spec:
  rules:
    - from:
        - source:
            serviceAccounts:
              - a/b/c
---
spec:
  rules:
    - from:
        - source:
            serviceAccounts:
              - /b
---
spec:
  rules:
    - from:
        - source:
            serviceAccounts:
              - a*
---
spec:
  rules:
    - from:
        - source:
            serviceAccounts:
              - aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
---
spec:
  rules:
    - from:
        - source:
            trustDomains:
              - a/b
---
spec:
  rules:
    - from:
        - source:
            trustDomains:
              - a*b
---
spec:
  rules:
    - from:
        - source:
            trustDomains:
              - '*a*'
---
spec:
  rules:
    - to:
        - operation:
            paths:
              - /{**}/{*}
---
spec:
  rules:
    - to:
        - operation:
            paths:
              - /{**}/a
---
spec:
  rules:
    - to:
        - operation:
            paths:
              - /{*}a
---
spec:
  rules:
    - to:
        - operation:
            paths:
              - /{*}/a b
---
spec:
  rules:
    - to:
        - operation:
            paths:
              - /{*}//a
---
spec:
  rules:
    - to:
        - operation:
            notPaths:
              - /{a}
---
spec:
  rules:
    - to:
        - operation:
            ports:
              - http
---
spec:
  rules:
    - when:
        - key: destination.namespace
          values:
            - a
---
spec:
  rules:
    - when:
        - key: destination.labels[a]
          values:
            - a
---
spec:
  rules:
    - when:
        - key: destination.user
          values:
            - a
---
spec:
  rules:
    - when:
        - key: destination.name
          values:
            - a
---
spec:
  rules:
    - when:
        - key: source.names
          values:
            - a
---
spec:
  rules:
    - when:
        - key: request.headers[]
          values:
            - a
---
spec:
  rules:
    - when:
        - key: experimental.envoy.filters.a
          values:
            - a
---
spec:
  rules:
    - when:
        - key: source.ip
---
spec:
  rules:
    - when:
        - values:
            - a
---
spec:
  rules:
    - when:
        - key: source.namespace
          notValues:
            - ''
---
spec:
  rules:
    - when:
        - key: destination.port
          values:
            - '65536'
---
spec:
  selector:
    matchLabels:
      app: a
  targetRefs:
    - kind: Service
      name: a
---
spec:
  selector:
    matchLabels:
      app: a
  targetRef:
    kind: Service
    name: a
---
spec:
  targetRef:
    kind: Service
    name: a
  targetRefs:
    - kind: Service
      name: a
---
spec:
  targetRef:
    kind: Service
---
spec:
  targetRef:
    kind: Service
    name: a
    namespace: shop
---
spec:
  targetRef:
    kind: ServiceEntry
    name: a
---
spec:
  targetRefs:
    - kind: Gateway
      group: networking.istio.io
      name: a
---
spec:
  targetRefs:
    - kind: Pod
      name: a
---
spec:
  selector:
    matchLabels:
      app: '*'
---
spec: { action: DENY, rules: [{ from: [{ source: { trustDomains: [example.com] } }] }] }
