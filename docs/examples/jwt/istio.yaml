apiVersion: security.istio.io/v1
kind: RequestAuthentication
metadata: { name: orders, namespace: shop }
spec:
  selector: { matchLabels: { app: orders } }
  jwtRules:
    - issuer: https://issuer.example.com
      audiences: [orders.example.com]
      jwks: '{"keys": [{"kty": "EC", "kid": "1", "crv": "P-256", "x": "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU", "y": "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}]}'
      forwardOriginalToken: true
      outputClaimToHeaders: [{ header: x-user, claim: sub }]
---
# Without this policy, requests that have no token are allowed.
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: { name: orders, namespace: shop }
spec:
  selector: { matchLabels: { app: orders } }
  action: ALLOW
  rules:
    - from: [{ source: { requestPrincipals: ["https://issuer.example.com/*"] } }]
      to: [{ operation: { methods: [GET, POST], paths: ["/orders*"] } }]
      when: [{ key: "request.auth.claims[groups]", values: [buyers] }]
