import { MOST_MEMBERS, type EtcdFact } from '@drover/protocol'
import * as z from 'zod'
import { EtcdIdSchema } from './etcd-gateway.ts'
import { jsonAs } from './json-as.ts'
import { shortText } from './short-text.ts'

/**
 * An entry in etcd's member list. IDs are decimal strings, and `name` is empty until the member has started.
 */
export type ListedMember = NonNullable<EtcdFact['members']>[number]

/** etcd's gRPC gateway omits zero, false and empty values. */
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

const LONGEST = 300

/** Members choose their own names, so the length must be limited. */
const short = (text: string): string => shortText(text, LONGEST)

/**
 * Parses a /v3/cluster/member/list response, sorted by name and ID. Returns null if it is invalid, has a
 * non-string ID, or has more members than a host report allows.
 */
export const parseEtcdMembers = (text: string): readonly ListedMember[] | null => {
  const read = jsonAs(ListSchema, text)
  if (read === null || read.members.length === 0 || read.members.length > MOST_MEMBERS) return null
  const members = read.members.map(({ ID, name, peerURLs, isLearner }) => ({
    id: ID,
    name: short(name),
    peer: short(peerURLs[0] ?? ''),
    learner: isLearner,
  }))
  return members.toSorted((a, b) => compare(a.name, b.name) || compare(a.id, b.id))
}

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)
