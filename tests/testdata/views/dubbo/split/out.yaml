calls:
  all-to-one.default.svc.cluster.local:
    - 192.0.2.2:50051
  all-to-one:
    - 192.0.2.2:50051
  all-to-one.default:
    - 192.0.2.2:50051
  all-to-one.default.svc:
    - 192.0.2.2:50051
  hello-provider.default.svc.cluster.local:
    - 192.0.2.1:50052
    - 192.0.2.2:50052
  hello-provider:
    - 192.0.2.1:50052
    - 192.0.2.2:50052
  hello-provider.default:
    - 192.0.2.1:50052
    - 192.0.2.2:50052
  hello-provider.default.svc:
    - 192.0.2.1:50052
    - 192.0.2.2:50052
EDS:
  outbound|50051|blue|all-to-one.default.svc.cluster.local:
    clusterName: outbound|50051|blue|all-to-one.default.svc.cluster.local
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
  outbound|50051|green|all-to-one.default.svc.cluster.local:
    clusterName: outbound|50051|green|all-to-one.default.svc.cluster.local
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
  outbound|50051||all-to-one.default.svc.cluster.local:
    clusterName: outbound|50051||all-to-one.default.svc.cluster.local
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
  outbound|80|v1|hello-provider.default.svc.cluster.local:
    clusterName: outbound|80|v1|hello-provider.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 50052
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|80|v2|hello-provider.default.svc.cluster.local:
    clusterName: outbound|80|v2|hello-provider.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 50052
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|80||hello-provider.default.svc.cluster.local:
    clusterName: outbound|80||hello-provider.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 50052
            loadBalancingWeight: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 50052
            loadBalancingWeight: 1
        loadBalancingWeight: 2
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
      - name: all-to-one.default.svc.cluster.local
        domains:
          - all-to-one.default.svc.cluster.local
          - all-to-one
          - all-to-one.default
          - all-to-one.default.svc
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|50051||all-to-one.default.svc.cluster.local
      - name: hello-provider.default.svc.cluster.local
        domains:
          - hello-provider.default.svc.cluster.local
          - hello-provider
          - hello-provider.default
          - hello-provider.default.svc
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||hello-provider.default.svc.cluster.local
lookUps: []
findings:
  - key: default/hello-provider
    rule: view/dubbo-split
    message: >-
      traffic is not split 80:20 between subset v1 and subset v2: their endpoints all get an equal
      share of calls; control the split with the number of endpoints, or call through an Envoy
      sidecar
