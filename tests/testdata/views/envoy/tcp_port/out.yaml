CDS:
  outbound|27017||db.default.svc.cluster.local:
    name: outbound|27017||db.default.svc.cluster.local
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
  outbound|5432||other-db.default.svc.cluster.local:
    name: outbound|5432||other-db.default.svc.cluster.local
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
  outbound|27017||db.default.svc.cluster.local:
    clusterName: outbound|27017||db.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 27017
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
        loadBalancingWeight: 1
  outbound|5432||other-db.default.svc.cluster.local:
    clusterName: outbound|5432||other-db.default.svc.cluster.local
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
LDS:
  outbound|27017:
    name: outbound|27017
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 27017
    filterChains:
      - filterChainMatch: {}
        filters:
          - name: envoy.filters.network.tcp_proxy
            typedConfig:
              '@type': TcpProxy
              statPrefix: outbound|27017||db.default.svc.cluster.local
              cluster: outbound|27017||db.default.svc.cluster.local
        name: tcp outbound|27017||db.default.svc.cluster.local
    listenerFilters:
      - name: envoy.filters.listener.original_dst
        typedConfig: OriginalDst
    trafficDirection: OUTBOUND
    statPrefix: outbound_27017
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
findings:
  - key: default/other-db
    rule: view/port-taken
    message: >-
      TCP connections to port 5432 without an address go to default/db; give one of the two services
      a different port or its own addresses
