// What k3s's Helm controller keeps for a chart. The tests run Helm themselves, in place of its job.

export const HELM_CHARTS = '/apis/helm.cattle.io/v1/namespaces/kube-system/helmcharts'

export const jobPathOf = (chart: string): string =>
  `/apis/batch/v1/namespaces/kube-system/jobs/helm-install-${chart}`

export const helmChart = (name: string, spec: object = {}): object => ({
  apiVersion: 'helm.cattle.io/v1',
  kind: 'HelmChart',
  metadata: { name, namespace: 'kube-system' },
  spec: { chart: name, ...spec },
})

export const helmJob = (chart: string): object => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name: `helm-install-${chart}`, namespace: 'kube-system' },
  spec: {
    backoffLimit: 0,
    template: { spec: { restartPolicy: 'Never', containers: [{ name: 'helm', image: 'klipper-helm' }] } },
  },
})

export const addonRecord = (name: string): object => ({
  apiVersion: 'k3s.cattle.io/v1',
  kind: 'Addon',
  metadata: { name, namespace: 'kube-system' },
})
