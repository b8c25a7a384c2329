import {
  type ExistingK3s,
  type Finding,
  type PlannerInput,
  type Message,
  createMessage,
  k3sUnitOf,
  type MessageCode,
} from '@drover/protocol'
import type { SettingChange } from '../../adoption/running-settings.ts'
import { s3TargetFromFlags } from '../../adoption/s3-target.ts'
import { findLostSnapshotSettings, hasK3sSnapshots } from '../../adoption/snapshot-settings.ts'
import { diffK3sSettingsOnHost } from './adopt-existing.ts'
import type { Member } from '../cluster-state/members.ts'
import { hostConfig } from '../desired-state/host-config.ts'
import { finding } from '../finding.ts'
import { serviceOverrideMessages } from '../host-setup/check-host-settings.ts'

type Entry = readonly [level: Finding['level'], said: Message]

const text = (values: readonly string[]): string => (values.length === 0 ? 'not set' : values.join(', '))

/** Returns one entry that lists these names, or none if there are no names. */
const entryIfAny = (names: readonly string[], entry: (list: string) => Entry): readonly Entry[] =>
  names.length === 0 ? [] : [entry(names.join(', '))]

const snapshotEntries = (
  input: PlannerInput,
  { id, name: host }: Member,
  existing: ExistingK3s,
): readonly Entry[] => {
  const { snapshots, cluster } = input.spec
  const aboutS3 = (withTarget: MessageCode, withoutTarget: MessageCode): Message => {
    const target = s3TargetFromFlags(existing.flags)
    return target === null
      ? createMessage(withoutTarget, { host })
      : createMessage(withTarget, { host, cluster, target })
  }
  if (hasK3sSnapshots(hostConfig(input, id)))
    return [['note', aboutS3('finding.adopt.s3-continues', 'finding.adopt.both-snapshots')]]
  const losses = existing.datastore === 'etcd' ? findLostSnapshotSettings(existing.flags, snapshots) : null
  if (losses === null) return []
  const ours =
    snapshots === false
      ? { schedule: 'none', keep: 0 }
      : { schedule: `${snapshots.schedule} (${snapshots.timeZone})`, keep: snapshots.keep }
  return [
    ...(losses.uploadsToS3
      ? [['asks', aboutS3('finding.adopt.s3-target', 'finding.adopt.s3')] as const]
      : []),
    ...entryIfAny(losses.flags, (options) => [
      'asks',
      createMessage('finding.adopt.snapshots-differ', { host, options }),
    ]),
    [snapshots === false ? 'asks' : 'note', createMessage('finding.adopt.snapshots', { host, ...ours })],
  ]
}

const serviceEntries = (host: string, existing: ExistingK3s): readonly Entry[] => {
  const { serviceOverrides, serviceLosses = [], pending = [], unreadEdits = [], role } = existing
  return [
    ...serviceOverrideMessages(host, serviceOverrides).map((message) => ['fatal', message] as const),
    ...entryIfAny(serviceLosses, (settings) => [
      'asks',
      createMessage('finding.adopt.service-losses', { host, settings, unit: k3sUnitOf(role) }),
    ]),
    ...entryIfAny(unreadEdits, (options) => [
      'fatal',
      createMessage('finding.adopt.unread-edits', { host, options, unit: k3sUnitOf(role) }),
    ]),
    ...entryIfAny(
      pending.filter((name) => !unreadEdits.includes(name)),
      (options) => ['note', createMessage('finding.adopt.pending', { host, options })],
    ),
  ]
}

const changeEntry = (host: string, { flag, from, to }: SettingChange): Entry => [
  'note',
  createMessage('finding.adopt.differs', { host, option: flag, from: text(from), to: text(to) }),
]

/** Reports every difference between how k3s runs on a host and how it would start after adoption. */
export const checkAdoptionChanges = (
  input: PlannerInput,
  member: Member,
  existing: ExistingK3s,
): readonly Finding[] => {
  const { id, name: host } = member
  const { kept, listed, conflicts, unwritable, lacksSecondAddress } = diffK3sSettingsOnHost(
    input,
    member,
    existing,
  )
  const entries: readonly Entry[] = [
    ...entryIfAny(conflicts, (options) => [
      'fatal',
      createMessage('finding.adopt.changes', { host, options }),
    ]),
    ...entryIfAny(unwritable, (options) => [
      'fatal',
      createMessage('finding.adopt.unwritable', { host, options }),
    ]),
    ...entryIfAny(lacksSecondAddress ? [existing.ip] : [], (ip) => [
      'fatal',
      createMessage('finding.adopt.dual-stack', { host, ip }),
    ]),
    ...entryIfAny(Object.keys(kept).toSorted(), (options) => [
      'note',
      createMessage('finding.adopt.kept', { host, options }),
    ]),
    ...listed.map((change) => changeEntry(host, change)),
    ...snapshotEntries(input, member, existing),
    ...serviceEntries(host, existing),
  ]
  return entries.map(([level, message]) => finding(level, message, [id]))
}
