listeners:
  closed.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: closed.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  closed.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: closed.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  orders.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: orders.example.com:443
    httpFilters:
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
      - name: envoy.filters.http.router
        typedConfig:
          router: true
routes:
  closed.example.com:443:
    name: closed.example.com:443
    virtualHosts:
      - name: closed.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443|(none)|closed.example.com
  orders.example.com:443:
    name: orders.example.com:443
    virtualHosts:
      - name: orders.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
              headers:
                - name: content-type
                  stringMatch:
                    exact: application/grpc
            route:
              cluster: outbound|443|v1|orders.example.com
          - match:
              path: /shop.Orders/Get
            route:
              cluster: outbound|443|v1|orders.example.com
          - match:
              safeRegex:
                regex: /shop.*
            route:
              cluster: outbound|443|(none)|orders.example.com
          - match:
              prefix: /
              headers:
                - name: x-a
                  stringMatch:
                    safeRegex:
                      regex: .*
            route:
              cluster: outbound|443|(none)|orders.example.com
          - match:
              prefix: /
            route:
              cluster: outbound|443|(none)|orders.example.com
clusters:
  outbound|443|(none)|closed.example.com:
    name: outbound|443|(none)|closed.example.com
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
    lbPolicy: ROUND_ROBIN
    circuitBreakers:
      thresholds:
        - priority: DEFAULT
          maxRequests:
            value: 4294967295
    typedExtensionProtocolOptions: {}
  outbound|443||closed.example.com:
    name: outbound|443||closed.example.com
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
  outbound|443||orders.example.com:
    name: outbound|443||orders.example.com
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
endpoints:
  outbound|443|(none)|closed.example.com:
    clusterName: outbound|443|(none)|closed.example.com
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
              value: 1
        loadBalancingWeight:
          value: 1
  outbound|443||closed.example.com:
    clusterName: outbound|443||closed.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 443
            loadBalancingWeight:
              value: 1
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
              value: 1
        loadBalancingWeight:
          value: 1
findings:
  - key: shop/orders
    rule: view/missing-target
    message: >-
      traffic is routed to its subset v3, which does not exist; it goes to the remaining
      destinations, or fails if there are none
  - key: shop/orders
    rule: view/grpc-match
    message: >-
      gRPC clients cannot match calls on path regex "/shop(?=Orders)", which is invalid RE2 or too
      large, in http route 1 of VirtualService shop/orders-routes: calls fail if they might match
  - key: shop/orders
    rule: view/grpc-match
    message: >-
      gRPC clients cannot match calls on header token-bin, which is binary, in http route 1 of
      VirtualService shop/orders-routes: it is skipped
  - key: shop/orders
    rule: view/grpc-match
    message: >-
      gRPC clients cannot match calls on header :authority, which is not metadata, in http route 1
      of VirtualService shop/orders-routes: it is skipped
  - key: shop/orders
    rule: view/grpc-match
    message: >-
      gRPC clients cannot match calls on header user-agent, which is set by the transport, in http
      route 1 of VirtualService shop/orders-routes: it is skipped
  - key: shop/orders
    rule: view/grpc-match
    message: >-
      gRPC clients cannot match calls on header content-type, which is set by the transport, in http
      route 1 of VirtualService shop/orders-routes: it is skipped
  - key: shop/orders
    rule: view/grpc-match
    message: >-
      gRPC clients cannot match calls on header te, which is set by the transport, in http route 1
      of VirtualService shop/orders-routes: it is skipped
  - key: shop/orders
    rule: view/grpc-match
    message: >-
      gRPC clients cannot match calls on header grpc-timeout, which is set by the transport, in http
      route 1 of VirtualService shop/orders-routes: it is skipped
  - key: shop/orders
    rule: view/grpc-match
    message: >-
      gRPC clients cannot match calls on header host, which is set by the transport, in http route 1
      of VirtualService shop/orders-routes: it is skipped
  - key: shop/orders
    rule: view/grpc-match
    message: >-
      gRPC clients cannot match calls on header connection, which is set by the transport, in http
      route 1 of VirtualService shop/orders-routes: it is skipped
  - key: shop/orders
    rule: view/grpc-match
    message: >-
      gRPC clients cannot match calls on header x-a regex "a**", which is invalid RE2 or too large,
      in http route 2 of VirtualService shop/orders-routes: calls fail if they might match
