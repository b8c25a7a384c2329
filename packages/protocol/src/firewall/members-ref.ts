import * as z from 'zod'
import { DroverError } from '../errors/index.ts'
import { Sha256Schema } from '../base/ids.ts'
import {
  type FirewallMembers,
  memberAddressesDigest,
  FirewallMembersSchema,
  type FirewallRules,
  type Ruleset,
} from './ruleset.ts'

/**
 * Identifies the list of node addresses that the firewall allows, by its digest and size. Approved plans
 * store this instead of the full list.
 */
const MemberListDigestSchema = z.strictObject({
  digest: Sha256Schema,
  nodes: z.int().min(0),
  servers: z.int().min(0),
})
export type MemberListDigest = z.infer<typeof MemberListDigestSchema>

/**
 * The step params for the node addresses that the firewall allows. A plan contains only their digest. The
 * full list is added when the step is sent to a host.
 */
export const FIREWALL_MEMBER_PARAMS = {
  members: MemberListDigestSchema.describe('who belongs to the cluster, by digest: what was approved'),
  list: FirewallMembersSchema.optional().describe(
    'the members themselves; in orders alone, and held against the digest',
  ),
} as const

export type FirewallMemberParams = {
  readonly members: MemberListDigest
  readonly list?: FirewallMembers | undefined
}

export const toMemberListDigest = (members: FirewallMembers): MemberListDigest => ({
  digest: memberAddressesDigest(members),
  nodes: members.nodes.length,
  servers: members.servers.length,
})

/** Converts a ruleset to the params of a firewall step, as sent to a host. */
export const toRulesetParams = ({
  nodes,
  servers,
  ...ruleset
}: Ruleset): Required<FirewallMemberParams> & { readonly ruleset: FirewallRules } => {
  const list = { nodes, servers }
  return { ruleset, members: toMemberListDigest(list), list }
}

/**
 * Returns an error message if a firewall step's list of node addresses is missing or doesn't match the
 * approved digest, otherwise null.
 */
export const findMemberListProblem = ({ members, list }: FirewallMemberParams): string | null => {
  if (list === undefined) return 'the order has no list of members'
  return memberAddressesDigest(list) === members.digest
    ? null
    : "the list of members isn't the one that the order names"
}

/**
 * Returns a firewall step's list of node addresses. Throws `firewall.other-members` if it is not the approved
 * list.
 */
export const verifiedMemberList = (params: FirewallMemberParams): FirewallMembers => {
  const problem = findMemberListProblem(params)
  if (params.list === undefined || problem !== null)
    throw new DroverError('firewall.other-members', problem ?? '')
  return params.list
}
