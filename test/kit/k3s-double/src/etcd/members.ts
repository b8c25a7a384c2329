import { isJsonObject, objectAt, objectListAt, stringOr } from '../api/kube-object.ts'
import type { EtcdApi } from './api.ts'

/** A member as etcd lists it. `id` is a decimal string, and `name` is empty until the member has started once. */
export type ListedMember = {
  readonly id: string
  readonly name: string
  readonly peerUrls: readonly string[]
  readonly clientUrls: readonly string[]
  readonly isLearner: boolean
}

const texts = (value: unknown): string[] =>
  Array.isArray(value) ? value.filter((item) => typeof item === 'string') : []

/** Parses the members from a `/v3/cluster/member/list` response, or from `/db/info` once its IDs are quoted. */
export const parseMembers = (answer: unknown): ListedMember[] =>
  objectListAt(answer, 'members').map((one) => ({
    id: stringOr(one['ID']),
    name: stringOr(one['name']),
    peerUrls: texts(one['peerURLs']),
    clientUrls: texts(one['clientURLs']),
    isLearner: one['isLearner'] === true,
  }))

export const listMembers = async (api: EtcdApi): Promise<ListedMember[]> =>
  parseMembers(await api.call('/v3/cluster/member/list', {}))

/**
 * Formats the `/db/info` response. IDs are bare numbers that exceed double precision, and empty or false
 * fields are omitted.
 */
export function formatDbInfo(members: readonly ListedMember[]): string {
  const one = (member: ListedMember): string => {
    const rest = {
      ...(member.name === '' ? {} : { name: member.name }),
      peerURLs: member.peerUrls,
      ...(member.clientUrls.length === 0 ? {} : { clientURLs: member.clientUrls }),
      ...(member.isLearner ? { isLearner: true } : {}),
    }
    return `{"ID":${member.id},${JSON.stringify(rest).slice(1)}`
  }
  return `{"members":[${members.map(one).join(',')}]}\n`
}

/** Parses a `/db/info` response, preserving IDs as strings. */
export const parseDbInfo = (text: string): ListedMember[] =>
  parseMembers(JSON.parse(text.replaceAll(/"ID":(\d+)/g, '"ID":"$1"')))

/** An etcd member's status. `leader` is `0` if no leader is known. */
export type MemberStatus = {
  readonly id: string
  readonly leader: string
  readonly isLearner: boolean
  readonly version: string
  readonly size: string
  readonly used: string
}

/** Reads one member's status. This also works for learners and for members without a leader. */
export async function readMemberStatus(api: EtcdApi): Promise<MemberStatus> {
  const answer = await api.call('/v3/maintenance/status', {})
  return {
    id: stringOr(objectAt(answer, 'header')['member_id'], '0'),
    leader: stringOr(answer['leader'], '0'),
    isLearner: isJsonObject(answer) && answer['isLearner'] === true,
    version: stringOr(answer['version']),
    size: stringOr(answer['dbSize'], '0'),
    used: stringOr(answer['dbSizeInUse'], '0'),
  }
}
