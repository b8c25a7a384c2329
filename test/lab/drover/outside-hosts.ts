/** The Internet names that always lead to the lab's outside machine. */
export const OUTSIDE_HOSTS = {
  channels: 'update.k3s.io',
  installer: 'get.k3s.io',
  github: 'github.com',
  githubAssets: 'release-assets.githubusercontent.com',
  dockerHub: 'registry-1.docker.io',
  letsEncrypt: 'acme-v02.api.letsencrypt.org',
  letsEncryptStaging: 'acme-staging-v02.api.letsencrypt.org',
  webhook: 'chat.lab.test',
  ntfy: 'ntfy.sh',
  heartbeat: 'hc-ping.com',
  s3: 's3.example.com',
  githubRegistry: 'ghcr.io',
  quay: 'quay.io',
  certManagerCharts: 'charts.jetstack.io',
} as const
