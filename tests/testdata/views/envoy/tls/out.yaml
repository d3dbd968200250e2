CDS:
  outbound|443||one.example.com:
    name: outbound|443||one.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443||two.example.com:
    name: outbound|443||two.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|8443||one.example.com:
    name: outbound|8443||one.example.com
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
  outbound|443||one.example.com:
    clusterName: outbound|443||one.example.com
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
  outbound|443||two.example.com:
    clusterName: outbound|443||two.example.com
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
  outbound|8443||one.example.com:
    clusterName: outbound|8443||one.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 8443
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
            - one.example.com
            - '*.one.example.com'
            - one-alias
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||one.example.com
              cluster: outbound|443||one.example.com
        name: tls outbound|443||one.example.com
      - filterChainMatch:
          transportProtocol: tls
          serverNames:
            - two.example.com
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||two.example.com
              cluster: outbound|443||two.example.com
        name: tls outbound|443||two.example.com
    listenerFilters:
      - name: envoy.filters.listener.original_dst
        typedConfig: OriginalDst
      - name: envoy.filters.listener.tls_inspector
        typedConfig: TlsInspector
    trafficDirection: OUTBOUND
    statPrefix: outbound_443
  outbound|8443:
    name: outbound|8443
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 8443
    filterChains:
      - filterChainMatch:
          transportProtocol: tls
          serverNames:
            - one.example.com
            - '*.one.example.com'
            - two.example.com
            - one-alias
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|8443||one.example.com
              cluster: outbound|8443||one.example.com
        name: tls outbound|8443||one.example.com
    listenerFilters:
      - name: envoy.filters.listener.original_dst
        typedConfig: OriginalDst
      - name: envoy.filters.listener.tls_inspector
        typedConfig: TlsInspector
    trafficDirection: OUTBOUND
    statPrefix: outbound_8443
findings:
  - key: default/one
    rule: view/domain-taken
    message: >-
      on port 443 (TLS), requests for two.example.com go to default/two; call this service by its
      full host name
