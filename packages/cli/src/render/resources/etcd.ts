import type { ClusterResponse, EtcdResponse } from '@drover/protocol'
import { pluralize } from '@drover/protocol/summary'
import { sanitizeText } from '../../sanitize-text.ts'
import { renderList, type ResourceListing, type OutputFormat, yamlText } from '../text/list-output.ts'
import { jsonText } from '../text/json.ts'
import { formatAge } from '../text/units.ts'

type Member = EtcdResponse['members'][number]

const healthOf = ({ healthy }: Member): string => (healthy === null ? 'unknown' : healthy ? 'yes' : 'no')

const connectedText = ({ apart }: Member): string => {
  if (apart === null) return '-'
  return apart.length === 0 ? 'to all' : `not to ${apart.join(', ')}`
}

const memberListing = (now: number): ResourceListing<Member> => ({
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
    ['SEEN', ({ host, seenAt }) => (host !== null && seenAt === null ? '-' : formatAge(now, seenAt))],
  ],
  wide: [
    ['ETCDISVOTER', (member) => (member.etcdIsVoter === null ? '-' : member.etcdIsVoter ? 'True' : 'False')],
    ['ID', (member) => member.id],
  ],
})

/** Explains how many servers etcd can lose, with the voter and quorum counts. */
export const renderFaultTolerance = ({
  voters,
  healthy,
  quorum,
  tolerates,
  unknown,
}: EtcdResponse): string => {
  if (unknown) return 'The quorum is unknown: too few servers have reported recently.\n'
  const has = `${String(healthy)} of ${pluralize(voters, 'voter')} ${voters === 1 ? 'is' : 'are'} healthy, and ${String(quorum)} must agree`
  if (voters === 0 || healthy < quorum) return `${has}: the cluster can't accept writes.\n`
  return `${has}: the cluster tolerates ${pluralize(tolerates, 'server failure')}.\n`
}

/**
 * Renders `get members`: the etcd members, followed by the fault tolerance. JSON and YAML contain the full
 * API response.
 */
export const renderEtcdMembers = (etcd: EtcdResponse, output: OutputFormat, now: number): string => {
  if (output === 'json') return jsonText(etcd)
  if (output === 'yaml') return yamlText(etcd)
  const list = renderList(etcd.members, memberListing(now), output)
  return sanitizeText(output === 'name' ? list : `${list}${renderFaultTolerance(etcd)}`)
}

/** Renders the etcd section of `describe cluster`. Empty for SQLite clusters. */
export const renderEtcdSection = ({ etcd }: Pick<ClusterResponse, 'etcd'>, now: number): string => {
  if (etcd === null) return ''
  const timing = `heartbeat ${String(etcd.heartbeatMs)} ms, election timeout ${String(etcd.electionMs)} ms\n`
  return `\netcd\n${`${renderEtcdMembers(etcd, 'wide', now)}${timing}`.replaceAll(/^(?=.)/gm, '  ')}`
}
