CDS:
  outbound|80||orders.default.svc.cluster.local:
    name: outbound|80||orders.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|80||orders.shop.svc.cluster.local:
    name: outbound|80||orders.shop.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|80||stock.a.svc.cluster.local:
    name: outbound|80||stock.a.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|80||stock.b.svc.cluster.local:
    name: outbound|80||stock.b.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
EDS:
  outbound|80||orders.default.svc.cluster.local:
    clusterName: outbound|80||orders.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 80
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|80||orders.shop.svc.cluster.local:
    clusterName: outbound|80||orders.shop.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 80
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|80||stock.a.svc.cluster.local:
    clusterName: outbound|80||stock.a.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 80
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|80||stock.b.svc.cluster.local:
    clusterName: outbound|80||stock.b.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.4
                  portValue: 80
            loadBalancingWeight: 1
        loadBalancingWeight: 1
LDS:
  outbound|80:
    name: outbound|80
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 80
    filterChains:
      - filterChainMatch: {}
        filters:
          - name: envoy.filters.network.http_connection_manager
            typedConfig:
              '@type': HttpConnectionManager
              statPrefix: outbound_80
              rds:
                configSource:
                  ads: {}
                  initialFetchTimeout: 0s
                  resourceApiVersion: V3
                routeConfigName: '80'
              httpFilters:
                - name: envoy.filters.http.router
                  typedConfig: Router
              upgradeConfigs:
                - upgradeType: websocket
              streamIdleTimeout: 0s
              normalizePath: true
              serverHeaderTransformation: PASS_THROUGH
              proxy100Continue: true
        name: http
    trafficDirection: OUTBOUND
    statPrefix: outbound_80
RDS:
  '80':
    name: '80'
    virtualHosts:
      - name: stock.a.svc.cluster.local:80
        domains:
          - stock.a.svc.cluster.local
          - stock
          - stock.a
          - stock.a.svc
          - stock.a.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||stock.a.svc.cluster.local
              timeout: 0s
      - name: stock.b.svc.cluster.local:80
        domains:
          - stock.b.svc.cluster.local
          - orders
          - stock.b
          - stock.b.svc
          - stock.b.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||stock.b.svc.cluster.local
              timeout: 0s
      - name: orders.default.svc.cluster.local:80
        domains:
          - orders.default.svc.cluster.local
          - orders.default
          - orders.default.svc
          - orders.default.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
      - name: orders.shop.svc.cluster.local:80
        domains:
          - orders.shop.svc.cluster.local
          - orders.shop
          - orders.shop.svc
          - orders.shop.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||orders.shop.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
findings:
  - key: b/stock
    rule: view/domain-taken
    message: on port 80, requests for stock go to a/stock; call this service by its full host name
  - key: default/orders
    rule: view/domain-taken
    message: on port 80, requests for orders go to b/stock; call this service by its full host name
  - key: shop/orders
    rule: view/domain-taken
    message: on port 80, requests for orders go to b/stock; call this service by its full host name
