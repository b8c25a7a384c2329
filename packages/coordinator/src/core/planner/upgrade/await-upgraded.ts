import { createMessage, LATE_DEPLOYMENT_PREFIX, type PlannerInput, type Wait } from '@drover/protocol'
import { isApiUp, preferredServerOf } from '../cluster-state/servers.ts'
import {
  firstServerOf,
  isSkippableOfflineAgent,
  type Member,
  remainingMembersOf,
} from '../cluster-state/members.ts'
import { WAIT_LIMITS_MS, waitForApi, waitForStepInFlight } from '../waits/wait.ts'
import { isPreRestoreMember } from '../cluster-state/old-members.ts'
import { hasStartOrder } from '../cluster-state/orders-in-flight.ts'

/** True if the host's k3s has been started with the spec's version. */
export const runsSpecVersion = ({ spec }: PlannerInput, { own: { k3s } }: Member): boolean =>
  k3s?.runs === spec.k3s.version

/**
 * True once the host's Node shows the version that was started. After a restart it shows the old status for a
 * while.
 */
const nodeShowsVersion = ({ own: { k3s }, external: { kubelet = null } }: Member): boolean =>
  kubelet === null || kubelet === k3s?.runs

/** True if the host's k3s is running, and its Node is healthy and shows the running version. */
export const isUpAndCurrent = (member: Member): boolean =>
  member.own.k3s?.state === 'active' && member.external.node !== 'notReady' && nodeShowsVersion(member)

const waitUpgraded = ({ spec: { k3s } }: PlannerInput, { id, own, external }: Member): Wait => ({
  kind: 'upgraded',
  key: `upgraded@${id}`,
  reason: createMessage('wait.upgraded', { version: k3s.version }),
  on: [id],
  endsWhen: createMessage('wait.upgraded.ends', { version: k3s.version }),
  limit: WAIT_LIMITS_MS.node,
  assume: {
    hosts: {
      [id]: {
        ...(own.k3s === null ? {} : { k3s: { ...own.k3s, state: 'active' } }),
        node: external.node === 'cordoned' ? 'cordoned' : 'ready',
        kubelet: k3s.version,
      },
    },
  },
})

/** Waits until the pods that were ready on a host before its upgrade are ready again. */
const waitPods = ({ id, own: { latePods } }: Member): readonly Wait[] =>
  latePods?.length === 0
    ? []
    : [
        {
          kind: 'pods',
          key: `pods@${id}`,
          reason:
            latePods === null
              ? createMessage('wait.pods.unknown')
              : createMessage('wait.pods', { pods: latePods.join(', ') }),
          on: [id],
          endsWhen: createMessage('wait.pods.ends'),
          limit: WAIT_LIMITS_MS.node,
          assume: { hosts: { [id]: { latePods: [] } } },
        },
      ]

/** A late Deployment belongs to the run that restarted the server. After that run, it has other causes. */
const hasLateDeployment = ({ runActions = [] }: PlannerInput, { id, own: { latePods } }: Member): boolean =>
  latePods?.some((entry) => entry.startsWith(LATE_DEPLOYMENT_PREFIX)) === true &&
  runActions.some((key) => key.startsWith(`k3s.start@${id}#`))

/**
 * Returns the agents that went offline after their upgrade and can be ignored. If they outnumber the healthy
 * upgraded agents, the new version may be the cause and none is ignored.
 */
const ignorableOfflineAgents = (input: PlannerInput, upgraded: readonly Member[]): readonly Member[] => {
  const agents = upgraded.filter(({ role }) => role === 'agent')
  const offline = agents.filter((agent) => isSkippableOfflineAgent(input, agent))
  return offline.length <= agents.filter((agent) => !offline.includes(agent) && isUpAndCurrent(agent)).length
    ? offline
    : []
}

/**
 * Waits for servers' k3s.start steps to finish, because a starting server may vote in etcd long before it is
 * up.
 */
const awaitServers = (input: PlannerInput): readonly Wait[] =>
  input.open
    .filter(({ host, kind }) => kind === 'k3s.start' && input.resolved.roles[host] === 'server')
    .map((order) => waitForStepInFlight(order, input.view.hosts[order.host]))

/**
 * Returns what to wait for before upgrading the next host: every upgraded host must be up with its pods, and
 * the API must respond. With `isLast`, no host is left to upgrade, so it only waits for Nodes that still show
 * the old version, and for k3s's packaged Deployments. Agents that are still starting are waited for
 * elsewhere.
 */
export const upgradeHealthWaits = (input: PlannerInput, isLast: boolean): readonly Wait[] => {
  if (input.upkeepHosts !== undefined) return []
  const firstServer = firstServerOf(input)
  // A server that has left etcd or missed a move joins only after the others' restarts, so they can't wait
  // for it.
  const upgraded = remainingMembersOf(input).filter(
    (member) =>
      runsSpecVersion(input, member) &&
      member.own.k3s?.wasActive === true &&
      !isPreRestoreMember(input, member) &&
      !hasStartOrder(input, member.id),
  )
  const isLate = (member: Member): boolean =>
    isLast ? !nodeShowsVersion(member) : !isUpAndCurrent(member) || member.external.drained === true
  const offline = ignorableOfflineAgents(input, upgraded)
  const late = upgraded.filter((member) => isLate(member) && !offline.includes(member))
  const isApiAwaited = !isLast && upgraded.length > 0 && firstServer !== undefined && !isApiUp(input)
  return [
    ...(isLast ? [] : awaitServers(input)),
    ...(isApiAwaited ? [waitForApi(preferredServerOf(input, firstServer))] : []),
    ...late.map((member) => waitUpgraded(input, member)),
    ...upgraded
      .filter(
        (one) => !late.includes(one) && !offline.includes(one) && (!isLast || hasLateDeployment(input, one)),
      )
      .flatMap(waitPods),
  ]
}
