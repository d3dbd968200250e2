CDS:
  outbound|443||api.example.com:
    name: outbound|443||api.example.com
    type: STRICT_DNS
    dnsLookupFamily: V4_PREFERRED
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
    loadAssignment:
      clusterName: outbound|443||api.example.com
      endpoints:
        - locality: {}
          lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: api.example.com
                    portValue: 8443
              loadBalancingWeight: 1
          loadBalancingWeight: 1
    respectDnsTtl: true
  outbound|443||www.example.com:
    name: outbound|443||www.example.com
    type: STRICT_DNS
    dnsLookupFamily: V4_PREFERRED
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
    loadAssignment:
      clusterName: outbound|443||www.example.com
      endpoints:
        - locality: {}
          lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: www.example.com
                    portValue: 8443
              loadBalancingWeight: 1
          loadBalancingWeight: 1
    respectDnsTtl: true
  outbound|5432||db.default.svc.cluster.local:
    name: outbound|5432||db.default.svc.cluster.local
    type: STRICT_DNS
    dnsLookupFamily: V4_PREFERRED
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
    loadAssignment:
      clusterName: outbound|5432||db.default.svc.cluster.local
      endpoints:
        - locality: {}
          lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: db-1.example.com
                    portValue: 5432
              loadBalancingWeight: 1
          loadBalancingWeight: 1
        - locality:
            region: eu
            zone: fra
          lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: 192.0.2.7
                    portValue: 5432
              loadBalancingWeight: 1
          loadBalancingWeight: 1
    respectDnsTtl: true
  outbound|80||api.example.com:
    name: outbound|80||api.example.com
    type: STRICT_DNS
    dnsLookupFamily: V4_PREFERRED
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
    loadAssignment:
      clusterName: outbound|80||api.example.com
      endpoints:
        - locality: {}
          lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: api.example.com
                    portValue: 80
              loadBalancingWeight: 1
          loadBalancingWeight: 1
    respectDnsTtl: true
  outbound|80||www.example.com:
    name: outbound|80||www.example.com
    type: STRICT_DNS
    dnsLookupFamily: V4_PREFERRED
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
    loadAssignment:
      clusterName: outbound|80||www.example.com
      endpoints:
        - locality: {}
          lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: www.example.com
                    portValue: 80
              loadBalancingWeight: 1
          loadBalancingWeight: 1
    respectDnsTtl: true
  outbound|81||turn.example.com:
    name: outbound|81||turn.example.com
    type: LOGICAL_DNS
    dnsLookupFamily: V4_PREFERRED
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
    loadAssignment:
      clusterName: outbound|81||turn.example.com
      endpoints:
        - locality: {}
          lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: turn.example.com
                    portValue: 81
              loadBalancingWeight: 1
          loadBalancingWeight: 1
    respectDnsTtl: true
  outbound|82||selected.example.com:
    name: outbound|82||selected.example.com
    type: STATIC
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
    loadAssignment:
      clusterName: outbound|82||selected.example.com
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
            - api.example.com
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||api.example.com
              cluster: outbound|443||api.example.com
        name: tls outbound|443||api.example.com
      - filterChainMatch:
          transportProtocol: tls
          serverNames:
            - www.example.com
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||www.example.com
              cluster: outbound|443||www.example.com
        name: tls outbound|443||www.example.com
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
              statPrefix: outbound|5432||db.default.svc.cluster.local
              cluster: outbound|5432||db.default.svc.cluster.local
        name: tcp outbound|5432||db.default.svc.cluster.local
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
  outbound|82:
    name: outbound|82
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 82
    filterChains:
      - filterChainMatch: {}
        filters:
          - name: envoy.filters.network.http_connection_manager
            typedConfig:
              '@type': HttpConnectionManager
              statPrefix: outbound_82
              rds:
                configSource:
                  ads: {}
                  initialFetchTimeout: 0s
                  resourceApiVersion: V3
                routeConfigName: '82'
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
    statPrefix: outbound_82
RDS:
  '80':
    name: '80'
    virtualHosts:
      - name: api.example.com:80
        domains:
          - api.example.com
          - api
          - api.default
          - api.default.svc
          - api.example.com.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||api.example.com
              timeout: 0s
      - name: www.example.com:80
        domains:
          - www.example.com
          - www.example.com.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||www.example.com
              timeout: 0s
    ignorePortInHostMatching: true
  '81':
    name: '81'
    virtualHosts:
      - name: turn.example.com:81
        domains:
          - turn.example.com
          - turn
          - turn.default
          - turn.default.svc
          - turn.example.com.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|81||turn.example.com
              timeout: 0s
    ignorePortInHostMatching: true
  '82':
    name: '82'
    virtualHosts:
      - name: selected.example.com:82
        domains:
          - selected.example.com
          - selected
          - selected.default
          - selected.default.svc
          - selected.example.com.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|82||selected.example.com
              timeout: 0s
    ignorePortInHostMatching: true
findings: []
