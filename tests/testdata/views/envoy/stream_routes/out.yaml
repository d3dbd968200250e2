CDS:
  outbound|443|v1|db.default.svc.cluster.local:
    name: outbound|443|v1|db.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|443||db.default.svc.cluster.local:
    name: outbound|443||db.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|5432|v1|db.default.svc.cluster.local:
    name: outbound|5432|v1|db.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|5432||db.default.svc.cluster.local:
    name: outbound|5432||db.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|5433|v1|db.default.svc.cluster.local:
    name: outbound|5433|v1|db.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|5433||db.default.svc.cluster.local:
    name: outbound|5433||db.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|6000||other.default.svc.cluster.local:
    name: outbound|6000||other.default.svc.cluster.local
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
  outbound|443|v1|db.default.svc.cluster.local:
    clusterName: outbound|443|v1|db.default.svc.cluster.local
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
  outbound|443||db.default.svc.cluster.local:
    clusterName: outbound|443||db.default.svc.cluster.local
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
  outbound|5432|v1|db.default.svc.cluster.local:
    clusterName: outbound|5432|v1|db.default.svc.cluster.local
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
  outbound|5432||db.default.svc.cluster.local:
    clusterName: outbound|5432||db.default.svc.cluster.local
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
        loadBalancingWeight: 2
  outbound|5433|v1|db.default.svc.cluster.local:
    clusterName: outbound|5433|v1|db.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 5433
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|5433||db.default.svc.cluster.local:
    clusterName: outbound|5433||db.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 5433
            loadBalancingWeight: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 5433
            loadBalancingWeight: 1
        loadBalancingWeight: 2
  outbound|6000||other.default.svc.cluster.local:
    clusterName: outbound|6000||other.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 6000
            loadBalancingWeight: 1
        loadBalancingWeight: 1
LDS:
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
              cluster: outbound|5432|v1|db.default.svc.cluster.local
        name: tcp outbound|5432||db.default.svc.cluster.local
    listenerFilters:
      - name: envoy.filters.listener.original_dst
        typedConfig: OriginalDst
    trafficDirection: OUTBOUND
    statPrefix: outbound_5432
  outbound|5433:
    name: outbound|5433
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 5433
    filterChains:
      - filterChainMatch: {}
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|5433||db.default.svc.cluster.local
              weightedClusters:
                clusters:
                  - name: outbound|6000||other.default.svc.cluster.local
                    weight: 25
                  - name: outbound|5433|v1|db.default.svc.cluster.local
                    weight: 75
        name: tcp outbound|5433||db.default.svc.cluster.local
    listenerFilters:
      - name: envoy.filters.listener.original_dst
        typedConfig: OriginalDst
    trafficDirection: OUTBOUND
    statPrefix: outbound_5433
  outbound|6000:
    name: outbound|6000
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 6000
    filterChains:
      - filterChainMatch: {}
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|6000||other.default.svc.cluster.local
              cluster: outbound|6000||other.default.svc.cluster.local
        name: tcp outbound|6000||other.default.svc.cluster.local
    listenerFilters:
      - name: envoy.filters.listener.original_dst
        typedConfig: OriginalDst
    trafficDirection: OUTBOUND
    statPrefix: outbound_6000
findings:
  - key: default/db
    rule: view/missing-target
    message: >-
      traffic is routed to its subset none, which does not exist; it goes to the remaining
      destinations, or fails if there are none
