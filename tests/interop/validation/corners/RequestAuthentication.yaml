spec:
  jwtRules:
    - {}
---
spec:
  jwtRules:
    - issuer: a
      audiences:
        - ''
---
spec:
  jwtRules:
    - issuer: a
      fromHeaders:
        - {}
---
spec:
  jwtRules:
    - issuer: a
      fromParams:
        - ''
---
spec:
  jwtRules:
    - issuer: a
      fromCookies:
        - ''
---
spec:
  jwtRules:
    - issuer: a
      outputClaimToHeaders:
        - claim: a
---
spec:
  jwtRules:
    - issuer: a
      outputClaimToHeaders:
        - header: a
---
spec:
  jwtRules:
    - issuer: a
      outputClaimToHeaders:
        - header: a b
          claim: a
---
spec:
  jwtRules:
    - issuer: a
      timeout: 0s
---
spec:
  jwtRules:
    - issuer: a
      timeout: 1.0005s
---
spec:
  targetRefs:
    - kind: Pod
      name: ''
      namespace: a
  selector:
    matchLabels:
      '': '*'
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
  jwtRules:
    - issuer: a
      jwksUri: ftp://a
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: issuer.example.com/keys
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: ://a
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://a b
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://a:http
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://a:1:2
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://a:99999999999999999999
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://a:9223372036854775807
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://%41
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://%c3%a4/
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://[::1
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://[1.2.3.4]/
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://[::1%25%20]
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://[::1%eth0]
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://a[::1]
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://u@ü@h/
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://u ser@h/
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://a/%zz
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://a/#%zz
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://a?%zz
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: 'http:'
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: http:///a
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: '*'
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://a#b#%20
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https:a b
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: 'https://a:'
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: "https://a\x7Fb"
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://u%zz@a
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://a<>b
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://a^b
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://[::1]:80a
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://[::1%25a%41]
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: //a/b
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://a:80@b
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: :80/a
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: a:b:c
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://[::ffff:1.2.3.4]
---
spec:
  jwtRules:
    - issuer: a
      jwksUri: https://[::1%25%e4]
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '[]'
---
spec:
  jwtRules:
    - issuer: a
      jwks: 'null'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '1'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '"a"'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{'
---
spec:
  jwtRules:
    - issuer: a
      jwks: x
---
spec:
  jwtRules:
    - issuer: a
      jwks: ' {"keys":[]} trailing'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"keys":{}}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"keys":null}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"keys":[1]}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"keys":[null]}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"keys":[{}]}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"keys":[],"keys":[{}]}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"XX"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":1}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":null}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","n":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","d":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","d":null}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","D":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"KTY":"RSA","e":"AQ","n":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"Kty":"EC","kty":"RSA","e":"AQ","n":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"EC","kty":"RSA","e":"AQ","n":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","kty":null,"e":"AQ","n":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":null,"n":null}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":1,"n":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"A","n":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"A-+B","n":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"A-_B","n":"A+/B"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ=","n":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ==","n":"A==="}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"A\nQ","n":"AQ==\n"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"A\nQ","n":"AQ=\n="}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","alg":1}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","kid":null,"use":"x"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","key_ops":"a"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","key_ops":[1]}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","key_ops":null}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","key_ops":["zz",null]}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","x5c":[]}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","x5c":null}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","x5c":"a"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","x5c":["AQ"]}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","x5c":[null]}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","x5t":1}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","other":1e999}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","p":1}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"RSA","e":"AQ","n":"AQ","d":"AQ","p":1}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"EC","crv":"P-256","x":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"EC","x":"AQ","y":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"EC","crv":1,"x":"AQ","y":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"EC","crv":"zz","x":"AQ","y":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"OKP","crv":"X25519"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"OKP","crv":null,"x":"AQ","d":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"OKP","x":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"oct"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"oct","k":"AQ","d":1}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"oct","k":null}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"kty":"oct","k":1}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"a":[],"kty":"EC","crv":"P-256","x":"AQ","y":"AQ"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"a":1,}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"a" 1}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"a":"\x"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"a":"\ud800"}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"a":01}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"a":1.}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"a":-}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"a":tru}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"keys":[{"kty":"oct","k":"AQ"},{"kty":"EC","crv":"P-256","x":"AQ","y":"AQ","d":"AQ"},{"kty":"OKP","crv":"a","x":"AQ","d":"AQ"}]}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: "\uFEFF{\"keys\":[]}"
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"keys":[],"a":1e400}'
---
spec:
  jwtRules:
    - issuer: a
      jwks: '{"keys":[]}]'
---
spec:
  jwtRules:
    - issuer: a
      jwks: >-
        {"keys":[{"kty":"RSA","e":"AQAB","n":"AQ==","d":"AQAB","p":"AQ","q":"AQ","dp":"AQ","dq":"AQ","qi":"AQ"},
        {"kty":"EC","crv":"P-256","x":"AQ","y":"AQ","d":"AQ"}]}
