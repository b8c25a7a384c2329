import type { Cluster, EtcdShown } from '@drover/protocol'
import { span } from '@drover/protocol/say'
import { cleanText } from '../clean-text.ts'
import { listText, type Listing, type Output } from './output.ts'
import { jsonText, yamlText } from './machine.ts'

type Member = EtcdShown['members'][number]

const healthOf = ({ healthy }: Member): string => (healthy === null ? 'unknown' : healthy ? 'yes' : 'no')

const connectedText = ({ apart }: Member): string => {
  if (apart === null) return '-'
  return apart.length === 0 ? 'to all' : `not to ${apart.join(', ')}`
}

const memberListing = (now: number): Listing<Member> => ({
  name: (member) => member.name,
  none: 'No etcd member has reported yet.',
  columns: [
    ['NAME', (member) => member.name || '(not started)'],
    ['HOST', (member) => member.host ?? '-'],
    ['MEMBER', (member) => member.member],
    ['LEADER', (member) => (member.leader ? 'yes' : '')],
    ['HEALTHY', healthOf],
    ['CONNECTED', connectedText],
    ['PEER', (member) => member.peer ?? '-'],
    ['SEEN', (member) => (member.seenAt === null ? 'never' : `${span(now - member.seenAt)} ago`)],
  ],
  wide: [
    ['ETCDISVOTER', (member) => (member.etcdIsVoter === null ? '-' : member.etcdIsVoter ? 'True' : 'False')],
    ['ID', (member) => member.id],
  ],
})

/** Explains how many servers etcd can lose, with the voter and quorum counts. */
export const toleranceText = ({ voters, healthy, quorum, tolerates }: EtcdShown): string => {
  const has = `${String(healthy)} of ${String(voters)} voters are healthy, and ${String(quorum)} must agree`
  if (voters === 0 || healthy < quorum) return `${has}: the cluster can't accept writes.\n`
  return `${has}: the cluster ${tolerates === 0 ? "can't lose any" : `can lose ${String(tolerates)}`}.\n`
}

/**
 * Renders `get members`: the etcd members, followed by the fault tolerance. JSON and YAML contain the full
 * API response.
 */
export const membersText = (etcd: EtcdShown, output: Output, now: number): string => {
  if (output === 'json') return jsonText(etcd)
  if (output === 'yaml') return yamlText(etcd)
  const list = listText(etcd.members, memberListing(now), output)
  return cleanText(output === 'name' ? list : `${list}${toleranceText(etcd)}`)
}

/** Renders the etcd section of `describe cluster`. Empty for SQLite clusters. */
export const etcdText = ({ etcd }: Pick<Cluster, 'etcd'>, now: number): string => {
  if (etcd === null) return ''
  const timing = `heartbeat ${String(etcd.heartbeatMs)} ms, election timeout ${String(etcd.electionMs)} ms\n`
  return `\netcd\n${`${membersText(etcd, 'wide', now)}${timing}`.replaceAll(/^(?=.)/gm, '  ')}`
}
