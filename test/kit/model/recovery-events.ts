// A host is lost for good, and a person approves its recovery without waiting for it.
import { enrolHost } from '../coordinator/scripted-host.ts'
import { type Machine, makeMachine } from './machine.ts'
import type { ModelSite } from './site.ts'
import { MINUTE } from './specs.ts'
import { type Action, machineOf, type Turn } from './turn.ts'

/** Enrols the machine that a lost one is with a new disk. */
export const reinstallMachine = async (site: ModelSite, old: Machine): Promise<Machine> => {
  const role = site.state.hosts.get(old.id)?.labels['role'] ?? 'agent'
  const machine = makeMachine({ ...old, role }, site.now, -site.world.machines.length)
  await enrolHost(site.coordinator, machine)
  Object.assign(machine, { name: site.state.hosts.get(machine.id)?.name })
  site.world.machines.push(machine)
  await site.tick()
  return machine
}

/** The step's number decides how far the run gets. */
const approveRecovery = async (
  { site, cluster, member, decisions }: Turn,
  { name }: Machine,
): Promise<void> => {
  const { status, json, text } = await site.api(`POST /api/v1/clusters/${cluster}/recovery`, {
    hosts: [name],
  })
  if (status !== 201) return
  if (
    (await site.api(`POST /api/v1/forecasts/${String(json['id'])}/approve`, { hash: json['hash'] })).status >=
    300
  )
    return
  if (text.includes('"claim":"shop/data","outcome":"restored"')) site.namedLosses.add('shop/data')
  if (text.includes('the cluster loses all later writes')) site.namedLosses.add('the writes since a snapshot')
  // The plan includes what is left of the spec.
  for (const change of decisions.stopped.keys())
    if (change.startsWith(cluster)) decisions.stopped.delete(change)
  for (let ticks = 0; ticks < 2 * member; ticks += 1) await site.tick()
}

/** Only one machine is lost in a sequence, because there is only one spare. */
const reinstall: Action = async (turn) => {
  const { site } = turn
  if (site.world.machines.some(({ power }) => power === 'lost')) return
  const old = machineOf(turn)
  old.power = 'lost'
  await site.pass(3 * MINUTE)
  await reinstallMachine(site, old)
  await approveRecovery(turn, old)
}

export const RECOVERY_EVENTS = { reinstall } satisfies Readonly<Record<string, Action>>
