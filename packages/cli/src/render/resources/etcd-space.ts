import {
  DEFRAG_DISK_RESERVE_MB,
  type EtcdDefrag,
  type EtcdDefragMember,
  type EtcdProblem,
  type EtcdStatusResponse,
  isWorthDefragmenting,
} from '@drover/protocol/etcd'
import { ensureFullStop, formatList } from '@drover/protocol/summary'
import { renderTable } from '../text/columns.ts'
import { formatAge } from '../text/units.ts'
import { joinLines } from '../../sanitize-text.ts'

type Member = EtcdStatusResponse['members'][number]

const mb = (value: number | null): string => (value === null ? '-' : `${String(value)} MB`)

export const nextStepOf = ({ remedy }: EtcdProblem): string =>
  ensureFullStop(`${remedy.charAt(0).toUpperCase()}${remedy.slice(1)}`).replace(/(?<=drover [\w -]+)\.$/, '')

export const renderSqliteNotice = (cluster: string): string =>
  `${cluster} stores its data in SQLite, not in etcd. SQLite has no quota, and k3s compacts it by itself, so there is nothing to defragment.\n`

const renderMembers = (members: readonly Member[]): string =>
  renderTable(
    ['HOST', 'STATE', 'LEADER', 'SIZE', 'IN USE', 'QUOTA', 'OF QUOTA', 'DISK FREE'],
    members.map(({ host, state, leader, sizeMb, usedMb, quotaMb, diskFreeMb }) => [
      host,
      state,
      leader ? 'yes' : '',
      mb(sizeMb),
      mb(usedMb),
      mb(quotaMb),
      sizeMb === null ? '-' : `${String(Math.round((sizeMb / quotaMb) * 100))} %`,
      mb(diskFreeMb),
    ]),
  )

const gainOf = ({ sizeMb, usedMb, quotaMb }: Member): number =>
  sizeMb !== null && usedMb !== null && isWorthDefragmenting({ sizeMb, usedMb, quotaMb })
    ? sizeMb - usedMb
    : 0

const largestGain = (members: readonly Member[]): number => Math.max(0, ...members.map(gainOf))

/** Describes a member that has been defragmented or skipped. */
export const describeMemberResult = ({ host, state, sizeBeforeMb, sizeAfterMb }: EtcdDefragMember): string =>
  state === 'defragmented'
    ? `${host}: ${mb(sizeBeforeMb)} before, ${mb(sizeAfterMb)} after`
    : `${host}: ${mb(sizeAfterMb)}, nothing to gain`

const freedOf = ({ members }: EtcdDefrag): number =>
  members.reduce(
    (sum, one) => sum + (one.sizeAfterMb === null ? 0 : (one.sizeBeforeMb ?? 0) - one.sizeAfterMb),
    0,
  )

/** The last line of a defragmentation that has succeeded. */
export const describeDefragResult = (cluster: string, defrag: EtcdDefrag): string => {
  const freed = freedOf(defrag)
  const gain = freed === 0 ? '' : `Freed ${mb(freed)} in all. `
  if (defrag.wasFull) return `${gain}The NOSPACE alarm is cleared, and ${cluster} accepts writes again.`
  return freed === 0 ? 'There was nothing to gain, so no member was paused.' : gain.trim()
}

const describeLastDefrag = (defrag: EtcdDefrag | null, now: number): readonly string[] => {
  if (defrag === null) return ['Last defragmentation: none']
  const { state, progress, endedAt, failure, trigger, requestedBy } = defrag
  if (state === 'running') return [`Defragmenting now: ${progress ?? ''}`]
  const head = `Last defragmentation: ${formatAge(now, endedAt)}, ${trigger === 'request' ? `by ${requestedBy}` : 'automatic'}`
  if (failure !== null) return [`${head}, failed: ${failure.message}`, `  ${nextStepOf(failure)}`]
  return [`${head}, freed ${mb(freedOf(defrag))}`]
}

const suggestDefrag = ({ cluster, members, alarms, defrag }: EtcdStatusResponse): readonly string[] => {
  if (defrag?.state === 'running') return []
  if (alarms.includes('NOSPACE'))
    return defrag?.state === 'failed'
      ? []
      : [`etcd refuses writes. To make room: drover etcd defrag ${cluster}`]
  const gain = largestGain(members)
  return gain === 0 ? [] : [`To free up to ${mb(gain)} on each member: drover etcd defrag ${cluster}`]
}

/** Renders `drover etcd status`. */
export const renderEtcdStatus = (status: EtcdStatusResponse, now: number): string => {
  const { cluster, datastore, members, alarms, automaticDefrag, defrag } = status
  if (datastore === 'sqlite') return renderSqliteNotice(cluster)
  if (members.length === 0)
    return `No server of ${cluster} has started etcd yet. To see why: drover status ${cluster}\n`
  return `${renderMembers(members)}\n${joinLines([
    `Alarms: ${alarms.join(', ') || 'none'}`,
    `Automatic defragmentation: ${automaticDefrag ? 'on' : 'off (etcd.defrag in the spec)'}`,
    ...describeLastDefrag(defrag, now),
    ...suggestDefrag(status),
  ])}`
}

const warnOfDiskSpace = ({ host, usedMb, diskFreeMb }: Member): readonly string[] =>
  usedMb === null || diskFreeMb === null || diskFreeMb >= usedMb + DEFRAG_DISK_RESERVE_MB
    ? []
    : [
        `Warning: ${host} has ${mb(diskFreeMb)} of free disk space, and needs up to ${mb(usedMb + DEFRAG_DISK_RESERVE_MB)}. If that is still too little after compacting, it is refused.`,
      ]

const describePause = ({ members, alarms }: EtcdStatusResponse): string => {
  if (alarms.includes('NOSPACE'))
    return 'Then clear the NOSPACE alarm, if every member is below 90 % of its quota.'
  return members.length < 3
    ? 'The Kubernetes API pauses with the member, for about 10 s per GB in use. Pods keep running.'
    : 'Each member pauses for about 10 s per GB in use, while the others serve the API.'
}

/** Renders what `drover etcd defrag` is about to do. */
export const renderDefragPreview = (status: EtcdStatusResponse): string => {
  const { members } = status
  const order = members.toSorted((a, b) => Number(a.leader) - Number(b.leader))
  const names = formatList(
    order.map(({ host, leader }) => (leader && order.length > 1 ? `${host} (the leader)` : host)),
  )
  const gain = largestGain(members)
  return `${renderMembers(members)}\n${joinLines([
    `Compact etcd's history, then defragment ${names}${order.length > 1 ? ', one at a time' : ''}.`,
    describePause(status),
    gain === 0
      ? 'The gain is known only after compacting. A member with nothing to gain is skipped.'
      : `That frees about ${mb(gain)} on each member, plus the space of the history.`,
    ...members.flatMap(warnOfDiskSpace),
  ])}`
}
