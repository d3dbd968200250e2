CDS:
  outbound|80||orders.default.svc.cluster.local:
    name: outbound|80||orders.default.svc.cluster.local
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
EDS:
  outbound|80||orders.default.svc.cluster.local:
    clusterName: outbound|80||orders.default.svc.cluster.local
    endpoints:
      - locality:
          region: eu
          zone: fra
          subZone: a
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 80
            loadBalancingWeight: 1
        loadBalancingWeight: 1
      - locality:
          region: eu
          zone: ams
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 80
            loadBalancingWeight: 2
        loadBalancingWeight: 2
        priority: 1
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.4
                  portValue: 80
            loadBalancingWeight: 1
        loadBalancingWeight: 1
        priority: 2
      - locality:
          region: us
          zone: nyc
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 80
            loadBalancingWeight: 1
        loadBalancingWeight: 1
        priority: 2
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
findings: []
