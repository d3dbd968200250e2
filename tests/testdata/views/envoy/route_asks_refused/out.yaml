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
                - name: envoy.filters.http.fault
                  typedConfig: HTTPFault
                - name: envoy.filters.http.cors
                  typedConfig: Cors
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
              prefix: /fault
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
          - match:
              prefix: /headers
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
          - match:
              prefix: /cors
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
            typedPerFilterConfig:
              envoy.filters.http.cors:
                '@type': CorsPolicy
                filterEnabled:
                  defaultValue:
                    numerator: 100
                forwardNotMatchingPreflights: true
          - match:
              prefix: /rewrite
            directResponse:
              status: 503
          - match:
              prefix: /redirect
            directResponse:
              status: 503
          - match:
              prefix: /response
            directResponse:
              status: 503
          - match:
              prefix: /lost
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
          - match:
              prefix: /
              queryParameters:
                - name: b
                  stringMatch:
                    safeRegex:
                      regex: .*
            directResponse:
              status: 503
          - match:
              prefix: /
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
    ignorePortInHostMatching: true
findings:
  - key: default/orders
    rule: view/match
    message: >-
      Envoy rejects the regex "(?=a)" in a match of http route 9 of VirtualService default/orders:
      requests that might satisfy the match fail
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      Envoys do not get the fault delay, which needs a positive fixedDelay (http route 1 of
      VirtualService default/orders)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      Envoys do not get the fault abort, which needs a valid HTTP or gRPC status (http route 1 of
      VirtualService default/orders)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      Envoys do not get the header "a b" with the value "1" (http route 2 of VirtualService
      default/orders)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      Envoys do not get the header "x-a" with the value "100%" (http route 2 of VirtualService
      default/orders)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      Envoys do not get the header "x-b" with the value "%NOBODY_KNOWS%" (http route 2 of
      VirtualService default/orders)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      Envoys do not get the header "x-c" with the value "a\nb" (http route 2 of VirtualService
      default/orders)
  - key: default/orders
    rule: view/unserved-traffic
    message: Envoys do not get the removal of the header "" (http route 2 of VirtualService default/orders)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      Envoys do not get the removal of the header "c d" (http route 2 of VirtualService
      default/orders)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      Envoys do not get the corsPolicy origin "(?=a)" (http route 3 of VirtualService
      default/orders)
  - key: default/orders
    rule: view/unserved-traffic
    message: Envoys do not get the corsPolicy origin "" (http route 3 of VirtualService default/orders)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      Envoys do not get the uriRegexRewrite of "/a(.*)": matching requests fail (http route 4 of
      VirtualService default/orders)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      Envoys do not get a redirect with code 304 to port 0: matching requests fail (http route 5 of
      VirtualService default/orders)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      Envoys do not get a directResponse with status 100: matching requests fail (http route 6 of
      VirtualService default/orders)
  - key: default/orders
    rule: view/missing-target
    message: >-
      requests are mirrored to host nobody.example.com, which does not exist; those mirrors are
      skipped
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      xDS clients do not get http route 7: its delegate default/other does not exist (VirtualService
      default/orders)
