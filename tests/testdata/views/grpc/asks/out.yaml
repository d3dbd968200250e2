listeners:
  orders.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: orders.example.com:443
    httpFilters:
      - name: envoy.filters.http.fault
        typedConfig:
          router: false
        isOptional: true
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  orders.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: orders.example.com:443
    httpFilters:
      - name: envoy.filters.http.fault
        typedConfig:
          router: false
        isOptional: true
      - name: envoy.filters.http.router
        typedConfig:
          router: true
routes:
  orders.example.com:443:
    name: orders.example.com:443
    virtualHosts:
      - name: orders.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /fault
              caseSensitive: {}
            route:
              cluster: outbound|443||orders.example.com
              hashPolicy:
                - header:
                    headerName: x-user
            typedPerFilterConfig:
              envoy.filters.http.fault:
                typeUrl: type.googleapis.com/envoy.extensions.filters.http.fault.v3.HTTPFault
                value:
                  '0': 10
                  '1': 12
                  '2': 26
                  '3': 2
                  '4': 8
                  '5': 1
                  '6': 34
                  '7': 6
                  '8': 8
                  '9': 160
                  '10': 194
                  '11': 30
                  '12': 16
                  '13': 2
                  '14': 18
                  '15': 9
                  '16': 26
                  '17': 5
                  '18': 8
                  '19': 144
                  '20': 78
                  '21': 16
                  '22': 2
                  '23': 40
                  '24': 14
          - match:
              prefix: /retry
            route:
              cluster: outbound|443|v1|orders.example.com
              retryPolicy:
                retryOn: unavailable
                numRetries:
                  value: 2
                retryBackOff:
                  baseInterval:
                    nanos: 50000000
              hashPolicy:
                - header:
                    headerName: x-user
          - match:
              prefix: /usual
            route:
              cluster: outbound|443||orders.example.com
              retryPolicy:
                retryOn: unavailable,cancelled
                numRetries:
                  value: 2
              hashPolicy:
                - header:
                    headerName: x-user
          - match:
              prefix: /moved
            route:
              cluster: outbound|443|(none)|orders.example.com
          - match:
              prefix: /
              headers:
                - name: x-debug
                  presentMatch: true
                  invertMatch: true
                - name: x-user
                  presentMatch: true
                  invertMatch: true
            route:
              cluster: outbound|443||orders.example.com
              hashPolicy:
                - header:
                    headerName: x-user
          - match:
              prefix: /
              headers:
                - name: x-user
                  presentMatch: true
                - name: x-debug
                  presentMatch: true
                  invertMatch: true
                - name: x-user
                  stringMatch:
                    exact: anna
                  invertMatch: true
                  treatMissingHeaderAsEmpty: true
            route:
              cluster: outbound|443||orders.example.com
              hashPolicy:
                - header:
                    headerName: x-user
          - match:
              prefix: /tls
            route:
              cluster: outbound|443|(none)|orders.example.com
          - match:
              prefix: /agent
            route:
              cluster: outbound|443|(none)|orders.example.com
          - match:
              prefix: /
            route:
              cluster: outbound|443||orders.example.com
              hashPolicy:
                - header:
                    headerName: x-user
clusters:
  outbound|443|(none)|orders.example.com:
    name: outbound|443|(none)|orders.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        resourceApiVersion: V3
    lbPolicy: ROUND_ROBIN
    circuitBreakers:
      thresholds:
        - priority: DEFAULT
          maxRequests:
            value: 4294967295
    typedExtensionProtocolOptions: {}
  outbound|443|v1|orders.example.com:
    name: outbound|443|v1|orders.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        resourceApiVersion: V3
    lbPolicy: RING_HASH
    circuitBreakers:
      thresholds:
        - priority: DEFAULT
          maxRequests:
            value: 100
    ringHashLbConfig:
      minimumRingSize:
        value: 128
    typedExtensionProtocolOptions: {}
  outbound|443||orders.example.com:
    name: outbound|443||orders.example.com
    type: EDS
    edsClusterConfig:
      edsConfig:
        ads: {}
        resourceApiVersion: V3
    lbPolicy: RING_HASH
    circuitBreakers:
      thresholds:
        - priority: DEFAULT
          maxRequests:
            value: 100
    ringHashLbConfig:
      minimumRingSize:
        value: 128
    typedExtensionProtocolOptions: {}
endpoints:
  outbound|443|(none)|orders.example.com:
    clusterName: outbound|443|(none)|orders.example.com
  outbound|443|v1|orders.example.com:
    clusterName: outbound|443|v1|orders.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 443
            loadBalancingWeight:
              value: 2
        loadBalancingWeight:
          value: 1
  outbound|443||orders.example.com:
    clusterName: outbound|443||orders.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 443
            loadBalancingWeight:
              value: 2
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 443
            loadBalancingWeight:
              value: 1
        loadBalancingWeight:
          value: 1
findings:
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      gRPC clients do not get the destination headers of http route 2 (VirtualService
      default/orders-routes)
  - key: default/orders
    rule: view/unserved-traffic
    message: gRPC clients do not get the mirrors of http route 3 (VirtualService default/orders-routes)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      gRPC clients do not get the redirect of http route 4 (VirtualService default/orders-routes):
      matching requests fail
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      gRPC clients do not get the retry setting retryOn gateway-error, 503 (http route 2,
      VirtualService default/orders-routes)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      gRPC clients do not get the retry setting perTryTimeout (http route 2, VirtualService
      default/orders-routes)
  - key: default/orders
    rule: view/unserved-traffic
    message: >-
      gRPC clients do not get the trafficPolicy of DestinationRule default/a-orders
      (connectionPool.http.maxRetries, outlierDetection, tls)
  - key: default/orders
    rule: view/grpc-match
    message: >-
      gRPC clients cannot match calls on scheme, in http route 7 of VirtualService
      default/orders-routes: calls fail if they might match
  - key: default/orders
    rule: view/grpc-match
    message: >-
      gRPC clients cannot match calls on header user-agent, which is set by the transport, in http
      route 7 of VirtualService default/orders-routes: calls fail if they might match
