spec: {}
---
spec:
  jwtRules:
    - issuer: https://issuer.example.com
---
spec:
  selector:
    matchLabels:
      app: orders
  jwtRules:
    - jwksUri: https://issuer.example.com/keys
---
spec:
  targetRef:
    kind: Gateway
    group: gateway.networking.k8s.io
    name: edge
  jwtRules:
    - issuer: a
      audiences:
        - orders
        - https://orders.example.com
      jwksUri: http://user:pass@issuer.example.com:8080/keys?a=b#c
      fromHeaders:
        - name: x-jwt
          prefix: 'Bearer '
        - name: 'y'
      fromParams:
        - token
      fromCookies:
        - session
      outputPayloadToHeader: x-payload
      forwardOriginalToken: true
      outputClaimToHeaders:
        - header: x-sub
          claim: sub
        - header: X_Group
          claim: a.b
      timeout: 5s
      spaceDelimitedClaims:
        - scope
      presence: REQUIRED
---
spec:
  targetRefs:
    - kind: Service
      name: orders
    - kind: ServiceEntry
      group: networking.istio.io
      name: a
  jwtRules:
    - issuer: a
      timeout: 1ms
      presence: OPTIONAL
    - issuer: b
      presence: 4
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"keys":[]}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"keys":[{"kty":"RSA","e":"AQAB","n":"xAE7eB6q","kid":"a","alg":"RS256","use":"sig"}]}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"keys":[{"kty":"EC","crv":"P-256","x":"AQAB","y":"AQAB","key_ops":["verify"]}],"other":{"a":[1,2.5e3,true,null]}}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"OKP","crv":"Ed25519","x":"AQAB","x5u":"https://a","x5t":"a","x5t#S256":"b"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"oct","k":"AQAB"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: >-
        {"keys":[{"kty":"RSA","e":"AQAB","n":"AQ=="},
        {"kty":"EC","crv":"P-256","x":"AQ","y":"AQ"}]}
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://[2001:db8::1%25eth0]:8443/a%20b
    - issuer: b
      jwksUri: HTTPS:opaque
---
spec:
  selector:
    matchLabels: {}
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"EC","crv":"P-256","x":"AQAB","y":"a+/A","x5c":[],"kid":"a"}'
