CDS:
  outbound|8080||stock.default.svc.cluster.local:
    name: outbound|8080||stock.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|80|v1|orders.default.svc.cluster.local:
    name: outbound|80|v1|orders.default.svc.cluster.local
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        initialFetchTimeout: 0s
        resourceApiVersion: V3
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
    commonLbConfig:
      healthyPanicThreshold: {}
      updateMergeWindow: 0s
  outbound|81|v1|orders.default.svc.cluster.local:
    name: outbound|81|v1|orders.default.svc.cluster.local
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
EDS:
  outbound|8080||stock.default.svc.cluster.local:
    clusterName: outbound|8080||stock.default.svc.cluster.local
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
  outbound|80|v1|orders.default.svc.cluster.local:
    clusterName: outbound|80|v1|orders.default.svc.cluster.local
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
            loadBalancingWeight: 1
        loadBalancingWeight: 2
  outbound|81|v1|orders.default.svc.cluster.local:
    clusterName: outbound|81|v1|orders.default.svc.cluster.local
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
  outbound|81||orders.default.svc.cluster.local:
    clusterName: outbound|81||orders.default.svc.cluster.local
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
  outbound|8080:
    name: outbound|8080
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 8080
    filterChains:
      - filterChainMatch: {}
        filters:
          - name: envoy.filters.network.http_connection_manager
            typedConfig:
              '@type': HttpConnectionManager
              statPrefix: outbound_8080
              rds:
                configSource:
                  ads: {}
                  initialFetchTimeout: 0s
                  resourceApiVersion: V3
                routeConfigName: '8080'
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
    statPrefix: outbound_8080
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
      - name: orders.default.svc.cluster.local:80
        domains:
          - orders.default.svc.cluster.local
          - orders
          - orders.default
          - orders.default.svc
          - orders.default.svc.cluster.local.
        routes:
          - match:
              prefix: /v1/
              headers:
                - name: x-user
                  stringMatch:
                    exact: anna
            route:
              cluster: outbound|80|v1|orders.default.svc.cluster.local
              timeout: 2.5s
          - match:
              path: /one
              headers:
                - name: :method
                  stringMatch:
                    exact: GET
            route:
              cluster: outbound|80|v1|orders.default.svc.cluster.local
              timeout: 2.5s
          - match:
              safeRegex:
                regex: /[a-z]+
              headers:
                - name: x-any
                  presentMatch: true
                - name: x-p
                  presentMatch: true
            route:
              cluster: outbound|80|v1|orders.default.svc.cluster.local
              timeout: 2.5s
          - match:
              prefix: /stock
            route:
              weightedClusters:
                clusters:
                  - name: outbound|8080||stock.default.svc.cluster.local
                    weight: 90
                  - name: outbound|80||orders.default.svc.cluster.local
                    weight: 10
              timeout: 0s
          - match:
              prefix: /lost
            directResponse:
              status: 503
          - match:
              safeRegex:
                regex: .*
              headers:
                - name: x-odd
                  stringMatch:
                    safeRegex:
                      regex: .*
                - name: :method
                  stringMatch:
                    exact: PUT
            directResponse:
              status: 503
          - match:
              prefix: /odd
            directResponse:
              status: 503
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
              prefix: /v1/
              headers:
                - name: x-user
                  stringMatch:
                    exact: anna
            route:
              cluster: outbound|81|v1|orders.default.svc.cluster.local
              timeout: 2.5s
          - match:
              path: /one
              headers:
                - name: :method
                  stringMatch:
                    exact: GET
            route:
              cluster: outbound|81|v1|orders.default.svc.cluster.local
              timeout: 2.5s
          - match:
              prefix: /stock
            route:
              weightedClusters:
                clusters:
                  - name: outbound|8080||stock.default.svc.cluster.local
                    weight: 90
                  - name: outbound|80||orders.default.svc.cluster.local
                    weight: 10
              timeout: 0s
          - match:
              prefix: /lost
            directResponse:
              status: 503
          - match:
              safeRegex:
                regex: .*
              headers:
                - name: x-odd
                  stringMatch:
                    safeRegex:
                      regex: .*
                - name: :method
                  stringMatch:
                    exact: PUT
            directResponse:
              status: 503
          - match:
              prefix: /odd
            directResponse:
              status: 503
          - match:
              prefix: /
            route:
              cluster: outbound|81||orders.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
  '8080':
    name: '8080'
    virtualHosts:
      - name: stock.default.svc.cluster.local:8080
        domains:
          - stock.default.svc.cluster.local
          - stock
          - stock.default
          - stock.default.svc
          - stock.default.svc.cluster.local.
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|8080||stock.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
findings:
  - key: default/orders
    rule: view/match
    message: >-
      Envoy rejects the regex "(?=x)" in a match of http route 4 of VirtualService default/routes:
      requests that might satisfy the match fail
  - key: default/orders
    rule: view/match
    message: >-
      Envoy rejects the header name "" in a match of http route 4 of VirtualService default/routes:
      requests that might satisfy the match fail
  - key: default/orders
    rule: view/missing-target
    message: >-
      traffic is routed to its subset none, which does not exist; it goes to the remaining
      destinations, or fails if there are none
