CDS:
  outbound|80||half.default.svc.cluster.local:
    name: outbound|80||half.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold:
        value: 50
      updateMergeWindow: 0s
  outbound|81||too-many.default.svc.cluster.local:
    name: outbound|81||too-many.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold:
        value: 60
      updateMergeWindow: 0s
  outbound|82||all.default.svc.cluster.local:
    name: outbound|82||all.default.svc.cluster.local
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
  outbound|80||half.default.svc.cluster.local:
    clusterName: outbound|80||half.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 80
            healthStatus: DRAINING
            loadBalancingWeight: 5
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 80
            loadBalancingWeight: 1
        loadBalancingWeight: 6
  outbound|81||too-many.default.svc.cluster.local:
    clusterName: outbound|81||too-many.default.svc.cluster.local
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
  outbound|82||all.default.svc.cluster.local:
    clusterName: outbound|82||all.default.svc.cluster.local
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
      - name: half.default.svc.cluster.local:80
        domains:
          - half.default.svc.cluster.local
          - half
          - half.default
          - half.default.svc
          - half.default.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||half.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
  '81':
    name: '81'
    virtualHosts:
      - name: too-many.default.svc.cluster.local:81
        domains:
          - too-many.default.svc.cluster.local
          - too-many
          - too-many.default
          - too-many.default.svc
          - too-many.default.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|81||too-many.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
  '82':
    name: '82'
    virtualHosts:
      - name: all.default.svc.cluster.local:82
        domains:
          - all.default.svc.cluster.local
          - all
          - all.default
          - all.default.svc
          - all.default.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|82||all.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
findings:
  - key: default/all
    rule: view/drain-ignored
    message: 'drain is ignored on port 82: it would leave no endpoints, or fewer than minHealthy'
  - key: default/too-many
    rule: view/drain-ignored
    message: 'drain is ignored on port 81: it would leave no endpoints, or fewer than minHealthy'
