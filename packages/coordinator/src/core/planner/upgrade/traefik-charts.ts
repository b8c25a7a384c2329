// How the Traefik charts of k3s's releases differ in the values that they read. k3s's copies have no schema, so
// Helm ignores a value with an outdated name. test/contracts/helm-charts.slow.test.ts checks this table.
import { compareK3sVersions } from '@drover/protocol'
import type { ValueMove } from '@drover/protocol/inspections'
import { firstReleaseWith } from '@drover/protocol/systems'
import { minorOf } from '../cluster-state/host-state.ts'

type ChartChange = {
  readonly major: number
  /** A longer path comes before one that it starts with. */
  readonly moves: readonly ValueMove[]
  /** The chart before it reads the new names too, so going back drops nothing. */
  readonly isOneWay?: true
}

/** Lists the fields of a Service that have moved into its `spec`, besides its type and IP family policy. */
const serviceMovesOf = (service: string): readonly ValueMove[] =>
  ['loadBalancerClass', 'loadBalancerSourceRanges', 'externalIPs', 'ipFamilies'].map((field) => ({
    from: `${service}.${field}`,
    to: `${service}.spec.${field}`,
  }))

const FURTHER_SERVICE = 'service.additionalServices.*'

export const TRAEFIK_CHART_CHANGES: readonly ChartChange[] = [
  {
    major: 34,
    isOneWay: true,
    moves: [
      { from: 'ports.*.redirectTo', to: null },
      { from: 'certResolvers', to: null },
    ],
  },
  { major: 37, isOneWay: true, moves: [{ from: 'globalArguments', to: 'additionalArguments' }] },
  {
    major: 38,
    moves: [
      { from: 'providers.kubernetesGateway.labelselector', to: 'providers.kubernetesGateway.labelSelector' },
    ],
  },
  {
    major: 39,
    moves: [
      { from: 'ports.websecure.tls.enabled', to: 'ports.websecure.http.tls.enabled', harmless: true },
      { from: 'ports.*.middlewares', to: 'ports.*.http.middlewares' },
      { from: 'ports.*.redirections', to: 'ports.*.http.redirections' },
      { from: 'ports.*.tls', to: 'ports.*.http.tls' },
    ],
  },
  {
    major: 40,
    moves: [{ from: 'providers.kubernetesIngressNginx', to: 'providers.kubernetesIngressNGINX' }],
  },
  {
    major: 40,
    isOneWay: true,
    moves: [
      { from: 'service.type', to: 'service.spec.type', harmless: 'LoadBalancer' },
      // k3s sets this value itself, under the name that its chart reads.
      { from: 'service.ipFamilyPolicy', to: 'service.spec.ipFamilyPolicy', harmless: 'PreferDualStack' },
      ...serviceMovesOf('service'),
      // Without a type, it was a LoadBalancer and becomes a ClusterIP.
      { from: `${FURTHER_SERVICE}.type`, to: `${FURTHER_SERVICE}.spec.type`, isRequired: true },
      { from: `${FURTHER_SERVICE}.ipFamilyPolicy`, to: `${FURTHER_SERVICE}.spec.ipFamilyPolicy` },
      ...serviceMovesOf(FURTHER_SERVICE),
    ],
  },
  {
    major: 41,
    moves: [
      { from: 'logs.access.filters.statuscodes', to: 'accessLog.filters.statusCodes' },
      { from: 'logs.access.filters.retryattempts', to: 'accessLog.filters.retryAttempts' },
      { from: 'logs.access.filters.minduration', to: 'accessLog.filters.minDuration' },
      { from: 'logs.access.fields.general.defaultmode', to: 'accessLog.fields.defaultMode' },
      { from: 'logs.access.fields.general.names', to: 'accessLog.fields.names' },
      { from: 'logs.access.fields.headers.defaultmode', to: 'accessLog.fields.headers.defaultMode' },
      { from: 'logs.access', to: 'accessLog' },
      { from: 'logs.general', to: 'log' },
      // It was a text, and is now an object.
      { from: 'providers.file.content', to: null },
    ],
  },
]

/** The newest release of each minor version whose chart was compared. The oldest one has chart 34. */
const NEWEST_COMPARED = [
  'v1.32.13+k3s1',
  'v1.33.13+k3s2',
  'v1.34.13+k3s1',
  'v1.35.12+k3s1',
  'v1.36.8+k3s1',
  'v1.37.4+k3s1',
]

const hasChart = (version: string, major: number): boolean =>
  firstReleaseWith(`chart traefik ${String(major)}`, version) === null

export const isTraefikChartKnown = (version: string): boolean =>
  hasChart(version, 34) &&
  NEWEST_COMPARED.some((last) => minorOf(last) === minorOf(version) && compareK3sVersions(version, last) <= 0)

/** An early patch of the next minor version can have an older chart, so values also move back. */
export const traefikMovesBetween = (from: string, to: string): readonly ValueMove[] =>
  TRAEFIK_CHART_CHANGES.flatMap(({ major, moves, isOneWay }) => {
    if (hasChart(from, major) === hasChart(to, major)) return []
    if (hasChart(to, major)) return moves
    return isOneWay
      ? []
      : moves.map((move) => (move.to === null ? move : { ...move, from: move.to, to: move.from }))
  })
