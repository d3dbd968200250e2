listeners:
  api.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: api.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  api.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: api.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  www.example.org:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: www.example.org:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  www.example.org:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: www.example.org:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
routes:
  api.example.com:443:
    name: api.example.com:443
    virtualHosts:
      - name: api.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||api.example.com
  www.example.org:443:
    name: www.example.org:443
    virtualHosts:
      - name: www.example.org:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||www.example.org
clusters:
  outbound|443||api.example.com:
    name: outbound|443||api.example.com
    type: LOGICAL_DNS
    lbPolicy: ROUND_ROBIN
    circuitBreakers:
      thresholds:
        - priority: DEFAULT
          maxRequests:
            value: 4294967295
    loadAssignment:
      clusterName: outbound|443||api.example.com
      endpoints:
        - lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: api.example.com
                    portValue: 443
    typedExtensionProtocolOptions: {}
  outbound|443||www.example.org:
    name: outbound|443||www.example.org
    type: LOGICAL_DNS
    lbPolicy: ROUND_ROBIN
    circuitBreakers:
      thresholds:
        - priority: DEFAULT
          maxRequests:
            value: 4294967295
    loadAssignment:
      clusterName: outbound|443||www.example.org
      endpoints:
        - lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: www.example.org
                    portValue: 443
    typedExtensionProtocolOptions: {}
endpoints: {}
lookUps:
  - ?api.example.com
  - ?www.example.org
findings:
  - key: default/all
    rule: view/grpc-wildcard-host
    message: >-
      gRPC clients cannot call *.example.net: they request the exact name that they dial; list each
      host or add aliases
  - key: default/many
    rule: view/grpc-wildcard-host
    message: >-
      gRPC clients cannot call *.example.org: they request the exact name that they dial; list each
      host or add aliases
