calls:
  nearly-all.default.svc.cluster.local:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
    - 192.0.2.3:50051
  nearly-all:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
    - 192.0.2.3:50051
  nearly-all.default:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
    - 192.0.2.3:50051
  nearly-all.default.svc:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
    - 192.0.2.3:50051
  orders.default.svc.cluster.local:
    - 192.0.2.2:50051
  orders:
    - 192.0.2.2:50051
  orders.default:
    - 192.0.2.2:50051
  orders.default.svc:
    - 192.0.2.2:50051
EDS:
  outbound|50051||nearly-all.default.svc.cluster.local:
    clusterName: outbound|50051||nearly-all.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 50051
            loadBalancingWeight: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 50051
            loadBalancingWeight: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 50051
            loadBalancingWeight: 1
        loadBalancingWeight: 3
  outbound|50051||orders.default.svc.cluster.local:
    clusterName: outbound|50051||orders.default.svc.cluster.local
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
      - name: nearly-all.default.svc.cluster.local
        domains:
          - nearly-all.default.svc.cluster.local
          - nearly-all
          - nearly-all.default
          - nearly-all.default.svc
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|50051||nearly-all.default.svc.cluster.local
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
  - key: default/nearly-all
    rule: view/drain-ignored
    message: 'drain is ignored: it would leave no endpoints, or fewer than minHealthy'
