CDS:
  outbound|9000||plain.default.svc.cluster.local:
    name: outbound|9000||plain.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|9000||secure.example.com:
    name: outbound|9000||secure.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|9000||web.default.svc.cluster.local:
    name: outbound|9000||web.default.svc.cluster.local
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
  outbound|9000||plain.default.svc.cluster.local:
    clusterName: outbound|9000||plain.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 9000
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|9000||secure.example.com:
    clusterName: outbound|9000||secure.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 9000
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|9000||web.default.svc.cluster.local:
    clusterName: outbound|9000||web.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 9000
            loadBalancingWeight: 1
        loadBalancingWeight: 1
LDS:
  outbound|9000:
    name: outbound|9000
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 9000
    filterChains:
      - filterChainMatch:
          transportProtocol: tls
          serverNames:
            - secure.example.com
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|9000||secure.example.com
              cluster: outbound|9000||secure.example.com
        name: tls outbound|9000||secure.example.com
      - filterChainMatch:
          applicationProtocols:
            - http/1.0
            - http/1.1
            - h2c
        filters:
          - name: envoy.filters.network.http_connection_manager
            typedConfig:
              '@type': HttpConnectionManager
              statPrefix: outbound_9000
              rds:
                configSource:
                  ads: {}
                  initialFetchTimeout: 0s
                  resourceApiVersion: V3
                routeConfigName: '9000'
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
      - filterChainMatch: {}
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|9000||plain.default.svc.cluster.local
              cluster: outbound|9000||plain.default.svc.cluster.local
        name: tcp outbound|9000||plain.default.svc.cluster.local
      - filterChainMatch:
          transportProtocol: tls
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|9000||plain.default.svc.cluster.local
              cluster: outbound|9000||plain.default.svc.cluster.local
        name: other tls outbound|9000||plain.default.svc.cluster.local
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
    statPrefix: outbound_9000
RDS:
  '9000':
    name: '9000'
    virtualHosts:
      - name: web.default.svc.cluster.local:9000
        domains:
          - web.default.svc.cluster.local
          - web
          - web.default
          - web.default.svc
          - web.default.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|9000||web.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
findings:
  - key: default/plain
    rule: view/shared-port
    message: >-
      TCP port 9000 is shared with HTTP or TLS of default/secure, default/web, so server-first
      protocols wait 1 s for protocol detection; give this service its own port
