CDS:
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
  outbound|81||orders.default.svc.cluster.local:
    name: outbound|81||orders.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|82||socket.default.svc.cluster.local:
    name: outbound|82||socket.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|83||empty.default.svc.cluster.local:
    name: outbound|83||empty.default.svc.cluster.local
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
  outbound|80||orders.default.svc.cluster.local:
    clusterName: outbound|80||orders.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 9080
            loadBalancingWeight: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 8080
            loadBalancingWeight: 1
        loadBalancingWeight: 2
  outbound|81||orders.default.svc.cluster.local:
    clusterName: outbound|81||orders.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 9081
            loadBalancingWeight: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 9081
            loadBalancingWeight: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 81
            loadBalancingWeight: 1
        loadBalancingWeight: 3
  outbound|82||socket.default.svc.cluster.local:
    clusterName: outbound|82||socket.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                pipe:
                  path: /run/a.sock
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|83||empty.default.svc.cluster.local:
    clusterName: outbound|83||empty.default.svc.cluster.local
LDS:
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
  outbound|83:
    name: outbound|83
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 83
    filterChains:
      - filterChainMatch: {}
        filters:
          - name: envoy.filters.network.http_connection_manager
            typedConfig:
              '@type': HttpConnectionManager
              statPrefix: outbound_83
              rds:
                configSource:
                  ads: {}
                  initialFetchTimeout: 0s
                  resourceApiVersion: V3
                routeConfigName: '83'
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
    statPrefix: outbound_83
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
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
  '81':
    name: '81'
    virtualHosts:
      - name: orders.default.svc.cluster.local:81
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
              cluster: outbound|81||orders.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
  '82':
    name: '82'
    virtualHosts:
      - name: socket.default.svc.cluster.local:82
        domains:
          - socket.default.svc.cluster.local
          - socket
          - socket.default
          - socket.default.svc
          - socket.default.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|82||socket.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
  '83':
    name: '83'
    virtualHosts:
      - name: empty.default.svc.cluster.local:83
        domains:
          - empty.default.svc.cluster.local
          - empty
          - empty.default
          - empty.default.svc
          - empty.default.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|83||empty.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
findings:
  - key: default/orders
    rule: view/repeated-endpoint
    message: 192.0.2.3:8080 is listed more than once; the first entry is used
  - key: default/orders
    rule: view/repeated-endpoint
    message: 192.0.2.3:81 is listed more than once; the first entry is used
