CDS:
  outbound|443|v1|orders.shop.example.com:
    name: outbound|443|v1|orders.shop.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443|v2|orders.shop.example.com:
    name: outbound|443|v2|orders.shop.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443||orders.shop.example.com:
    name: outbound|443||orders.shop.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|80|v1|orders.shop.example.com:
    name: outbound|80|v1|orders.shop.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|80|v2|orders.shop.example.com:
    name: outbound|80|v2|orders.shop.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|80||orders.shop.example.com:
    name: outbound|80||orders.shop.example.com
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
  outbound|443|v1|orders.shop.example.com:
    clusterName: outbound|443|v1|orders.shop.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 443
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|443|v2|orders.shop.example.com:
    clusterName: outbound|443|v2|orders.shop.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 443
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|443||orders.shop.example.com:
    clusterName: outbound|443||orders.shop.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 443
            loadBalancingWeight: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 443
            loadBalancingWeight: 1
        loadBalancingWeight: 2
  outbound|80|v1|orders.shop.example.com:
    clusterName: outbound|80|v1|orders.shop.example.com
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
  outbound|80|v2|orders.shop.example.com:
    clusterName: outbound|80|v2|orders.shop.example.com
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
  outbound|80||orders.shop.example.com:
    clusterName: outbound|80||orders.shop.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 80
            loadBalancingWeight: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 80
            loadBalancingWeight: 1
        loadBalancingWeight: 2
LDS:
  outbound|443:
    name: outbound|443
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 443
    filterChains:
      - filterChainMatch:
          transportProtocol: tls
          serverNames:
            - orders.shop.example.com
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||orders.shop.example.com
              cluster: outbound|443|v1|orders.shop.example.com
        name: tls outbound|443||orders.shop.example.com
    listenerFilters:
      - name: envoy.filters.listener.original_dst
        typedConfig: OriginalDst
      - name: envoy.filters.listener.tls_inspector
        typedConfig: TlsInspector
    trafficDirection: OUTBOUND
    statPrefix: outbound_443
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
      - name: orders.shop.example.com:80
        domains:
          - orders.shop.example.com
          - orders
          - orders.shop
          - orders.shop.svc
          - orders.shop.example.com.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80|v1|orders.shop.example.com
              timeout: 0s
    ignorePortInHostMatching: true
findings: []
