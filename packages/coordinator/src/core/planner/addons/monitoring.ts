import { k3sAddonName, ADDON_CHARTS } from '@drover/protocol'
import { helmChartFile, dependentObjectsFile } from './chart.ts'
import { grafanaDashboardOf, prometheusRulesOf } from './grafana-dashboard.ts'
import type { AddonRenderer } from './addon-file.ts'

const VOLUME = { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Gi' } } } }

const metadataWith = (labels: object): object => ({
  name: 'drover',
  namespace: ADDON_CHARTS.monitoring.space,
  labels,
})

/** Renders Prometheus and Grafana, with k3s-specific alerts and a dashboard that they discover by label. */
export const renderMonitoring: AddonRenderer = (addon, { spec: { cluster } }) => [
  helmChartFile(addon, ADDON_CHARTS.monitoring, {
    prometheus: { prometheusSpec: { storageSpec: { volumeClaimTemplate: VOLUME } } },
  }),
  dependentObjectsFile(
    addon,
    'board',
    {
      apiVersion: 'monitoring.coreos.com/v1',
      kind: 'PrometheusRule',
      metadata: metadataWith({ release: k3sAddonName(addon.name) }),
      spec: prometheusRulesOf(cluster),
    },
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: metadataWith({ grafana_dashboard: '1' }),
      data: { 'drover.json': JSON.stringify(grafanaDashboardOf(cluster)) },
    },
  ),
]
