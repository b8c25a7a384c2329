import { MAX_ETCD_MEMBERS, type EtcdFact } from '@drover/protocol'
import * as z from 'zod'
import { EtcdIdSchema } from './gateway.ts'
import { parseJsonAs } from '../json.ts'
import { truncateText } from '../truncate-text.ts'

/** An entry in etcd's member list. IDs are decimal strings, and `name` is empty until the member has started. */
export type EtcdListMember = NonNullable<EtcdFact['members']>[number]

/**
 * etcd's member list response. Fields have defaults, because etcd's gRPC gateway omits zero, false and empty
 * values.
 */
const ListSchema = z.lazy(() =>
  z.object({
    members: z.array(
      z.object({
        ID: EtcdIdSchema,
        name: z.string().default(''),
        peerURLs: z.array(z.string()).default([]),
        isLearner: z.boolean().default(false),
      }),
    ),
  }),
)

const MAX_TEXT_LENGTH = 300

/** Truncates an etcd member's name or URL, which the member chooses and which may be of any length. */
const truncate = (text: string): string => truncateText(text, MAX_TEXT_LENGTH)

/**
 * Parses a /v3/cluster/member/list response, sorted by name and ID. Returns null if it is invalid, has a
 * non-string ID, or has more members than a host report allows.
 */
export const parseEtcdMembers = (text: string): readonly EtcdListMember[] | null => {
  const read = parseJsonAs(ListSchema, text)
  if (read === null || read.members.length === 0 || read.members.length > MAX_ETCD_MEMBERS) return null
  const members = read.members.map(({ ID, name, peerURLs, isLearner }) => ({
    id: ID,
    name: truncate(name),
    peer: truncate(peerURLs[0] ?? ''),
    learner: isLearner,
  }))
  return members.toSorted((a, b) => compare(a.name, b.name) || compare(a.id, b.id))
}

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)
