calls:
  verified.default.svc.cluster.local:
    - 192.0.2.1:50051
  verified:
    - 192.0.2.1:50051
  verified.default:
    - 192.0.2.1:50051
  verified.default.svc:
    - 192.0.2.1:50051
EDS:
  outbound|50051||verified.default.svc.cluster.local:
    clusterName: outbound|50051||verified.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 50051
            loadBalancingWeight: 1
        loadBalancingWeight: 1
LDS:
  dubbo:
    name: dubbo
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 0
    filterChains:
      - filters:
          - name: envoy.filters.network.http_connection_manager
            typedConfig:
              '@type': type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
              statPrefix: dubbo
              rds:
                configSource:
                  ads: {}
                  resourceApiVersion: V3
                routeConfigName: dubbo
              httpFilters:
                - name: envoy.filters.http.router
                  typedConfig:
                    '@type': type.googleapis.com/envoy.extensions.filters.http.router.v3.Router
    bindToPort: false
RDS:
  dubbo:
    name: dubbo
    virtualHosts:
      - name: verified.default.svc.cluster.local
        domains:
          - verified.default.svc.cluster.local
          - verified
          - verified.default
          - verified.default.svc
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|50051||verified.default.svc.cluster.local
lookUps: []
findings:
  - key: default/verified
    rule: view/dubbo-subject-alt-names
    message: >-
      subjectAltNames does not apply to Dubbo applications: their own configuration controls TLS and
      which servers they trust
