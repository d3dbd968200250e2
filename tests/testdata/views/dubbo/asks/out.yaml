calls:
  orders.example.com:
    - 192.0.2.1:443
    - 192.0.2.2:443
  orders:
    - 192.0.2.1:443
    - 192.0.2.2:443
  orders.default:
    - 192.0.2.1:443
    - 192.0.2.2:443
  orders.default.svc:
    - 192.0.2.1:443
    - 192.0.2.2:443
EDS:
  outbound|443|v1|orders.example.com:
    clusterName: outbound|443|v1|orders.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 443
            loadBalancingWeight: 2
        loadBalancingWeight: 2
  outbound|443||orders.example.com:
    clusterName: outbound|443||orders.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 443
            loadBalancingWeight: 2
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 443
            loadBalancingWeight: 1
        loadBalancingWeight: 3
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
      - name: orders.example.com
        domains:
          - orders.example.com
          - orders
          - orders.default
          - orders.default.svc
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||orders.example.com
lookUps: []
findings:
  - key: default/orders
    rule: view/unserved-traffic
    message: Dubbo applications do not get the fault of http route 1 (VirtualService default/orders-routes)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      Dubbo applications do not get the retries and destination headers of http route 2
      (VirtualService default/orders-routes)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      Dubbo applications do not get the retries and mirrors of http route 3 (VirtualService
      default/orders-routes)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      Dubbo applications do not get the redirect of http route 4 (VirtualService
      default/orders-routes): matching requests fail
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      Dubbo applications do not get the trafficPolicy of DestinationRule default/a-orders
      (connectionPool.http.http2MaxRequests, connectionPool.http.maxRetries,
      loadBalancer.consistentHash.httpHeaderName, loadBalancer.consistentHash.minimumRingSize,
      outlierDetection, tls)
  - key: default/orders
    rule: view/dubbo-match
    message: >-
      omitting 7 conditional routes because Dubbo cannot match calls on path, method or header: all
      calls use the catch-all route
  - key: default/orders
    rule: view/dubbo-weight
    message: >-
      endpoint weights are ignored: all endpoints get an equal share of calls, unless a provider
      reports its own weight
