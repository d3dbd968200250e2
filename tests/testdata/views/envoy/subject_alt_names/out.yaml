CDS:
  outbound|443||orders.example.com:
    name: outbound|443||orders.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|80||*.any.example.com:
    name: outbound|80||*.any.example.com
    clusterType:
      name: envoy.clusters.dynamic_forward_proxy
      typedConfig:
        '@type': ClusterConfig
        dnsCacheConfig:
          name: dynamic_dns
          dnsLookupFamily: V4_PREFERRED
        allowInsecureClusterOptions: true
    lbPolicy: CLUSTER_PROVIDED
    transportSocket:
      name: envoy.transport_sockets.tls
      typedConfig:
        '@type': UpstreamTlsContext
        commonTlsContext:
          tlsParams:
            tlsMaximumProtocolVersion: TLSv1_3
          validationContext:
            trustedCa:
              filename: /etc/mesh/ca.pem
            matchTypedSubjectAltNames:
              - sanType: DNS
                matcher:
                  exact: any.example.com
          alpnProtocols:
            - http/1.1
    typedExtensionProtocolOptions:
      envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
        '@type': HttpProtocolOptions
        upstreamHttpProtocolOptions:
          autoSni: true
        explicitHttpConfig:
          httpProtocolOptions: {}
  outbound|80||orders.example.com:
    name: outbound|80||orders.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    transportSocket:
      name: envoy.transport_sockets.tls
      typedConfig:
        '@type': UpstreamTlsContext
        commonTlsContext:
          tlsParams:
            tlsMaximumProtocolVersion: TLSv1_3
          validationContext:
            trustedCa:
              filename: /etc/mesh/ca.pem
            matchTypedSubjectAltNames:
              - sanType: URI
                matcher:
                  exact: spiffe://example.org/ns/shop/sa/orders
              - sanType: DNS
                matcher:
                  exact: orders.example.com
          alpnProtocols:
            - http/1.1
        sni: orders.example.com
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|81||orders.example.com:
    name: outbound|81||orders.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    transportSocket:
      name: envoy.transport_sockets.tls
      typedConfig:
        '@type': UpstreamTlsContext
        commonTlsContext:
          tlsParams:
            tlsMaximumProtocolVersion: TLSv1_3
          validationContext:
            trustedCa:
              filename: /etc/mesh/ca.pem
            matchTypedSubjectAltNames:
              - sanType: URI
                matcher:
                  exact: spiffe://example.org/ns/shop/sa/orders
              - sanType: DNS
                matcher:
                  exact: orders.example.com
          alpnProtocols:
            - h2
        sni: orders.example.com
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
    typedExtensionProtocolOptions:
      envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
        '@type': HttpProtocolOptions
        explicitHttpConfig:
          http2ProtocolOptions: {}
  outbound|82||orders.example.com:
    name: outbound|82||orders.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    transportSocket:
      name: envoy.transport_sockets.tls
      typedConfig:
        '@type': UpstreamTlsContext
        commonTlsContext:
          tlsParams:
            tlsMaximumProtocolVersion: TLSv1_3
          validationContext:
            trustedCa:
              filename: /etc/mesh/ca.pem
            matchTypedSubjectAltNames:
              - sanType: URI
                matcher:
                  exact: spiffe://example.org/ns/shop/sa/orders
              - sanType: DNS
                matcher:
                  exact: orders.example.com
        sni: orders.example.com
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
EDS:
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
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|80||orders.example.com:
    clusterName: outbound|80||orders.example.com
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
  outbound|81||orders.example.com:
    clusterName: outbound|81||orders.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 81
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|82||orders.example.com:
    clusterName: outbound|82||orders.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 82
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
            - orders.example.com
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||orders.example.com
              cluster: outbound|443||orders.example.com
        name: tls outbound|443||orders.example.com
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
                - name: envoy.filters.http.set_filter_state
                  typedConfig: Config
                  isOptional: true
                - name: envoy.filters.http.dynamic_forward_proxy
                  typedConfig:
                    '@type': FilterConfig
                    dnsCacheConfig:
                      name: dynamic_dns
                      dnsLookupFamily: V4_PREFERRED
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
  outbound|81:
    name: outbound|81
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 81
    filterChains:
      - filterChainMatch: {}
        filters:
          - name: envoy.filters.network.http_connection_manager
            typedConfig:
              '@type': HttpConnectionManager
              statPrefix: outbound_81
              rds:
                configSource:
                  ads: {}
                  initialFetchTimeout: 0s
                  resourceApiVersion: V3
                routeConfigName: '81'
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
    statPrefix: outbound_81
  outbound|82:
    name: outbound|82
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 82
    filterChains:
      - filterChainMatch: {}
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|82||orders.example.com
              cluster: outbound|82||orders.example.com
        name: tcp outbound|82||orders.example.com
    listenerFilters:
      - name: envoy.filters.listener.original_dst
        typedConfig: OriginalDst
    trafficDirection: OUTBOUND
    statPrefix: outbound_82
RDS:
  '80':
    name: '80'
    virtualHosts:
      - name: '*.any.example.com:80'
        domains:
          - '*.any.example.com'
          - any
          - any.default
          - any.default.svc
          - '*.any.example.com.'
        routes:
          - match:
              prefix: /
              headers:
                - name: :authority
                  stringMatch:
                    safeRegex:
                      regex: .*:(?:.*)
                - name: :authority
                  stringMatch:
                    safeRegex:
                      regex: .*:(?:80)
                  invertMatch: true
            directResponse:
              status: 404
          - match:
              prefix: /
            route:
              cluster: outbound|80||*.any.example.com
              timeout: 0s
        typedPerFilterConfig:
          envoy.filters.http.set_filter_state:
            '@type': FilterConfig
            config:
              '@type': Config
              onRequestHeaders:
                - objectKey: envoy.upstream.dynamic_port
                  formatString:
                    textFormatSource:
                      inlineString: '80'
            isOptional: true
      - name: orders.example.com:80
        domains:
          - orders.example.com
          - orders
          - orders.default
          - orders.default.svc
          - orders.example.com.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||orders.example.com
              timeout: 0s
    ignorePortInHostMatching: true
  '81':
    name: '81'
    virtualHosts:
      - name: orders.example.com:81
        domains:
          - orders.example.com
          - orders
          - orders.default
          - orders.default.svc
          - orders.example.com.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|81||orders.example.com
              timeout: 0s
    ignorePortInHostMatching: true
findings: []
