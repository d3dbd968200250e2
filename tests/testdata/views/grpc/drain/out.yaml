listeners:
  nearly-all.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: nearly-all.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  nearly-all.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: nearly-all.example.com:443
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
  nearly-all.example.com:443:
    name: nearly-all.example.com:443
    virtualHosts:
      - name: nearly-all.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||nearly-all.example.com
  orders.example.com:443:
    name: orders.example.com:443
    virtualHosts:
      - name: orders.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||orders.example.com
clusters:
  outbound|443||nearly-all.example.com:
    name: outbound|443||nearly-all.example.com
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
  outbound|443||nearly-all.example.com:
    clusterName: outbound|443||nearly-all.example.com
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
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 443
            loadBalancingWeight:
              value: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 443
            loadBalancingWeight:
              value: 1
        loadBalancingWeight:
          value: 3
  outbound|443||orders.example.com:
    clusterName: outbound|443||orders.example.com
    endpoints:
      - locality:
          region: eu
          zone: ams
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.3
                  portValue: 443
            healthStatus: DRAINING
            loadBalancingWeight:
              value: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.4
                  portValue: 443
            loadBalancingWeight:
              value: 1
        loadBalancingWeight:
          value: 1
      - locality:
          region: eu
          zone: fra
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
            healthStatus: DRAINING
            loadBalancingWeight:
              value: 2
        loadBalancingWeight:
          value: 2
findings:
  - key: default/nearly-all
    rule: view/drain-ignored
    message: 'drain is ignored: it would leave no endpoints, or fewer than minHealthy'
