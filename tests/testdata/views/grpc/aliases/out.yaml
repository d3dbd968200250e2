listeners:
  orders:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: orders.shop.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  orders.shop.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: orders.shop.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  orders.shop.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: orders.shop.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  orders:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: orders.shop.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  sales.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: orders.shop.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  sales.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: orders.shop.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  stock.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: stock.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  stock.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: stock.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
routes:
  orders.shop.example.com:443:
    name: orders.shop.example.com:443
    virtualHosts:
      - name: orders.shop.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||orders.shop.example.com
  stock.example.com:443:
    name: stock.example.com:443
    virtualHosts:
      - name: stock.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||stock.example.com
clusters:
  outbound|443||orders.shop.example.com:
    name: outbound|443||orders.shop.example.com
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
  outbound|443||stock.example.com:
    name: outbound|443||stock.example.com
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
  outbound|443||orders.shop.example.com:
    clusterName: outbound|443||orders.shop.example.com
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
  outbound|443||stock.example.com:
    clusterName: outbound|443||stock.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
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
  - key: shop/orders
    rule: view/domain-taken
    message: >-
      on target xds:///stock.example.com, requests for stock.example.com go to shop/stock; call this
      service by its full host name
  - key: shop/orders
    rule: view/domain-taken
    message: >-
      on target xds:///stock.example.com:443, requests for stock.example.com:443 go to shop/stock;
      call this service by its full host name
