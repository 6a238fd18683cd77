# Scrapes the three local nodes of docs/how-to/run-a-cluster.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: cairn
    # For a secure cluster:
    # scheme: https
    # tls_config: {ca_file: ca.crt}
    static_configs:
      - targets: ["127.0.0.1:8080", "127.0.0.1:8081", "127.0.0.1:8082"]
