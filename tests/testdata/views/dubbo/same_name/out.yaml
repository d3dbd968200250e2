calls:
  orders.another.svc.cluster.local:
    - 192.0.2.2:50051
  orders.another.svc:
    - 192.0.2.2:50051
  billing.default.svc.cluster.local:
    - 192.0.2.3:50051
  orders.another:
    - 192.0.2.3:50051
  billing:
    - 192.0.2.3:50051
  billing.default:
    - 192.0.2.3:50051
  billing.default.svc:
    - 192.0.2.3:50051
  orders.default.svc.cluster.local:
    - 192.0.2.1:50051
  orders:
    - 192.0.2.1:50051
  orders.default:
    - 192.0.2.1:50051
  orders.default.svc:
    - 192.0.2.1:50051
EDS:
  outbound|50051||billing.default.svc.cluster.local:
    clusterName: outbound|50051||billing.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 50051
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|50051||orders.another.svc.cluster.local:
    clusterName: outbound|50051||orders.another.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 50051
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|50051||orders.default.svc.cluster.local:
    clusterName: outbound|50051||orders.default.svc.cluster.local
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
      - name: orders.another.svc.cluster.local
        domains:
          - orders.another.svc.cluster.local
          - orders.another.svc
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|50051||orders.another.svc.cluster.local
      - name: billing.default.svc.cluster.local
        domains:
          - billing.default.svc.cluster.local
          - orders.another
          - billing
          - billing.default
          - billing.default.svc
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|50051||billing.default.svc.cluster.local
      - name: orders.default.svc.cluster.local
        domains:
          - orders.default.svc.cluster.local
          - orders
          - orders.default
          - orders.default.svc
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|50051||orders.default.svc.cluster.local
lookUps: []
findings:
  - key: another/orders
    rule: view/domain-taken
    message: >-
      a reference whose `providedBy` is one of these names reaches another service: orders
      (default/orders), orders.another (default/billing); application names must be unique among the
      services that a client receives, so separate the clients with `namespaces` in a `peers` rule
