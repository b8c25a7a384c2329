import {
  createMessage,
  type PlannerInput,
  type RequestOfKind,
  type Rule,
  type RuleResult,
  type Wait,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { ruleResult, collectDecisions } from '../actions/rule-results.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { openRequestsOf } from '../requests.ts'
import { batchSizeOf } from '../upgrade/batch.ts'
import { waitEtcdVote, waitIfUnreachable, waitNodeReady } from '../waits/wait.ts'

type OsUpdate = RequestOfKind<'os-update'>

const requestedMembers = (input: PlannerInput, { params }: OsUpdate): readonly Member[] => {
  const members = new Map(remainingMembersOf(input).map((member) => [member.id, member]))
  return params.hosts.flatMap((id) => members.get(id) ?? [])
}

/**
 * Returns the groups of hosts that are updated together: each server alone, one agent alone, then the other
 * agents in batches. The groups never change, so no additional host starts while a failed update is retried.
 */
const groupsOf = (input: PlannerInput, hosts: readonly Member[]): readonly (readonly Member[])[] => {
  const agents = hosts.filter(({ role }) => role === 'agent')
  const size = batchSizeOf(input, remainingMembersOf(input, 'agent').length)
  const batches = Map.groupBy(agents, (_, at) => Math.ceil(at / size))
  return [...hosts.filter(({ role }) => role === 'server').map((server) => [server]), ...batches.values()]
}

/** An offline agent isn't skipped as in other runs, because the update may be what took it down. */
const waitUntilReachable = (input: PlannerInput, member: Member): Wait | null => {
  const wait = waitIfUnreachable(input, member)
  return wait?.kind === 'offline' ? { ...wait, kind: 'os-update-offline' } : wait
}

const waitUntilHealthy = (input: PlannerInput, member: Member): Wait | null => {
  const wait = waitUntilReachable(input, member)
  if (wait !== null) return wait
  if (member.role === 'server' && member.membership !== 'voter') return waitEtcdVote(member)
  return member.external.node === 'notReady' ? waitNodeReady(member) : null
}

const decide = (input: PlannerInput, request: OsUpdate): RuleResult => {
  const { install, closesAt } = request.params
  if (closesAt !== undefined && input.now >= closesAt) return { kind: 'done' }
  const hosts = requestedMembers(input, request)
  const isPending = ({ own }: Member): boolean => own.osUpdates.request !== request.id
  const next = groupsOf(input, hosts)
    .find((group) => group.some(isPending))
    ?.filter(isPending)
  if (next === undefined) return { kind: 'done' }
  const mustBeHealthy = [
    ...remainingMembersOf(input, 'server'),
    ...hosts.filter((host) => host.role === 'agent' && (closesAt !== undefined || !isPending(host))),
  ]
  const waits = [
    ...mustBeHealthy.map((member) => waitUntilHealthy(input, member)),
    ...next.map((member) => waitUntilReachable(input, member)),
  ].filter((wait) => wait !== null)
  if (waits.length > 0) return ruleResult([], waits)
  const params = { request: request.id, install, ...(closesAt === undefined ? {} : { closesAt }) }
  const why = createMessage('why.packages.upgrade', { who: request.askedBy })
  return collectDecisions(next.map(({ id }) => makeAction(['packages.upgrade', id], params, why)))
}

/**
 * Installs requested OS updates. The next hosts start only while all servers and the hosts updated so far are
 * healthy; in a maintenance window, all hosts in the request must be healthy. Once the window has closed, the
 * remaining hosts wait for the next window.
 */
export const updateOs: Rule = {
  independent: false,
  decide: (input) => {
    const [request] = openRequestsOf(input, 'os-update')
    return request === undefined ? { kind: 'done' } : decide(input, request)
  },
}
