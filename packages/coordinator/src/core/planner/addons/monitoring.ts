import { k3sAddonName, ADDON_CHARTS, type ChartValues, type ClusterSpec } from '@drover/protocol'
import { isLonghornBefore } from '@drover/protocol/spec'
import { helmChartFile, dependentObjectsFile } from './chart.ts'
import { grafanaDashboardOf, prometheusRulesOf } from './grafana-dashboard.ts'
import type { AddonRenderer, ChartAddon } from '../desired-state/addon-file.ts'

const VOLUME = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Gi' } } }

/**
 * local-path doesn't enforce a volume's size, so Prometheus has to limit its own data. The rest of the volume
 * is left free for Prometheus's compactions.
 */
const RETENTION_SIZE = '8GiB'

/**
 * k3s is one process, so a server's kubelet repeats the series of the API server and etcd. This list replaces
 * the chart's, which only thins out two storage histograms.
 */
const KUBELET_RELABELINGS = [
  {
    action: 'drop',
    sourceLabels: ['__name__'],
    regex: '(apiserver|etcd)_.+|(csi_operations|storage_operation_duration)_seconds_bucket',
  },
]

/** By default, Prometheus silently ignores the rules and monitors that lack the label of its Helm release. */
const SELECT_ALL = Object.fromEntries(
  ['rule', 'serviceMonitor', 'podMonitor', 'probe', 'scrapeConfig'].map((kind) => [
    `${kind}SelectorNilUsesHelmValues`,
    false,
  ]),
)

/**
 * This alert fires whenever somebody uses a personal kubeconfig, whose certificate is short-lived on purpose.
 * DroverCertificatesEnd watches the certificates of k3s.
 */
const DISABLED_RULES = { KubeClientCertificateExpiration: true }

const valuesOf = ({ name, resolved: { revision } }: ChartAddon, spec: ClusterSpec): ChartValues => {
  if (revision < 1)
    return { prometheus: { prometheusSpec: { storageSpec: { volumeClaimTemplate: { spec: VOLUME } } } } }
  const volume = isLonghornBefore(spec, name) ? { ...VOLUME, storageClassName: 'longhorn' } : VOLUME
  return {
    prometheus: {
      prometheusSpec: {
        retentionSize: RETENTION_SIZE,
        storageSpec: { volumeClaimTemplate: { spec: volume } },
        ...(revision >= 2 && SELECT_ALL),
      },
    },
    kubelet: { serviceMonitor: { metricRelabelings: KUBELET_RELABELINGS } },
    ...(revision >= 2 && { defaultRules: { disabled: DISABLED_RULES } }),
  }
}

const metadataWith = (labels: object): object => ({
  name: 'drover',
  namespace: ADDON_CHARTS.monitoring.space,
  labels,
})

/** Renders Prometheus and Grafana, with k3s-specific alerts and a dashboard that they discover by label. */
export const renderMonitoring: AddonRenderer = (addon, { spec }) => [
  helmChartFile(addon, ADDON_CHARTS.monitoring, valuesOf(addon, spec)),
  dependentObjectsFile(
    addon,
    'board',
    {
      apiVersion: 'monitoring.coreos.com/v1',
      kind: 'PrometheusRule',
      metadata: metadataWith({ release: k3sAddonName(addon.name) }),
      spec: prometheusRulesOf(spec.cluster),
    },
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: metadataWith({ grafana_dashboard: '1' }),
      data: { 'drover.json': JSON.stringify(grafanaDashboardOf(spec.cluster)) },
    },
  ),
]
