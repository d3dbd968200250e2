listeners:
  draining.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: draining.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  draining.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: draining.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  dual.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: dual.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  dual.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: dual.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  it:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: itself.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  it:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: itself.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  itself.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: itself.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  itself.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: itself.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  one.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: one.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  one.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: one.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  other.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: other.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  other.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: other.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  pool.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: pool.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  pool.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: pool.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  several.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: several.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  several.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: several.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  turn.example.com:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: turn.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
  turn.example.com:443:
    rds:
      configSource:
        ads: {}
        resourceApiVersion: V3
      routeConfigName: turn.example.com:443
    httpFilters:
      - name: envoy.filters.http.router
        typedConfig:
          router: true
routes:
  draining.example.com:443:
    name: draining.example.com:443
    virtualHosts:
      - name: draining.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||draining.example.com
  dual.example.com:443:
    name: dual.example.com:443
    virtualHosts:
      - name: dual.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||dual.example.com
  itself.example.com:443:
    name: itself.example.com:443
    virtualHosts:
      - name: itself.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||itself.example.com
  one.example.com:443:
    name: one.example.com:443
    virtualHosts:
      - name: one.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||one.example.com
  other.example.com:443:
    name: other.example.com:443
    virtualHosts:
      - name: other.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||other.example.com
  pool.example.com:443:
    name: pool.example.com:443
    virtualHosts:
      - name: pool.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||pool.example.com
  several.example.com:443:
    name: several.example.com:443
    virtualHosts:
      - name: several.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||several.example.com
  turn.example.com:443:
    name: turn.example.com:443
    virtualHosts:
      - name: turn.example.com:443
        domains:
          - '*'
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|443||turn.example.com
clusters:
  outbound|443||draining.example.com:
    name: outbound|443||draining.example.com
    type: LOGICAL_DNS
    lbPolicy: ROUND_ROBIN
    circuitBreakers:
      thresholds:
        - priority: DEFAULT
          maxRequests:
            value: 4294967295
    loadAssignment:
      clusterName: outbound|443||draining.example.com
      endpoints:
        - lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: a.example.com
                    portValue: 443
    typedExtensionProtocolOptions: {}
  outbound|443||dual.example.com:
    name: outbound|443||dual.example.com
    type: LOGICAL_DNS
    lbPolicy: ROUND_ROBIN
    circuitBreakers:
      thresholds:
        - priority: DEFAULT
          maxRequests:
            value: 4294967295
    loadAssignment:
      clusterName: outbound|443||dual.example.com
      endpoints:
        - lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: a.example.com
                    portValue: 443
    typedExtensionProtocolOptions: {}
  outbound|443||itself.example.com:
    name: outbound|443||itself.example.com
    type: LOGICAL_DNS
    lbPolicy: ROUND_ROBIN
    circuitBreakers:
      thresholds:
        - priority: DEFAULT
          maxRequests:
            value: 4294967295
    loadAssignment:
      clusterName: outbound|443||itself.example.com
      endpoints:
        - lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: itself.example.com
                    portValue: 8443
    typedExtensionProtocolOptions: {}
  outbound|443||one.example.com:
    name: outbound|443||one.example.com
    type: LOGICAL_DNS
    lbPolicy: ROUND_ROBIN
    circuitBreakers:
      thresholds:
        - priority: DEFAULT
          maxRequests:
            value: 4294967295
    loadAssignment:
      clusterName: outbound|443||one.example.com
      endpoints:
        - lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: one.internal.example.com
                    portValue: 443
    typedExtensionProtocolOptions: {}
  outbound|443||other.example.com:
    name: outbound|443||other.example.com
    type: LOGICAL_DNS
    lbPolicy: ROUND_ROBIN
    circuitBreakers:
      thresholds:
        - priority: DEFAULT
          maxRequests:
            value: 4294967295
    loadAssignment:
      clusterName: outbound|443||other.example.com
      endpoints:
        - lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: other.example.com
                    portValue: 8443
    typedExtensionProtocolOptions: {}
  outbound|443||pool.example.com:
    name: outbound|443||pool.example.com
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
  outbound|443||several.example.com:
    name: outbound|443||several.example.com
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
  outbound|443||turn.example.com:
    name: outbound|443||turn.example.com
    type: LOGICAL_DNS
    lbPolicy: ROUND_ROBIN
    circuitBreakers:
      thresholds:
        - priority: DEFAULT
          maxRequests:
            value: 4294967295
    loadAssignment:
      clusterName: outbound|443||turn.example.com
      endpoints:
        - lbEndpoints:
            - endpoint:
                address:
                  socketAddress:
                    address: b.example.com
                    portValue: 443
    typedExtensionProtocolOptions: {}
endpoints:
  outbound|443||pool.example.com:
    clusterName: outbound|443||pool.example.com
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
        loadBalancingWeight:
          value: 2
  outbound|443||several.example.com:
    clusterName: outbound|443||several.example.com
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
                  address: 2001:db8::1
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
                  address: 192.0.2.9
                  portValue: 443
            loadBalancingWeight:
              value: 1
        loadBalancingWeight:
          value: 4
lookUps:
  - ?a.example.com
  - ?b.example.com
  - ?itself.example.com
  - ?one.internal.example.com
  - ?other.example.com
  - a.example.com
  - b.example.com
  - unknown.example.com
