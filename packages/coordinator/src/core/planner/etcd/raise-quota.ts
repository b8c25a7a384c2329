import {
  type Action,
  createMessage,
  isK3sRunning,
  type PlannerInput,
  renderK3sConfig,
  type Rule,
  type Wait,
} from '@drover/protocol'
import { parseEtcdQuotaMb } from '@drover/protocol/etcd'
import { makeAction } from '../actions/action.ts'
import { writeK3sConfigAction } from '../actions/config-action.ts'
import { decideForEachMember, type HostDecision } from '../actions/rule-results.ts'
import { startK3sAction } from '../actions/start-action.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { hostConfig } from '../desired-state/host-config.ts'
import { hasDesiredConfig } from '../desired-state/host-status.ts'
import { isRestoring } from '../requests.ts'
import { WAIT_LIMITS_MS } from '../waits/wait.ts'

const desiredQuotaMb = (input: PlannerInput, { id }: Member): number =>
  parseEtcdQuotaMb(renderK3sConfig(hostConfig(input, id)))

/** Returns the reachable servers whose etcd is full and would have room again with the spec's quota. */
export const serversAwaitingQuota = (input: PlannerInput): readonly Member[] =>
  !isRestoring(input)
    ? remainingMembersOf(input, 'server').filter(
        (server) =>
          server.own.etcdFull !== null &&
          isReachable(input, server) &&
          desiredQuotaMb(input, server) > Math.max(server.own.etcdFull.quotaMb, server.own.etcdFull.sizeMb),
      )
    : []

const waitForQuota = ({ id, name }: Member): Wait => ({
  kind: 'etcd-vote',
  key: `etcd-quota@${id}`,
  reason: createMessage('wait.etcd.quota', { host: name }),
  on: [id],
  endsWhen: createMessage('wait.etcd.quota.ends'),
  limit: WAIT_LIMITS_MS.member,
  assume: { hosts: { [id]: { etcdFull: null } } },
})

/** `change` is null because a full etcd has no fault tolerance to lose, and its members come and go. */
const restartAction = (input: PlannerInput, server: Member, why: Action['why']): Action => {
  const start = startK3sAction(input, server, true)
  if (start.kind !== 'k3s.start') return start
  return { ...makeAction(['k3s.start', server.id], { ...start.params, noWait: true }, why), change: null }
}

const decideServer = (input: PlannerInput, server: Member): HostDecision => {
  const why = createMessage('why.etcd.quota', { host: server.name, quota: desiredQuotaMb(input, server) })
  const { incarnation, seed } = input.resolved
  if (!hasDesiredConfig(input, server))
    return writeK3sConfigAction(input, server, { incarnation, seed, why: () => why })
  const { k3s } = server.own
  return k3s?.current === true && isK3sRunning(k3s) ? waitForQuota(server) : restartAction(input, server, why)
}

/**
 * Restarts the servers of a full etcd with a larger quota, one at a time. It doesn't wait for k3s, which
 * can't come up until the last of them has cleared its own alarm at startup.
 */
export const raiseEtcdQuota: Rule = {
  independent: true,
  decide: (input) => {
    const servers = serversAwaitingQuota(input)
    const next = servers.find((server) => hasDesiredConfig(input, server)) ?? servers[0]
    // Wait for any k3s.start step in flight. While an ordinary restart has k3s stopped, a member just below
    // its quota counts as full.
    const isBusy = input.open.some(({ kind }) => kind === 'k3s.start')
    return decideForEachMember(input, next === undefined || isBusy ? [] : [next], (server) =>
      decideServer(input, server),
    )
  },
}
