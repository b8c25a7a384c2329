const SERVERS = 'max by (node) (kube_node_role{role="control-plane"})'
const READY = 'max by (node) (kube_node_status_condition{condition="Ready",status="true"})'
const SERVERS_READY = `${READY} and ${SERVERS}`
const MAY_FAIL = `sum(${SERVERS_READY}) - floor(count(${SERVERS}) / 2) - 1`
/** k3s exposes its own metrics on the kubelet's endpoint. */
const DAYS_LEFT = 'min by (node) (k3s_certificate_expiration_seconds{job="kubelet"}) / 86400'
const VERSIONS = 'count by (kubelet_version) (kube_node_info)'

/** Each alert has a summary and the Drover command to run next. */
const ALERTS = [
  {
    alert: 'DroverServerDown',
    expr: `(${SERVERS_READY}) == 0`,
    lasts: '5m',
    severity: 'warning',
    summary: "Server {{ $labels.node }} isn't Ready.",
    next: 'status',
  },
  {
    alert: 'DroverQuorumAtRisk',
    expr: `${MAY_FAIL} < 1 and count(${SERVERS}) > 2`,
    lasts: '15m',
    severity: 'critical',
    summary: 'If one more server fails, the cluster stops taking writes.',
    next: 'get members',
  },
  {
    alert: 'DroverCertificatesEnd',
    expr: `${DAYS_LEFT} < 30`,
    lasts: '1h',
    severity: 'warning',
    summary: 'A certificate of k3s on {{ $labels.node }} ends within 30 days.',
    next: 'get certificates',
  },
  {
    alert: 'DroverUpgradeUnfinished',
    expr: `count(${VERSIONS}) > 1`,
    lasts: '1d',
    severity: 'warning',
    summary: 'Hosts have been running different versions of k3s for a day.',
    next: 'status',
  },
] as const

/** Returns a cluster's alerts in the format of a Prometheus rule file. */
export const prometheusRulesOf = (cluster: string): object => {
  const rules = ALERTS.map(({ alert, expr, lasts, severity, summary, next }) => ({
    alert,
    expr,
    for: lasts,
    labels: { severity },
    annotations: { summary, description: `Run: drover ${next} ${cluster}` },
  }))
  return { groups: [{ name: 'drover', rules }] }
}

const perSecond = (metric: string): string => `sum by (instance) (rate(${metric}{job="apiserver"}[5m]))`

/** Laid out three per row. Panels with a legend are time series. */
const PANELS = [
  { title: 'Servers that may still fail', expr: MAY_FAIL },
  { title: "Nodes that aren't Ready", expr: `sum(1 - ${READY})` },
  { title: 'Days until a certificate ends', expr: `floor(min(${DAYS_LEFT}))` },
  { title: 'Nodes by version of k3s', expr: VERSIONS, legend: 'kubelet_version' },
  {
    title: 'Size of the datastore',
    expr: 'max by (instance) (apiserver_storage_size_bytes{job="apiserver"})',
    legend: 'instance',
    unit: 'bytes',
  },
  {
    title: 'Time of a request to the datastore',
    expr: `${perSecond('etcd_request_duration_seconds_sum')} / ${perSecond('etcd_request_duration_seconds_count')}`,
    legend: 'instance',
    unit: 's',
  },
]

/** Returns a cluster's Grafana dashboard, which uses the default data source. */
export const grafanaDashboardOf = (cluster: string): object => ({
  uid: 'drover-cluster',
  title: `Drover: ${cluster}`,
  schemaVersion: 39,
  refresh: '30s',
  time: { from: 'now-24h', to: 'now' },
  panels: PANELS.map(({ title, expr, legend, unit = 'none' }, at) => ({
    id: at + 1,
    title,
    type: legend === undefined ? 'stat' : 'timeseries',
    gridPos: { x: (at % 3) * 8, y: Math.floor(at / 3) * 8, w: 8, h: 8 },
    fieldConfig: { defaults: { unit, color: { mode: 'palette-classic' } } },
    targets: [{ refId: 'A', expr, ...(legend === undefined ? {} : { legendFormat: `{{${legend}}}` }) }],
  })),
})
