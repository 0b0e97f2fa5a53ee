# Scrapes the members. Keep the job name, because the alerts use it.
---
global:
  scrape_interval: 5s
  evaluation_interval: 5s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: evnode
    static_configs:
      - targets: ["10.0.0.1:9310", "10.0.0.2:9310", "10.0.0.3:9310", "10.0.0.4:9310", "10.0.0.5:9310"]
