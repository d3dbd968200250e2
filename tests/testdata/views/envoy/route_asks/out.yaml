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
  outbound|80|v2|orders.default.svc.cluster.local:
    name: outbound|80|v2|orders.default.svc.cluster.local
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
  outbound|80|v2|orders.default.svc.cluster.local:
    clusterName: outbound|80|v2|orders.default.svc.cluster.local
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
            typedPerFilterConfig:
              envoy.filters.http.fault:
                '@type': HTTPFault
                delay:
                  fixedDelay: 1.5s
                  percentage:
                    numerator: 125000
                    denominator: MILLION
                abort:
                  httpStatus: 503
                  percentage:
                    numerator: 1000000
                    denominator: MILLION
          - match:
              prefix: /grpc-fault
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
            typedPerFilterConfig:
              envoy.filters.http.fault:
                '@type': HTTPFault
                delay:
                  fixedDelay: 1s
                  percentage:
                    numerator: 100000
                    denominator: MILLION
                abort:
                  grpcStatus: 14
                  percentage:
                    numerator: 100
                    denominator: MILLION
          - match:
              prefix: /retry
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
              retryPolicy:
                retryOn: gateway-error,retriable-status-codes
                numRetries: 3
                perTryTimeout: 2s
                retryPriority:
                  name: envoy.retry_priorities.previous_priorities
                  typedConfig:
                    '@type': PreviousPrioritiesConfig
                    updateFrequency: 2
                hostSelectionRetryMaxAttempts: 5
                retriableStatusCodes:
                  - 429
                  - 503
                retryBackOff:
                  baseInterval: 0.025s
          - match:
              prefix: /retry-usual
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
              retryPolicy:
                retryOn: connect-failure,refused-stream,unavailable,cancelled,retriable-status-codes
                numRetries: 2
                retryHostPredicate:
                  - name: envoy.retry_host_predicates.previous_hosts
                    typedConfig: PreviousHostsPredicate
                hostSelectionRetryMaxAttempts: 5
          - match:
              prefix: /no-retry
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
              retryPolicy:
                numRetries: 0
          - match:
              prefix: /mirror
            route:
              cluster: outbound|80|v1|orders.default.svc.cluster.local
              timeout: 0s
              requestMirrorPolicies:
                - cluster: outbound|8080||stock.default.svc.cluster.local
                  runtimeFraction:
                    defaultValue:
                      numerator: 500000
                      denominator: MILLION
                  traceSampled: false
                  disableShadowHostSuffixAppend: true
                - cluster: outbound|80|v2|orders.default.svc.cluster.local
                  runtimeFraction:
                    defaultValue:
                      numerator: 1000000
                      denominator: MILLION
                  traceSampled: false
                  disableShadowHostSuffixAppend: true
          - match:
              prefix: /headers
            route:
              weightedClusters:
                clusters:
                  - name: outbound|80|v1|orders.default.svc.cluster.local
                    weight: 50
                    requestHeadersToAdd:
                      - header:
                          key: x-v
                          value: '1'
                        appendAction: OVERWRITE_IF_EXISTS_OR_ADD
                  - name: outbound|80|v1|orders.default.svc.cluster.local
                    weight: 25
                    responseHeadersToAdd:
                      - header:
                          key: x-v
                          value: '2'
                  - name: outbound|80|v2|orders.default.svc.cluster.local
                    weight: 25
                    requestHeadersToRemove:
                      - x-w
                    hostRewriteLiteral: v2.example.com
              hostRewriteLiteral: other.example.com
              timeout: 0s
            requestHeadersToAdd:
              - header:
                  key: x-a
                  value: '1'
                appendAction: OVERWRITE_IF_EXISTS_OR_ADD
              - header:
                  key: x-b
                  value: '%REQ(x-c)%'
            responseHeadersToAdd:
              - header:
                  key: x-e
                  value: 100%%
                appendAction: OVERWRITE_IF_EXISTS_OR_ADD
            responseHeadersToRemove:
              - server
            requestHeadersToRemove:
              - x-d
          - match:
              prefix: /one
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
            requestHeadersToAdd:
              - header:
                  key: x-a
                  value: '1'
              - header:
                  key: x-b
                  value: '2'
            responseHeadersToRemove:
              - x-c
          - match:
              prefix: /cors
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
            typedPerFilterConfig:
              envoy.filters.http.cors:
                '@type': CorsPolicy
                allowOriginStringMatch:
                  - exact: https://a.example.com
                  - prefix: https://b
                  - safeRegex:
                      regex: https://[a-z]+\.example\.com
                allowMethods: GET,POST
                allowHeaders: x-a,x-b
                exposeHeaders: x-c
                maxAge: '3600'
                allowCredentials: true
                filterEnabled:
                  defaultValue:
                    numerator: 100
                forwardNotMatchingPreflights: false
          - match:
              prefix: /old
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              prefixRewrite: /new
              hostRewriteLiteral: new.example.com
              timeout: 0s
          - match:
              safeRegex:
                regex: /v[0-9]/(.*)
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
              regexRewrite:
                pattern:
                  regex: ^/v([0-9])/(.*)$
                substitution: /\2/\1
          - match:
              path: /moved
            redirect:
              schemeRedirect: https
              hostRedirect: there.example.com
              portRedirect: 80
              pathRedirect: /there
              responseCode: PERMANENT_REDIRECT
          - match:
              prefix: /moved-all
            redirect:
              portRedirect: 8443
              prefixRewrite: /all
          - match:
              path: /teapot
            directResponse:
              status: 418
              body:
                inlineBytes: c2hvcnQgYW5kIHN0b3V0
            responseHeadersToAdd:
              - header:
                  key: content-type
                  value: text/plain
                appendAction: OVERWRITE_IF_EXISTS_OR_ADD
          - match:
              prefix: /Search
              caseSensitive: false
              headers:
                - name: :authority
                  stringMatch:
                    prefix: orders
                - name: :scheme
                  stringMatch:
                    exact: http
                - name: x-any
                  presentMatch: true
                - name: x-debug
                  presentMatch: true
                  invertMatch: true
                - name: x-star
                  presentMatch: true
                  invertMatch: true
                - name: x-user
                  stringMatch:
                    exact: anna
                  invertMatch: true
                  treatMissingHeaderAsEmpty: true
              queryParameters:
                - name: any
                  presentMatch: true
                - name: page
                  stringMatch:
                    safeRegex:
                      regex: '[0-9]+'
                - name: q
                  stringMatch:
                    exact: shoes
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
              timeout: 0s
          - match:
              prefix: /
            route:
              cluster: outbound|80||orders.default.svc.cluster.local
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
findings: []
