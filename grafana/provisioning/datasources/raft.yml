# The Prometheus that scrapes the sidecars. It has no uid of its own: the dashboards ask which one to use.
# In place of the address, $NAME takes that environment variable of Grafana's.
apiVersion: 1
datasources:
  - name: Prometheus
    type: prometheus
    access: proxy
    url: http://localhost:9090
    jsonData:
      httpMethod: POST
      # At least the scrape interval. Otherwise, the panels with rates have gaps.
      timeInterval: 15s
