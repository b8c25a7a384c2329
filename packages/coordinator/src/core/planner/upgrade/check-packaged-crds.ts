// k3s installs CRDs with its own Helm charts. When a release's chart lacks one, Helm deletes it with all its
// objects. In v1.37, a chart also takes over Gateway API's CRDs, whoever has installed them.
import { createMessage, type Finding, formatNameList, parseK3sVersion } from '@drover/protocol'
import type { InspectionReport } from '@drover/protocol/inspections'
import { packagedChartsOf } from '@drover/protocol/spec'
import { firstReleaseWith } from '@drover/protocol/systems'
import { finding } from '../finding.ts'
import type { PlanCheck, PlanIntent } from '../plan-check.ts'
import { serverVersionsOf } from './check-api-use.ts'

type Crd = InspectionReport<'crd-use'>['crds'][number]

const inGroup = (group: string, plurals: string): readonly string[] =>
  plurals.split(/\s+/).map((plural) => `${plural}.${group}`)

const OLD_TRAEFIK_CRDS = inGroup(
  'traefik.containo.us',
  `ingressroutes ingressroutetcps ingressrouteudps middlewares middlewaretcps serverstransports tlsoptions
  tlsstores traefikservices`,
)

const GATEWAY_CRDS = inGroup(
  'gateway.networking.k8s.io',
  `backendtlspolicies gatewayclasses gateways grpcroutes httproutes listenersets referencegrants tcproutes
  tlsroutes udproutes`,
)

/**
 * The CRDs that a major version of the chart `traefik-crd` added or dropped, except those that it has always
 * told Helm to keep. An added one goes again if an early patch of the next minor version has an older chart.
 */
const TRAEFIK_CHARTS: readonly { major: number; added?: readonly string[]; dropped?: readonly string[] }[] = [
  { major: 34, dropped: OLD_TRAEFIK_CRDS },
  {
    major: 37,
    added: inGroup('hub.traefik.io', 'apiauths apiportalauths managedapplications'),
    dropped: ['apiaccesses.hub.traefik.io'],
  },
  { major: 38, added: ['backendtlspolicies.gateway.networking.k8s.io'] },
  { major: 40, added: inGroup('hub.traefik.io', 'contentitems uplinks') },
]

const traefikCrdsOf = (version: string): readonly string[] =>
  TRAEFIK_CHARTS.flatMap(({ major, added = [], dropped = [] }) =>
    firstReleaseWith(`chart traefik ${String(major)}`, version) === null ? added : dropped,
  )

const droppedCrdsOf = (intent: PlanIntent): readonly string[] => {
  if (!packagedChartsOf(intent.approved.spec).includes('traefik')) return []
  const remaining = traefikCrdsOf(intent.spec.k3s.version)
  return [...new Set(serverVersionsOf(intent).flatMap(traefikCrdsOf))].filter(
    (name) => !remaining.includes(name),
  )
}

const beginsGatewayChart = (intent: PlanIntent): boolean =>
  packagedChartsOf(intent.spec).includes('gateway-api-crd') &&
  (!packagedChartsOf(intent.approved.spec).includes('gateway-api-crd') ||
    serverVersionsOf(intent).some((version) => firstReleaseWith('chart gateway-api-crd', version) !== null))

const describeObjects = (crds: readonly Crd[]): string =>
  formatNameList(
    crds.map(({ name, first, count }) => {
      const more = count > 1 ? ` and ${String(count - 1)} more` : ''
      return `${name.replace(/\..*/, '')} (${first}${more})`
    }),
  )

const isInUse = ({ count }: Crd): boolean => count > 0

const findDeletions = (crds: readonly Crd[], version: string): readonly Finding[] => {
  const lost = crds.filter((crd) => crd.release === 'traefik-crd' && !crd.isKept && isInUse(crd))
  const codeOf = ({ name }: Crd) =>
    OLD_TRAEFIK_CRDS.includes(name) ? 'finding.crds.old-traefik' : 'finding.crds.deleted'
  return [...Map.groupBy(lost, codeOf)].map(([code, own]) => {
    const args = { version, objects: describeObjects(own), crds: own.map(({ name }) => name).join(',') }
    return finding('fatal', createMessage(code, args))
  })
}

const findTakeover = (crds: readonly Crd[], version: string): readonly Finding[] => {
  // From v1.38 on, the chart takes over nothing, so Helm fails on any CRD that isn't marked as the chart's.
  if (parseK3sVersion(version)[1] >= 38) {
    const names = crds.flatMap(({ name, release }) => (release === 'gateway-api-crd' ? [] : name)).join(' ')
    return names === ''
      ? []
      : [finding('fatal', createMessage('finding.crds.not-taken', { version, crds: names }))]
  }
  const foreign = crds.filter(({ release }) => !['traefik-crd', 'gateway-api-crd'].includes(release))
  if (foreign.length === 0) return []
  if (!foreign.some(isInUse))
    return [finding('note', createMessage('finding.crds.unused-taken', { version }))]
  const objects = describeObjects(foreign.filter(isInUse))
  const names = foreign.map(({ name }) => name).join(' ')
  return [finding('fatal', createMessage('finding.crds.taken', { version, objects, crds: names }))]
}

const crdCheck = (
  what: string,
  crdsOf: (intent: PlanIntent) => readonly string[],
  find: (crds: readonly Crd[], version: string) => readonly Finding[],
): PlanCheck<'crd-use'> => ({
  topic: 'crd-use',
  what,
  servers: 'one',
  ifUnanswered: () => 'fatal',
  params: (intent) => {
    const names = intent.kind === 'spec' ? [...crdsOf(intent)] : []
    return names.length === 0 ? null : { names }
  },
  findings: (reports, { input }) =>
    reports.flatMap(({ report }) => find(report.crds, input.spec.k3s.version)),
})

export const DROPPED_CRDS_CHECK = crdCheck("the use of Traefik's dropped CRDs", droppedCrdsOf, findDeletions)

export const GATEWAY_CRDS_CHECK = crdCheck(
  "the use of Gateway API's CRDs",
  (intent) => (beginsGatewayChart(intent) ? GATEWAY_CRDS : []),
  findTakeover,
)
