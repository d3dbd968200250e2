calls:
  near-first.default.svc.cluster.local:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
  near-first:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
  near-first.default:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
  near-first.default.svc:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
  weighed.default.svc.cluster.local:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
  weighed:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
  weighed.default:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
  weighed.default.svc:
    - 192.0.2.1:50051
    - 192.0.2.2:50051
EDS:
  outbound|50051||near-first.default.svc.cluster.local:
    clusterName: outbound|50051||near-first.default.svc.cluster.local
    endpoints:
      - locality:
          region: eu
          zone: fra
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 50051
            loadBalancingWeight: 1
        loadBalancingWeight: 1
      - locality:
          region: eu
          zone: ams
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 50051
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|50051||weighed.default.svc.cluster.local:
    clusterName: outbound|50051||weighed.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 50051
            loadBalancingWeight: 3
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 50051
            loadBalancingWeight: 1
        loadBalancingWeight: 4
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
      - name: near-first.default.svc.cluster.local
        domains:
          - near-first.default.svc.cluster.local
          - near-first
          - near-first.default
          - near-first.default.svc
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|50051||near-first.default.svc.cluster.local
      - name: weighed.default.svc.cluster.local
        domains:
          - weighed.default.svc.cluster.local
          - weighed
          - weighed.default
          - weighed.default.svc
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|50051||weighed.default.svc.cluster.local
lookUps: []
findings:
  - key: default/near-first
    rule: view/dubbo-failover
    message: >-
      failover is ignored: endpoints in all localities always receive calls; to keep them apart,
      define one service per locality
  - key: default/weighed
    rule: view/dubbo-weight
    message: >-
      endpoint weights are ignored: all endpoints get an equal share of calls, unless a provider
      reports its own weight
