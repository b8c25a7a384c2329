import { createMessage, type Finding, formatMessage, type Message } from '@drover/protocol'
import type { InspectionReport } from '@drover/protocol/inspections'
import { formatVolumes } from '../cluster-state/local-volumes.ts'
import { finding } from '../finding.ts'
import type { PlanCheck, PlanIntent } from '../plan-check.ts'
import { resolvedChartOf } from './resolve-charts.ts'

type Risks = InspectionReport<'longhorn-risks'>

const RISK_CODES = { newer: 'longhorn-restore.newer', rebuilt: 'longhorn-restore.rebuilt' } as const

const versionOf = ({ spec, resolved }: PlanIntent['approved']): string | undefined => {
  const addon = spec.addons?.find(({ name, managed }) => name === 'longhorn' && managed !== false)
  return addon && resolvedChartOf(resolved, addon).version
}

/** Refuses a new version of Longhorn while a volume is faulted. */
export const LONGHORN_UPGRADE_CHECK: PlanCheck<'longhorn-risks'> = {
  topic: 'longhorn-risks',
  what: "Longhorn's volumes",
  servers: 'one',
  params: (intent) => {
    const from = versionOf(intent.approved)
    const to = versionOf(intent)
    return from === undefined || to === undefined || from === to ? null : { snapshotAt: null }
  },
  findings: (reports) =>
    reports
      .filter(({ report }) => report.faulted.count > 0)
      .map(({ report }) =>
        finding(
          'fatal',
          createMessage('finding.longhorn-faulted-upgrade', { volumes: formatVolumes(report.faulted) }),
        ),
      ),
}

const restoreFinding = (level: Finding['level'], risks: readonly Message[]): Finding =>
  finding(
    level,
    createMessage('finding.longhorn-restore', {
      risk: risks.map(formatMessage).join(' ').replace(/\.$/, ''),
    }),
  )

/** Names the volumes that a restore endangers. Without a report, `known` has the last known ones. */
export const checkLonghornRestore = (risks: Risks | null, known: Risks['newer']): readonly Finding[] => {
  if (risks === null)
    return known.count === 0
      ? []
      : [
          restoreFinding('asks', [
            createMessage('longhorn-restore.unknown', { volumes: formatVolumes(known) }),
          ]),
        ]
  const messages = (['newer', 'rebuilt'] as const)
    .filter((kind) => risks[kind].count > 0)
    .map((kind) => createMessage(RISK_CODES[kind], { volumes: formatVolumes(risks[kind]) }))
  if (messages.length > 0) return [restoreFinding('asks', messages)]
  return risks.total === 0 ? [] : [restoreFinding('note', [createMessage('longhorn-restore.none')])]
}
