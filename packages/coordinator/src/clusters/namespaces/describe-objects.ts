// What the plan of a namespace's restore says about the objects.
import { createMessage, type Finding } from '@drover/protocol'
import {
  type NamespaceReport,
  OBJECT_OUTCOMES,
  type ObjectOutcome,
  resumeJobCommandOf,
} from '@drover/protocol/volumes'
import { ageWhenShown } from '../../core/planner/ages.ts'
import { finding } from '../../core/planner/finding.ts'
import type { NamespaceJob, NamespaceReading } from './read-namespace.ts'

type Group = NamespaceReport['groups'][number]
type Source = Readonly<Record<'cluster' | 'namespace' | 'snapshot', string>>

export const describeObjects = (job: NamespaceJob, reading: NamespaceReading): readonly Finding[] => {
  const { snapshot, report, recreatedAt } = reading
  const source = { cluster: job.cluster.name, namespace: job.namespace, snapshot: snapshot.name }
  const findings = [
    finding(
      'note',
      createMessage('finding.namespace-snapshot', { ...source, age: ageWhenShown(snapshot.at) }),
    ),
  ]
  if (recreatedAt !== undefined)
    findings.push(
      finding(
        'asks',
        createMessage('finding.namespace-recreated', { ...source, since: ageWhenShown(recreatedAt) }),
      ),
    )
  for (const outcome of OBJECT_OUTCOMES) {
    const groups = report.groups.filter((group) => group.outcome === outcome)
    findings.push(...describeOutcome(outcome, groups, source))
  }
  return findings
}

/** The objects with these outcomes share one finding. */
const SUMMARIES = {
  created: { level: 'note', code: 'finding.namespace-created' },
  outside: { level: 'note', code: 'finding.namespace-outside' },
  'new-token': { level: 'asks', code: 'finding.namespace-new-token' },
  finished: { level: 'note', code: 'finding.namespace-stays-finished' },
  exists: { level: 'note', code: 'finding.namespace-exists' },
  differs: { level: 'asks', code: 'finding.namespace-differs' },
  'other-release': { level: 'note', code: 'finding.namespace-other-release' },
  owned: { level: 'note', code: 'finding.namespace-owned' },
  'no-api': { level: 'asks', code: 'finding.namespace-no-api' },
  unreadable: { level: 'asks', code: 'finding.namespace-unreadable' },
} as const

const describeOutcome = (
  outcome: ObjectOutcome,
  groups: readonly Group[],
  source: Source,
): readonly Finding[] => {
  if (outcome === 'suspended' || outcome === 'task')
    return groups.flatMap((group) => describeHeld(group, source))
  const notes = groups.flatMap(({ kind, notes: byName = {} }) =>
    Object.entries(byName).map(([name, note]) => ({ object: `${kind} ${name}`, note })),
  )
  if (outcome === 'new-address')
    return notes.map((args) => finding('asks', createMessage('finding.namespace-address-taken', args)))
  const { level, code } = SUMMARIES[outcome]
  const objects = groups.map(describeGroup).join('; ')
  return [
    ...(objects === '' ? [] : [finding(level, createMessage(code, { ...source, objects }))]),
    ...notes.map((args) => finding('asks', createMessage('finding.namespace-rights', args))),
  ]
}

const MAX_COMMANDS = 10

/** Each gets the command that starts it alone, because starting all of them is rarely right. */
const describeHeld = (group: Group, source: Source): readonly Finding[] => {
  const { outcome, kind, count, names } = group
  const findings = names.slice(0, MAX_COMMANDS).map((name) => {
    const object = `${kind} ${name}`
    const command = resumeJobCommandOf(source.namespace, name)
    return finding(
      'asks',
      outcome === 'suspended'
        ? createMessage('finding.namespace-suspended', { object, command })
        : createMessage('finding.namespace-task', { ...source, object, task: `${kind}/${name}` }),
    )
  })
  if (count <= MAX_COMMANDS) return findings
  const objects = describeGroup({ ...group, count: count - MAX_COMMANDS, names: names.slice(MAX_COMMANDS) })
  const code = outcome === 'suspended' ? 'finding.namespace-suspended.more' : 'finding.namespace-task.more'
  return [...findings, finding('note', createMessage(code, { objects }))]
}

const describeGroup = ({ outcome, kind, count, names }: Group): string => {
  if (count === 0) return kind
  // Nobody looks for these by name.
  if (outcome === 'owned' || outcome === 'other-release') return `${kind} (${String(count)})`
  const more = count > names.length ? ` and ${String(count - names.length)} more` : ''
  return `${kind} ${names.join(', ')}${more}`
}
