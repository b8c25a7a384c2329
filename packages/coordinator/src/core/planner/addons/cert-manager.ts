import { ADDON_CHARTS } from '@drover/protocol'
import { helmChartFile, dependentObjectsFile } from './chart.ts'
import type { AddonRenderer } from '../desired-state/addon-file.ts'

const issuer = (name: string, server: string, email: string): object => ({
  apiVersion: 'cert-manager.io/v1',
  kind: 'ClusterIssuer',
  metadata: { name },
  spec: {
    acme: {
      server: `https://${server}.api.letsencrypt.org/directory`,
      email,
      privateKeySecretRef: { name },
      solvers: [{ http01: { ingress: { ingressClassName: 'traefik' } } }],
    },
  },
})

/**
 * Renders cert-manager. The staging issuer comes first, because the production issuer allows only a few
 * certificates per name and week.
 */
export const renderCertManager: AddonRenderer = (addon) => [
  helmChartFile(addon, ADDON_CHARTS['cert-manager']),
  ...(addon.email === undefined
    ? []
    : [
        dependentObjectsFile(
          addon,
          'issuers',
          issuer('letsencrypt-staging', 'acme-staging-v02', addon.email),
          issuer('letsencrypt', 'acme-v02', addon.email),
        ),
      ]),
]
