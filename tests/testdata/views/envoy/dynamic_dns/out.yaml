CDS:
  outbound|443||*.any.example.com:
    name: outbound|443||*.any.example.com
    clusterType:
      name: envoy.clusters.dynamic_forward_proxy
      typedConfig:
        '@type': ClusterConfig
        dnsCacheConfig:
          name: dynamic_dns
          dnsLookupFamily: V4_PREFERRED
        allowInsecureClusterOptions: true
    lbPolicy: CLUSTER_PROVIDED
  outbound|443||*any.example.org:
    name: outbound|443||*any.example.org
    clusterType:
      name: envoy.clusters.dynamic_forward_proxy
      typedConfig:
        '@type': ClusterConfig
        dnsCacheConfig:
          name: dynamic_dns
          dnsLookupFamily: V4_PREFERRED
        allowInsecureClusterOptions: true
    lbPolicy: CLUSTER_PROVIDED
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
  outbound|81||*any.example.org:
    name: outbound|81||*any.example.org
    clusterType:
      name: envoy.clusters.dynamic_forward_proxy
      typedConfig:
        '@type': ClusterConfig
        dnsCacheConfig:
          name: dynamic_dns
          dnsLookupFamily: V4_PREFERRED
        allowInsecureClusterOptions: true
    lbPolicy: CLUSTER_PROVIDED
    typedExtensionProtocolOptions:
      envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
        '@type': HttpProtocolOptions
        explicitHttpConfig:
          http2ProtocolOptions: {}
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
            - '*.any.example.com'
        filters:
          - name: envoy.filters.network.sni_dynamic_forward_proxy
            typedConfig:
              '@type': FilterConfig
              dnsCacheConfig:
                name: dynamic_dns
                dnsLookupFamily: V4_PREFERRED
              portValue: 8443
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||*.any.example.com
              cluster: outbound|443||*.any.example.com
        name: tls outbound|443||*.any.example.com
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
    statPrefix: outbound_81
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
    ignorePortInHostMatching: true
  '81':
    name: '81'
    virtualHosts:
      - name: '*any.example.org:81'
        domains:
          - '*any.example.org'
          - odd
          - odd.default
          - odd.default.svc
          - '*any.example.org.'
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
                      regex: .*:(?:81)
                  invertMatch: true
            directResponse:
              status: 404
          - match:
              prefix: /
            route:
              cluster: outbound|81||*any.example.org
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
                      inlineString: '81'
            isOptional: true
    ignorePortInHostMatching: true
findings:
  - key: default/odd
    rule: view/server-name
    message: >-
      TLS connections for *any.example.org on port 443 are not served: a wildcard must replace whole
      labels, as in *.example.com
