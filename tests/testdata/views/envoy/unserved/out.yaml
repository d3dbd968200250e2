CDS:
  outbound|80||own.default.svc.cluster.local:
    name: outbound|80||own.default.svc.cluster.local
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
  outbound|80||own.default.svc.cluster.local:
    clusterName: outbound|80||own.default.svc.cluster.local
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
LDS:
  outbound|80:
    name: outbound|80
    address:
      socketAddress:
        address: ::1
        portValue: 10080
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
      - name: own.default.svc.cluster.local:80
        domains:
          - own.default.svc.cluster.local
          - own
          - own.default
          - own.default.svc
          - own.default.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||own.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
findings:
  - key: default/own
    rule: view/udp
    message: 'UDP port 53 is not served: xDS clients get only TCP ports'
  - key: default/own
    rule: view/port-offset
    message: 'port 60000 is not served: with envoy.portOffset 10000 the listener would be on port 70000'
