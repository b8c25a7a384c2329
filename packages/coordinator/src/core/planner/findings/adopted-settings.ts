import { type ExistingK3s, type Finding, type PlanInput, type Said, say, unitOf } from '@drover/protocol'
import type { Change } from '../../adoption/running-settings.ts'
import { snapshotLosses } from '../../adoption/snapshot-settings.ts'
import { differencesOn } from '../rules/adopt-existing.ts'
import type { Member } from '../servers/members.ts'
import { finding } from './finding.ts'
import { overrideMessages } from './host-settings.ts'

type Entry = readonly [level: Finding['level'], said: Said]

const text = (values: readonly string[]): string => (values.length === 0 ? 'not set' : values.join(', '))

/** Returns one entry that lists these names, or none if there are no names. */
const about = (names: readonly string[], entry: (list: string) => Entry): readonly Entry[] =>
  names.length === 0 ? [] : [entry(names.join(', '))]

const ofSnapshots = (
  { spec: { snapshots } }: PlanInput,
  host: string,
  existing: ExistingK3s,
): readonly Entry[] => {
  const losses = existing.datastore === 'etcd' ? snapshotLosses(existing.flags, snapshots) : null
  if (losses === null) return []
  const ours =
    snapshots === false
      ? { schedule: 'none', keep: 0 }
      : { schedule: `${snapshots.schedule} (${snapshots.timeZone})`, keep: snapshots.keep }
  return [
    ...(losses.uploadsToS3 ? [['asks', say('finding.adopt.s3', { host })] as const] : []),
    ...about(losses.flags, (options) => ['asks', say('finding.adopt.snapshots-differ', { host, options })]),
    [snapshots === false ? 'asks' : 'note', say('finding.adopt.snapshots', { host, ...ours })],
  ]
}

const ofService = (host: string, existing: ExistingK3s): readonly Entry[] => {
  const { serviceOverrides, serviceLosses = [], pending = [], role } = existing
  return [
    ...overrideMessages(host, serviceOverrides).map((said) => ['fatal', said] as const),
    ...about(serviceLosses, (settings) => [
      'asks',
      say('finding.adopt.service-losses', { host, settings, unit: unitOf(role) }),
    ]),
    ...about(pending, (options) => ['note', say('finding.adopt.pending', { host, options })]),
  ]
}

const ofChange = (host: string, { flag, from, to }: Change): Entry => [
  'note',
  say('finding.adopt.differs', { host, option: flag, from: text(from), to: text(to) }),
]

/** Reports every difference between how k3s runs on a host and how it would start after adoption. */
export const findSettingChanges = (
  input: PlanInput,
  member: Member,
  existing: ExistingK3s,
): readonly Finding[] => {
  const { id, name: host } = member
  const { kept, listed, conflicts, unwritable, lacksSecondAddress } = differencesOn(input, member, existing)
  const entries: readonly Entry[] = [
    ...about(conflicts, (options) => ['fatal', say('finding.adopt.changes', { host, options })]),
    ...about(unwritable, (options) => ['fatal', say('finding.adopt.unwritable', { host, options })]),
    ...about(lacksSecondAddress ? [existing.ip] : [], (ip) => [
      'fatal',
      say('finding.adopt.dual-stack', { host, ip }),
    ]),
    ...about(Object.keys(kept).toSorted(), (options) => [
      'note',
      say('finding.adopt.kept', { host, options }),
    ]),
    ...listed.map((change) => ofChange(host, change)),
    ...ofSnapshots(input, host, existing),
    ...ofService(host, existing),
  ]
  return entries.map(([level, said]) => finding(level, said, [id]))
}
