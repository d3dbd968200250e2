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
              serverHeaderTransformation: PASS_THROUGH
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
          - stock.a.svc.cluster.local:80
          - stock
          - stock:80
          - stock.a
          - stock.a:80
          - stock.a.svc
          - stock.a.svc:80
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||stock.a.svc.cluster.local
              timeout: 0s
      - name: stock.b.svc.cluster.local:80
        domains:
          - stock.b.svc.cluster.local
          - stock.b.svc.cluster.local:80
          - orders
          - orders:80
          - stock.b
          - stock.b:80
          - stock.b.svc
          - stock.b.svc:80
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||stock.b.svc.cluster.local
              timeout: 0s
      - name: orders.default.svc.cluster.local:80
        domains:
          - orders.default.svc.cluster.local
          - orders.default.svc.cluster.local:80
          - orders.default
          - orders.default:80
          - orders.default.svc
          - orders.default.svc:80
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
      - name: orders.shop.svc.cluster.local:80
        domains:
          - orders.shop.svc.cluster.local
          - orders.shop.svc.cluster.local:80
          - orders.shop
          - orders.shop:80
          - orders.shop.svc
          - orders.shop.svc:80
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||orders.shop.svc.cluster.local
              timeout: 0s
findings:
  - key: b/stock
    rule: view/domain-taken
    message: >-
      on port 80, requests for stock, stock:80 go to a/stock; call this service by its full host
      name
  - key: default/orders
    rule: view/domain-taken
    message: >-
      on port 80, requests for orders, orders:80 go to b/stock; call this service by its full host
      name
  - key: shop/orders
    rule: view/domain-taken
    message: >-
      on port 80, requests for orders, orders:80 go to b/stock; call this service by its full host
      name
