# Scrapes the members. Keep the job name and the interval, because the alerts depend on them.
# For each further chain, add an entry to static_configs.
---
rule_files: [alerts.yml]
scrape_configs:
  - job_name: evnode
    scrape_interval: 5s
    static_configs:
      - targets: ["10.0.0.1:9310", "10.0.0.2:9310", "10.0.0.3:9310", "10.0.0.4:9310", "10.0.0.5:9310"]
        labels: {evnode_chain: my-chain}
