import { addonName, CHARTS } from '@drover/protocol'
import { chartPart, usersPart } from './chart.ts'
import { boardOf, rulesOf } from './cluster-board.ts'
import type { Render } from './part.ts'

const VOLUME = { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Gi' } } } }

const named = (labels: object): object => ({ name: 'drover', namespace: CHARTS.monitoring.space, labels })

/** Renders Prometheus and Grafana, with k3s-specific alerts and a dashboard that they discover by label. */
export const renderMonitoring: Render = (addon, { spec: { cluster } }) => [
  chartPart(addon, CHARTS.monitoring, {
    prometheus: { prometheusSpec: { storageSpec: { volumeClaimTemplate: VOLUME } } },
  }),
  usersPart(
    addon,
    'board',
    {
      apiVersion: 'monitoring.coreos.com/v1',
      kind: 'PrometheusRule',
      metadata: named({ release: addonName(addon.name) }),
      spec: rulesOf(cluster),
    },
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: named({ grafana_dashboard: '1' }),
      data: { 'drover.json': JSON.stringify(boardOf(cluster)) },
    },
  ),
]
