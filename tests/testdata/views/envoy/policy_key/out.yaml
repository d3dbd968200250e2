CDS:
  outbound|80||no-standby.default.svc.cluster.local:
    name: outbound|80||no-standby.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    outlierDetection:
      interval: 2s
      baseEjectionTime: 5s
      maxEjectionPercent: 100
      enforcingSuccessRate: 0
      consecutiveGatewayFailure: 0
      enforcingConsecutiveGatewayFailure: 0
      splitExternalLocalOriginErrors: true
      consecutiveLocalOriginFailure: 3
      enforcingConsecutiveLocalOriginFailure: 100
      enforcingLocalOriginSuccessRate: 0
      maxEjectionTime: 30s
      consecutive5xx: 0
      enforcingConsecutive5xx: 0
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
    lbPolicy: RANDOM
    outlierDetection:
      interval: 1s
      baseEjectionTime: 60s
      maxEjectionPercent: 100
      enforcingSuccessRate: 0
      consecutiveGatewayFailure: 0
      enforcingConsecutiveGatewayFailure: 0
      splitExternalLocalOriginErrors: true
      consecutiveLocalOriginFailure: 3
      enforcingConsecutiveLocalOriginFailure: 100
      enforcingLocalOriginSuccessRate: 0
      maxEjectionTime: 60s
      consecutive5xx: 2
      enforcingConsecutive5xx: 100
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
    connectTimeout: 1s
    outlierDetection:
      interval: 1s
      baseEjectionTime: 5s
      maxEjectionPercent: 100
      enforcingSuccessRate: 0
      enforcingConsecutiveGatewayFailure: 0
      splitExternalLocalOriginErrors: true
      consecutiveLocalOriginFailure: 3
      enforcingConsecutiveLocalOriginFailure: 100
      enforcingLocalOriginSuccessRate: 0
      maxEjectionTime: 30s
      enforcingConsecutive5xx: 0
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|82||orders.default.svc.cluster.local:
    name: outbound|82||orders.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    outlierDetection:
      interval: 1s
      baseEjectionTime: 5s
      maxEjectionPercent: 100
      enforcingSuccessRate: 0
      consecutiveGatewayFailure: 0
      enforcingConsecutiveGatewayFailure: 0
      splitExternalLocalOriginErrors: true
      consecutiveLocalOriginFailure: 5
      enforcingConsecutiveLocalOriginFailure: 100
      enforcingLocalOriginSuccessRate: 0
      maxEjectionTime: 30s
      consecutive5xx: 0
      enforcingConsecutive5xx: 0
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
EDS:
  outbound|80||no-standby.default.svc.cluster.local:
    clusterName: outbound|80||no-standby.default.svc.cluster.local
    endpoints:
      - locality:
          region: eu
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 80
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|80||orders.default.svc.cluster.local:
    clusterName: outbound|80||orders.default.svc.cluster.local
    endpoints:
      - locality:
          region: eu
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 80
            loadBalancingWeight: 1
        loadBalancingWeight: 1
      - locality:
          region: us
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 80
            loadBalancingWeight: 1
        loadBalancingWeight: 1
        priority: 1
    policy:
      overprovisioningFactor: 100000
  outbound|81||orders.default.svc.cluster.local:
    clusterName: outbound|81||orders.default.svc.cluster.local
    endpoints:
      - locality:
          region: eu
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 81
            loadBalancingWeight: 1
        loadBalancingWeight: 1
      - locality:
          region: us
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 81
            loadBalancingWeight: 1
        loadBalancingWeight: 1
        priority: 1
    policy:
      overprovisioningFactor: 100000
  outbound|82||orders.default.svc.cluster.local:
    clusterName: outbound|82||orders.default.svc.cluster.local
    endpoints:
      - locality:
          region: eu
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 82
            loadBalancingWeight: 1
        loadBalancingWeight: 1
      - locality:
          region: us
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 82
            loadBalancingWeight: 1
        loadBalancingWeight: 1
        priority: 1
    policy:
      overprovisioningFactor: 100000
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
      - name: no-standby.default.svc.cluster.local:80
        domains:
          - no-standby.default.svc.cluster.local
          - no-standby
          - no-standby.default
          - no-standby.default.svc
          - no-standby.default.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||no-standby.default.svc.cluster.local
              timeout: 0s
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
      - name: orders.default.svc.cluster.local:82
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
              cluster: outbound|82||orders.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
findings:
  - key: default/orders
    rule: view/unserved-traffic
    message: Envoys do not get warmup combined with RANDOM (DestinationRule default/orders)
