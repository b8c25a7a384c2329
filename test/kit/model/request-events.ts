// One-time work that a person approves. Each says what the machines must show once it is done.
import { isServer } from './k3s-cluster.ts'
import type { Machine } from './machine.ts'
import { type Action, continueChanges, planAndApprove, runForAWhile, type Turn } from './turn.ts'

/** The request that the cluster's newest run serves. */
export const expectOutcome = ({ site, memory, cluster }: Turn, findMissing: () => string | null): void =>
  void memory.requests.push({ cluster, run: site.state.runs.get(cluster)?.id ?? '', findMissing })

/** Returns a check that each of these machines changes, if it stays a member. */
export const expectChange = (
  turn: Turn,
  machines: readonly Machine[],
  valueOf: (machine: Machine) => unknown,
) => {
  const before = new Map(machines.map((machine) => [machine, JSON.stringify(valueOf(machine))]))
  return (): string | null =>
    turn.site.membersOf(turn.cluster).find((one) => before.get(one) === JSON.stringify(valueOf(one)))?.name ??
    null
}

const start = async (
  turn: Turn,
  [path, body]: readonly [string, object],
  findMissing: () => string | null,
) => {
  const plan = await planAndApprove(turn.site, `clusters/${turn.cluster}/${path}`, body)
  if (plan === null) return
  if (plan.includes('the cluster loses all later writes'))
    turn.site.namedLosses.add('the writes since a snapshot')
  continueChanges(turn)
  expectOutcome(turn, findMissing)
  await runForAWhile(turn)
}

const CREDENTIALS = ['certificates', 'ca', 'server-token', 'agent-token', 'encryption-keys', 'certificates']

const rotate: Action = (turn) => {
  const servers = turn.site.membersOf(turn.cluster).filter(isServer)
  const findUnrestarted = expectChange(turn, servers, ({ starts }) => starts)
  return start(turn, ['rotation', { what: CREDENTIALS.at(turn.member) }], findUnrestarted)
}

const restoreSnapshot: Action = (turn) => {
  const k3s = turn.site.world.k3s[turn.cluster]
  const { incarnation } = k3s
  return start(turn, ['restoration', { snapshot: null }], () =>
    k3s.incarnation > incarnation ? null : 'the data',
  )
}

const rebootAll: Action = async (turn) => {
  const { site, cluster } = turn
  const boots = new Map(site.membersOf(cluster).map((machine) => [machine, machine.boots]))
  const { out } = await site.cli('reboot', cluster, '--yes')
  if (!out.includes('Approved.')) return
  const isLeftOut = (one: Machine): boolean =>
    one.boots === boots.get(one) && !out.includes(`${one.name} isn't rebooted`)
  expectOutcome(turn, () => site.membersOf(cluster).find(isLeftOut)?.name ?? null)
  await runForAWhile(turn)
}

export const REQUEST_EVENTS = {
  rotate,
  'restore-snapshot': restoreSnapshot,
  'reboot-all': rebootAll,
} satisfies Readonly<Record<string, Action>>
