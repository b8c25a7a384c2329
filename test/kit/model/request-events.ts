// One-time work that a person approves. Each says what the machines must show once it is done.
import { setImmediate } from 'node:timers/promises'
import { runOnTerminal } from './follow-advice.ts'
import { isServer } from './k3s-cluster.ts'
import type { Machine } from './machine.ts'
import { changeIn } from './promises.ts'
import { MINUTE } from './specs.ts'
import { type Action, continueChanges, machineOf, planAndApprove, runForAWhile, type Turn } from './turn.ts'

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

/** A spec that selects a host by its labels can't do without it, so the person first lists the members. */
const nameMembers = async (turn: Turn): Promise<void> => {
  const { site, cluster } = turn
  const { spec, resolved } = site.state.clusters.get(cluster) ?? {}
  const named = (role: string): string => {
    const members = site.siteOf(cluster).machines.filter(({ id }) => resolved?.roles[id] === role)
    const staying = members.filter(({ id }) => resolved?.leaving?.includes(id) !== true)
    return staying.length === 0
      ? ''
      : `${role}s: { names: [${staying.map(({ name }) => name).join(', ')}] }\n`
  }
  const change = Number(changeIn(cluster, spec).split(' ')[1])
  const rest = site.specOf(cluster, { change }).replaceAll(/^(?:servers|agents|repair):.*\n/gm, '')
  const body = { spec: `${rest}${named('server')}${named('agent')}` }
  if ((await planAndApprove(site, `clusters/${cluster}/forecast`, body)) === null) return
  continueChanges(turn)
  await site.settle()
}

/** The person has no ssh login, and with an odd number presses Ctrl-C early. A host that has left is sold. */
const deleteHost: Action = async (turn) => {
  const { site, cluster, member } = turn
  const machine = machineOf(turn)
  await nameMembers(turn)
  const before = site.state.runs.get(cluster)?.id
  const { afterTick } = site
  const noteApproval = (): void => {
    const run = site.state.runs.get(cluster)
    if (run?.id !== before && run?.origin === 'user') continueChanges(turn)
  }
  site.afterTick = () => (noteApproval(), afterTick())
  const command = `drover delete host ${machine.name} --yes --file ${site.folder}/own.yaml`
  const patienceMs = member % 2 === 1 ? member * 5000 : 30 * MINUTE
  await runOnTerminal(turn, command, { agrees: true, patienceMs }).finally(() => (site.afterTick = afterTick))
  if (!site.state.hosts.has(machine.id)) machine.power = 'lost'
}

/** Returns the ID of the plan, or null if there is none. A snapshot is read in the background, in real time. */
const planNamespaceRestore = async ({ site }: Turn): Promise<string | null> => {
  const path = '/api/v1/clusters/edge/namespaces/shop/restoration'
  const idle = site.state.orderWatchers.size
  if ((await site.api(`POST ${path}`, {})).status >= 300) return null
  for (const end = site.now + 10 * MINUTE; site.now < end;) {
    const { json } = await site.api(`GET ${path}`)
    if (json['state'] !== 'reading') return typeof json['plan'] === 'string' ? json['plan'] : null
    await (site.state.orderWatchers.size > idle ? site.tick() : setImmediate())
  }
  return null
}

/** `shop` has lost a Secret, or with an even number was deleted. A deletion counts only if a restore begins. */
const restoreNamespace: Action = async (turn) => {
  const { site, member } = turn
  const { volume } = site.world.k3s.edge
  const wasDeleted = volume.isDeleted
  volume.isDeleted ||= member % 2 === 0 && !volume.isStopped
  const id = await planNamespaceRestore(turn)
  const { hash } = id === null ? {} : (await site.api(`GET /api/v1/forecasts/${id}`)).json
  if (id === null || (await site.api(`POST /api/v1/forecasts/${id}/approve`, { hash })).status >= 300)
    return void (volume.isDeleted = wasDeleted)
  const { length } = volume.bindings
  const isOwed = volume.isDeleted
  expectOutcome({ ...turn, cluster: 'edge' }, () =>
    isOwed && volume.bindings.length === length ? 'shop/data' : null,
  )
  await runForAWhile(turn)
}

export const REQUEST_EVENTS = {
  'delete-host': deleteHost,
  'restore-namespace': restoreNamespace,
  rotate,
  'restore-snapshot': restoreSnapshot,
  'reboot-all': rebootAll,
} satisfies Readonly<Record<string, Action>>
