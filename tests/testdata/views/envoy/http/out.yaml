CDS:
  outbound|50051||orders.default.svc.cluster.local:
    name: outbound|50051||orders.default.svc.cluster.local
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
  outbound|80||*.any.example.com:
    name: outbound|80||*.any.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|80||billing.shop.example.com:
    name: outbound|80||billing.shop.example.com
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
EDS:
  outbound|50051||orders.default.svc.cluster.local:
    clusterName: outbound|50051||orders.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 50051
            loadBalancingWeight: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 50051
            loadBalancingWeight: 3
          - endpoint:
              address:
                socketAddress:
                  address: 2001:db8::1
                  portValue: 50051
            loadBalancingWeight: 1
        loadBalancingWeight: 5
  outbound|80||*.any.example.com:
    clusterName: outbound|80||*.any.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.4
                  portValue: 80
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|80||billing.shop.example.com:
    clusterName: outbound|80||billing.shop.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 8080
            loadBalancingWeight: 1
        loadBalancingWeight: 1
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
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 80
            loadBalancingWeight: 3
          - endpoint:
              address:
                socketAddress:
                  address: 2001:db8::1
                  portValue: 80
            loadBalancingWeight: 1
        loadBalancingWeight: 5
LDS:
  outbound|50051:
    name: outbound|50051
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 50051
    filterChains:
      - filterChainMatch: {}
        filters:
          - name: envoy.filters.network.http_connection_manager
            typedConfig:
              '@type': HttpConnectionManager
              statPrefix: outbound_50051
              rds:
                configSource:
                  ads: {}
                  initialFetchTimeout: 0s
                  resourceApiVersion: V3
                routeConfigName: '50051'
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
    statPrefix: outbound_50051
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
      - name: '*.any.example.com:80'
        domains:
          - '*.any.example.com'
          - any
          - any.default
          - any.default.svc
          - '*.any.example.com.'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||*.any.example.com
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
      - name: billing.shop.example.com:80
        domains:
          - billing.shop.example.com
          - pay.example.com
          - 240.0.0.10
          - '[fd00::7]'
          - billing-provider
          - billing
          - billing.shop
          - billing.shop.svc
          - billing.shop.example.com.
          - pay.example.com.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||billing.shop.example.com
              timeout: 0s
    ignorePortInHostMatching: true
  '50051':
    name: '50051'
    virtualHosts:
      - name: orders.default.svc.cluster.local:50051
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
              cluster: outbound|50051||orders.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
findings: []
