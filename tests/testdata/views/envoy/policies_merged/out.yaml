CDS:
  outbound|80|v1|orders.example.com:
    name: outbound|80|v1|orders.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    circuitBreakers:
      thresholds:
        - maxConnections: 5
          maxPendingRequests: 4294967295
          maxRequests: 4294967295
          maxRetries: 4294967295
    outlierDetection:
      enforcingSuccessRate: 0
      consecutive5xx: 1
      enforcingConsecutive5xx: 100
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|80|v2|orders.example.com:
    name: outbound|80|v2|orders.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    circuitBreakers:
      thresholds:
        - maxConnections: 1
          maxPendingRequests: 4294967295
          maxRequests: 4294967295
          maxRetries: 4294967295
    outlierDetection:
      enforcingSuccessRate: 0
      consecutive5xx: 1
      enforcingConsecutive5xx: 100
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|80||a.example.com:
    name: outbound|80||a.example.com
    type: STRICT_DNS
    circuitBreakers:
      thresholds:
        - maxConnections: 4
          maxPendingRequests: 4294967295
          maxRequests: 4294967295
          maxRetries: 4294967295
    dnsLookupFamily: V4_PREFERRED
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
    loadAssignment:
      clusterName: outbound|80||a.example.com
      endpoints:
        - locality: {}
          lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: a.example.com
                    portValue: 80
              loadBalancingWeight: 1
          loadBalancingWeight: 1
    respectDnsTtl: true
  outbound|80||b.example.com:
    name: outbound|80||b.example.com
    type: STRICT_DNS
    circuitBreakers:
      thresholds:
        - maxConnections: 7
          maxPendingRequests: 4294967295
          maxRequests: 4294967295
          maxRetries: 4294967295
    dnsLookupFamily: V4_PREFERRED
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
    loadAssignment:
      clusterName: outbound|80||b.example.com
      endpoints:
        - locality: {}
          lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: b.example.com
                    portValue: 80
              loadBalancingWeight: 1
          loadBalancingWeight: 1
    respectDnsTtl: true
  outbound|80||orders.example.com:
    name: outbound|80||orders.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    circuitBreakers:
      thresholds:
        - maxConnections: 1
          maxPendingRequests: 4294967295
          maxRequests: 4294967295
          maxRetries: 4294967295
    outlierDetection:
      enforcingSuccessRate: 0
      consecutive5xx: 1
      enforcingConsecutive5xx: 100
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|81|v1|orders.example.com:
    name: outbound|81|v1|orders.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    circuitBreakers:
      thresholds:
        - maxConnections: 6
          maxPendingRequests: 4294967295
          maxRequests: 4294967295
          maxRetries: 4294967295
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|81|v2|orders.example.com:
    name: outbound|81|v2|orders.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    circuitBreakers:
      thresholds:
        - maxConnections: 2
          maxPendingRequests: 4294967295
          maxRequests: 4294967295
          maxRetries: 4294967295
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|81||orders.example.com:
    name: outbound|81||orders.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    circuitBreakers:
      thresholds:
        - maxConnections: 2
          maxPendingRequests: 4294967295
          maxRequests: 4294967295
          maxRetries: 4294967295
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
EDS:
  outbound|80|v1|orders.example.com:
    clusterName: outbound|80|v1|orders.example.com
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
  outbound|80|v2|orders.example.com:
    clusterName: outbound|80|v2|orders.example.com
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
  outbound|80||orders.example.com:
    clusterName: outbound|80||orders.example.com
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
            loadBalancingWeight: 1
        loadBalancingWeight: 2
  outbound|81|v1|orders.example.com:
    clusterName: outbound|81|v1|orders.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 81
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|81|v2|orders.example.com:
    clusterName: outbound|81|v2|orders.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 81
            loadBalancingWeight: 1
        loadBalancingWeight: 1
  outbound|81||orders.example.com:
    clusterName: outbound|81||orders.example.com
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
RDS:
  '80':
    name: '80'
    virtualHosts:
      - name: a.example.com:80
        domains:
          - a.example.com
          - looked-up
          - looked-up.default
          - looked-up.default.svc
          - a.example.com.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||a.example.com
              timeout: 0s
      - name: b.example.com:80
        domains:
          - b.example.com
          - b.example.com.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||b.example.com
              timeout: 0s
      - name: orders.example.com:80
        domains:
          - orders.example.com
          - orders
          - orders.default
          - orders.default.svc
          - orders.example.com.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|80||orders.example.com
              timeout: 0s
    ignorePortInHostMatching: true
  '81':
    name: '81'
    virtualHosts:
      - name: orders.example.com:81
        domains:
          - orders.example.com
          - orders
          - orders.default
          - orders.default.svc
          - orders.example.com.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|81||orders.example.com
              timeout: 0s
    ignorePortInHostMatching: true
findings:
  - key: default/looked-up
    rule: view/other-rules
    message: >-
      several rules apply to its hosts, and some are ignored: the trafficPolicy of DestinationRule
      default/d-wide is overridden by default/e-one
  - key: default/orders
    rule: view/unserved-traffic
    message: xDS clients do not get a rule restricted by workloadSelector (DestinationRule default/f-some)
  - key: default/orders
    rule: view/other-rules
    message: >-
      several rules apply to its hosts, and some are ignored: the trafficPolicy of DestinationRule
      default/c-late is overridden by default/b-first; the trafficPolicy of DestinationRule
      default/d-wide is overridden by default/b-first
