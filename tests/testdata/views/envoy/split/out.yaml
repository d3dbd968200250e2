CDS:
  outbound|443|v1|orders.default.svc.cluster.local:
    name: outbound|443|v1|orders.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443|v2|orders.default.svc.cluster.local:
    name: outbound|443|v2|orders.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443||orders.default.svc.cluster.local:
    name: outbound|443||orders.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|5432|v1|orders.default.svc.cluster.local:
    name: outbound|5432|v1|orders.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|5432|v2|orders.default.svc.cluster.local:
    name: outbound|5432|v2|orders.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|5432||orders.default.svc.cluster.local:
    name: outbound|5432||orders.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|80|v1|orders.default.svc.cluster.local:
    name: outbound|80|v1|orders.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|80|v2|orders.default.svc.cluster.local:
    name: outbound|80|v2|orders.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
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
  outbound|81|blue|colors.default.svc.cluster.local:
    name: outbound|81|blue|colors.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
    typedExtensionProtocolOptions:
      envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
        '@type': HttpProtocolOptions
        explicitHttpConfig:
          http2ProtocolOptions: {}
  outbound|81|green|colors.default.svc.cluster.local:
    name: outbound|81|green|colors.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
    typedExtensionProtocolOptions:
      envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
        '@type': HttpProtocolOptions
        explicitHttpConfig:
          http2ProtocolOptions: {}
  outbound|81|red|colors.default.svc.cluster.local:
    name: outbound|81|red|colors.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
    typedExtensionProtocolOptions:
      envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
        '@type': HttpProtocolOptions
        explicitHttpConfig:
          http2ProtocolOptions: {}
  outbound|81||colors.default.svc.cluster.local:
    name: outbound|81||colors.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
    typedExtensionProtocolOptions:
      envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
        '@type': HttpProtocolOptions
        explicitHttpConfig:
          http2ProtocolOptions: {}
EDS:
  outbound|443|v1|orders.default.svc.cluster.local:
    clusterName: outbound|443|v1|orders.default.svc.cluster.local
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
  outbound|443|v2|orders.default.svc.cluster.local:
    clusterName: outbound|443|v2|orders.default.svc.cluster.local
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
  outbound|443||orders.default.svc.cluster.local:
    clusterName: outbound|443||orders.default.svc.cluster.local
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
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 443
            loadBalancingWeight: 1
        loadBalancingWeight: 3
  outbound|5432|v1|orders.default.svc.cluster.local:
    clusterName: outbound|5432|v1|orders.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 5432
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|5432|v2|orders.default.svc.cluster.local:
    clusterName: outbound|5432|v2|orders.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 5432
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|5432||orders.default.svc.cluster.local:
    clusterName: outbound|5432||orders.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 5432
            loadBalancingWeight: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 5432
            loadBalancingWeight: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 5432
            loadBalancingWeight: 1
        loadBalancingWeight: 3
  outbound|80|v1|orders.default.svc.cluster.local:
    clusterName: outbound|80|v1|orders.default.svc.cluster.local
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
  outbound|80|v2|orders.default.svc.cluster.local:
    clusterName: outbound|80|v2|orders.default.svc.cluster.local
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
  outbound|80||orders.default.svc.cluster.local:
    clusterName: outbound|80||orders.default.svc.cluster.local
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
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 80
            loadBalancingWeight: 1
        loadBalancingWeight: 3
  outbound|81|blue|colors.default.svc.cluster.local:
    clusterName: outbound|81|blue|colors.default.svc.cluster.local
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
  outbound|81|green|colors.default.svc.cluster.local:
    clusterName: outbound|81|green|colors.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 81
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|81|red|colors.default.svc.cluster.local:
    clusterName: outbound|81|red|colors.default.svc.cluster.local
  outbound|81||colors.default.svc.cluster.local:
    clusterName: outbound|81||colors.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 81
            loadBalancingWeight: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 81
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
            - orders.default.svc.cluster.local
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||orders.default.svc.cluster.local
              weightedClusters:
                clusters:
                  - name: outbound|443|v1|orders.default.svc.cluster.local
                    weight: 80
                  - name: outbound|443|v2|orders.default.svc.cluster.local
                    weight: 20
        name: tls outbound|443||orders.default.svc.cluster.local
    listenerFilters:
      - name: envoy.filters.listener.original_dst
        typedConfig: OriginalDst
      - name: envoy.filters.listener.tls_inspector
        typedConfig: TlsInspector
    trafficDirection: OUTBOUND
    statPrefix: outbound_443
  outbound|5432:
    name: outbound|5432
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 5432
    filterChains:
      - filterChainMatch: {}
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|5432||orders.default.svc.cluster.local
              weightedClusters:
                clusters:
                  - name: outbound|5432|v1|orders.default.svc.cluster.local
                    weight: 80
                  - name: outbound|5432|v2|orders.default.svc.cluster.local
                    weight: 20
        name: tcp outbound|5432||orders.default.svc.cluster.local
    listenerFilters:
      - name: envoy.filters.listener.original_dst
        typedConfig: OriginalDst
    trafficDirection: OUTBOUND
    statPrefix: outbound_5432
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
RDS:
  '80':
    name: '80'
    virtualHosts:
      - name: orders.default.svc.cluster.local:80
        domains:
          - orders.default.svc.cluster.local
          - orders
          - orders.default
          - orders.default.svc
          - orders.default.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              weightedClusters:
                clusters:
                  - name: outbound|80|v1|orders.default.svc.cluster.local
                    weight: 80
                  - name: outbound|80|v2|orders.default.svc.cluster.local
                    weight: 20
              timeout: 0s
    ignorePortInHostMatching: true
  '81':
    name: '81'
    virtualHosts:
      - name: colors.default.svc.cluster.local:81
        domains:
          - colors.default.svc.cluster.local
          - colors
          - colors.default
          - colors.default.svc
          - colors.default.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|81||colors.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
findings: []
