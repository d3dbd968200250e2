CDS:
  outbound|443|v1|a.far.example.com:
    name: outbound|443|v1|a.far.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443|v1|b.far.example.com:
    name: outbound|443|v1|b.far.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443|v1|c.far.example.com:
    name: outbound|443|v1|c.far.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443|v1|other.example.com:
    name: outbound|443|v1|other.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443|v2|a.far.example.com:
    name: outbound|443|v2|a.far.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443|v2|b.far.example.com:
    name: outbound|443|v2|b.far.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443|v2|c.far.example.com:
    name: outbound|443|v2|c.far.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443|v2|other.example.com:
    name: outbound|443|v2|other.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443||*.wild.example.com:
    name: outbound|443||*.wild.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443||a.far.example.com:
    name: outbound|443||a.far.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443||b.far.example.com:
    name: outbound|443||b.far.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443||c.far.example.com:
    name: outbound|443||c.far.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443||other.example.com:
    name: outbound|443||other.example.com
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
  outbound|443|v1|a.far.example.com:
    clusterName: outbound|443|v1|a.far.example.com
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
  outbound|443|v1|b.far.example.com:
    clusterName: outbound|443|v1|b.far.example.com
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
  outbound|443|v1|c.far.example.com:
    clusterName: outbound|443|v1|c.far.example.com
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
  outbound|443|v1|other.example.com:
    clusterName: outbound|443|v1|other.example.com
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
  outbound|443|v2|a.far.example.com:
    clusterName: outbound|443|v2|a.far.example.com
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
  outbound|443|v2|b.far.example.com:
    clusterName: outbound|443|v2|b.far.example.com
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
  outbound|443|v2|c.far.example.com:
    clusterName: outbound|443|v2|c.far.example.com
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
  outbound|443|v2|other.example.com:
    clusterName: outbound|443|v2|other.example.com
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
  outbound|443||*.wild.example.com:
    clusterName: outbound|443||*.wild.example.com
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
  outbound|443||a.far.example.com:
    clusterName: outbound|443||a.far.example.com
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
  outbound|443||b.far.example.com:
    clusterName: outbound|443||b.far.example.com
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
  outbound|443||c.far.example.com:
    clusterName: outbound|443||c.far.example.com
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
  outbound|443||other.example.com:
    clusterName: outbound|443||other.example.com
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
            - a.far.example.com
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||a.far.example.com
              cluster: outbound|443|v1|a.far.example.com
        name: tls outbound|443||a.far.example.com
      - filterChainMatch:
          transportProtocol: tls
          serverNames:
            - b.far.example.com
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||b.far.example.com
              weightedClusters:
                clusters:
                  - name: outbound|443|v1|a.far.example.com
                    weight: 25
                  - name: outbound|443|v2|a.far.example.com
                    weight: 75
        name: tls outbound|443||b.far.example.com
      - filterChainMatch:
          transportProtocol: tls
          serverNames:
            - other.example.com
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||other.example.com
              cluster: outbound|443||other.example.com
        name: tls outbound|443||other.example.com
      - filterChainMatch:
          transportProtocol: tls
          serverNames:
            - a.wild.example.com
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||*.wild.example.com
              cluster: outbound|443|v1|a.far.example.com
        name: tls outbound|443||*.wild.example.com
      - filterChainMatch:
          transportProtocol: tls
          serverNames:
            - '*.wild.example.com'
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|443||*.wild.example.com
              cluster: outbound|443||*.wild.example.com
        name: tls outbound|443||*.wild.example.com for *.wild.example.com
    listenerFilters:
      - name: envoy.filters.listener.original_dst
        typedConfig: OriginalDst
      - name: envoy.filters.listener.tls_inspector
        typedConfig: TlsInspector
    trafficDirection: OUTBOUND
    statPrefix: outbound_443
findings:
  - key: default/far
    rule: view/server-name
    message: >-
      TLS connections for c.far.example.com on port 443 are not served: no tls route of
      VirtualService default/far matches that name; add a route that lists it in sniHosts
