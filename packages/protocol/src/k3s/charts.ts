import type { Json } from '../base/json.ts'
import { k3sAddonName } from './manifest.ts'
import { K3S_LAYOUT } from './paths.ts'

export type ChartValues = { readonly [key: string]: Json }

/**
 * A Helm chart's location, supported version and namespace. `values` apply to every cluster. Any value that
 * enables or disables a component belongs there, so that an air-gap bundle contains the right images.
 */
export type Chart = {
  readonly repo: string
  readonly chart: string
  readonly version: string
  readonly space: string
  readonly values: ChartValues
  /**
   * Values that make the chart upgrade its CRDs, because Helm doesn't upgrade CRDs itself. These values are
   * used once the add-on's version has changed.
   */
  readonly crdUpgradeValues?: ChartValues
}

const DISABLED_VALUES = { enabled: false }

/** The Helm charts of the built-in add-ons. */
export const ADDON_CHARTS = {
  metallb: {
    repo: 'https://metallb.github.io/metallb',
    chart: 'metallb',
    version: '0.16.1',
    space: 'metallb-system',
    // MetalLB is used in ARP (layer 2) mode only.
    values: { speaker: { frr: { enabled: false } }, frrk8s: { enabled: false } },
  },
  longhorn: {
    repo: 'https://charts.longhorn.io',
    chart: 'longhorn',
    version: '1.12.1',
    space: 'longhorn-system',
    values: {},
  },
  'cert-manager': {
    repo: 'https://charts.jetstack.io',
    chart: 'cert-manager',
    version: 'v1.21.1',
    space: 'cert-manager',
    values: { crds: { enabled: true } },
  },
  traefik: {
    repo: 'https://traefik.github.io/charts',
    chart: 'traefik',
    version: '41.3.0',
    space: 'ingress',
    // The cert-manager issuers refer to this ingress class by name.
    values: { deployment: { kind: 'DaemonSet' }, ingressClass: { name: 'traefik' } },
  },
  monitoring: {
    repo: 'https://prometheus-community.github.io/helm-charts',
    chart: 'kube-prometheus-stack',
    version: '88.5.3',
    space: 'monitoring',
    // Disables monitoring of these four components. k3s runs them in one process that Prometheus can't
    // scrape, so each would raise an alert.
    values: {
      kubeControllerManager: DISABLED_VALUES,
      kubeScheduler: DISABLED_VALUES,
      kubeProxy: DISABLED_VALUES,
      kubeEtcd: DISABLED_VALUES,
    },
    crdUpgradeValues: { crds: { upgradeJob: { enabled: true, forceConflicts: true } } },
  },
} as const satisfies Readonly<Record<string, Chart>>

/** Returns the chart of a built-in add-on, or undefined for any other add-on. */
export const builtInAddonChart = ({ name }: { readonly name: string }): Chart | undefined =>
  Object.hasOwn(ADDON_CHARTS, name) ? ADDON_CHARTS[name as keyof typeof ADDON_CHARTS] : undefined

/**
 * Returns the SHA-256 of a chart that the spec takes from the coordinator's cache, or undefined for any other
 * chart.
 */
export const cachedChartHash = ({
  chart = '',
}: {
  readonly chart?: string | undefined
}): string | undefined => /^sha256:(.+)$/.exec(chart)?.[1]

/** The folder from which each k3s server serves charts to Helm install jobs. */
export const STATIC_CHARTS_DIR = `${K3S_LAYOUT.data}/server/static/charts`

/** The file name includes the chart's hash, so that a server with an older chart can't serve it by mistake. */
export const chartFileName = (name: string, sha256: string): string =>
  `${k3sAddonName(name)}.${sha256.slice(0, 16)}.tgz`
