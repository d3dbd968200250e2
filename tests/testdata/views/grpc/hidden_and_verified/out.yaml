listeners:
  verified.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: verified.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  verified.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: verified.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
routes:
  verified.example.com:443:
    name: verified.example.com:443
    virtualHosts:
      - name: verified.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||verified.example.com
clusters:
  outbound|443||verified.example.com:
    name: outbound|443||verified.example.com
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
  outbound|443||verified.example.com:
    clusterName: outbound|443||verified.example.com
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
  - key: default/verified
    rule: view/grpc-subject-alt-names
    message: >-
      subjectAltNames does not apply to gRPC clients: their channel credentials control TLS and
      which servers they trust
