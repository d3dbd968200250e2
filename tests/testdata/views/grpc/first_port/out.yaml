listeners:
  mixed.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: mixed.example.com:8080
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  mixed.example.com:8080:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: mixed.example.com:8080
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  mixed.example.com:9090:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: mixed.example.com:9090
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
routes:
  mixed.example.com:8080:
    name: mixed.example.com:8080
    virtualHosts:
      - name: mixed.example.com:8080
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|8080||mixed.example.com
  mixed.example.com:9090:
    name: mixed.example.com:9090
    virtualHosts:
      - name: mixed.example.com:9090
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|9090||mixed.example.com
clusters:
  outbound|8080||mixed.example.com:
    name: outbound|8080||mixed.example.com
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
  outbound|9090||mixed.example.com:
    name: outbound|9090||mixed.example.com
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
  outbound|8080||mixed.example.com:
    clusterName: outbound|8080||mixed.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 8080
            loadBalancingWeight:
              value: 1
        loadBalancingWeight:
          value: 1
  outbound|9090||mixed.example.com:
    clusterName: outbound|9090||mixed.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 9090
            loadBalancingWeight:
              value: 1
        loadBalancingWeight:
          value: 1
findings:
  - key: default/datagrams
    rule: view/udp
    message: 'UDP is not served to xDS clients: port 53 is omitted'
  - key: default/mixed
    rule: view/udp
    message: 'UDP is not served to xDS clients: port 53 is omitted'
