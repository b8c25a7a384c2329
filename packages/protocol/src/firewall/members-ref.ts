import * as z from 'zod'
import { DroverError } from '../errors.ts'
import { Sha256Schema } from '../ids.ts'
import {
  type FirewallMembers,
  membersDigest,
  FirewallMembersSchema,
  type FirewallRules,
  type Ruleset,
} from './ruleset.ts'

/**
 * Refers to a firewall member list by its digest and size. Approved plans store this instead of the full
 * list.
 */
const MembersRefSchema = z.strictObject({
  digest: Sha256Schema,
  nodes: z.int().min(0),
  servers: z.int().min(0),
})
export type MembersRef = z.infer<typeof MembersRefSchema>

/**
 * The step params that identify the firewall members. Plans contain only the digest, and orders add the full
 * list.
 */
export const MEMBER_PARAMS = {
  members: MembersRefSchema.describe('who belongs to the cluster, by digest: what was approved'),
  list: FirewallMembersSchema.optional().describe(
    'the members themselves; in orders alone, and held against the digest',
  ),
} as const

export type MemberParams = { readonly members: MembersRef; readonly list?: FirewallMembers | undefined }

export const toMembersRef = (members: FirewallMembers): MembersRef => ({
  digest: membersDigest(members),
  nodes: members.nodes.length,
  servers: members.servers.length,
})

/** Converts a ruleset to the params of a firewall order. */
export const toRulesetParams = ({
  nodes,
  servers,
  ...ruleset
}: Ruleset): Required<MemberParams> & { readonly ruleset: FirewallRules } => {
  const list = { nodes, servers }
  return { ruleset, members: toMembersRef(list), list }
}

/**
 * Returns a message if an order's member list is missing or doesn't match the approved digest, otherwise
 * null.
 */
export const findMemberListProblem = ({ members, list }: MemberParams): string | null => {
  if (list === undefined) return 'the order has no list of members'
  return membersDigest(list) === members.digest
    ? null
    : "the list of members isn't the one that the order names"
}

/** Returns an order's member list. Throws `firewall.other-members` if it is not the approved one. */
export const verifiedMemberList = (params: MemberParams): FirewallMembers => {
  const problem = findMemberListProblem(params)
  if (params.list === undefined || problem !== null)
    throw new DroverError('firewall.other-members', problem ?? '')
  return params.list
}
