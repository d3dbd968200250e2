CDS:
  outbound|443||net-inner.default.svc.cluster.local:
    name: outbound|443||net-inner.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443||net.default.svc.cluster.local:
    name: outbound|443||net.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443||rest.default.svc.cluster.local:
    name: outbound|443||rest.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443||shop.default.svc.cluster.local:
    name: outbound|443||shop.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443||web.example.com:
    name: outbound|443||web.example.com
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
  outbound|443||net-inner.default.svc.cluster.local:
    clusterName: outbound|443||net-inner.default.svc.cluster.local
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
  outbound|443||net.default.svc.cluster.local:
    clusterName: outbound|443||net.default.svc.cluster.local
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
  outbound|443||rest.default.svc.cluster.local:
    clusterName: outbound|443||rest.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 443
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|443||shop.default.svc.cluster.local:
    clusterName: outbound|443||shop.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.4
                  portValue: 443
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|443||web.example.com:
    clusterName: outbound|443||web.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.5
                  portValue: 443
            loadBalancingWeight: 1
        loadBalancingWeight: 1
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
            - web.example.com
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||web.example.com
              cluster: outbound|443||web.example.com
        name: tls outbound|443||web.example.com
      - filterChainMatch:
          applicationProtocols:
            - http/1.0
            - http/1.1
            - h2c
        filters:
          - name: envoy.filters.network.http_connection_manager
            typedConfig:
              '@type': HttpConnectionManager
              statPrefix: outbound_443
              rds:
                configSource:
                  ads: {}
                  initialFetchTimeout: 0s
                  resourceApiVersion: V3
                routeConfigName: '443'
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
      - filterChainMatch:
          prefixRanges:
            - addressPrefix: 10.9.9.9
              prefixLen: 32
        filters:
          - name: envoy.filters.network.http_connection_manager
            typedConfig:
              '@type': HttpConnectionManager
              statPrefix: outbound_443
              rds:
                configSource:
                  ads: {}
                  initialFetchTimeout: 0s
                  resourceApiVersion: V3
                routeConfigName: '443'
              httpFilters:
                - name: envoy.filters.http.router
                  typedConfig: Router
              upgradeConfigs:
                - upgradeType: websocket
              streamIdleTimeout: 0s
              normalizePath: true
              serverHeaderTransformation: PASS_THROUGH
              proxy100Continue: true
        name: http by address at 10.9.9.9/32
      - filterChainMatch:
          prefixRanges:
            - addressPrefix: 10.0.0.0
              prefixLen: 8
          applicationProtocols:
            - http/1.0
            - http/1.1
            - h2c
        filters:
          - name: envoy.filters.network.http_connection_manager
            typedConfig:
              '@type': HttpConnectionManager
              statPrefix: outbound_443
              rds:
                configSource:
                  ads: {}
                  initialFetchTimeout: 0s
                  resourceApiVersion: V3
                routeConfigName: '443'
              httpFilters:
                - name: envoy.filters.http.router
                  typedConfig: Router
              upgradeConfigs:
                - upgradeType: websocket
              streamIdleTimeout: 0s
              normalizePath: true
              serverHeaderTransformation: PASS_THROUGH
              proxy100Continue: true
        name: http beside tcp at 10.0.0.0/8
      - filterChainMatch:
          prefixRanges:
            - addressPrefix: 10.1.0.7
              prefixLen: 32
          transportProtocol: tls
          serverNames:
            - web.example.com
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||web.example.com
              cluster: outbound|443||web.example.com
        name: tls outbound|443||web.example.com at 10.1.0.7/32
      - filterChainMatch:
          prefixRanges:
            - addressPrefix: 10.1.0.7
              prefixLen: 32
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||web.example.com
              cluster: outbound|443||web.example.com
        name: any name outbound|443||web.example.com at 10.1.0.7/32
      - filterChainMatch:
          prefixRanges:
            - addressPrefix: 10.0.0.0
              prefixLen: 8
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||net.default.svc.cluster.local
              cluster: outbound|443||net.default.svc.cluster.local
        name: tcp outbound|443||net.default.svc.cluster.local at 10.0.0.0/8
      - filterChainMatch:
          prefixRanges:
            - addressPrefix: 10.0.0.0
              prefixLen: 8
          transportProtocol: tls
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||net.default.svc.cluster.local
              cluster: outbound|443||net.default.svc.cluster.local
        name: other tls outbound|443||net.default.svc.cluster.local at 10.0.0.0/8
      - filterChainMatch:
          prefixRanges:
            - addressPrefix: 10.1.0.0
              prefixLen: 16
            - addressPrefix: 'fd00::'
              prefixLen: 8
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||net-inner.default.svc.cluster.local
              cluster: outbound|443||net-inner.default.svc.cluster.local
        name: tcp outbound|443||net-inner.default.svc.cluster.local at 10.1.0.0/16
      - filterChainMatch:
          prefixRanges:
            - addressPrefix: 10.1.0.0
              prefixLen: 16
            - addressPrefix: 'fd00::'
              prefixLen: 8
          transportProtocol: tls
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||net-inner.default.svc.cluster.local
              cluster: outbound|443||net-inner.default.svc.cluster.local
        name: other tls outbound|443||net-inner.default.svc.cluster.local at 10.1.0.0/16
      - filterChainMatch: {}
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||rest.default.svc.cluster.local
              cluster: outbound|443||rest.default.svc.cluster.local
        name: tcp outbound|443||rest.default.svc.cluster.local
      - filterChainMatch:
          transportProtocol: tls
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||rest.default.svc.cluster.local
              cluster: outbound|443||rest.default.svc.cluster.local
        name: other tls outbound|443||rest.default.svc.cluster.local
    listenerFilters:
      - name: envoy.filters.listener.original_dst
        typedConfig: OriginalDst
      - name: envoy.filters.listener.tls_inspector
        typedConfig: TlsInspector
      - name: envoy.filters.listener.http_inspector
        typedConfig: HttpInspector
    listenerFiltersTimeout: 1s
    trafficDirection: OUTBOUND
    continueOnListenerFiltersTimeout: true
    statPrefix: outbound_443
RDS:
  '443':
    name: '443'
    virtualHosts:
      - name: shop.default.svc.cluster.local:443
        domains:
          - shop.default.svc.cluster.local
          - 10.9.9.9
          - 192.0.2.99
          - shop
          - shop.default
          - shop.default.svc
          - shop.default.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||shop.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
findings:
  - key: default/net-inner
    rule: view/port-taken
    message: >-
      TCP connections to 10.0.0.0/8 on port 443 go to default/net; give one of the two services a
      different port or its own addresses
  - key: default/net
    rule: view/shared-port
    message: >-
      TCP port 443 is shared with HTTP or TLS of default/shop, default/web, so server-first
      protocols wait 1 s for protocol detection; give this service its own port
  - key: default/net-inner
    rule: view/shared-port
    message: >-
      TCP port 443 is shared with HTTP or TLS of default/shop, default/web, so server-first
      protocols wait 1 s for protocol detection; give this service its own port
  - key: default/rest
    rule: view/shared-port
    message: >-
      TCP port 443 is shared with HTTP or TLS of default/shop, default/web, so server-first
      protocols wait 1 s for protocol detection; give this service its own port
