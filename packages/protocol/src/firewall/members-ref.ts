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
 * Identifies the list of node addresses that the firewall allows, by its digest and size. Approved plans
 * store this instead of the full list.
 */
const MembersRefSchema = z.strictObject({
  digest: Sha256Schema,
  nodes: z.int().min(0),
  servers: z.int().min(0),
})
export type MembersRef = z.infer<typeof MembersRefSchema>

/**
 * The step params for the node addresses that the firewall allows. A plan contains only their digest. The
 * full list is added when the step is sent to a host.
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

/** Converts a ruleset to the params of a firewall step, as sent to a host. */
export const toRulesetParams = ({
  nodes,
  servers,
  ...ruleset
}: Ruleset): Required<MemberParams> & { readonly ruleset: FirewallRules } => {
  const list = { nodes, servers }
  return { ruleset, members: toMembersRef(list), list }
}

/**
 * Returns an error message if a firewall step's list of node addresses is missing or doesn't match the
 * approved digest, otherwise null.
 */
export const findMemberListProblem = ({ members, list }: MemberParams): string | null => {
  if (list === undefined) return 'the order has no list of members'
  return membersDigest(list) === members.digest
    ? null
    : "the list of members isn't the one that the order names"
}

/**
 * Returns a firewall step's list of node addresses. Throws `firewall.other-members` if it is not the approved
 * list.
 */
export const verifiedMemberList = (params: MemberParams): FirewallMembers => {
  const problem = findMemberListProblem(params)
  if (params.list === undefined || problem !== null)
    throw new DroverError('firewall.other-members', problem ?? '')
  return params.list
}
