listeners:
  other-port.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: other-port.example.com:1
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  other-port.example.com:1:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: other-port.example.com:1
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  other-port.example.com:2:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: other-port.example.com:2
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  socket.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: socket.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  socket.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: socket.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  twice.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: twice.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  twice.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: twice.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
routes:
  other-port.example.com:1:
    name: other-port.example.com:1
    virtualHosts:
      - name: other-port.example.com:1
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|1||other-port.example.com
  other-port.example.com:2:
    name: other-port.example.com:2
    virtualHosts:
      - name: other-port.example.com:2
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|2||other-port.example.com
  socket.example.com:443:
    name: socket.example.com:443
    virtualHosts:
      - name: socket.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||socket.example.com
  twice.example.com:443:
    name: twice.example.com:443
    virtualHosts:
      - name: twice.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||twice.example.com
clusters:
  outbound|1||other-port.example.com:
    name: outbound|1||other-port.example.com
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
  outbound|2||other-port.example.com:
    name: outbound|2||other-port.example.com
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
  outbound|443||socket.example.com:
    name: outbound|443||socket.example.com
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
  outbound|443||twice.example.com:
    name: outbound|443||twice.example.com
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
  outbound|1||other-port.example.com:
    clusterName: outbound|1||other-port.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 7001
            loadBalancingWeight:
              value: 1
        loadBalancingWeight:
          value: 1
  outbound|2||other-port.example.com:
    clusterName: outbound|2||other-port.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.2
                  portValue: 7002
            loadBalancingWeight:
              value: 1
        loadBalancingWeight:
          value: 1
  outbound|443||socket.example.com:
    clusterName: outbound|443||socket.example.com
  outbound|443||twice.example.com:
    clusterName: outbound|443||twice.example.com
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 2001:db8::1
                  portValue: 443
            loadBalancingWeight:
              value: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 443
            loadBalancingWeight:
              value: 1
        loadBalancingWeight:
          value: 2
findings:
  - key: default/socket
    rule: view/grpc-unix-endpoint
    message: 'gRPC clients accept only IP addresses: unix:// endpoints are omitted'
  - key: default/twice
    rule: view/repeated-endpoint
    message: 'duplicate endpoints: [2001:db8::1]:443, 192.0.2.1:443; the first of each is used'
