listeners:
  bills.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: bills.example.com:444
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  bills.example.com:444:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: bills.example.com:444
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
  bills.example.com:444:
    name: bills.example.com:444
    virtualHosts:
      - name: bills.example.com:444
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|444||bills.example.com
  orders.example.com:443:
    name: orders.example.com:443
    virtualHosts:
      - name: orders.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /never
            route:
              cluster: outbound|443|(none)|orders.example.com
          - match:
              prefix: /hidden
            route:
              cluster: outbound|443|(none)|orders.example.com
          - match:
              prefix: /bills
            route:
              cluster: outbound|444|v1|bills.example.com
          - match:
              prefix: /v9
            route:
              cluster: outbound|443|(none)|orders.example.com
          - match:
              prefix: /port
            route:
              cluster: outbound|443|(none)|orders.example.com
          - match:
              prefix: /
            route:
              cluster: outbound|443|v1|orders.example.com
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
  outbound|444|v1|bills.example.com:
    name: outbound|444|v1|bills.example.com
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
  outbound|444||bills.example.com:
    name: outbound|444||bills.example.com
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
  outbound|444|v1|bills.example.com:
    clusterName: outbound|444|v1|bills.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 444
            loadBalancingWeight:
              value: 1
        loadBalancingWeight:
          value: 1
  outbound|444||bills.example.com:
    clusterName: outbound|444||bills.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 444
            loadBalancingWeight:
              value: 1
        loadBalancingWeight:
          value: 1
findings:
  - key: shop/bills
    rule: view/grpc-wildcard-host
    message: >-
      gRPC clients cannot call *.bills.example.com: they request the exact name that they dial; list
      each host or add aliases
  - key: shop/orders
    rule: view/missing-target
    message: >-
      traffic is routed to host nowhere.example.com, host hidden.example.com, subset v9 of
      bills.example.com, port 81 of bills.example.com, host unknown.example.com, which do not exist;
      it goes to the remaining destinations, or fails if there are none
