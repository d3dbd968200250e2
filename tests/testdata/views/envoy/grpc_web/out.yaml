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
    typedExtensionProtocolOptions:
      envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
        '@type': HttpProtocolOptions
        explicitHttpConfig:
          http2ProtocolOptions: {}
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
                  portValue: 80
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
                - name: envoy.filters.http.grpc_web
                  typedConfig: GrpcWeb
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
